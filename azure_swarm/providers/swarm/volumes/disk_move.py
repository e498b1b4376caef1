"""Brings the disk with the volumes to a host.

No service writes while the disk moves, and none starts without its data.

Each step looks at the facts first: where Azure says that the disk is, what the hosts
have, and which services wait. So an interrupted move continues with the next `up`.
"""

import contextlib
import dataclasses
import functools
import math
from collections.abc import Callable, Iterable, Mapping, Sequence

from azure_swarm import hints
from azure_swarm.boot import host_names
from azure_swarm.engine_api import ApiObject, constraints, disk, homes
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager, waiting
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import (
    copies,
    data_loss,
    disk_services,
    disk_users,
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
    copied: Mapping[str, str]
    """By volume, the host whose files are copied to the disk."""
    route: Sequence[str]
    """The hosts that get the disk, one after the other. The last one keeps it."""


class DiskMove:
    """A move to the host in the inputs of an `AttachedDisk`, from its last state."""

    def __init__(
        self,
        azure: resource_manager.ResourceManager,
        client: SwarmClient,
        context: kit.Context,
        inputs: kit.Plain,
        state: kit.Plain,
    ) -> None:
        self._client = client
        self._context = context
        self._inputs = inputs
        self._state = state
        self._disk = managed_disk.ManagedDisk(azure, inputs["diskId"])
        self._host: str = inputs["host"]
        self._services: Mapping[str, Sequence[str]] = inputs["services"]
        self._volumes = disk.collect_volumes(self._services)

    async def is_complete(self) -> bool:
        """True if the disk is on its host, and no service waits for it."""
        users = await self._read_users()
        return not users.list_waiting() and await self._is_in_place()

    async def _read_users(self) -> disk_users.Users:
        services = await self._client.request("GET", "/services") or []
        return disk_users.Users(services, self._services)

    async def _is_in_place(self) -> bool:
        """True if both the managers and Azure see the disk on its host."""
        nodes = await self._client.read_shared("/nodes", waiting.LONGEST_INTERVAL)
        # A lost machine and its replacement have the same name.
        named = _list_named(nodes, self._host)
        present = max(named, key=constraints.is_ready, default=None)
        if [node for node in nodes if disk.is_on(node)] != [present]:
            return False
        ids = [self._inputs["diskId"], self._inputs.get("machineId")]
        if kit.contains_unknown(ids):
            return False
        machine_id = await self._disk.find_machine()
        return machine_id.lower() == self._make_machine_id(self._host).lower()

    async def announce(self) -> None:
        """Say which services stop. Raise a `ResourceError` if the move cannot work."""
        plan = await self._plan()
        users = await self._read_users()
        moving = []
        replaced = []
        for service in await disk_services.list_unfinished(self._client, plan.stopping):
            if users.list_given_up(service["Spec"]):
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
        auths = self._inputs.get("registryAuths", ())
        await disk_services.pull(self._client, self._context, self._host, specs, auths)

        # A paused service writes nothing, and the run that paused it took a snapshot.
        if any(disk.follows(spec) and not disk.is_paused(spec) for spec in specs):
            await precaution.take(self._context, self._inputs["diskId"])
        labelled = await self._list_labelled()
        if not labelled and not await self._disk.find_machine():
            # This takes minutes on Azure, and may be refused. No service has to stop
            # for it, nor for what the disk turns out to hold.
            await self._bring(plan.route[0])
            plan = await self._plan()
        await disk_services.stop(self._client, self._context, plan.stopping)
        if any(map(homes.list_off_disk, specs)):
            late = _choose_sources(await self._gather(), self._volumes)
            if late.keys() - plan.copied.keys():
                # A volume was empty, and has got files before its service stopped.
                await self.perform(precaution)
                return

        uncopied = dict(plan.copied)
        failure = None
        for host in plan.route:
            await self._bring(host)
            try:
                await self._take(host, uncopied)
            except kit.ResourceError as error:
                # The services of the other volumes still start again.
                failure = failure or error

        await self._label(self._host)
        users = await self._read_users()
        stopped = [spec["Name"] for spec in specs if not disk.is_paused(spec)]
        ready = [
            service
            for service in users.list_waiting(stopped)
            if uncopied.keys().isdisjoint(disk.list_volumes(service["Spec"]))
        ]
        await disk_services.start(self._client, self._context, ready)
        if failure is not None:
            raise failure

    async def _plan(self) -> _Plan:
        """Look at the swarm, the hosts and Azure, and decide what to do.

        Raises a `ResourceError` now if a step would fail after services have stopped.
        """
        facts = await self._gather()
        self._refuse_losses(facts, self._context.warn)
        copied = _choose_sources(facts, self._volumes)
        route = [*sorted(set(copied.values()) - {self._host}), self._host]

        users = disk_users.Users(facts.services, self._services)
        moves = len(route) > 1 or not await self._is_in_place()
        stopping = users.list_all() if moves else users.list_stopping(copied)

        if moves and self._inputs["diskId"] is not kit.UNKNOWN:
            reason = await self._disk.explain_zone(self._inputs.get("zone", ""))
            if reason:
                raise kit.ResourceError(
                    f"Host '{self._host}' cannot have the volumes: {reason}, and a disk "
                    "keeps its place. Leave the storageHost's zone as it was, or run "
                    f"'{hints.current().make('backup')}' and begin a new stack with it "
                    "as storageSource."
                )
        self._refuse_foreign(facts)
        await self._refuse_full_disk(facts, copied)
        if moves or copied:
            await self._refuse_strangers(facts, users.list_all(), route)
        return _Plan(stopping, copied, route)

    async def _gather(self) -> copies.Facts:
        facts = await copies.read_swarm(self._client)
        return await copies.ask_hosts(self._client, facts, self._volumes)

    def _refuse_losses(self, facts: copies.Facts, warn: Callable[[str], None]) -> None:
        losses = list(data_loss.judge_disk(facts, self._services, self._host))
        data_loss.refuse(losses, self._client.options.allow_data_loss, warn)

    def _refuse_foreign(self, facts: copies.Facts) -> None:
        """Refuse a volume whose name Docker has with another driver or other options."""
        for volume in sorted(self._volumes):
            for host in facts.list_seen("foreign", volume):
                text = (
                    f"Volume '{volume}' has a driver or options of its own on {host}, "
                    "so its files would not be on the disk for volumes; declare these "
                    "in the compose file, or give the volume another name."
                )
                if not facts.list_followers(volume):
                    raise kit.ResourceError(text)
                self._context.warn(text)

    async def _refuse_full_disk(
        self,
        facts: copies.Facts,
        copied: Mapping[str, str],
    ) -> None:
        """Refuse copies that the disk has no room for."""
        if not copied:
            return
        needed = 0.0
        for volume, host in copied.items():
            kib = await HostDisk(self._client, host).measure([volume])
            needed += kib / _KIB_PER_GIB

        size: int = self._inputs["sizeGib"]
        used = 0.0
        for host in facts.answering.intersection(facts.disk_hosts):
            free = await HostDisk(self._client, host).find_free()
            if free is not None:
                used = self._state.get("sizeGib", size) * _USABLE - free / _KIB_PER_GIB
        if used + needed > size * _USABLE:
            raise kit.ResourceError(
                f"storageDiskGib must be at least {math.ceil(used + 2 * needed)}, "
                f"since there are {needed:.3g} GiB in {', '.join(copied)}; got {size}."
            )

    async def _refuse_strangers(
        self,
        facts: copies.Facts,
        users: Sequence[ApiObject],
        route: Sequence[str],
    ) -> None:
        """Refuse to take a volume from a container that `up` does not stop."""
        for host in sorted({*facts.disk_hosts, *route} & facts.answering):
            on_host = HostDisk(self._client, host)
            containers = []
            # Managers need some seconds to notice that a host is lost.
            with contextlib.suppress(HostUnreachable):
                if host in route:
                    containers += await on_host.list_local_users(self._volumes)
                if route != [host]:
                    containers += await on_host.list_users()
            disk_services.refuse_strangers(containers, users, host)

    async def _bring(self, host: str) -> None:
        """Attach the disk to a host, and mount it there with its full size."""
        wanted = self._make_machine_id(host)
        present = await self._disk.find_machine()
        is_there = present.lower() == wanted.lower()
        # After a failed attachment, Azure names the machine too. The label comes later.
        is_proven = is_there and host in await self._list_labelled()
        if not is_proven and not await self._disk.is_attached(wanted):
            self._context.progress(f"moving the disk to {host}")
            await self._label("")
            if present and not is_there:
                await self._release(present)
            # If the disk was taken from this host by force, the mount is still there.
            await self._unmount(host)
            await self._disk.attach(wanted)

        on_host = HostDisk(self._client, host)
        if not await on_host.mount(self._inputs["sizeGib"]):
            # The file system can grow only while it is unmounted.
            users = await self._read_users()
            await disk_services.stop(self._client, self._context, users.list_all())
            await self._unmount(host)
            await on_host.mount(self._inputs["sizeGib"])

    async def _list_labelled(self) -> list[str]:
        nodes = await self._client.request("GET", "/nodes")
        return [read_hostname(node) for node in nodes if disk.is_on(node)]

    def _make_machine_id(self, host: str) -> str:
        if machine_id := self._inputs.get("machineId"):
            return f"{machine_id.rpartition('/')[0]}/{host}"
        group = snapshots.get_group(self._inputs["diskId"])
        return f"{group}/providers/Microsoft.Compute/virtualMachines/{host}"

    async def _release(self, machine_id: str) -> None:
        """Take the disk from a machine.

        A machine that hangs is stopped first, or it could still write.
        """
        host = machine_id.rpartition("/")[2]
        nodes = await self._client.request("GET", "/nodes")
        # The hosts of another stack may have the same names. The swarm may have
        # forgotten a host that hangs, and know only its successor.
        is_in_group = machine_id.lower() == self._make_machine_id(host).lower()
        known = [*map(read_hostname, nodes), self._state.get("host", "")]
        logical_names = map(host_names.strip_generation, known)
        logical_name = host_names.strip_generation(host)
        is_ours = host_names.matches_any(logical_name, logical_names)
        if not is_in_group or not is_ours:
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
            await self._disk.seize(machine_id)
        else:
            await self._disk.detach(machine_id)

    async def _unmount(self, host: str) -> None:
        """Wait until no container of a host uses the disk, and unmount it."""
        on_host = HostDisk(self._client, host)
        what = f"the containers on {host} that use its volumes to end"
        seconds = self._context.timeout or disk_services.STOP_SECONDS
        waiter = waiting.Waiter(what, seconds)
        while users := await on_host.list_users():
            await waiter.pause(", ".join(users))
        await on_host.release()

    async def _take(self, host: str, uncopied: dict[str, str]) -> None:
        """Copy volumes to the disk from the host that has it now, and strike them off.

        The last host also gets a folder for every other volume.
        """
        volumes = [volume for volume in uncopied if uncopied[volume] == host]
        if volumes:
            # Only now may the disk tell what it holds. The plan has judged silent hosts.
            facts = dataclasses.replace(await self._gather(), silent=frozenset())
            self._refuse_losses(facts, warn=lambda _text: None)
            self._context.progress(f"putting {', '.join(volumes)} on the disk")
            former = await HostDisk(self._client, host).take(volumes)
            for volume in volumes:
                del uncopied[volume]
                if volume in former:
                    self._tell_kept(volume, data_loss.DISK, former[volume])
                for other in set(facts.list_seen("host", volume)) - {host}:
                    await self._set_aside(other, [volume])

        if host == self._host:
            others = sorted(self._volumes - uncopied.keys())
            await self._set_aside(host, others)
            await HostDisk(self._client, host).take(others)

    async def _set_aside(self, host: str, volumes: Sequence[str]) -> None:
        left = await HostDisk(self._client, host).set_aside(volumes)
        for volume, kept in left.items():
            self._tell_kept(volume, host, kept)

    def _tell_kept(self, volume: str, place: str, kept: str) -> None:
        self._context.warn(
            f"Volume '{volume}' goes on without the files that were on {place}; "
            f"they stay there, in '{kept}'."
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


def _choose_sources(facts: copies.Facts, volumes: Iterable[str]) -> dict[str, str]:
    """Return, by volume, the host whose files are to be copied to the disk."""
    chosen = {}
    for volume in sorted(volumes):
        sources = data_loss.list_sources(facts, volume)
        source = next((place for place in sources if place not in facts.silent), "")
        if source not in ("", data_loss.DISK):
            chosen[volume] = source
    return chosen


def _list_named(nodes: Sequence[ApiObject], host: str) -> list[ApiObject]:
    return [node for node in nodes if host_names.matches(read_hostname(node), host)]
