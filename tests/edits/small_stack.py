"""A small environment of the program itself, whose settings a test changes.

Pulumi's real engine deploys it.
"""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator, Mapping
from typing import Any
from unittest import mock

import yaml

from azure_swarm import ssh
from azure_swarm.providers.swarm.transport import hosts, ssh_hosts
from tests.upgrade import project, world

_SETTINGS = {"managers": "1", "workers": "1", "applications": []}
UNAVAILABLE = "Standard_D96s_v5"
"""Azure has no room for a machine of this size."""


class _Way:
    """The hosts as one access reaches them.

    As on Azure, the jump host cannot resolve their names.
    """

    def __init__(
        self, machines: world.Machines, access: ssh.SshAccess[str], works: bool
    ) -> None:
        self._machines = machines
        self._works = works
        self._has_names = not access.jump_host
        self._addresses = dict(access.addresses or {})

    def __getattr__(self, name: str) -> Any:
        return getattr(self._machines, name)

    async def engine(self, host: str) -> Any:
        self._reach(host)
        return await self._machines.engine(host)

    async def run(self, host, command, *, seconds=60, stdin=None):
        self._reach(host)
        return await self._machines.run(host, command, seconds=seconds, stdin=stdin)

    def add_addresses(self, addresses: Mapping[str, str]) -> None:
        self._addresses = {**addresses, **self._addresses}

    def _reach(self, host: str) -> None:
        if not self._has_names and self._addresses.get(
            host
        ) != self._machines.find_address(host):
            raise hosts.HostUnreachable(
                f"Host '{host}' cannot be reached over SSH: Name or service not known."
            )
        if not self._works:
            raise hosts.HostUnreachable(
                f"Host '{host}' cannot be reached over SSH: no way."
            )


class SmallStack:
    """The environment. `ways` has the kinds of access that work."""

    def __init__(
        self,
        folder: pathlib.Path,
        files: pathlib.Path = project.ROOT,
        name: str = "small",
    ) -> None:
        """Take the program of this repository, or the example of this name in `files`."""
        self._program = folder / "program"
        project.lay_out(self._program, files, name)
        self._settings = self._program / f"Pulumi.{name}.yaml"
        self._project_name = json.loads((self._program / "Pulumi.yaml").read_text())[
            "name"
        ]
        self.project = project.Project(self._program, name)
        self.project._azure["SANDBOX_UNAVAILABLE_SIZES"] = UNAVAILABLE
        self.ways = {"jump", "bastion", "private", "proxyCommand"}

    @contextlib.contextmanager
    def open(self) -> Iterator[SmallStack]:
        """Let Pulumi reach the hosts and Azure."""
        self.configure()
        with (
            self.project.open(),
            mock.patch.object(ssh_hosts, "SshHosts", self._connect),
        ):
            yield self

    def _connect(self, access: ssh.SshAccess[str]) -> _Way:
        return _Way(self.project.machines, access, _find_way(access) in self.ways)

    def configure(self, **settings: Any) -> None:
        """Set these settings, and no others."""
        config = {
            f"{self._project_name}:{key}": value
            for key, value in {**_SETTINGS, **settings}.items()
        }
        self._settings.write_text(yaml.safe_dump({"config": config}))


def track_files(folder: pathlib.Path, *names: str) -> None:
    """Add files to git, because a deployment to Azure refuses values from untracked files."""
    subprocess.run(["git", "init", "--quiet"], cwd=folder, check=True)
    subprocess.run(["git", "add", "--force", *names], cwd=folder, check=True)


def _find_way(access: ssh.SshAccess[str]) -> str:
    if access.jump_host:
        return "jump"
    if not access.proxy_command:
        return "private"
    return "bastion" if "bastion_proxy" in access.proxy_command else "proxyCommand"
