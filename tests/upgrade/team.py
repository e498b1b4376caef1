"""Records and restores a team's project with its history: `python -m tests.upgrade.team FOLDER NAME`.

The stack test has released v1 to v4, and is rolled back to v3. The stack prod got v1 and v2
by promotion. Each stack stores its own env files, and has rows in two image volumes.

Since 0.4.0, `web` has five replicas, a published port and a health check, whose interval v4
has changed in test. `worker` has neither a health check nor its own `monitor`.

The history `team` has the defaults that `init` writes, and `team-defaults-2` has version 2.
"""

import json
import pathlib
import subprocess
import sys
import tempfile

from azure_swarm.providers.swarm.transport import manifests
from tests.doubles import memory_volumes, virtual_time
from tests.team import checkouts
from tests.team.lab import FAST, WEB, Lab, Machines
from tests.upgrade import releases, swarm_file

_SETTINGS = {"team": {}, "team-defaults-2": {"defaultsVersion": 2}}
STACKS = ("test", "prod")
_DATABASE = "example.org/store:1"
_SERVICES = {
    "web": {
        "build": "web",
        "ports": ["80:8080"],
        "healthcheck": {"test": ["CMD", "check"], "interval": "${INTERVAL:-20s}"},
        "deploy": {**FAST, "replicas": 5},
        "env_file": "web.env",
        "environment": {"TOKEN": "${TOKEN}"},
        "depends_on": {"migrate": {"condition": "service_completed_successfully"}},
    },
    "worker": {"build": "web"},
    "migrate": {"build": "web", "deploy": {"mode": "replicated-job"}},
    "files": {**WEB, "build": "files"},
    "db": {"image": _DATABASE, "deploy": FAST},
}
_FILES = {
    ".gitignore": ".env\nweb.env\n",
    ".env": "TOKEN=of-the-laptop\n",
    "web.env": "NAME=laptop\n",
    "files/Dockerfile": "FROM scratch\nCOPY version /\nVOLUME /uploads\n",
    "files/version": "v1",
}
_MEMORY = "memory.json"
_REPOSITORY = "notes.bundle"


def record(folder, name):
    """Play the history with this checkout's program, and write the archive into a folder."""
    with (
        tempfile.TemporaryDirectory() as temporary,
        Lab(pathlib.Path(temporary)) as lab,
    ):
        ada = _play_history(lab, _SETTINGS[name])
        ada.git("bundle", "create", str(lab.folder / _REPOSITORY), "HEAD", "main")
        (lab.folder / _MEMORY).write_text(json.dumps(_dump_memory(lab), indent=1))
        # Pulumi's copies of earlier states would only take space.
        omitted = [
            "--exclude=backups",
            "--exclude=*.bak",
            "--exclude=*.checkpoint.json",
        ]
        files = [_MEMORY, _REPOSITORY, "state", "azure/resources.json"]
        archive = folder / f"{name}.tar.xz"
        command = ["tar", "-cJf", archive, "-C", lab.folder, *omitted, *files]
        subprocess.run(command, check=True)


def list_histories():
    """List the recorded histories as RELEASE/NAME."""
    files = sorted(releases.FOLDER.glob("*/team*.tar.xz"))
    return [f"{file.parent.name}/{file.name.partition('.')[0]}" for file in files]


def restore(history, lab):
    """Put a recorded history into a new lab, and return a clone without the env files."""
    archive = releases.FOLDER / f"{history}.tar.xz"
    subprocess.run(
        ["tar", "--no-same-owner", "-xf", archive, "-C", lab.folder], check=True
    )
    _load_memory(lab, json.loads((lab.folder / _MEMORY).read_text()))

    bob = checkouts.Checkout(lab, "bob")
    bob.folder.mkdir(parents=True)
    bob.git("clone", str(lab.folder / _REPOSITORY), ".")
    bob.install()
    return bob


def _play_history(lab, settings):
    lab.image_volumes[_DATABASE] = ["/data"]
    ada = lab.start(_SERVICES, _FILES, stacks=STACKS)
    for stack in STACKS:
        if settings:
            ada.set(stack, **settings)
        ada.write(".env", f"TOKEN=of-{stack}\n")
        ada.write("web.env", f"NAME={stack}\n")
        ada.must(f"env import -s {stack}")
    for version in ("v1", "v2"):
        ada.release(version, "test")
        ada.must("promote --from test -s prod --yes")
    ada.release("v3", "test")
    ada.set("test", variables={"INTERVAL": "10s"})
    ada.release("v4", "test")
    ada.must("rollback -s test --yes")
    assert ada.git("status", "--short") == ""
    return ada


def _dump_memory(lab):
    """Return the swarms, data disks and registries as plain data."""
    swarms = {}
    for ca_key, machines in lab._machines_by_ca.items():
        rows = {name: folder.rows for name, folder in machines.volumes.disk.items()}
        swarms[ca_key] = swarm_file.dump(machines) | {"rows": rows}
    images = [
        [server, name, reference, manifest.kind, manifest.content.decode()]
        for (server, name), repository in lab.registries.repositories.items()
        for reference, manifest in repository.items()
    ]
    return {
        "time": virtual_time.get_time(),
        "swarms": swarms,
        "images": images,
        "versions": lab.registries.versions,
        "imageVolumes": lab.image_volumes,
    }


def _load_memory(lab, memory):
    virtual_time.set_time(max(memory["time"], virtual_time.get_time()))
    lab.image_volumes.update(memory["imageVolumes"])
    lab.registries.versions.update(memory["versions"])
    for server, name, reference, media_type, content in memory["images"]:
        manifest = manifests.Manifest(media_type, content.encode())
        lab.registries.repositories[server, name][reference] = manifest

    for ca_key, swarm in memory["swarms"].items():
        machines = lab._machines_by_ca[ca_key] = Machines(lab._records)
        lab.wait_for(swarm_file.load(machines, swarm))
        volumes = machines.volumes
        volumes.images = lab.image_volumes
        for name, rows in swarm["rows"].items():
            volumes.disk[name] = memory_volumes.Folder(rows)
            volumes.last_row = max([volumes.last_row, *rows])


if __name__ == "__main__":
    record(pathlib.Path(sys.argv[1]).absolute(), sys.argv[2])
