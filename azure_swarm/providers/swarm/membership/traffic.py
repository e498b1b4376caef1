"""Stops the requests that a load balancer sends to a host, before its tasks stop.

While a file exists on the host, azure_swarm/boot/files/readiness.py answers that the
host is not ready.
"""

import asyncio
from collections.abc import Callable

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_LEAVING = "/run/azure-swarm/leaving"
# `reboot` writes this file before it empties a host, and removes it when the host
# serves again.
_RESTARTING = "/var/lib/azure-swarm/restarting"
# A restart clears /run, and systemd creates the file anew if this one says so
# (tmpfiles.d; %t is /run).
_LASTING = "/etc/tmpfiles.d/azure-swarm.conf"
_MARGIN_SECONDS = 30


class Traffic:
    """The traffic of one host."""

    def __init__(
        self,
        client: SwarmClient,
        host: str,
        *,
        drain_seconds: float,
        ready_seconds: float,
    ) -> None:
        self._client = client
        self._host = host
        self._drain_seconds = drain_seconds
        self._ready_seconds = ready_seconds
        self._since = 0.0

    async def stop(self) -> None:
        """Make the host report to the load balancer that it is not ready."""
        folder = _LEAVING.rpartition("/")[0]
        # If an interrupted run has created the file, the time of that run counts.
        command = (
            f"sudo mkdir -p {folder} && (test -e {_LEAVING} || sudo touch {_LEAVING}) "
            f"&& stat -c %Y {_LEAVING}"
        )
        timestamp = await self._client.hosts.run(self._host, command)
        self._since = float(timestamp)

    async def keep_away(self) -> None:
        """Stop the traffic to a host that stays a member, also after restarts."""
        await self.stop()
        line = f"f %t/{_LEAVING.removeprefix('/run/')}"
        # An existing host may have another init than systemd.
        folder = _LASTING.rpartition("/")[0]
        command = f"test ! -d {folder} || sudo sh -c \"echo '{line}' > {_LASTING}\""
        await self._client.hosts.run(self._host, command)

    async def await_end(self) -> None:
        """Wait until the load balancer sends no more requests, if it sends any."""
        if await self._gets_requests():
            await self.await_silence()

    async def await_silence(self) -> None:
        """Wait as long as a load balancer may go on sending requests."""
        if not self._drain_seconds:
            return
        what = "the load balancer to stop sending requests"
        waiter = waiting.Waiter(what, self._drain_seconds + _MARGIN_SECONDS)
        while True:
            # The file's time is by the host's clock, so compare with that.
            now = float(await self._client.hosts.run(self._host, "date +%s"))
            age = now - self._since
            if age > self._drain_seconds:
                return
            await waiter.pause(f"{age:.0f} s")

    async def await_probes(self) -> None:
        """Wait until the load balancer has found the hosts that take over."""
        # We cannot see when it begins to use a host; we only know how long that takes.
        if await self._gets_requests():
            await asyncio.sleep(self._ready_seconds)

    async def _gets_requests(self) -> bool:
        if not self._drain_seconds:
            return False
        return bool(await self._client.request("GET", "/services"))

    async def resume(self) -> None:
        """Make the host report again whether it is ready."""
        # This file goes first, or the traffic would stop again at some later restart.
        await self._client.hosts.run(self._host, f"sudo rm -f {_LASTING}")
        await self._client.hosts.run(self._host, f"sudo rm -f {_LEAVING}")

    async def end_restart(self) -> None:
        """Forget an interrupted `reboot`: the host serves again."""
        command = f"test ! -e {_RESTARTING} || sudo unlink {_RESTARTING}"
        await self._client.hosts.run(self._host, command)


async def stop_serving(
    client: SwarmClient,
    host: str,
    drain_seconds: float,
    warn: Callable[[str], None],
) -> None:
    """Stop the traffic to a host when no manager answers; a failure is only a warning."""
    traffic = Traffic(client, host, drain_seconds=drain_seconds, ready_seconds=0)
    try:
        await traffic.stop()
        await traffic.await_silence()
    except kit.ResourceError as error:
        warn(f"Node '{host}' leaves although requests may still arrive: {error}")


async def gets_traffic(client: SwarmClient, host: str) -> bool:
    """True unless the host reports to the load balancer that it is leaving."""
    return "leaving" not in await _list_marks(client, host)


async def must_repair(client: SwarmClient, host: str, availability: str) -> bool:
    """True if a node that takes no tasks needs a repair to reach `availability`.

    If it should be active, a mark shows that one of our runs was interrupted; a node that
    somebody has drained by hand has none, and stays so. If it should be drained, a
    restart may have brought back its traffic.
    """
    marks = await _list_marks(client, host)
    return bool(marks) if availability == "active" else "leaving" not in marks


async def _list_marks(client: SwarmClient, host: str) -> set[str]:
    """Return the names of the files by which our runs mark a host."""
    command = f"ls {_LEAVING} {_RESTARTING} 2>/dev/null || true"
    paths = await client.hosts.run(host, command)
    return {path.rpartition("/")[2] for path in paths.split()}
