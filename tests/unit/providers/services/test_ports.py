"""Things that only one service can have, published ports and a name, when another
service gets them.
"""

import asyncio

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import ports as moving_ports
from tests.doubles import swarm_provider

_UPDATE = kit.Change(kit.ChangeKind.UPDATE)


def _spec(*ports, image="web@sha256:1", **more):
    common = {"Protocol": "tcp", "TargetPort": 80, "PublishMode": "ingress"}
    return {
        "Labels": {"com.docker.stack.namespace": "shop"},
        "TaskTemplate": {"ContainerSpec": {"Image": image}},
        "Mode": {"Replicated": {"Replicas": 2}},
        "EndpointSpec": {
            "Ports": [{**common, "PublishedPort": port} for port in ports]
        },
        **more,
    }


def _edge(image="edge@sha256:1", port=80):
    """Return a service that publishes a port on every node."""
    spec = _spec(port, image=image, Mode={"Global": {}})
    spec["EndpointSpec"]["Ports"][0]["PublishMode"] = "host"
    return spec


def _shop():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    provider.join_all()
    return provider


def _create(provider, name, spec):
    return provider.create("Service", {"name": name, "spec": spec})


def _read_ports(provider):
    """Return the published ports on the swarm, by service."""
    published = {}
    for service in provider.swarm.objects.stored["services"].values():
        spec = service["Spec"]
        ports = spec["EndpointSpec"].get("Ports", [])
        published[spec["Name"]] = [port["PublishedPort"] for port in ports]
    return published


def _list_nodes(provider, service):
    """List the nodes on which a service runs."""
    tasks = provider.swarm.objects.tasks.values()
    return {
        task["NodeID"]
        for task in tasks
        if task["ServiceID"] == service.id and task["Status"]["State"] == "running"
    }


def test_a_renamed_service_takes_the_port():
    provider = _shop()
    old = _create(provider, "shop_web", _spec(80))

    _create(provider, "shop_front", _spec(80))

    assert _read_ports(provider) == {"shop_web": [], "shop_front": [80]}
    provider.delete(old)


def test_a_service_that_does_not_run_takes_no_port():
    provider = _shop()
    _create(provider, "shop_web", _spec(80))

    with pytest.raises(kit.InitializationFailed):
        _create(provider, "shop_front", _spec(80, image="broken@sha256:1"))

    assert _read_ports(provider) == {"shop_web": [80], "shop_front": []}


def test_a_service_of_a_renamed_application_takes_the_port():
    provider = _shop()
    program = {"azure-swarm.program": "infra/prod"}
    _create(
        provider,
        "shop_web",
        _spec(80, Labels={"com.docker.stack.namespace": "shop", **program}),
    )

    _create(
        provider,
        "store_web",
        _spec(80, Labels={"com.docker.stack.namespace": "store", **program}),
    )

    assert _read_ports(provider) == {"shop_web": [], "store_web": [80]}


@pytest.mark.parametrize("operation", ["foresee", "create"])
def test_the_port_of_another_program_is_refused(operation):
    provider = _shop()
    _create(
        provider, "other_web", _spec(80, Labels={"azure-swarm.program": "infra/test"})
    )

    with pytest.raises(kit.ResourceError) as caught:
        getattr(provider, operation)("Service", {"name": "shop_web", "spec": _spec(80)})

    assert str(caught.value) == (
        "Service 'shop_web' publishes port 80, which service 'other_web' of another "
        "program already uses. Remove that service or choose another port."
    )


def test_two_services_swap_their_ports():
    provider = _shop()
    web = _create(provider, "shop_web", _spec(80))
    api = _create(provider, "shop_api", _spec(81))

    provider.update(web, spec=_spec(81))
    provider.update(api, spec=_spec(80))

    assert _read_ports(provider) == {"shop_web": [81], "shop_api": [80]}


def test_a_port_that_both_services_want_stays_where_it_is():
    provider = _shop()
    web = _create(provider, "shop_web", _spec(80))

    async def create_beside(type_):
        type_.check(web.inputs, {})
        await type_.create(
            provider.context(),
            type_.check({"name": "shop_api", "spec": _spec(80)}, {}).inputs,
        )

    with pytest.raises(
        kit.ResourceError, match="port '80' is already in use by service 'shop_web'"
    ):
        provider.run("Service", create_beside)


def test_a_preview_says_that_a_port_moves():
    provider = _shop()
    _create(provider, "shop_web", _spec(80))
    api = _create(provider, "shop_api", _spec())

    provider.foresee("Service", {"name": "shop_front", "spec": _spec(80)})
    provider.preview_update(api, spec=_spec(80))

    assert provider.warnings == [
        "Port 80 moves from service 'shop_web' to 'shop_front', with a few seconds of downtime.",
        "Port 80 moves from service 'shop_web' to 'shop_api', with a few seconds of downtime.",
    ]


