"""Hosts are restarted one at a time, drained, on machines in memory.

An interrupted run can continue.
"""

import asyncio
import dataclasses

import pytest

from azure_swarm.operate.hosts import restarts
from azure_swarm.operate.stack import state
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from tests import variations
from tests.doubles import memory_swarm, swarm_provider, virtual_time
from tests.unit.operate.health import test_jobs
from tests.unit.providers.services import test_revival

pytestmark = pytest.mark.slow

_SPEC = {
    "TaskTemplate": {"ContainerSpec": {"Image": "web@sha256:1"}},
    "Mode": {"Replicated": {"Replicas": 5}},
}
_GLOBAL = {
    "TaskTemplate": {"ContainerSpec": {"Image": "edge@sha256:1"}},
    "Mode": {"Global": {}},
}
_BOOT_SECONDS = 30


@dataclasses.dataclass
class _Disk:
    """What a host keeps across restarts."""

    boot: int = 1
    mark: str = ""
    marked_at: float = 0
    wants_restart: bool = False


class _Machines(memory_swarm.Machines):
    """Machines that restart. A login takes some seconds."""

    disks: dict[str, _Disk]
    login_seconds = 0

    async def run(self, host, command, *, seconds=60):
        await asyncio.sleep(self.login_seconds)
        machine = self._reach(host)
        disk = self.disks[host]
        if "systemctl reboot" in command:
            with self.changed(f"restart {host}"):
                disk.boot = disk.boot + 1
                disk.wants_restart = False
                machine.leaving_since = None
                machine.booted_at = asyncio.get_running_loop().time() + _BOOT_SECONDS
                self.restart(host)
            raise HostUnreachable("gone")
        if "tee" in command or "touch -c" in command:
            disk.mark = f"boot-{disk.boot}" if "tee" in command else disk.mark
            disk.marked_at = asyncio.get_running_loop().time()
            return ""
        if "unlink" in command:
            disk.mark = ""
            return ""
        if "reboot-required" in command:
            mark = f"{disk.mark}\n{disk.marked_at:.0f}" if disk.mark else ""
            return f"boot-{disk.boot}\n{'yes' if disk.wants_restart else 'no'}\n{mark}"
        return (
            f"boot-{disk.boot}\n"
            if "boot_id" in command
            else await super().run(host, command, seconds=seconds)
        )


def _make_machines(*names):
    provider = swarm_provider.SwarmProvider(*names)
    provider.join_all()
    provider.create("Service", {"name": "shop_web", "spec": _SPEC})
    provider.create("Service", {"name": "shop_edge", "spec": _GLOBAL})
    return _add_disks(provider)


def _add_disks(provider):
    """Return the provider's machines as ones that can restart."""
    machines = _Machines()
    vars(machines).update(vars(provider.machines))
    machines.disks = {name: _Disk() for name in machines.all}
    for swarm in machines.swarms:
        swarm.machines = machines
    machines.changes.clear()
    return machines


@pytest.fixture
def machines():
    """A swarm of three managers and two workers."""
    return _make_machines("manager-0", "manager-1", "manager-2", "worker-0", "worker-1")


async def _start(machines, only="", report=print):
    nodes = {
        name: {"host": name, "role": name.partition("-")[0], "drainSeconds": 10}
        for name in machines.disks
    }
    return await restarts.restart_hosts(
        machines, state.DesiredSwarm(nodes), only, report
    )


def _restart(machines, only="", report=print):
    return virtual_time.run(_start(machines, only, report))


def _require_restart(machines, *names):
    for name in names:
        machines.disks[name].wants_restart = True


def _list_leftovers(machines):
    """List the nodes that are not back in service."""
    swarm = machines.swarm
    names = [
        node["Description"]["Hostname"]
        for node in swarm.nodes.values()
        if node["Spec"]["Availability"] != "active"
    ]
    names += [
        name
        for name, machine in machines.all.items()
        if machine.leaving_since is not None
    ]
    return names + [name for name, disk in machines.disks.items() if disk.mark]


def test_hosts_that_need_no_restart_are_left_alone(machines):
    assert _restart(machines) == []
    assert machines.changes == []


def test_workers_come_first_and_the_leader_last(machines):
    _require_restart(machines, *machines.disks)

    names = _restart(machines)

    assert names == ["worker-0", "worker-1", "manager-1", "manager-2", "manager-0"]
    assert [disk.boot for disk in machines.disks.values()] == [2] * 5
    assert _list_leftovers(machines) == []


