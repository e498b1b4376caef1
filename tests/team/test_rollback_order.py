"""`rollback` updates independent services together, and the others in the order of `up`."""

import contextlib
import json
import os
import re
import signal
from unittest import mock

import pytest

from azure_swarm import operate
from tests.doubles import memory_swarm, virtual_time
from tests.team import notes, starting_points
from tests.team.model import kills, programs

MONITOR = 60
SLOW = {"build": "web", "deploy": {"update_config": {"monitor": f"{MONITOR}s"}}}
ENTRY = {**SLOW, "ports": ["80:80"], "deploy": {**SLOW["deploy"], "mode": "global"}}
THREE = {"api": SLOW, "worker": SLOW, "web": {**SLOW, "depends_on": ["api"]}}


@starting_points.shared
def start(lab, services):
    ada = lab.start(services)
    notes.release(ada, "v1", "v2")
    return ada


@contextlib.contextmanager
def watch(lab, on_step=lambda: None):
    """Yield a dictionary that gets the time at which each service's spec changes its version."""
    before = lab.running()
    times = {}
    step = memory_swarm.Swarm.step

    def step_and_note(swarm):
        step(swarm)
        for name, version in lab.running().items():
            if version != before[name]:
                times.setdefault(name, virtual_time.get_time())
        on_step()

    with mock.patch.object(memory_swarm.Swarm, "step", step_and_note):
        yield times


def count_turns(times):
    """Return how many rollouts each service has waited for. A rollout lasts one `MONITOR`."""
    first = min(times.values())
    return {name: int((time - first) // MONITOR) for name, time in times.items()}


@pytest.mark.parametrize(
    "kind", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_a_rollback_has_the_order_of_up(request, kind):
    lab = request.getfixturevalue(kind)
    services = {
        "api": SLOW,
        "worker": SLOW,
        "cache": {"image": "nginx:1", "depends_on": ["api"]},
        "web": {**SLOW, "depends_on": ["cache"]},
        "edge": ENTRY,
    }
    ada = lab.start(services)
    ada.release("v1")
    with watch(lab) as released:
        ada.release("v2")

    with watch(lab) as rolled_back:
        ada.must("rollback --yes")

    assert count_turns(rolled_back) == {"api": 0, "worker": 0, "web": 1, "edge": 2}
    assert sorted(released, key=released.get)[2:] == ["web", "edge"]


@pytest.mark.long
def test_a_slow_service_delays_only_its_dependents(fast_lab):
    worker = {"build": "web", "deploy": {"update_config": {"monitor": "10m"}}}
    ada = start(fast_lab, THREE | {"worker": worker})

    with watch(fast_lab) as times:
        ada.must("rollback --yes")

    assert count_turns(times) == {"api": 0, "worker": 0, "web": 1}


@pytest.mark.long
def test_applications_go_back_together(fast_lab):
    ada = fast_lab.start({"web": SLOW})
    ada.write("wiki.yaml", json.dumps({"services": {"web": SLOW}}))
    ada.set("dev", applications=["notes=../compose.yaml", "wiki=../wiki.yaml"])
    notes.release(ada, "v1", "v2")

    with watch(fast_lab) as times:
        ada.must("rollback --yes")

    assert count_turns(times) == {"web": 0, "wiki_web": 0}


@pytest.mark.long
def test_an_entry_point_also_waits_for_a_service_whose_update_has_failed(fast_lab):
    ada = start(fast_lab, {"web": SLOW, "edge": {**ENTRY, "command": ["route"]}})
    fast_lab.fails = lambda container: (
        fast_lab.describe(container["Image"]) == "v3" and "Args" not in container
    )
    ada.code("v3")
    assert ada.run("up --yes").code == 1
    assert fast_lab.running() == {"web": "v2", "edge": "v3"}

    with watch(fast_lab) as times:
        ada.must("rollback 1 --yes")

    assert count_turns(times) == {"web": 0, "edge": 1}


@pytest.mark.long
def test_a_failure_stops_neither_a_running_rollout_nor_a_dependent(fast_lab):
    api = {"build": "web", "command": ["api"]}
    worker = {"build": "web", "deploy": {"update_config": {"monitor": "10m"}}}
    ada = start(fast_lab, THREE | {"api": api, "worker": worker})
    fast_lab.fails = lambda container: (
        fast_lab.describe(container["Image"]) == "v1" and "Args" in container
    )

    result = ada.run("rollback --yes")

    assert result.code == 1
    assert fast_lab.running() == {"api": "v2", "worker": "v1", "web": "v1"}
    assert re.findall(r"Failed +(\w+)", result.text) == ["notes_api"]
    assert result.text.index("Failed ") < result.text.index("notes_worker: updated")


def test_ctrl_c_starts_no_further_service_and_a_second_rollback_finishes(fast_lab):
    ada = start(fast_lab, THREE)
    halfway = {"api": "v1", "worker": "v1", "web": "v2"}
    signals = [signal.SIGINT]

    def press_ctrl_c():
        if signals and fast_lab.running() == halfway:
            os.kill(os.getpid(), signals.pop())

    with (
        # Only the runner of the real commands turns the signal into a cancellation.
        mock.patch("asyncio.new_event_loop", programs.Loop),
        mock.patch.object(fast_lab, "wait_for", operate.run),
        watch(fast_lab, press_ctrl_c),
    ):
        result = ada.run("rollback --yes")

    assert result.code == 1
    assert result.last.endswith(
        "The rollback was interrupted before notes_api, notes_web, notes_worker had "
        "converged. To finish it, run it again."
    )
    assert fast_lab.running() == halfway
    ada.must("rollback --yes")
    assert set(fast_lab.running().values()) == {"v1"}
    assert "has not finished" not in ada.pulumi("stack export -s dev").text


@pytest.mark.long
@pytest.mark.parametrize("command", ["rollback", "up"])
def test_another_machine_finishes_a_rollback_that_was_killed_in_two_rollouts(
    fast_lab, command
):
    ada = start(fast_lab, THREE)
    bob = ada.clone("bob")
    halfway = {"api": "v1", "worker": "v1", "web": "v2"}
    with kills.Kill(lambda: fast_lab.running() == halfway) as kill:
        ada.run("rollback --yes")

    bob.must(f"{command} --yes")

    assert kill.has_happened
    assert set(fast_lab.running().values()) == {"v1"}
    assert notes.list_numbers(bob) == [2, "1 runs"]
