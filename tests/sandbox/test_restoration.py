"""The provider restores a service on a real engine after a failed health check."""

import asyncio
import dataclasses

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm import options
from azure_swarm.providers.swarm.transport import swarm_client
from tests.doubles import virtual_time
from tests.sandbox import contract_swarm
from tests.sandbox.compose import real_engine, real_hosts

_OPTIONS = options.Options(
    resolve_image=options.ResolveImage.NEVER, restore_failed_updates=True
)


@pytest.fixture(scope="module")
def engine():
    with real_engine.RealEngine(str(real_engine.find_image())) as started:
        started.activate()
        started.serve_registry()
        yield started


def _make_inputs(name, update, health_command):
    spec = contract_swarm.make_spec(name)
    spec["UpdateConfig"] |= {"Parallelism": 1, **update}
    spec["TaskTemplate"]["ContainerSpec"]["Healthcheck"] = {
        "Test": ["CMD-SHELL", health_command],
        "Interval": contract_swarm.SECOND,
        "Retries": 1,
    }
    return {"name": spec.pop("Name"), "spec": spec, "timeoutSeconds": 60}


def _deploy(engine, inputs, state=None, settings=_OPTIONS):
    """Create or update the service in a run of its own, and return its state."""

    async def deploy():
        source = swarm_client.SwarmClientSource()
        hosts = real_hosts.RealHosts(engine)
        source.set(swarm_client.SwarmClient(hosts, ["manager-0"], settings))
        run = real_hosts.Run(source)
        service = run.types["Service"]
        if state is None:
            return (await service.create(run.context(), inputs)).outputs
        context = dataclasses.replace(run.context(), inputs=service.pick_inputs(state))
        return await service.update(context, state["serviceId"], state, inputs)

    return inputs | virtual_time.run_in_real_time(asyncio.wait_for(deploy(), 180))


def _list_wanted_tasks(engine, state):
    tasks = contract_swarm.list_tasks(engine, state["serviceId"])
    wanted = [task for task in tasks if task["DesiredState"] in ("ready", "running")]
    return {task["ID"]: task["Status"]["State"] for task in wanted}


@pytest.mark.parametrize(
    ("name", "update"),
    [
        ("a", {"Order": "start-first"}),
        pytest.param("b", {"Order": "stop-first"}, marks=pytest.mark.long),
        pytest.param(
            "c",
            {"Order": "stop-first", "FailureAction": "rollback"},
            marks=pytest.mark.long,
        ),
        pytest.param(
            "d",
            {"Order": "start-first", "FailureAction": "rollback"},
            marks=pytest.mark.long,
        ),
    ],
)
def test_the_previous_version_runs_and_a_revert_restarts_nothing(engine, name, update):
    good = _make_inputs(name, update, "exit 0")
    state = _deploy(engine, good)
    spec = engine.get(f"/services/{name}")["Spec"]
    before = _list_wanted_tasks(engine, state)

    with pytest.raises(kit.InitializationFailed, match=r"was restored.* 1 task of box"):
        _deploy(engine, _make_inputs(name, update, "exit 1"), state)
    restored = _list_wanted_tasks(engine, state)
    restored_spec = engine.get(f"/services/{name}")["Spec"]
    _deploy(engine, good, state)

    assert restored_spec == spec
    assert list(restored.values()) == ["running"]
    assert (restored == before) is (update["Order"] == "start-first")
    assert _list_wanted_tasks(engine, state) == restored


def _make_worker(command):
    spec = contract_swarm.make_spec("worker", command=command)
    inputs = {"name": spec.pop("Name"), "spec": spec, "timeoutSeconds": 60}
    return inputs | {"watchSeconds": 10}


@pytest.mark.long
def test_a_watched_worker_may_exit_with_0_but_not_crash(engine):
    state = _deploy(engine, _make_worker("sleep 600") | {"watchSeconds": 0})
    crashing = _make_worker("sleep 5; echo KeyError; exit 1")

    with pytest.raises(
        kit.InitializationFailed, match=r"(?s)crashed.*KeyError.*was restored"
    ):
        _deploy(engine, crashing, state)
    _deploy(engine, _make_worker("sleep 5; exit 0"), state)

    tasks = contract_swarm.list_tasks(engine, state["serviceId"])
    assert "complete" in {task["Status"]["State"] for task in tasks}


@pytest.mark.long
def test_a_healthy_task_survives_an_earlier_update_that_was_not_restored(engine):
    update = {"Order": "start-first"}
    state = _deploy(engine, _make_inputs("e", update, "exit 0"))
    before = _list_wanted_tasks(engine, state)
    disabled = dataclasses.replace(_OPTIONS, restore_failed_updates=False)
    with pytest.raises(kit.InitializationFailed):
        _deploy(engine, _make_inputs("e", update, "exit 1"), state, disabled)

    with pytest.raises(kit.InitializationFailed, match="was restored"):
        _deploy(engine, _make_inputs("e", update, "exit 2"), state)

    assert _list_wanted_tasks(engine, state) == before


def test_a_missing_image_stops_no_task_and_an_outage_blocks_no_known_image(engine):
    def make_inputs(digest):
        inputs = _make_inputs("f", {"Order": "stop-first"}, "exit 0")
        image = f"{contract_swarm.REGISTRY}/box@{digest}"
        inputs["spec"]["TaskTemplate"]["ContainerSpec"]["Image"] = image
        return inputs

    path = f"/distribution/{contract_swarm.REGISTRY}/box"
    old, new = (
        engine.get(f"{path}:{tag}/json")["Descriptor"]["digest"] for tag in "12"
    )
    state = _deploy(engine, make_inputs(old))
    before = _list_wanted_tasks(engine, state)

    with pytest.raises(kit.ResourceError, match=r"keep running.* could not pull it"):
        _deploy(engine, make_inputs(f"sha256:{'0' * 64}"), state)
    assert _list_wanted_tasks(engine, state) == before

    state = _deploy(engine, make_inputs(new), state)
    with engine.without_registry():
        state = _deploy(engine, make_inputs(old), state)

    assert state["image"].endswith(old)