def test_a_port_of_the_nodes_moves_from_node_to_node():
    provider = _shop()
    old = _create(provider, "shop_edge", _edge())

    new = _create(provider, "shop_door", _edge())

    assert _list_nodes(provider, old) == set()
    assert len(_list_nodes(provider, new)) == 3


def test_an_interrupted_move_from_node_to_node_goes_on(monkeypatch):
    provider = _shop()
    old = _create(provider, "shop_edge", _edge())
    free_node = moving_ports.free_node

    async def free_one_node(*arguments):
        if len(_list_nodes(provider, old)) == 3:
            await free_node(*arguments)

    monkeypatch.setattr(moving_ports, "free_node", free_one_node)
    with pytest.raises(kit.InitializationFailed):
        _create(provider, "shop_door", _edge())
    monkeypatch.undo()
    tasks = provider.swarm.objects.tasks.values()
    (serving,) = (
        task
        for task in tasks
        if task["Status"]["State"] == "running"
        and task["NodeID"] not in _list_nodes(provider, old)
    )

    new = _create(provider, "shop_door", _edge())

    assert _list_nodes(provider, old) == set()
    assert len(_list_nodes(provider, new)) == 3
    assert serving["Status"]["State"] == "running"


def test_a_service_that_gives_a_port_of_the_nodes_away_stays_on_every_node():
    provider = _shop()
    old = _create(provider, "shop_edge", _edge())
    slowly = {**_edge(port=82), "UpdateConfig": {"Delay": 60 * 10**9}}

    async def deploy_both(type_):
        door = type_.check({"name": "shop_door", "spec": _edge()}, {}).inputs
        edge = type_.check({"name": "shop_edge", "spec": slowly}, {}).inputs
        creation = asyncio.ensure_future(type_.create(provider.context(), door))
        await asyncio.sleep(1)
        await type_.update(provider.context(), old.id, old.state, edge)
        return await creation

    new = provider.run("Service", deploy_both)

    assert _list_nodes(provider, new) == set(provider.swarm.nodes)
    assert _list_nodes(provider, old) == set(provider.swarm.nodes)


def test_services_on_different_nodes_share_a_port():
    provider = _shop()
    first, second = (
        {
            **_edge(),
            "TaskTemplate": {
                **_edge()["TaskTemplate"],
                "Placement": {"Constraints": [f"node.role=={role}"]},
            },
        }
        for role in ("worker", "manager")
    )
    old = _create(provider, "shop_edge", first)

    provider.foresee("Service", {"name": "shop_admin", "spec": second})
    _create(provider, "shop_admin", second)

    assert len(_list_nodes(provider, old)) == 2
    assert provider.warnings == []


@pytest.mark.parametrize(
    ("spec", "lost"),
    [
        (_spec(80), "spec.EndpointSpec.Ports"),
        (_edge(), "spec.TaskTemplate.Placement.Constraints"),
    ],
)
def test_a_rename_that_is_taken_back_gives_the_port_back(spec, lost):
    provider = _shop()
    old = _create(provider, "shop_web", spec)
    assert provider.find_drift(old) == {}
    provider.delete(_create(provider, "shop_front", spec))

    drift = provider.find_drift(old)
    provider.update(old)

    assert drift == {lost: _UPDATE}
    assert provider.find_drift(old) == {}
    assert _read_ports(provider) == {"shop_web": [80]}


@pytest.mark.parametrize(
    "spec",
    [
        kit.UNKNOWN,
        {"TaskTemplate": kit.UNKNOWN},
        {**_spec(), "EndpointSpec": kit.UNKNOWN},
    ],
)
def test_an_unknown_spec_has_no_drift(spec):
    provider = _shop()
    service = _create(provider, "shop_web", _spec(80))
    service.state["spec"] = spec

    assert provider.find_drift(service) == {}


def test_a_service_of_another_mode_is_replaced():
    provider = _shop()
    old = _create(provider, "shop_web", _spec(80))
    wanted = {"name": "shop_web", "spec": _spec(80, Mode={"Global": {}})}

    provider.foresee("Service", wanted)
    new = provider.create("Service", wanted)

    assert provider.warnings == [
        "Service 'shop_web' is deleted and created again, "
        "because swarm cannot change its mode from Replicated to Global. "
        "This causes downtime."
    ]
    assert list(provider.swarm.objects.stored["services"]) == [new.id]
    assert new.id != old.id
