"""An application whose web service, worker and migration are built from one source."""

import re
from unittest import mock

from tests.doubles import memory_tasks
from tests.team import starting_points
from tests.team.lab import FAST

PROMOTE = "promote --from test -s prod --yes"
STACKS = ("test", "prod")
_AFTER_JOB = {"migrate": {"condition": "service_completed_successfully"}}


class Team:
    """Ada's checkout, with `services` as its compose file."""

    def __init__(self, lab, stacks=("dev",), **changes):
        self.lab = lab
        self.services = {
            "migrate": {"build": ".", "command": ["migrate"]},
            "web": {"build": ".", "deploy": FAST, "depends_on": _AFTER_JOB},
            "worker": {"build": ".", "command": ["work"], "deploy": FAST},
        } | changes
        self.sections = {}
        """The compose file's other top-level sections, which the next `edit` writes."""
        files = {"Dockerfile": "FROM scratch\nCOPY . /\n", "version": "v1"}
        self.ada = lab.start(self.services, files, stacks=stacks)
        self.migrations = lab.migrations

    def edit(self, name, **keys):
        """Add a service, or change its keys, and commit the compose file."""
        self.services[name] = self.services.get(name, {}) | keys
        self.ada.compose(self.services, **self.sections)
        self.ada.commit()

    def commit(self, version):
        """Commit a version of the source code."""
        self.ada.write("version", version)
        self.ada.commit()

    def release(self, *versions, stack="dev"):
        """Commit and deploy several versions, one after the other."""
        for version in versions:
            self.commit(version)
            self.ada.must(f"up -s {stack} --yes")

    def promote(self, *versions):
        """Release several versions to test, and promote each of them."""
        for version in versions:
            self.release(version, stack="test")
            self.ada.must(PROMOTE)

    def fail_migration(self, version):
        """Let the migration of one version fail, or of none."""
        self.lab.fails = lambda container: (
            container.get("Args") == ["migrate"]
            and self.lab.describe(container["Image"]) == version
        )

    def serving(self, stack="dev"):
        """Return the versions of the services that have running tasks."""
        return {
            version
            for name, version in self.lab.running(stack).items()
            if self.lab.tasks(f"notes_{name}", stack)
        }

    def follow(self, result, command):
        """Run the last advice in a command's output that starts with the given words."""
        quoted = re.sub(r"(?m)^> (.*)", r"'\1'", result.text)
        text = " ".join(quoted.split())
        *_, advice = re.findall(rf"'azure-swarm ({command}[^']*)'", text)
        return self.ada.must(f"{advice} --yes", cloud=None)


@starting_points.shared
def start_released(lab, *versions):
    """Return a team that has released these versions."""
    *earlier, last = versions
    team = start_released(lab, *earlier) if earlier else Team(lab)
    team.release(last)
    return team


@starting_points.shared
def start_promoted(lab, *versions):
    """Return a team that has promoted these versions."""
    *earlier, last = versions
    team = start_promoted(lab, *earlier) if earlier else Team(lab, STACKS)
    team.promote(last)
    return team


def watch_migrations(lab):
    """Return a list that gets the version of every migration that starts, in any stack."""
    started = []
    start = memory_tasks._start

    def watch(task, fault):
        if "_migrat" in task["Name"]:
            started.append(lab.describe(task["Spec"]["ContainerSpec"]["Image"]))
        return start(task, fault)

    lab.enter_context(mock.patch.object(memory_tasks, "_start", watch))
    return started
