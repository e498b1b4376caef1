"""Azure, its machines and their swarm in memory, and what happens to them while a command runs."""

import asyncio
import contextlib
import dataclasses
import pathlib
import zlib
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from azure_swarm import operate
from azure_swarm.providers import kit
from azure_swarm.providers.kit import provider
from azure_swarm.sandbox import driver, home, store, types
from tests.doubles import memory_swarm, virtual_time

MACHINE = "azure-native:compute:VirtualMachine"
_BOOT_SECONDS = 30
_CREATE_SECONDS = 10
_LAST_STEP = 10**9
# A swarm needs so many steps to notice what has happened.
_MOST_MISSED = 15


@dataclasses.dataclass(order=True)
class Due:
    """What happens at some time or step: a method of the world with its arguments."""

    when: float
    method: str
    arguments: tuple[Any, ...] = ()


class World(memory_swarm.Machines):
    """Machines on Azure. Every request of a command is a step, at which something may happen."""

    def __init__(self) -> None:
        self.booted = 0
        self._moved_at = virtual_time.get_time()
        super().__init__()
        self.records: dict[str, store.Record] = {}
        self.gone: set[str] = set()
        """The machines that were deleted."""
        self.asleep: set[str] = set()
        """The machines that were shut down."""
        self.used: dict[str, set[str]] = {}
        """By machine, the volumes on its disk."""
        self.members: dict[str, str] = {}
        """The ids of the nodes that have served, by host."""
        self.unsettled = False
        """True from an `up` with another program until one has succeeded."""
        self.rejoined: set[str] = set()
        """The hosts that have left the swarm without need, and joined again."""
        self.lost: list[str] = []
        """The volumes whose machines our own commands have deleted."""
        self.damaged = False
        """True if a machine was lost or damaged since the last refresh."""
        self.refusals = 0
        """How many machines Azure will refuse to create or start."""
        self.latency = 0.0
        """How many seconds each answer takes."""
        self.steps = 0
        """The steps of the command that runs."""
        self.armed: list[Due] = []
        """What happens at a step of the next command."""
        self.timers: list[Due] = []
        self.kill_at: int | None = None
        self.dead = False
        """True once the command that runs was killed."""

    def step(self) -> None:
        """Move on by one step."""
        self.tick()
        self._do(self.armed, self.steps)
        self._move_on()

    def _move_on(self) -> None:
        """Move the swarm on, also by some of the seconds in which no request reached it."""
        self._do(self.timers, virtual_time.get_time())
        missed = int(virtual_time.get_time() - self._moved_at)
        self._moved_at = virtual_time.get_time()
        for _ in range(1 + min(missed, _MOST_MISSED)):
            super().step()
        self._look()

    def _look(self) -> None:
        """Note which hosts serve, and which volumes they have."""
        if self.unsettled:
            # A host that is removed now may be silent until a later `up`.
            self.members.clear()
        for swarm in self.swarms:
            for node_id, node in swarm.nodes.items():
                machine = swarm.machine_of(node_id)
                if machine is None or node["Spec"]["Availability"] != "active":
                    continue
                if self.members.get(machine.name, node_id) != node_id:
                    self.rejoined.add(machine.name)
                self.members[machine.name] = node_id
            for task in swarm.objects.tasks.values():
                machine = swarm.machine_of(task["NodeID"])
                if machine is not None and task["Status"]["State"] == "running":
                    mounts = task["Spec"]["ContainerSpec"].get("Mounts") or []
                    self.used.setdefault(machine.name, set()).update(
                        mount["Source"] for mount in mounts
                    )

    def _do(self, plans: list[Due], now: float) -> None:
        while plans and min(plans).when <= now:
            due = min(plans)
            plans.remove(due)
            getattr(self, due.method)(*due.arguments)

    def tick(self) -> None:
        """Count a step of the command that runs, and kill it if it is its last: then it
        does nothing more.
        """
        self.steps += 1
        self.dead = self.dead or self.steps == self.kill_at
        if self.dead:
            raise asyncio.CancelledError

    async def connect(self, host: str) -> None:
        """Wait for the answer of a host."""
        self._do(self.timers, virtual_time.get_time())
        # No two hosts answer at the same moment, so a scenario always has the same course.
        await asyncio.sleep(
            self.latency + (1 + zlib.crc32(host.encode()) % 1000) / 10**5
        )
        await super().connect(host)

    def begin(self, kill_at: int | None = None) -> None:
        """Begin a command, which is killed at a step if one is given."""
        self.steps = 0
        self.kill_at = kill_at
        self.dead = False

    def end(self) -> None:
        """End a command. What it was too short for happens now."""
        self.kill_at = None
        self.dead = False
        self.steps = _LAST_STEP
        self.pass_time(1)

    def after(self, seconds: float, method: str, *arguments: Any) -> None:
        """Let something happen later."""
        self.timers.append(Due(virtual_time.get_time() + seconds, method, arguments))

    def pass_time(self, seconds: int) -> None:
        """Let time pass without a command."""

        async def wait() -> None:
            for _ in range(seconds // _MOST_MISSED + 1):
                await asyncio.sleep(_MOST_MISSED)
                self.step()

        virtual_time.run(wait())

    def pass_timers(self) -> None:
        """Let time pass until all has happened that was to."""
        while self.timers:
            now = virtual_time.get_time()
            virtual_time.set_time(max(now, min(self.timers).when))
            self.pass_time(_MOST_MISSED)

    def reconcile(self) -> None:
        """Do nothing. It is called when Azure has changed a record."""

    def boot(self, name: str) -> memory_swarm.Machine:
        """Start a new machine at an address that none has had."""
        machine = super().boot(name)
        self.booted += 1
        machine.address = f"10.80.{self.booted // 250}.{self.booted % 250 + 4}"
        self.gone.discard(name)
        return machine

    def lose(self, name: str) -> None:
        """Delete a machine with its disk, as somebody else does."""
        self.kill(name)
        self.gone.add(name)
        self.used.pop(name, None)
        self.members.pop(name, None)
        for record in [
            record
            for record in self.records.values()
            if (record.token, record.name) == (MACHINE, name)
        ]:
            del self.records[record.id.lower()]

    def delete(self, name: str) -> None:
        """Delete a machine with its disk, as our commands do."""
        self.lost += sorted(self.used.get(name, ()))
        self.lose(name)

    def arm(self, step: int, method: str, *arguments: Any) -> None:
        """Let something happen at a step of the next command."""
        self.armed.append(Due(step, method, arguments))

    def restart_machine(self, choice: float, seconds: int) -> None:
        """Restart a machine, which takes some time."""
        for name in self._choose(choice):
            self.stop(name)
            self.after(seconds, "return_machine", name)

    def return_machine(self, name: str) -> None:
        """Start a machine again, unless it was deleted or shut down meanwhile."""
        if name not in self.gone | self.asleep:
            self.start(name)

    def restart_engine(self, choice: float, seconds: int) -> None:
        """Restart the engine of a machine."""
        for name in self._choose(choice):
            self.stop_engine(name)
            self.after(seconds, "return_machine", name)

    def cut(self, seconds: int) -> None:
        """Cut SSH to all hosts."""
        self.cut_until = max(self.cut_until, virtual_time.get_time() + seconds)

    def delay(self, latency: float, seconds: int) -> None:
        """Let answers be late for some time."""
        self.latency = latency
        self.after(seconds, "end_delay")

    def end_delay(self) -> None:
        """Let answers come at once again."""
        self.latency = 0.0

    def lose_one(self, choice: float) -> None:
        """Lose a host, but never the majority of the managers."""
        for name in self._choose(choice, spare_quorum=True):
            self.lose(name)
            self.damaged = True

    def expire_one(self, choice: float) -> None:
        """Let a host come back after its certificates have expired, but never the
        majority of the managers.
        """
        for name in self._choose(choice, spare_quorum=True):
            self.stop(name)
            self.start(name)
            self.expire(name)
            self.members.pop(name, None)
            self.damaged = True

    def sleep(self, names: Iterable[str]) -> None:
        """Shut machines down. Their disks stay."""
        for name in names:
            self.stop(name)
            self.asleep.add(name)

    def heal(self) -> None:
        """End what disturbs the commands."""
        self.latency = 0.0
        self.cut_until = 0.0
        self.refusals = 0

    def _choose(self, choice: float, *, spare_quorum: bool = False) -> list[str]:
        """Return one of the running hosts in the swarm, or none."""
        # Sorted, since Pulumi's real engine boots them in any order.
        names = sorted(
            name
            for name, machine in self.all.items()
            if machine.up and machine.engine_up and machine.swarm
        )
        if spare_quorum:
            names = [name for name in names if self._is_spare(self.all[name])]
        return names[int(choice * len(names)) :][:1]

    def _is_spare(self, machine: memory_swarm.Machine) -> bool:
        """True if the swarm keeps its quorum without a machine."""
        swarm = machine.swarm
        assert swarm is not None
        managers = swarm.managers()
        living = [
            node
            for node in managers
            if swarm.machine_of(node) and node != machine.node_id
        ]
        return machine.node_id not in managers or len(living) > len(managers) // 2


class Switch:
    """Starts machines; see `clouds.Cloud`."""

    def __init__(self, machines: World) -> None:
        self._machines = machines

    def list_stopped(self, ids: Sequence[str]) -> list[str]:
        """List the machines that are shut down."""
        return [
            machine_id
            for machine_id in ids
            if machine_id.rpartition("/")[2] in self._machines.asleep
        ]

    def start(self, ids: Sequence[str]) -> None:
        """Start machines. If Azure has no capacity for one, the others start."""
        refused = []
        for name in [machine_id.rpartition("/")[2] for machine_id in ids]:
            if self._machines.refusals:
                self._machines.refusals -= 1
                refused.append(name)
            else:
                self._machines.asleep.remove(name)
                self._machines.after(_BOOT_SECONDS, "return_machine", name)
        if refused:
            raise operate.ToolError(
                f"'az vm start' failed: no capacity for {', '.join(refused)}"
            )

    def stop(self, ids: Sequence[str]) -> None:
        """Shut machines down."""
        self._machines.sleep(machine_id.rpartition("/")[2] for machine_id in ids)


class Store(store.Store):
    """The sandbox's records in memory."""

    def __init__(self, records: dict[str, store.Record]) -> None:
        super().__init__(pathlib.Path())
        self._records = records

    @contextlib.contextmanager
    def transaction(self) -> Iterator[dict[str, store.Record]]:
        yield self._records

    def _read(self) -> dict[str, store.Record]:
        return self._records


class _Driver(driver.Driver):
    """Boots the machines of the world."""

    def __init__(self, world: World) -> None:
        self._world = world

    async def create_machine(
        self, record: store.Record, inputs: kit.Plain, interface: store.Record
    ) -> None:
        self._world.step()
        if self._world.refusals:
            self._world.refusals -= 1
            raise kit.ResourceError(f"SkuNotAvailable: no capacity for {record.name}.")
        await asyncio.sleep(_CREATE_SECONDS)
        machine = self._world.boot(record.name)
        machine.booted_at = virtual_time.get_time() + _BOOT_SECONDS

    async def stop_machines(self, ids: Iterable[str]) -> None:
        self._world.sleep(machine_id.rpartition("/")[2] for machine_id in ids)

    async def start_machines(self, ids: Iterable[str]) -> None:
        for name in [machine_id.rpartition("/")[2] for machine_id in ids]:
            self._world.asleep.discard(name)
            self._world.after(_BOOT_SECONDS, "return_machine", name)

    async def reconcile(self) -> None:
        self._world.reconcile()

    async def exists(self, record: store.Record) -> bool:
        return record.token != MACHINE or record.name not in self._world.gone

    async def remove(self, record: store.Record) -> None:
        self._world.step()
        if (
            record.token == MACHINE
            and record.name in self._world.all.keys() - self._world.gone
        ):
            self._world.delete(record.name)


def make_azure(world: World) -> provider.Plugin:
    """Return azure-native as the sandbox records it, with the machines of the world."""
    place = home.Home(pathlib.Path(), "simulation", "")
    covered = types.make_types(Store(world.records), _Driver(world), place)
    return provider.Plugin(name="azure-native", version="3.29.0", types=covered)
