"""How tasks move away from a node before it leaves."""

import asyncio
import json
from typing import Any

import pytest

from azure_swarm.engine_api import rollout_status
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import evacuation, moves
from azure_swarm.providers.swarm.membership.moves import Move, Outcome
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import EngineError, HostUnreachable
from azure_swarm.providers.swarm.transport.manager_errors import NoManager, QuorumLost
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests import variations
from tests.doubles import memory_tasks, swarm_provider, virtual_time

_WORKERS = {"Constraints": ["node.role==worker"]}
_MINUTE = 60 * 10**9


def _spec(image="web@sha256:1", replicas=2, **options):
    return {
        "Labels": {"com.docker.stack.namespace": "shop"},
        "TaskTemplate": {"ContainerSpec": {"Image": image}, "Placement": _WORKERS},
        "Mode": {"Replicated": {"Replicas": replicas}},
        "UpdateConfig": {"Order": "start-first"},
        **options,
    }


def _make(fault="", **options):
    """Create a service on two workers, give the second one a fault, and return the first node."""
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    nodes = provider.join_all()
    provider.create("Service", {"name": "shop_web", "spec": _spec(**options)})
    provider.swarm.objects.faults[nodes["worker-1"].id] = fault
    return provider, nodes["worker-0"]


def _running_on(provider, node_id):
    tasks = provider.swarm.objects.tasks.values()
    return sum(
        task["NodeID"] == node_id and task["Status"]["State"] == "running"
        for task in tasks
    )


@pytest.mark.parametrize(
    ("fault", "reason"),
    [
        (
            "broken",
            "failed: the update is paused: update paused due to failure or early "
            "termination of task task-0010; tasks report: task: non-zero exit (1)",
        ),
        ("slow", "too slow: 1 of 2 tasks are up to date, 1 outdated"),
    ],
)
def test_a_node_stays_while_its_tasks_have_no_successor(fault, reason):
    provider, node = _make(fault)

    with pytest.raises(kit.ResourceError) as caught:
        provider.delete(node)

    assert str(caught.value) == (
        "Node 'worker-0' was not drained, because that would stop healthy tasks without a "
        f"replacement: service 'shop_web' ({reason}). Fix that, then run the command again."
    )
    assert _running_on(provider, node.id) == 1
    assert provider.names("worker") == ["worker-0", "worker-1"]
    assert provider.machines.all["worker-0"].leaving_since is None


_ONE = {"replicas": 1, "UpdateConfig": {"Order": "stop-first"}}


@pytest.mark.parametrize("fault", ["broken", "slow", "full"])
def test_a_service_that_cannot_start_elsewhere_returns_and_its_node_stays(fault):
    provider, node = _make(fault, **_ONE)

    with pytest.raises(
        kit.ResourceError,
        match="was not drained, because that would stop healthy tasks",
    ):
        provider.delete(node)

    assert _running_on(provider, node.id) == 1
    assert provider.names("worker") == ["worker-0", "worker-1"]
    assert provider.machines.all["worker-0"].leaving_since is None
    assert node.id not in str(provider.swarm.objects.list_specs())


def test_a_service_that_has_just_started_and_cannot_run_anywhere_keeps_no_node():
    provider, node = _make("broken", **_ONE)
    (service,) = provider.swarm.objects.stored["services"].values()
    service["Spec"]["TaskTemplate"]["ForceUpdate"] = 1
    provider.find_drift(node)

    provider.delete(node)

    assert node.id not in provider.swarm.nodes


def test_the_next_run_continues_once_the_fault_is_fixed():
    provider, node = _make("slow")
    with pytest.raises(kit.ResourceError):
        provider.delete(node)
    provider.swarm.objects.faults.clear()

    provider.delete(node)

    assert provider.names("worker") == ["worker-1"]
    assert "node.id!=" not in str(provider.swarm.objects.list_specs())


def test_a_leave_that_was_interrupted_can_be_taken_back():
    provider, node = _make("slow")
    provider.machines.interrupt_at = len(provider.machines.changes) + 3
    with pytest.raises(asyncio.CancelledError):
        provider.delete(node)

    # The program wants the node again, as it is in the state.
    drift = provider.find_drift(node)
    provider.update(node)

    assert drift == {"availability": kit.Change(kit.ChangeKind.UPDATE)}
    assert provider.find_drift(node) == {}
    assert provider.names("worker") == ["worker-0", "worker-1"]
    assert provider.machines.all["worker-0"].leaving_since is None
    assert "node.id!=" not in str(provider.swarm.objects.list_specs())


def test_a_node_that_somebody_has_drained_stays_so_until_a_refresh():
    provider, node = _make()
    provider.swarm.nodes[node.id]["Spec"]["Availability"] = "drain"

    assert provider.find_drift(node) == {}


