"""What all measurements of a run share."""

import contextlib
import dataclasses
import functools
import ipaddress
import json
import pathlib
import subprocess

from tests.bench import commands
from tests.e2e import environment
from tests.installed import team

_SPACES = ipaddress.IPv4Network("10.128.0.0/10")


@dataclasses.dataclass
class Bench:
    """The folder and the name prefix of the bench, and how often it runs quick and slow
    measurements.
    """

    folder: pathlib.Path
    prefix: str
    runs: int
    costly_runs: int
    closing: contextlib.ExitStack

    @functools.cached_property
    def user(self) -> team.User:
        """Somebody who has installed the wheel, and made a project for `notes`."""
        user = self.create_user("everyday")
        initialize(user)
        return user

    def create_user(self, name: str) -> team.User:
        """Create a user who has installed the wheel, and has no project for `notes` yet."""
        commands.log("Installing the wheel")
        created = team.create(self.make_folder(name), f"{self.prefix}-{name}")
        return self.closing.enter_context(created)

    def make_folder(self, name: str) -> pathlib.Path:
        """Create a folder that is removed at the end."""
        folder = self.folder / name
        folder.mkdir(parents=True)
        return folder


def initialize(user: team.User) -> None:
    """Create the project of a user's repository, and install its packages."""
    user.run("azure-swarm", "init", "--location", "swedencentral")
    team.create_virtualenv(user.repository / "deploy/.venv")
    user.run("azure-swarm", "setup")


def find_space() -> ipaddress.IPv4Network:
    """Return a free address range: other sandboxes may run on this machine at the same time."""
    names = environment.docker("network", "ls", "--quiet").split()
    # If a network disappears in the meantime, docker reports an error but still prints the others.
    inspection = subprocess.run(
        ["docker", "network", "inspect", *names],
        capture_output=True,
        text=True,
        check=False,
    )
    parts = [
        part
        for network in json.loads(inspection.stdout)
        for part in network["IPAM"]["Config"] or ()
    ]
    taken = [ipaddress.ip_network(part["Subnet"]) for part in parts]
    taken = [other for other in taken if other.version == 4]
    spaces = _SPACES.subnets(new_prefix=16)
    return next(space for space in spaces if not any(map(space.overlaps, taken)))
