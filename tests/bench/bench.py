"""What all measurements of a run share."""

import contextlib
import dataclasses
import functools
import ipaddress
import json
import pathlib
import subprocess

from tests import checkout
from tests.bench import commands
from tests.e2e import environment
from tests.installed import team
from tests.upgrade import releases

REFERENCE = "0.3.0"
"""The version that runs in turns with this checkout, because machines differ too much to compare runs."""
WITH_REFERENCE = f"the same with version {REFERENCE}"
_REFERENCE_COMMIT = "b2562df"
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
        return self._create_user("current", checkout.ROOT)

    @functools.cached_property
    def reference_user(self) -> team.User:
        """The same with the wheel of the reference version."""
        source = self.make_folder("reference-checkout")
        unpack_reference(source)
        return self._create_user("reference", source)

    def _create_user(self, name: str, source: pathlib.Path) -> team.User:
        commands.log(f"Installing the wheel of the {name} version")
        publish = functools.partial(team.build_wheel, source=source)
        created = team.create(self.make_folder(name), f"{self.prefix}-{name}", publish)
        user = self.closing.enter_context(created)
        user.run("azure-swarm", "init", "--location", "swedencentral")
        user.run("azure-swarm", "setup")
        return user

    def make_folder(self, name: str) -> pathlib.Path:
        """Create a folder that is removed at the end."""
        folder = self.folder / name
        folder.mkdir(parents=True)
        return folder


def unpack_reference(folder: pathlib.Path) -> None:
    """Write the files of the reference version into a folder.

    Its emulator is made to keep connections open, so that no gain counts that Azure would not have.
    """
    releases.unpack_files(_REFERENCE_COMMIT, folder)
    with (folder / "azure_swarm/sandbox/endpoint.py").open("a") as endpoint:
        endpoint.write('_Handler.protocol_version = "HTTP/1.1"\n')
        endpoint.write("_Handler.disable_nagle_algorithm = True\n")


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