def test_a_service_without_another_node_stays_until_the_drain_with_a_warning():
    provider, node = _make("full")

    provider.delete(node)

    assert provider.names("worker") == ["worker-1"]
    assert provider.warnings == [
        "Service 'shop_web' cannot move all of its tasks from 'worker-0' to other nodes: "
        "no suitable node (scheduling constraints not satisfied on 3 nodes)."
    ]


def test_tasks_wait_for_room_that_is_soon_free():
    provider, node = _make()
    other = next(
        name
        for name, item in provider.swarm.nodes.items()
        if item["Description"]["Hostname"] == "worker-1"
    )
    provider.swarm.objects.faults = memory_tasks.TransientFault("full", 20, other)

    provider.delete(node)

    assert provider.warnings == []
    assert _running_on(provider, other) == 2


def test_a_global_service_that_runs_nowhere_does_not_block_a_leave():
    provider, node = _make()
    with pytest.raises(kit.InitializationFailed):
        provider.create(
            "Service",
            {"name": "edge", "spec": {**_spec("broken"), "Mode": {"Global": {}}}},
        )

    provider.delete(node)

    assert provider.names("worker") == ["worker-1"]


def test_failing_tasks_do_not_block_a_leave():
    provider, node = _make("broken")
    provider.swarm.objects.faults[node.id] = "broken"
    for task in provider.swarm.objects.tasks.values():
        task["Status"] = {"State": "failed", "Err": "task: non-zero exit (1)"}

    provider.delete(node)

    assert node.id not in provider.swarm.nodes
    assert provider.warnings == []


@pytest.mark.parametrize("at", variations.sample(range(1, 40), every=4))
def test_services_may_be_deleted_at_any_time_during_a_leave(at, monkeypatch):
    provider, node = _make()
    objects = provider.swarm.objects
    plain = objects.answer
    moments = iter(range(1, 1000))

    def answer(*request):
        if next(moments) == at:
            objects.stored["services"].clear()
        return plain(*request)

    monkeypatch.setattr(objects, "answer", answer)

    provider.delete(node)

    assert provider.names("worker") == ["worker-1"]


@pytest.mark.parametrize("state", ["running", "starting"])
def test_a_drain_respects_grace_periods(state):
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    node = provider.join_all()["worker-0"]
    template = {
        "ContainerSpec": {"Image": "web@sha256:1", "StopGracePeriod": 5 * _MINUTE}
    }
    provider.create(
        "Service",
        {"name": "web", "spec": {"TaskTemplate": template, "Mode": {"Global": {}}}},
    )
    provider.swarm.objects.stopping_seconds = 250
    tasks = provider.swarm.objects.tasks.values()
    (task,) = (task for task in tasks if task["NodeID"] == node.id)
    task["Status"]["State"] = state

    provider.delete(node)

    assert task["Status"]["State"] == "shutdown"
    assert node.id not in provider.swarm.nodes


# How a move is judged.


def _node(node_id):
    availability = "pause" if node_id == "leaving" else "active"
    return {
        "ID": node_id,
        "Spec": {"Role": "worker", "Availability": availability},
        "Status": {"State": "ready"},
    }


def _service(replicas=1, update="", **options):
    template = {
        "ContainerSpec": {"Image": "web"},
        "Placement": {"Constraints": ["node.id!=leaving"]},
    }
    spec = {
        "Name": "web",
        "Mode": {"Replicated": {"Replicas": replicas}},
        "TaskTemplate": template,
        **options,
    }
    return {
        "ID": "web",
        "Spec": spec,
        "UpdateStatus": {"State": update, "Message": "update paused"},
    }


def _task(task_id, node_id, state="running", error="", wanted="running"):
    return {
        "ID": task_id,
        "Slot": 1,
        "NodeID": node_id,
        "Spec": {"ContainerSpec": {"Image": "web"}},
        "DesiredState": wanted,
        "Status": {"State": state, "Err": error},
    }


_GOOD = _task("good", "leaving")
_FAILURES = [
    _task(f"bad-{number}", "other", "rejected", "No such image", "shutdown")
    for number in range(3)
]
_ALONE = "0 of 1 tasks are up to date, 1 outdated"


@pytest.mark.parametrize(
    ("service", "tasks", "move"),
    [
        (_service(), [_task("new", "other")], Move(Outcome.MOVED)),
        (_service(), [_GOOD], None),
        (_service(), [_GOOD, _task("new", "other")], None),
        (
            _service(),
            [_task("good", "leaving", wanted="shutdown"), _task("new", "other")],
            None,
        ),
        (_service(), [_GOOD, *_FAILURES[:2]], None),
        (
            _service(),
            [_GOOD, *_FAILURES],
            Move(Outcome.FAILED, f"{_ALONE}; tasks report: No such image"),
        ),
        (
            _service(),
            [_task("good", "leaving", wanted="shutdown"), *_FAILURES],
            Move(Outcome.FAILED, f"{_ALONE}; tasks report: No such image"),
        ),
        (
            _service(),
            [_task("restarted", "leaving"), *_FAILURES],
            Move(Outcome.FAILED, f"{_ALONE}; tasks report: No such image"),
        ),
        (
            _service(update="paused"),
            [_GOOD],
            Move(Outcome.FAILED, "the update is paused: update paused"),
        ),
        (
            _service(),
            [
                _GOOD,
                _task(
                    "new", "", "pending", "no suitable node (insufficient resources)"
                ),
            ],
            Move(Outcome.NOWHERE, "no suitable node (insufficient resources)"),
        ),
    ],
)
def test_a_move_is_judged(service, tasks, move):
    start = rollout_status.make_baseline([_GOOD])

    assert (
        moves.judge_move(
            service, tasks, [_node("leaving"), _node("other")], "leaving", start
        ).move
        == move
    )


