"""Runs that are interrupted at any change, and finished by the next run."""

import asyncio
import contextlib
import math

import pytest

from azure_swarm.providers import kit
from tests import variations
from tests.doubles import memory_swarm, swarm_provider, virtual_time
from tests.doubles.provider_process import ProviderProcess

pytestmark = pytest.mark.slow

_SPEC = {
    "TaskTemplate": {
        "ContainerSpec": {"Image": "web@sha256:1"},
        "Placement": {"Constraints": ["node.role==worker"]},
    },
    "Mode": {"Replicated": {"Replicas": 2}},
}


def _three():
    return swarm_provider.SwarmProvider(
        "manager-0", "manager-1", "manager-2", "worker-0", "worker-1"
    )


def _interrupt(provider, at, before, action):
    """Run an action and interrupt it at its n-th change, if it has as many."""
    provider.machines.interrupt_at = len(provider.machines.changes) + at
    provider.machines.interrupt_before = before
    with contextlib.suppress(asyncio.CancelledError, kit.InitializationFailed):
        action()
    provider.machines.interrupt_at = None


@pytest.mark.parametrize("before", [True, False])
@pytest.mark.parametrize("host", ["worker-1", "manager-2"])
@pytest.mark.parametrize("at", variations.sample(range(1, 14), every=3))
def test_a_leave_interrupted_anywhere_is_finished_by_the_next(host, at, before):
    provider = _three()
    node = provider.join_all()[host]
    provider.create("Service", {"name": "web", "spec": _SPEC})
    _interrupt(provider, at, before, lambda: provider.delete(node))

    provider.delete(node)

    assert node.id not in provider.swarm.nodes
    assert provider.machines.all[host].state == "inactive"
    assert "node.id!=" not in str(provider.swarm.objects.list_specs())


@pytest.mark.parametrize("before", [True, False])
@pytest.mark.parametrize("host", ["worker-1", "manager-2"])
@pytest.mark.parametrize("at", variations.sample(range(1, 14), every=3))
def test_a_leave_interrupted_anywhere_can_be_taken_back(host, at, before):
    provider = _three()
    node = provider.join_all()[host]
    provider.create("Service", {"name": "web", "spec": _SPEC})
    _interrupt(provider, at, before, lambda: provider.delete(node))

    # `up` refreshes what the interrupted run was working on, and applies the
    # settings of today.
    observed = provider.read(node)
    if observed is None:
        provider.join(host)
    elif provider.diff(observed, **node.inputs):
        provider.update(observed, **node.inputs)

    assert host in provider.names(host.split("-")[0])
    assert provider.machines.all[host].leaving_since is None
    assert "node.id!=" not in str(provider.swarm.objects.list_specs())


@pytest.mark.parametrize("before", [True, False])
@pytest.mark.parametrize("host", ["worker-2", "manager-3"])
@pytest.mark.parametrize("at", range(1, 6))
def test_a_join_interrupted_anywhere_is_finished_by_the_next(host, at, before):
    provider = _three()
    provider.join_all()
    provider.machines.boot(host)
    _interrupt(provider, at, before, lambda: provider.join(host, labels={"a": "b"}))

    node = provider.join(host, labels={"a": "b"})

    assert host in provider.names(host.split("-")[0])
    assert provider.swarm.nodes[node.id]["Spec"]["Labels"] == {"a": "b"}
    assert len(provider.swarm.nodes) == 6


def _interrupt_join(at, before):
    """Return a swarm with one manager and what `up` knows of the second one after
    an interrupted join.
    """
    provider = swarm_provider.SwarmProvider("manager-0")
    node = provider.join_all()["manager-0"]
    provider.machines.boot("manager-1")
    _interrupt(provider, at, before, lambda: provider.join("manager-1"))
    return provider, swarm_provider.Resource(
        "SwarmNode", "manager-1", {**node.inputs, "host": "manager-1"}
    )