def test_a_long_run_of_a_scheduled_job_is_named_and_does_not_keep_its_host():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    spec = test_jobs.make_spec(count=1)
    spec["TaskTemplate"]["ContainerSpec"]["Command"] = ["sleep 9999"]
    spec["TaskTemplate"]["Placement"] = {"Constraints": ["node.role==worker"]}
    provider.create("Service", {"name": "shop_cleanup", "spec": spec})
    machines = _add_disks(provider)
    lines = []

    names = _restart(machines, "worker-0", lines.append)

    assert (names, _list_leftovers(machines)) == (["worker-0"], [])
    assert "Job 'shop_cleanup' is still running on 'worker-0'" in "\n".join(lines)


def test_a_named_host_is_restarted_even_if_it_needs_none(machines):
    assert _restart(machines, "worker-1") == ["worker-1"]


def test_a_host_is_drained_before_it_restarts(machines):
    log: list[str] = []

    _restart(machines, "worker-0", log.append)

    steps = [line.partition("worker-0: ")[2].rpartition(" (")[0] for line in log]
    assert steps == [
        "waiting for the other nodes to serve traffic",
        "leaving the load balancer",
        "setting the availability to pause",
        "waiting for in-flight requests",
        "moving the tasks to other hosts",
        "moving shop_web",
        "stopping the tasks of global services",
        "shop_edge leaves",
        "setting the availability to drain",
        "waiting for the last tasks to end",
        "restarting",
        "responds again",
        "waiting for the node to be ready",
        "returning to the load balancer",
        "setting the availability to active",
        "letting the services use the host again",
        "waiting for every node to serve traffic",
        "finishing the restart",
        "serves again",
    ]


def test_no_manager_is_restarted_while_another_is_down(machines):
    _require_restart(machines, "manager-1")
    machines.swarm.nodes[machines.all["manager-2"].node_id]["silence"] = 0
    machines.kill("manager-2")

    with pytest.raises(kit.ResourceError):
        _restart(machines)

    assert [change for change in machines.changes if change.startswith("restart")] == []


def test_dead_workers_do_not_keep_the_others_from_their_restart(machines):
    _require_restart(machines, "worker-0", "manager-1")
    machines.kill("worker-1")

    with pytest.raises(
        kit.ResourceError, match=r"worker-1 was skipped: .* cannot be reached"
    ):
        _restart(machines)

    assert [disk.boot for disk in machines.disks.values()] == [1, 2, 1, 2, 1]


def test_a_worker_that_is_not_in_the_swarm_is_left_out(machines):
    _require_restart(machines, "worker-0", "worker-1")
    machines.all["worker-0"].reaches_managers = False
    machines.swarm.nodes[machines.all["worker-0"].node_id]["silence"] = (
        memory_swarm.NOTICE_STEPS
    )

    with pytest.raises(
        kit.ResourceError,
        match="worker-0 was skipped: The managers do not hear from it",
    ):
        _restart(machines)

    assert machines.disks["worker-1"].boot == 2


def test_a_missing_manager_is_noticed_before_any_host_is_drained(machines):
    _require_restart(machines, "worker-0", "manager-1")
    _lock(machines)
    machines.restart("manager-2")

    with pytest.raises(
        kit.ResourceError, match=r"manager-2 is missing\. Bring it back first"
    ):
        _restart(machines)

    assert machines.changes == []


def test_hosts_are_asked_at_the_same_time(machines):
    machines.login_seconds = 10
    started = virtual_time.get_time()

    _restart(machines)

    assert virtual_time.get_time() - started < 20


def test_a_host_that_is_not_restarted_serves_again(machines):
    """A manager dies while another one is being drained."""

    def report(line):
        if "setting the availability to drain" in line:
            machines.kill("manager-0")

    with pytest.raises(kit.ResourceError):
        _restart(machines, "manager-2", report)

    assert machines.disks["manager-2"].boot == 1
    assert _list_leftovers(machines) == []