def test_failures_before_the_move_do_not_count():
    start = rollout_status.make_baseline([_GOOD, *_FAILURES])

    assert (
        moves.judge_move(
            _service(),
            [_GOOD, *_FAILURES],
            [_node("leaving"), _node("other")],
            "leaving",
            start,
        ).move
        is None
    )


@pytest.mark.parametrize(
    ("outcome", "serves", "is_only", "returns", "is_lost"),
    [
        (Outcome.MOVED, True, True, False, False),
        (Outcome.FAILED, True, False, False, True),
        (Outcome.TOO_SLOW, True, False, True, True),
        (Outcome.FAILED, False, True, False, False),
        (Outcome.NOWHERE, True, True, False, True),
        (Outcome.NOWHERE, True, True, True, False),
        (Outcome.NOWHERE, True, False, False, False),
        (Outcome.NOWHERE, False, True, False, False),
    ],
)
def test_a_drain_must_not_stop_a_healthy_service(
    outcome, serves, is_only, returns, is_lost
):
    assert (
        evacuation.Presence(serves, is_only).is_lost(Move(outcome), returns=returns)
        is is_lost
    )


# How long a move may take.


class _Slow(SwarmClient):
    """A swarm whose service moves one task at a time; requests may fail for a while."""

    def __init__(self, tasks, every, error, until, spec):
        super().__init__(swarm_provider.SwarmProvider().machines, [])
        self._tasks = tasks
        self._every = every
        self._error = error
        self._until = until
        self._spec = spec
        self._began = waiting.get_time()

    async def request(self, method, path, **options):
        assert method == "GET"
        age = waiting.get_time() - self._began
        if self._error is not None and age < self._until:
            raise self._error
        moved = min(self._tasks, int(age / self._every))
        old_tasks = range(moved, self._tasks)
        new_tasks = range(moved)
        tasks = [
            *(_task(f"t{n}", "leaving") for n in old_tasks),
            *(_task(f"n{n}", "other") for n in new_tasks),
        ]
        answers: dict[str, Any] = {
            "/services": [{**_service(self._tasks, **self._spec), "ID": "web"}],
            "/tasks": [{**task, "ServiceID": "web"} for task in tasks],
            "/nodes": [_node("leaving"), _node("other")],
        }
        assert json.loads(options.get("query", {}).get("filters", "{}")) in (
            {},
            {"id": ["web"]},
            {"service": ["web"]},
        )
        return answers[path]


def _wait(tasks, every, error=None, until=0, **spec):
    async def main():
        start = rollout_status.make_baseline(
            [_task(f"t{n}", "leaving") for n in range(tasks)]
        )
        client = _Slow(tasks, every, error, until, spec)
        return await moves.wait_until_moved(
            client, "web", "leaving", start, seconds=180
        )

    return virtual_time.run(main())


def test_a_move_may_take_long_while_it_makes_progress():
    assert _wait(5, every=170) == Move(Outcome.MOVED)


def test_a_move_without_progress_is_too_slow():
    assert _wait(1, every=200) == Move(Outcome.TOO_SLOW, _ALONE)


def test_a_move_respects_the_update_delay():
    assert _wait(2, every=400, UpdateConfig={"Delay": 5 * _MINUTE}) == Move(
        Outcome.MOVED
    )


@pytest.mark.parametrize(
    "error",
    [
        waiting.DeadlineReached(
            "Waited 60 s for a manager to respond; last seen: nothing."
        ),
        NoManager("No manager of the swarm responds."),
        QuorumLost("The swarm has lost its quorum."),
        HostUnreachable("Host 'manager-0' cannot be reached over SSH: no answer."),
    ],
)
def test_a_move_survives_transient_errors(error):
    assert _wait(1, every=10, error=error, until=100) == Move(Outcome.MOVED)


def test_a_lasting_error_becomes_the_reason():
    move = _wait(
        1, every=10, error=NoManager("No manager of the swarm responds."), until=1000
    )

    assert move == Move(Outcome.TOO_SLOW, "No manager of the swarm responds")


def test_a_refused_request_ends_the_move():
    with pytest.raises(EngineError, match="disk full"):
        _wait(1, every=10, error=EngineError(500, "disk full"), until=1000)
