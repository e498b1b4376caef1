"""What runs once runs again for a change of its own, and for nothing else."""

import pytest

from azure_swarm.providers import kit
from tests.doubles import swarm_provider

_LABELS = {"com.docker.stack.namespace": "shop"}
_ONE = {"Replicated": {"Replicas": 1}}
_KINDS = [("none", _ONE), ("on-failure", _ONE), ("none", {"ReplicatedJob": {}})]


def _spec(condition, mode, version=1, command="exit 0", **template):
    container = {"Image": f"web@sha256:{version}", "Command": ["sh", "-c", command]}
    policy = {"Condition": condition}
    template |= {"ContainerSpec": container, "RestartPolicy": policy}
    return {"Labels": _LABELS, "TaskTemplate": template, "Mode": mode}


@pytest.fixture
def provider():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    return provider


def _create(provider, spec, **inputs):
    return provider.create("Service", {"name": "shop_once", "spec": spec, **inputs})


def _count(provider, state):
    tasks = provider.swarm.objects.tasks.values()
    return sum(task["Status"]["State"] == state for task in tasks)


@pytest.mark.parametrize("condition", ["none", "on-failure"])
@pytest.mark.parametrize("replicas", [1, 3])
@pytest.mark.parametrize("config", [{}, {"Delay": 30 * 10**9}])
def test_a_new_version_runs_in_every_slot_and_leaves_no_paused_update(
    provider, condition, replicas, config
):
    mode = {"Replicated": {"Replicas": replicas}}
    once = _create(provider, _spec(condition, mode))
    new = {**_spec(condition, mode, version=2), "UpdateConfig": config}

    provider.update(once, spec=new)

    assert _count(provider, "complete") == 2 * replicas
    assert not provider.swarm.objects.stored["services"][once.id]["UpdateStatus"]


def test_a_new_version_that_fails_is_reported(provider):
    once = _create(provider, _spec("none", _ONE))
    provider.swarm.objects.logs["web@sha256:1"] = b"no such table"

    with pytest.raises(kit.InitializationFailed, match="no such table"):
        provider.update(once, spec=_spec("none", _ONE, command="exit 1"))


@pytest.mark.parametrize(
    ("condition", "replicas"), [("on-failure", 1), ("on-failure", 3), ("none", 3)]
)
def test_a_server_whose_new_version_exits_with_success_has_failed(
    provider, condition, replicas
):
    mode = {"Replicated": {"Replicas": replicas}}
    server = _create(provider, _spec(condition, mode, command=""))

    with pytest.raises(kit.InitializationFailed, match="the update is paused"):
        provider.update(server, spec=_spec(condition, mode))

    assert _count(provider, "running") == replicas - 1


@pytest.mark.parametrize(("condition", "mode"), _KINDS)
def test_another_registry_account_does_not_run_it_again(provider, condition, mode):
    old, new = ({"username": "u", "password": word} for word in ("1", "2"))
    once = _create(provider, _spec(condition, mode), registryAuth=old)

    provider.update(once, registryAuth=new)

    assert provider.swarm.objects.registry_auths == [old]


@pytest.mark.parametrize(("condition", "mode"), _KINDS)
def test_a_replaced_network_runs_it_once_more(provider, condition, mode):
    network = {"name": "shop_back", "spec": {"Driver": "overlay", "Labels": _LABELS}}
    changed = {**network, "spec": {**network["spec"], "Attachable": True}}
    old = provider.create("Network", network)
    once = _create(provider, _spec(condition, mode, Networks=[{"Target": old.id}]))
    context = provider.context()

    async def replace(type_):
        type_.diff(old.state, changed)
        await type_.create(context, changed)

    async def update(type_):
        *_, new = provider.swarm.objects.stored["networks"]
        spec = _spec(condition, mode, Networks=[{"Target": new}])
        await type_.update(context, once.id, once.state, once.inputs | {"spec": spec})

    async def delete(type_):
        await type_.delete(context, old.id, old.state)

    provider.run_all([("Network", replace), ("Service", update), ("Network", delete)])

    assert _count(provider, "complete") == 2


@pytest.mark.parametrize("mode", [{"GlobalJob": {}}, {"Global": {}}])
def test_what_runs_on_each_new_host_gets_another_account_and_runs_again(provider, mode):
    old, new = ({"username": "u", "password": word} for word in ("1", "2"))
    once = _create(provider, _spec("none", mode), registryAuth=old)

    provider.preview_update(once, registryAuth=new)
    once = provider.update(once, registryAuth=new)
    once = provider.update(once, timeoutSeconds=60)

    assert provider.swarm.objects.accounts[once.id] == new
    assert _count(provider, "complete") == 4
    assert provider.warnings == [
        "Service 'shop_once' runs again on every host, "
        "because new hosts need its new registry credentials."
    ]
    assert provider.read(once) == once
