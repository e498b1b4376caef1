"""Services and helpers that the tests of releases share."""

import base64

from azure_swarm.engine_api import Service
from tests.team import starting_points
from tests.team.lab import FAST, WEB

API = {**WEB, "build": "api"}
DATABASE = {"image": "mysql:9", "volumes": ["data:/var/lib/mysql"], "deploy": FAST}
JOB = {"build": "web", "deploy": {"mode": "replicated-job"}}
VOLUMES = {"data": {}}
PLAIN_UP = "up -s dev --yes --skip-preview"


def make_context(folder, version="v1"):
    """Return the files of another build context."""
    return {
        f"{folder}/Dockerfile": "FROM scratch\nCOPY . /\n",
        f"{folder}/version": version,
    }


@starting_points.shared
def deploy(lab, services, volumes, **settings):
    """Return Ada's checkout after she has committed the settings of `dev` and deployed it."""
    ada = lab.start(services, volumes=volumes)
    ada.set("dev", **settings)
    ada.commit()
    ada.must("up --yes")
    return ada


def release(checkout, *versions, stack="dev"):
    """Deploy several versions of `web`, one after the other."""
    for version in versions:
        checkout.release(version, stack)


def revert(checkout):
    """Revert the last commit."""
    checkout.git("revert", "--no-edit", "HEAD")


def list_numbers(checkout, stack="dev"):
    """List the releases, the newest first, and the running one as a text."""
    rows = checkout.must(f"releases -s {stack} --json").json
    return [
        f"{row['number']} runs" if row["running"] else row["number"] for row in rows
    ]


def read_web(lab):
    """Return the live spec of `web`."""
    return Service(lab.specs()["notes_web"])


def read_configs(lab):
    """Return the contents of the application's configs on the swarm, by id."""
    stored = lab.machines["dev"].swarm.objects.stored["configs"]
    return {
        key: base64.b64decode(config["Spec"]["Data"]).decode()
        for key, config in stored.items()
        if config["Spec"]["Name"].startswith("notes_")
    }


def read_mounted(lab):
    """List the contents of the configs that `web` mounts."""
    return [read_configs(lab)[mount["ConfigID"]] for mount in read_web(lab).configs]