@pytest.mark.parametrize("before", [True, False])
@pytest.mark.parametrize("at", range(1, 6))
def test_a_manager_whose_join_was_interrupted_leaves_before_its_machine_is_deleted(
    at, before
):
    provider, created = _interrupt_join(at, before)

    found = provider.read(created)
    if found is not None:
        provider.delete(found)
    provider.machines.kill("manager-1")

    assert provider.swarm.has_leader()
    assert len(provider.swarm.nodes) == 1


def test_a_manager_that_dies_while_it_joins_costs_no_quorum_and_the_next_up_removes_it():
    provider, _ = _interrupt_join(1, before=False)
    provider.machines.kill("manager-1")
    swarm = provider.make_swarm()

    assert provider.find_drift(swarm) == {
        "addressBook": kit.Change(kit.ChangeKind.UPDATE)
    }
    provider.update(swarm)

    assert provider.swarm.has_leader()
    assert len(provider.swarm.nodes) == 1
    assert provider.find_drift(swarm) == {}


@pytest.mark.parametrize("before", [True, False])
@pytest.mark.parametrize("at", [1, 2])
def test_an_interrupted_start_creates_no_second_swarm(at, before):
    provider = swarm_provider.SwarmProvider("manager-0")
    _interrupt(provider, at, before, lambda: provider.make_swarm(autolock=True))

    node = provider.make_swarm(autolock=True)

    assert node.id == provider.swarm.id
    assert provider.swarm.spec["EncryptionConfig"]["AutoLockManagers"] is True


_LABELS = {"com.docker.stack.namespace": "shop"}


@pytest.mark.parametrize(
    ("kind", "inputs"),
    [
        ("Network", {"spec": {"Driver": "overlay", "Labels": _LABELS}}),
        ("Config", {"data": "YQ==", "labels": _LABELS}),
        ("Secret", {"data": "YQ==", "labels": _LABELS}),
    ],
)
def test_an_object_whose_id_was_lost_is_found_by_name(kind, inputs):
    provider = _three()
    provider.join_all()
    created = provider.create(kind, {"name": "shop_it", **inputs})

    found = provider.read(swarm_provider.Resource(kind, "shop_it", created.inputs))

    assert found == created


def test_a_service_whose_id_was_lost_is_found_by_name_and_counts_as_incomplete():
    provider = _three()
    provider.join_all()
    created = provider.create("Service", {"name": "web", "spec": _SPEC})

    with pytest.raises(
        kit.InitializationFailed, match="its create was interrupted"
    ) as found:
        provider.read(swarm_provider.Resource("Service", "web", created.inputs))

    assert found.value.resource_id == created.id


def test_a_service_whose_replacement_was_interrupted_runs_after_the_next_up():
    provider = _three()
    provider.join_all()
    old = provider.create("Service", {"name": "web", "spec": _SPEC})
    wanted = {**old.inputs, "spec": {**_SPEC, "Mode": {"Global": {}}}}
    provider.delete(old)
    _interrupt(provider, 1, False, lambda: provider.create("Service", wanted))

    # `up` gives the new service an entry of its own. The update adopts the
    # service, and deletes that entry last.
    with pytest.raises(kit.InitializationFailed) as found:
        provider.read(swarm_provider.Resource("Service", "web", wanted))

    async def adopt_and_delete():
        process = ProviderProcess(provider._make_client())
        created = await process.create("Service", wanted)
        await process.delete(
            swarm_provider.Resource("Service", found.value.resource_id, wanted)
        )
        return created.id

    adopted = virtual_time.run(adopt_and_delete())

    assert list(provider.swarm.objects.stored["services"]) == [adopted]


def test_an_object_of_others_is_not_found_by_name():
    provider = _three()
    provider.join_all()
    inputs = provider.create(
        "Network", {"name": "shop_it", "spec": {"Labels": _LABELS}}
    ).inputs

    assert (
        provider.read(
            swarm_provider.Resource("Network", "shop_it", inputs | {"spec": {}})
        )
        is None
    )


# What Ctrl-C does.


