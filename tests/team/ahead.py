"""A team whose main branch is ahead of prod, and the changes of settings that it makes."""

import re
import shlex

from azure_swarm.engine_api import Service
from tests.team import notes, starting_points
from tests.team.lab import FAST, WEB

STACKS = ("test", "prod")
PROMOTE = "promote --from test -s prod --yes"
UP = "up -s prod --yes"
KEEP = "up --keep-images --yes"
AFTER_JOB = {"migrate": {"condition": "service_completed_successfully"}}
KEYED = WEB | {"environment": {"API_KEY": "${API_KEY}", "DB_HOST": "db"}}
WORKER = WEB | {"command": ["work"]}
DATABASE = {"image": "mysql:8.0", "volumes": ["data:/var/lib/mysql"], "deploy": FAST}
MIGRATED = {
    "migrate": {
        "image": "flyway:10",
        "command": ["migrate"],
        "volumes": ["./sql:/flyway/sql:ro"],
    },
    "web": WEB | {"depends_on": AFTER_JOB},
}
SCHEMA = {"sql/V1.sql": "CREATE TABLE notes (body text);"}


@starting_points.shared
def start(lab, services, files=None, **settings):
    """Return Ada's checkout after the first promotion. Both stacks have the secret API_KEY."""
    ada = lab.start(services, files, stacks=STACKS, volumes=notes.VOLUMES)
    for stack in STACKS:
        ada.set(stack, **settings)
        set_key(ada, "first-key", stack)
    ship(ada)
    return ada


def set_key(checkout, value, stack="prod"):
    checkout.must(
        f"pulumi config set variables.API_KEY {value} --path --secret -s {stack}"
    )
    checkout.commit()


def ship(checkout):
    """Commit, deploy to test, and promote."""
    checkout.commit()
    checkout.must("up -s test --yes")
    return checkout.must(PROMOTE)


def read_variables(lab, name="web", stack="prod"):
    entries = Service(lab.specs(stack)[f"notes_{name}"]).environment
    return dict(entry.split("=", 1) for entry in entries)


def list_mounted(lab, name, stack="prod"):
    """List the names of the files that a service gets as configs."""
    configs = Service(lab.specs(stack)[f"notes_{name}"]).configs
    return sorted(one["File"]["Name"].rpartition("/")[2] for one in configs)


def list_tasks(lab, stack="prod"):
    """Return the running and the completed tasks of each service."""
    return {
        name: lab.tasks(name, stack) + lab.tasks(name, stack, "complete")
        for name in lab.specs(stack)
    }


def unwrap(text):
    return " ".join(text.split())


def restore(checkout, result):
    """Run the `git restore` command that a message has printed."""
    command = re.search(r"first run 'git (restore .*?)'[.,]", unwrap(result.text))[1]
    checkout.git(*shlex.split(command))


def use_checkout(checkout, result):
    """Run the command with `--use-checkout` that a message has printed."""
    *_, line = re.findall(
        r"'azure-swarm (up [^']*--use-checkout[^']*)'", unwrap(result.text)
    )
    return checkout.must(f"{line} --yes", cloud=None)