def test_a_second_run_leaves_the_hosts_of_the_first_alone(machines):
    _require_restart(machines, "worker-0", "worker-1")

    async def run_both():
        begun = asyncio.Event()
        first = asyncio.ensure_future(
            _start(machines, report=lambda _line: begun.set())
        )
        await begun.wait()
        return await asyncio.gather(_start(machines), first, return_exceptions=True)

    second, first = virtual_time.run(run_both())

    assert (
        str(second)
        == "Another './azure-swarm reboot' is working on host 'worker-0'. Wait for it to finish."
    )
    assert first == ["worker-0", "worker-1"]
    assert [change for change in machines.changes if change.startswith("restart")] == [
        "restart worker-0",
        "restart worker-1",
    ]


def test_the_restart_of_the_only_manager_comes_with_a_warning():
    machines = _make_machines("manager-0", "worker-0")
    log: list[str] = []

    _restart(machines, "manager-0", log.append)

    assert "is the only manager: only tasks on other hosts continue" in log[0]
    assert _list_leftovers(machines) == []


def _lock(machines):
    """Switch autolock on."""
    machines.swarm.spec["EncryptionConfig"] = {"AutoLockManagers": True}
    machines.swarm.unlock_key = "SWMKEY"
    machines.step()


@pytest.mark.parametrize("managers", [1, 3])
def test_every_manager_is_unlocked_before_the_next_one_restarts(managers):
    machines = _make_machines(
        *(f"manager-{index}" for index in range(managers)), "worker-0"
    )
    _lock(machines)
    _require_restart(machines, *machines.disks)

    _restart(machines)

    steps = [
        change
        for change in machines.changes
        if change.startswith(("restart manager", "POST /swarm"))
    ]
    assert [step.partition(" manager")[0] for step in steps] == [
        "restart",
        "POST /swarm/unlock",
    ] * managers
    assert _list_leftovers(machines) == []


def test_no_manager_is_restarted_while_another_is_locked(machines):
    _lock(machines)
    _require_restart(machines, "manager-1")
    machines.restart("manager-2")

    with pytest.raises(
        kit.ResourceError, match=r"manager-2 is missing\. Bring it back first"
    ):
        _restart(machines)

    assert [change for change in machines.changes if change.startswith("restart")] == []


@pytest.mark.parametrize("before", [True, False])
@pytest.mark.parametrize("change", variations.sample(range(1, 11), every=3))
def test_an_interrupted_run_can_continue(machines, change, before):
    _require_restart(machines, "worker-0")
    machines.interrupt_at = change
    machines.interrupt_before = before
    with pytest.raises(asyncio.CancelledError):
        _restart(machines)

    machines.interrupt_at = None
    _restart(machines)

    assert machines.disks["worker-0"].boot == 2
    assert _list_leftovers(machines) == []


def test_an_up_repairs_a_run_that_was_killed_while_a_host_restarted(monkeypatch):
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    node = provider.join_all()["worker-0"]
    machines = _add_disks(provider)
    worker = machines.all["worker-0"]
    run = machines.run

    async def run_until_restart(host, command, *, seconds=60):
        if machines.disks["worker-0"].boot > 1:
            raise asyncio.CancelledError
        if f"tee {memory_swarm.RESTARTING} " in command:
            worker.restarting = True
        return await run(host, command, seconds=seconds)

    monkeypatch.setattr(machines, "run", run_until_restart)
    with pytest.raises(asyncio.CancelledError):
        _restart(machines, "worker-0")
    worker.booted_at = 0
    assert provider.names("worker") == ["worker-1"]

    drift = provider.find_drift(node)
    provider.update(node)

    assert list(drift) == ["availability"]
    assert provider.names("worker") == ["worker-0", "worker-1"]


@pytest.mark.parametrize("policy", [test_revival.NEVER, test_revival.ONCE_MORE])
@pytest.mark.parametrize(
    "place",
    [
        {"host": "manager-0"},
        {"container": test_revival.VOLUME},
        {"host": "manager-0", "Mode": {"Global": {}}},
    ],
    ids=["only here", "held with its data", "global"],
)
def test_a_service_runs_after_each_restart_whatever_its_restart_policy(policy, place):
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    node = provider.join_all()["manager-0"]
    test_revival.deploy(provider, test_revival.make_spec(policy, **place))
    machines = _add_disks(provider)

    for _ in range(3):
        _restart(machines, "manager-0")
        assert test_revival.list_states(machines)[-1] == "running"

    tasks = machines.swarm.objects.tasks.values()
    assert {task["NodeID"] for task in tasks} == {node.id}
    assert _list_leftovers(machines) == []
