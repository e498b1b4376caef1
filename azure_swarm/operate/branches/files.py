"""Manages a preview environment's volume folders, routes and certificates on the data disk."""

import contextlib
import json
import shlex
from collections.abc import Collection, Iterable, Mapping
from typing import Any

from azure_swarm.components.swarm.branches import isolation
from azure_swarm.engine_api import disk
from azure_swarm.operate.health.site_probes import CERTIFICATES
from azure_swarm.providers.swarm.transport.hosts import Hosts

# Caddy's volume has the name of its service.
_CADDY = f"{disk.FOLDER}/{CERTIFICATES}"
_CADDY_USER = 65534
_SECONDS = 600
# The proxies pick up routes automatically. Caddy needs this reload to see new hostnames.
_RELOAD = (
    f"docker ps -q --filter label=com.docker.swarm.service.name={CERTIFICATES} |"
    " xargs -r -I % docker exec % kill -USR1 1"
)


class Files:
    """A preview environment's files on the host that the data disk is attached to."""

    def __init__(self, hosts: Hosts, host: str, branch: str) -> None:
        self._hosts = hosts
        self._host = host
        self._prefix = isolation.make_volume_prefix(branch)
        self._routes = f"{_CADDY}/branches/{branch}.json"

    async def _run(self, *lines: str, stdin: str | None = None) -> str:
        check = f"mountpoint {disk.FOLDER} >&2"
        script = "\n".join([check, f"cd {disk.FOLDER}", *lines])
        command = shlex.join(["sudo", "sh", "-euc", script])
        return await self._hosts.run(self._host, command, seconds=_SECONDS, stdin=stdin)

    async def list_folders(self) -> list[str]:
        """List all volume folders on the data disk."""
        return (await self._run("ls")).split()

    async def create_folders(self, volumes: Iterable[str]) -> None:
        """Create a folder on the data disk for each given volume, unless it already exists."""
        await self._run(shlex.join(["mkdir", "-p", ".", *volumes]))

    async def write_routes(self, routes: Mapping[str, Any]) -> None:
        """Atomically replace the routes file, and reload Caddy so that it obtains certificates."""
        draft = f".{self._prefix}routes"
        await self._run(
            f"install -d -m 700 -o {_CADDY_USER} {_CADDY}/branches",
            f"install -m 600 -o {_CADDY_USER} /dev/null {draft}",
            f"cat >>{draft}",
            f"mv {draft} {self._routes}",
            _RELOAD,
            stdin=json.dumps(routes),
        )

    async def remove_routes(self, kept: Collection[str]) -> None:
        """Remove the preview environment's routes and TLS certificates.

        Certificates for the hostnames in `kept` are not removed.
        """
        names = []
        with contextlib.suppress(ValueError, LookupError, TypeError):
            text = await self._run(f"cat {self._routes} || true")
            names = [name for name in json.loads(text)["names"] if name not in kept]
        folders = [f"{_CADDY}/*/certificates/*/{shlex.quote(name)}" for name in names]
        await self._run(f"rm -rf {' '.join(folders)} {self._routes}", _RELOAD)

    async def remove_folders(self) -> None:
        """Remove the preview environment's volume folders, including unfinished copies."""
        await self._run(f"rm -rf {self._prefix}* .{self._prefix}*")


async def forget_volumes(hosts: Hosts, host: str, branch: str) -> None:
    """Remove a preview environment's Docker volumes and their leftover containers from a host."""
    prefix = isolation.make_volume_prefix(branch)
    script = (
        f"set -e; for volume in $(docker volume ls -q); do case $volume in {prefix}*)"
        ' docker ps -aq --filter "volume=$volume" | xargs -r docker rm -f || true;'
        ' docker volume rm "$volume";; esac; done'
    )
    await hosts.run(host, script, seconds=_SECONDS)
