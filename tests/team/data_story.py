"""A deployed application whose compose file a test edits while it follows the stored rows."""

import contextlib
import re
import shlex

from tests.team import released_version, starting_points
from tests.team.lab import FAST

UP = "up --yes"
PGDATA = "/var/lib/postgresql/data"
LARGER = "Standard_D2as_v5"
ON_WORKER = {"placement": {"constraints": ["node.role == worker"]}}


def service(*volumes, image="box:1", deploy=None, **keys):
    """Return a compose service with these mounts."""
    deploy = FAST | (deploy or {})
    return {"image": image, "volumes": list(volumes), "deploy": deploy, **keys}


class Story:
    """Deploys the services. Each named volume that they mount is declared."""

    def __init__(self, lab, settings=None, declared=None, **services):
        self.lab = lab
        self.declared = declared or {}
        self.services = {}
        start = starting_points.shared(self._start)
        self.first, self.ada, self.services = start(
            lab, settings or {}, self.declared, services
        )

    @property
    def volumes(self):
        """The files of the hosts and of the data disk."""
        return self.lab.machines["dev"].volumes

    def edit(self, **services):
        """Change services in the compose file. None removes a service."""
        merged = self.services | services
        self.services = {name: keys for name, keys in merged.items() if keys}
        mounts = [mount for keys in self.services.values() for mount in keys["volumes"]]
        named = {mount.partition(":")[0]: {} for mount in mounts if mount[0].isalpha()}
        self.ada.compose(self.services, volumes=named | self.declared)
        self.ada.commit()

    def up(self, **services):
        """Deploy an edit, and return the output."""
        self.edit(**services)
        return self.ada.must(UP).text

    def refuse(self, command=UP, **services):
        """Return the output of a command that must fail without changing a service or task."""
        self.edit(**services)
        before = self._observe()
        result = self.ada.run(command)
        assert result.code != 0
        assert self._observe() == before
        return result.text

    def accept_loss(self, refusal):
        """Run the command that a refusal prints."""
        command = re.search(r'To accept this data loss, run "(.*?)"', refusal)[1]
        program, *words = shlex.split(command)
        assert program == "azure-swarm"
        self.ada.must(shlex.join(words), cloud=None)

    def read(self, path="/data", name="db"):
        """Return the rows that a service sees at a path."""
        return self.volumes.read(f"notes_{name}", path)

    @contextlib.contextmanager
    def keeping(self, path="/data", name="db"):
        """Assert that a service still sees its current rows at the end of the block."""
        rows = self.read(path, name)
        assert rows
        yield
        assert self.read(path, name)[: len(rows)] == rows

    def _start(self, lab, settings, declared, services):
        self.declared = declared
        self.ada = lab.start({"db": service()})
        self.ada.set("dev", **settings)
        return self.up(**services), self.ada, self.services

    def _observe(self):
        specs = self.lab.specs()
        return {name: (repr(specs[name]), self.lab.tasks(name)) for name in specs}


class UpgradeStory(Story):
    """0.5.0 deploys the services with version 2 of its defaults. It needs the real Pulumi."""

    def _start(self, lab, settings, declared, services):
        self.old = released_version.ReleasedVersion("b4495a7", lab.folder / "old")
        self.ada = self.old.start(lab, {"db": service()})
        self.ada.set("dev", defaultsVersion=2, **settings)
        self.edit(**services)
        return self.old.must(self.ada, UP).text, self.ada, self.services

    def consent(self):
        """Commit the setting that lets this version update the stack."""
        released_version.consent(self.ada, "dev")
        self.ada.commit()
