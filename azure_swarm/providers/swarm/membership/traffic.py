"""Takes a host out of load balancer rotation before its tasks stop.

While a marker file exists on the host, azure_swarm/boot/files/readiness.py responds that the host
is not ready.
"""

import asyncio
from collections.abc import Callable

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_LEAVING = "/run/azure-swarm/leaving"
# `reboot` writes this file before it drains a host, and removes it when the host
# serves again.
_RESTARTING = "/var/lib/azure-swarm/restarting"
# A restart clears /run. This tmpfiles.d file makes systemd recreate the `_LEAVING` marker (%t is
# /run).
_LASTING = "/etc/tmpfiles.d/azure-swarm.conf"
_MARGIN_SECONDS = 30


class Traffic:
    """Stops and resumes the load balancer's traffic to one host."""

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
        # If an interrupted run already created the marker, keep its timestamp.
        command = (
            f"sudo mkdir -p {folder} && (test -e {_LEAVING} || sudo touch {_LEAVING}) "
            f"&& stat -c %Y {_LEAVING}"
        )
        timestamp = await self._client.hosts.run(self._host, command)
        self._since = float(timestamp)

    async def keep_away(self) -> None:
        """Keep a swarm member out of load balancer rotation, even across reboots."""
        await self.stop()
        line = f"f %t/{_LEAVING.removeprefix('/run/')}"
        # A pre-existing host may use an init system other than systemd.
        folder = _LASTING.rpartition("/")[0]
        command = f"test ! -d {folder} || sudo sh -c \"echo '{line}' > {_LASTING}\""
        await self._client.hosts.run(self._host, command)

    async def await_end(self) -> None:
        """Wait for the load balancer to stop sending requests, unless the swarm has no services."""
        if await self._gets_requests():
            await self.await_silence()

    async def await_silence(self) -> None:
        """Wait out the drain period, during which the load balancer may still send requests."""
        if not self._drain_seconds:
            return
        what = "the load balancer to stop sending requests"
        waiter = waiting.Waiter(what, self._drain_seconds + _MARGIN_SECONDS)
        while True:
            # The marker's timestamp comes from the host's clock, so compare it with that clock.
            now = float(await self._client.hosts.run(self._host, "date +%s"))
            age = now - self._since
            if age > self._drain_seconds:
                return
            await waiter.pause(f"{age:.0f} s")

    async def await_probes(self) -> None:
        """Give the load balancer's health probes time to detect the hosts that take over."""
        # We cannot observe when the load balancer starts using a host, so wait a fixed time.
        if await self._gets_requests():
            await asyncio.sleep(self._ready_seconds)

    async def _gets_requests(self) -> bool:
        if not self._drain_seconds:
            return False
        return bool(await self._client.list_services())

    async def resume(self) -> None:
        """Remove the marker files that keep the host out of load balancer rotation."""
        # Remove the tmpfiles.d file first, or a later restart could stop the traffic again.
        await self._client.hosts.run(self._host, f"sudo rm -f {_LASTING}")
        await self._client.hosts.run(self._host, f"sudo rm -f {_LEAVING}")

    async def end_restart(self) -> None:
        """Remove the marker of an interrupted `reboot`, now that the host is serving again."""
        command = f"test ! -e {_RESTARTING} || sudo unlink {_RESTARTING}"
        await self._client.hosts.run(self._host, command)


async def stop_serving(
    client: SwarmClient,
    host: str,
    drain_seconds: float,
    warn: Callable[[str], None],
) -> None:
    """Stop the traffic to a host when no manager responds. A failure only logs a warning."""
    traffic = Traffic(client, host, drain_seconds=drain_seconds, ready_seconds=0)
    try:
        await traffic.stop()
        await traffic.await_silence()
    except kit.ResourceError as error:
        warn(f"Node '{host}' is leaving although requests may still arrive: {error}")


async def gets_traffic(client: SwarmClient, host: str) -> bool:
    """True unless the host reports to the load balancer that it is leaving."""
    return "leaving" not in await _list_marks(client, host)


async def must_repair(client: SwarmClient, host: str, availability: str) -> bool:
    """Return whether a paused or drained node needs a repair to match `availability`.

    If the node should be active, a marker file shows that an azure-swarm run was interrupted. A
    manually drained node has no marker and stays drained. If the node should be drained, a restart
    may have put it back into load balancer rotation.
    """
    marks = await _list_marks(client, host)
    return bool(marks) if availability == "active" else "leaving" not in marks


async def _list_marks(client: SwarmClient, host: str) -> set[str]:
    """Return the names of the marker files (`leaving`, `restarting`) that exist on a host."""
    command = f"ls {_LEAVING} {_RESTARTING} 2>/dev/null || true"
    paths = await client.hosts.run(host, command)
    return {path.rpartition("/")[2] for path in paths.split()}
