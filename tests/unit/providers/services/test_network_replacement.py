"""A network is replaced while services use it: at every moment, each of them can reach
the others.
"""

from tests.doubles import swarm_provider

_LABELS = {"com.docker.stack.namespace": "shop"}


def _network(**options):
    return {
        "name": "shop_back",
        "spec": {"Driver": "overlay", "Labels": _LABELS, **options},
    }


def _service(name, network):
    template = {
        "ContainerSpec": {"Image": "web@sha256:1"},
        "Networks": [{"Target": network}],
    }
    mode = {"Global": {}} if name == "shop_edge" else {"Replicated": {"Replicas": 2}}
    ports = (
        [{"TargetPort": 80, "PublishedPort": 80, "PublishMode": "host"}]
        if name == "shop_edge"
        else []
    )
    spec = {
        "Labels": _LABELS,
        "TaskTemplate": template,
        "Mode": mode,
        "EndpointSpec": {"Ports": ports},
    }
    return {"name": name, "spec": spec}


def _list_networks(provider):
    """Return the networks of each service on the swarm."""
    targets = {}
    for service in provider.swarm.objects.stored["services"].values():
        spec = service["Spec"]
        networks = spec["TaskTemplate"]["Networks"]
        targets[spec["Name"]] = [network["Target"] for network in networks]
    return targets


def test_services_leave_a_network_only_when_it_is_deleted():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    old = provider.create("Network", _network())
    names = ("shop_api", "shop_web", "shop_edge")
    services = {
        name: provider.create("Service", _service(name, old.id)) for name in names
    }
    between: list[dict[str, list[str]]] = []

    async def replace_network(type_):
        inputs = _network(Attachable=True)
        assert any(change.replace for change in type_.diff(old.state, inputs).values())
        return (await type_.create(provider.context(), inputs)).id

    async def update(type_, name):
        service = services[name]
        new = list(provider.swarm.objects.stored["networks"])[-1]
        inputs = service.inputs | _service(name, new)
        await type_.update(provider.context(), service.id, service.state, inputs)
        between.append(_list_networks(provider))

    async def delete_network(type_):
        await type_.delete(provider.context(), old.id, old.state)

    new, *_ = provider.run_all(
        [
            ("Network", replace_network),
            *(
                ("Service", lambda type_, name=name: update(type_, name))
                for name in names
            ),
            ("Network", delete_network),
        ]
    )

    assert between == [
        {"shop_api": [new, old.id], "shop_web": [old.id], "shop_edge": [old.id]},
        {"shop_api": [new, old.id], "shop_web": [new, old.id], "shop_edge": [old.id]},
        {
            "shop_api": [new, old.id],
            "shop_web": [new, old.id],
            "shop_edge": [new, old.id],
        },
    ]
    assert _list_networks(provider) == {name: [new] for name in names}
    assert list(provider.swarm.objects.stored["networks"]) == [new]


class _Interrupted:
    """A run that replaced the network and ended before it updated all services and
    deleted the old network.
    """

    def __init__(self):
        self.provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
        self.provider.join_all()
        self.old = self.provider.create("Network", _network())
        names = ("shop_api", "shop_web")
        self.services = {
            name: self.provider.create("Service", _service(name, self.old.id))
            for name in names
        }
        (self.new,) = self.provider.run_all(
            [("Network", lambda type_: self.replace(type_, self.old, Attachable=True))]
        )

    async def replace(self, type_, present, **options):
        """Replace a network by one with these options."""
        inputs = _network(**options)
        assert any(
            change.replace for change in type_.diff(present.state, inputs).values()
        )
        created = await type_.create(self.provider.context(), inputs)
        return swarm_provider.Resource("Network", created.id, inputs | created.outputs)

    async def update(self, type_, name, network):
        """Let a service use a network and a new image, and return the networks of all services."""
        service = self.services[name]
        inputs = _service(name, network)
        inputs["spec"]["TaskTemplate"]["ContainerSpec"] = {"Image": "web@sha256:2"}
        await type_.update(
            self.provider.context(), service.id, service.state, service.inputs | inputs
        )
        return _list_networks(self.provider)


def test_services_reach_each_other_while_a_later_run_goes_on_with_an_interrupted_replacement():
    run = _Interrupted()

    async def keep(type_):
        assert type_.diff(run.new.state, run.new.inputs) == {}

    _, between = run.provider.run_all(
        [
            ("Network", keep),
            ("Service", lambda type_: run.update(type_, "shop_api", run.new.id)),
        ]
    )

    assert between == {"shop_api": [run.new.id, run.old.id], "shop_web": [run.old.id]}


def test_an_interrupted_replacement_can_be_taken_back():
    run = _Interrupted()

    adopted, between, _ = run.provider.run_all(
        [
            ("Network", lambda type_: run.replace(type_, run.new)),
            ("Service", lambda type_: run.update(type_, "shop_api", run.old.id)),
            (
                "Network",
                lambda type_: type_.delete(
                    run.provider.context(), run.new.id, run.new.state
                ),
            ),
        ]
    )

    assert adopted.id == run.old.id
    assert between == {"shop_api": [run.old.id], "shop_web": [run.old.id]}
    assert list(run.provider.swarm.objects.stored["networks"]) == [run.old.id]


def test_a_service_of_another_application_leaves_at_once():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    old = provider.create("Network", _network())
    inputs = _service("blog_web", old.id)
    inputs["spec"]["Labels"] = {"com.docker.stack.namespace": "blog"}
    service = provider.create("Service", inputs)

    async def replace_network(type_):
        type_.diff(old.state, _network(Attachable=True))
        return (await type_.create(provider.context(), _network(Attachable=True))).id

    async def update(type_):
        new = list(provider.swarm.objects.stored["networks"])[-1]
        spec = {
            **inputs["spec"],
            "TaskTemplate": _service("blog_web", new)["spec"]["TaskTemplate"],
        }
        await type_.update(
            provider.context(),
            service.id,
            service.state,
            {**service.inputs, "spec": spec},
        )

    async def delete_network(type_):
        await type_.delete(provider.context(), old.id, old.state)

    new, *_ = provider.run_all(
        [("Network", replace_network), ("Service", update), ("Network", delete_network)]
    )

    assert _list_networks(provider) == {"blog_web": [new]}