async def _cancel(operation, seconds):
    """Cancel an operation after some time, as Ctrl-C does, and return what Pulumi keeps
    in the state.
    """
    task = asyncio.ensure_future(operation)
    await asyncio.sleep(seconds)
    task.cancel()
    with pytest.raises(kit.InitializationFailed) as kept:
        await task
    return kept.value


def test_a_service_that_is_cancelled_stays_in_the_state():
    provider = _three()
    nodes = provider.join_all()
    old = provider.create("Service", {"name": "web", "spec": _SPEC})
    provider.swarm.objects.faults = dict.fromkeys(
        (node.id for node in nodes.values()), "slow"
    )
    template = {"ContainerSpec": {"Image": "web@sha256:2"}}

    async def create_and_update(type_):
        new = {**old.inputs, "name": "api"}
        changed = {**old.inputs, "spec": {**_SPEC, "TaskTemplate": template}}
        return [
            await _cancel(type_.create(provider.context(), new), 30),
            await _cancel(
                type_.update(provider.context(), old.id, old.state, changed), 30
            ),
        ]

    created, updated = provider.run("Service", create_and_update)

    assert {created.resource_id, updated.resource_id} == {
        *provider.swarm.objects.stored["services"]
    }
    assert str(created) == "Service 'api' was interrupted before it converged."


@pytest.mark.parametrize("at", [2, 3])
def test_a_host_that_is_cancelled_after_it_joined_stays_in_the_state(at):
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    provider.machines.boot("manager-1")
    provider.machines.interrupt_at = len(provider.machines.changes) + at

    with pytest.raises(
        kit.InitializationFailed,
        match="Node 'manager-1' was interrupted while it was being changed",
    ) as kept:
        provider.join("manager-1")

    assert kept.value.resource_id == provider.machines.all["manager-1"].node_id


def test_a_node_whose_change_is_cancelled_is_changed_again():
    provider = _three()
    node = provider.join_all()["worker-0"]
    provider.machines.interrupt_at = len(provider.machines.changes) + 2

    with pytest.raises(kit.InitializationFailed) as kept:
        provider.update(node, availability="drain")
    # Pulumi keeps the old inputs, and updates a resource that is incomplete even if
    # nothing has changed.
    provider.update(node)

    assert kept.value.outputs == {key: node.state[key] for key in ("nodeId", "address")}
    assert "worker-0" in provider.names("worker")
    assert provider.machines.all["worker-0"].leaving_since is None


def test_a_node_whose_host_falls_silent_while_it_changes_is_changed_again(monkeypatch):
    provider = _three()
    node = provider.join_all()["worker-0"]
    worker = provider.machines.all["worker-0"]
    note_change = provider.machines.changed

    def fall_silent(what):
        if what == "stop traffic":
            silence.setattr(worker, "booted_at", math.inf)
        return note_change(what)

    with monkeypatch.context() as silence:
        silence.setattr(provider.machines, "changed", fall_silent)
        with pytest.raises(kit.InitializationFailed) as kept:
            provider.update(node, availability="drain")
    provider.update(node)

    assert kept.value.resource_id == node.id
    assert worker.leaving_since is None


def test_a_host_that_falls_silent_once_it_has_joined_leaves_with_its_machine(
    monkeypatch,
):
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    worker = provider.machines.boot("worker-0")
    note_change = provider.machines.changed

    @contextlib.contextmanager
    def fall_silent(what):
        with note_change(what):
            yield
        if what == "POST /swarm/join":
            monkeypatch.setattr(worker, "booted_at", math.inf)

    monkeypatch.setattr(provider.machines, "changed", fall_silent)
    with pytest.raises(kit.InitializationFailed) as kept:
        provider.join("worker-0")
    for _ in range(memory_swarm.JOIN_STEPS):
        provider.swarm.step()
    provider.machines.stop("worker-0")
    state = {
        "host": "worker-0",
        "role": "worker",
        "availability": "active",
        **kept.value.outputs,
    }
    provider.delete(swarm_provider.Resource("SwarmNode", kept.value.resource_id, state))

    assert [
        node["Description"]["Hostname"] for node in provider.swarm.nodes.values()
    ] == ["manager-0"]
