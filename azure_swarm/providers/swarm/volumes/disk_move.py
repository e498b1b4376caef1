"""Brings the disk with the volumes to a host.

No service writes while the disk moves, and none starts without its data.

Each step looks at the facts first: where Azure says that the disk is, what the hosts
have, and which services wait. So an interrupted move continues with the next `up`.
"""

import contextlib
import dataclasses
import functools
from collections.abc import Mapping, Sequence

from azure_swarm.boot import host_names
from azure_swarm.engine_api import ApiObject, constraints, disk
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager, waiting
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import (
    data_loss,
    disk_services,
    local_volumes,
    managed_disk,
    snapshots,
)
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk

_KIB_PER_GIB = 2**20
# The file system needs the rest for itself.
_USABLE = 0.95


@dataclasses.dataclass(frozen=True)
class _Plan:
    """What a move has to do."""

    stopping: Sequence[ApiObject]
    """The services that stop, unless they have done their work."""
    copied: Sequence[local_volumes.LocalVolume]
    """The volumes that are copied from hosts to the disk."""
    route: Sequence[str]
    """The hosts that get the disk, one after the other. The last one keeps it."""


class DiskMove:
    """A move to the host in the inputs of an `AttachedDisk`."""

    def __init__(
        self,
        client: SwarmClient,
        azure: resource_manager.ResourceManager,
        context: kit.Context,
        inputs: kit.Plain,
    ) -> None:
        self._client = client
        self._context = context
        self._inputs = inputs
        self._disk = managed_disk.ManagedDisk(azure, inputs["diskId"])
        self._host: str = inputs["host"]
        self._services: Mapping[str, Sequence[str]] = inputs["services"]
        self._volumes = disk.collect_volumes(self._services)

    async def is_complete(self) -> bool:
        """True if the managers see the disk on its host, and no service waits."""
        nodes = await self._client.read_shared("/nodes", waiting.LONGEST_INTERVAL)
        # A lost machine and its replacement have the same name.
        named = _list_named(nodes, self._host)
        present = max(named, key=constraints.is_ready, default=None)
        is_there = [node for node in nodes if disk.is_on(node)] == [present]
        return is_there and not await self._list_waiting()

    async def announce(self) -> None:
        """Say which services stop. Raise a `ResourceError` if the move cannot work."""
        plan = await self._plan()
        moving = []
        replaced = []
        for service in await disk_services.list_unfinished(self._client, plan.stopping):
            if self._is_replaced(service):
                replaced.append(service)
            else:
                moving.append(service)

        if moving:
            self._context.info(
                f"Stops while the disk with its volumes moves to {self._host}, "
                f"on Azure for 1 to 4 minutes: {disk_services.name(moving)}."
            )
        if replaced:
            self._context.info(
                "Stops before another service gets its volume: "
                f"{disk_services.name(replaced)}."
            )

    async def perform(self, precaution: snapshots.Precaution) -> None:
        """Move the disk, copy the hosts' volumes to it, and start the services."""
        plan = await self._plan()
        specs = [service["Spec"] for service in plan.stopping]

        # A paused service writes nothing, and the run that paused it took a snapshot.
        if any(disk.follows(spec) and not disk.is_paused(spec) for spec in specs):
            await precaution.take(self._context, self._inputs["diskId"])
        if not await self._disk.find_machine():
            # This takes minutes on Azure, and may be refused. No service has to stop
            # for it.
            await self._bring(plan.route[0])
        await disk_services.stop(self._client, self._context, plan.stopping)

        # Collect the volumes that other hosts have.
        for host in plan.route[:-1]:
            await self._bring(host)
            names = [volume.name for volume in plan.copied if volume.host == host]
            await self._take(host, names)

        has_full_size = await self._bring(self._host)
        if not has_full_size:
            # The file system can grow only while it is unmounted.
            users = await self._list_users()
            await disk_services.stop(self._client, self._context, users)
            await self._unmount(self._host)
            await self._bring(self._host)

        volumes = set(self._volumes)
        for spec in specs:
            volumes.update(disk.list_volumes(spec))
        await self._take(self._host, sorted(volumes))
        await self._label(self._host)
        paused = await self._list_waiting()
        await disk_services.start(self._client, self._context, paused)

    async def _plan(self) -> _Plan:
        """Look at the swarm, the hosts and Azure, and decide what to do.

        Raises a `ResourceError` now if a step would fail after services have stopped.
        """
        users = await self._list_users()
        copied = await local_volumes.list_volumes(self._client, users, self._host)
        sources = {volume.host for volume in copied} - {self._host}
        route = [*sorted(sources), self._host]
        moves = len(route) > 1 or not await self.is_complete()
        stopping = [
            service
            for service in users
            if moves or self._is_replaced(service) or not disk.follows(service["Spec"])
        ]

        if moves and self._inputs["diskId"] is not kit.UNKNOWN:
            reason = await self._disk.explain_zone(self._inputs.get("zone", ""))
            if reason:
                raise kit.ResourceError(
                    f"Host '{self._host}' cannot have the volumes: {reason}. "
                    "Choose another storageHost."
                )

        needed = sum(volume.kib for volume in copied) / _KIB_PER_GIB
        if needed > self._inputs["sizeGib"] * _USABLE:
            names = ", ".join(volume.name for volume in copied)
            raise kit.ResourceError(
                f"storageDiskGib must be at least {2 * needed:.0f}, "
                f"since there are {needed:.0f} GiB in {names}; "
                f"got {self._inputs['sizeGib']}."
            )

        following = [
            service for service in stopping if service["Spec"]["Name"] in self._services
        ]
        await data_loss.check_disk_host(
            self._client,
            self._context,
            following,
            self._host,
        )
        if moves or copied:
            await self._refuse_strangers(users, route)

        for volume in copied:
            if volume.others:
                others = ", ".join(volume.others)
                self._context.warn(
                    f"Volume '{volume.name}' gets the data of {volume.host}; "
                    f"{others} has some, too."
                )
        return _Plan(stopping, copied, route)

    async def _list_users(self) -> list[ApiObject]:
        """List the services whose volumes are on the disk, or are to be there.

        Some may no longer be in the program: Pulumi deletes them last.
        """
        services = await self._client.request("GET", "/services") or []
        existing = {service["Spec"]["Name"] for service in services}
        new_services = {
            name: names
            for name, names in self._services.items()
            if name not in existing
        }
        volumes_of_new = disk.collect_volumes(new_services)

        def is_user(spec: ApiObject) -> bool:
            if disk.follows(spec):
                return True
            wanted = self._volumes if spec["Name"] in self._services else volumes_of_new
            return not wanted.isdisjoint(disk.list_volumes(spec))

        return [service for service in services if is_user(service["Spec"])]

    def _is_replaced(self, service: ApiObject) -> bool:
        """True if another service gets this one's volume, as after a renaming.

        Then this one must stay stopped: two databases would destroy their files.
        """
        spec = service["Spec"]
        if spec["Name"] in self._services:
            return False
        return not self._volumes.isdisjoint(disk.list_volumes(spec))

    async def _list_waiting(self) -> list[ApiObject]:
        """List the services that wait for the disk, also since an earlier run."""
        users = await self._list_users()
        return [
            service
            for service in users
            if disk.is_paused(service["Spec"]) and not self._is_replaced(service)
        ]

    async def _refuse_strangers(
        self,
        users: Sequence[ApiObject],
        route: Sequence[str],
    ) -> None:
        """Refuse to take a volume from a container that `up` does not stop.

        Somebody may have started one by hand.
        """
        nodes = await self._client.request("GET", "/nodes")
        hosts = [read_hostname(node) for node in nodes if constraints.is_ready(node)]
        present = [read_hostname(node) for node in nodes if disk.is_on(node)]
        # Swarm names the container of a task after its service.
        ours = tuple(f"{service['Spec']['Name']}." for service in users)

        for host in hosts:
            if host not in present and host not in route:
                continue
            on_host = HostDisk(self._client, host)
            containers = []
            # Managers need some seconds to notice that a host is lost.
            with contextlib.suppress(HostUnreachable):
                if host in route:
                    containers += await on_host.list_local_users(self._volumes)
                if route != [host]:
                    containers += await on_host.list_users()
            strangers = [name for name in containers if not name.startswith(ours)]
            if strangers:
                raise kit.ResourceError(
                    "The volumes cannot move while other containers use them; "
                    f"remove {', '.join(strangers)} on host '{host}' first."
                )

    async def _bring(self, host: str) -> bool:
        """Attach the disk to a host, and mount it there.

        Return False if it must be unmounted to grow.
        """
        wanted = self._make_machine_id(host)
        present = await self._disk.find_machine()
        if present.lower() != wanted.lower():
            self._context.progress(f"moving the disk to {host}")
            await self._label("")
            if present:
                await self._release(present)
            await self._disk.attach(wanted)
        return await HostDisk(self._client, host).mount()

    def _make_machine_id(self, host: str) -> str:
        folder, _, _ = self._inputs["machineId"].rpartition("/")
        return f"{folder}/{host}"

    async def _release(self, machine_id: str) -> None:
        """Take the disk from a machine.

        A machine that hangs is stopped first, or it could still write.
        """
        host = machine_id.rpartition("/")[2]
        nodes = await self._client.request("GET", "/nodes")
        # The hosts of another stack may have the same names.
        is_in_group = machine_id.lower() == self._make_machine_id(host).lower()
        if not is_in_group or not _list_named(nodes, host):
            raise kit.ResourceError(
                "The disk must be free, or on a host of the swarm; "
                f"it is attached to {machine_id}."
            )

        try:
            await self._unmount(host)
        except HostUnreachable:
            nodes = await self._client.request("GET", "/nodes")
            if any(constraints.is_ready(node) for node in _list_named(nodes, host)):
                raise
            self._context.progress(f"stopping {host}, which does not answer")
            await self._disk.stop(machine_id)
        await self._disk.detach(machine_id)

    async def _unmount(self, host: str) -> None:
        """Wait until no container of a host uses the disk, and unmount it."""
        on_host = HostDisk(self._client, host)

        async def probe(waiter: waiting.Waiter) -> bool | None:
            users = await on_host.list_users()
            waiter.last_seen = ", ".join(users)
            return None if users else True

        seconds = self._context.timeout or disk_services.STOP_SECONDS
        await waiting.wait_for(
            f"the containers on {host} that use its volumes to end",
            probe,
            seconds=seconds,
        )
        await on_host.release()

    async def _take(self, host: str, names: Sequence[str]) -> None:
        """Copy volumes to the disk from the host that has it now."""
        self._context.progress(f"putting {', '.join(names) or 'nothing'} on the disk")
        left = await HostDisk(self._client, host).take(names)
        for volume, kept in left.items():
            self._context.warn(
                f"Volume '{volume}' is on the disk already, "
                f"so what {host} had is not copied; "
                f"it is in volume '{kept}' there, until the host is replaced."
            )

    async def _label(self, host: str) -> None:
        """Let the disk's services run on this host only; on none if it is empty."""
        nodes = await self._client.request("GET", "/nodes")
        for node in nodes:
            wanted = (
                constraints.is_ready(node)
                and host != ""
                and node in _list_named(nodes, host)
            )
            if disk.is_on(node) is not wanted:
                alter = functools.partial(disk.set_label, wanted=wanted)
                await self._client.change(f"/nodes/{node['ID']}", alter)


def _list_named(nodes: Sequence[ApiObject], host: str) -> list[ApiObject]:
    return [node for node in nodes if host_names.matches(read_hostname(node), host)]
