"""Network, Config and Secret on a swarm in memory."""

import asyncio
import base64
from typing import Any

import pytest

from azure_swarm import compose
from azure_swarm.providers import kit
from azure_swarm.providers.kit import UNKNOWN
from tests.doubles import swarm_provider

_LABELS = {"com.docker.stack.namespace": "shop"}
_NETWORK: dict[str, Any] = {
    "name": "shop_back",
    "spec": {
        "Driver": "overlay",
        "Attachable": True,
        "Labels": _LABELS,
        "Options": {"encrypted": ""},
        "IPAM": {"Config": [{"Subnet": "10.7.0.0/24"}]},
        "CheckDuplicate": True,
    },
}


def _encode(text):
    return base64.b64encode(text.encode()).decode()


def _content(text="hello", **more):
    return {"name": "shop_motd", "data": _encode(text), "labels": _LABELS, **more}


def _manager():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    return provider


@pytest.mark.parametrize(
    ("kind", "inputs"),
    [("Network", _NETWORK), ("Config", _content()), ("Secret", _content())],
)
class TestEveryObject:
    def test_a_second_create_adopts(self, kind, inputs):
        provider = _manager()

        assert provider.create(kind, inputs).id == provider.create(kind, inputs).id

    def test_a_refresh_without_changes_finds_no_drift(self, kind, inputs):
        provider = _manager()
        resource = provider.create(kind, inputs)

        assert provider.read(resource) == resource

    def test_a_refresh_finds_a_deleted_object(self, kind, inputs):
        provider = _manager()
        resource = provider.create(kind, inputs)
        provider.swarm.objects.stored[f"{kind.lower()}s"].clear()

        assert provider.read(resource) is None

    def test_an_object_exists_until_somebody_deletes_it(self, kind, inputs):
        provider = _manager()
        existing = provider.create(kind, inputs)
        before = provider.find_drift(existing)

        provider.swarm.objects.stored[f"{kind.lower()}s"].clear()

        assert before == {}
        assert [
            change.replace for change in provider.find_drift(existing).values()
        ] == [True]

    def test_an_object_can_be_deleted_twice(self, kind, inputs):
        provider = _manager()
        resource = provider.create(kind, inputs)

        provider.delete(resource)
        provider.delete(resource)

        assert provider.swarm.objects.stored[f"{kind.lower()}s"] == {}

    def test_an_object_is_gone_with_its_swarm(self, kind, inputs):
        provider = _manager()
        resource = provider.create(kind, inputs)
        manager = provider.machines.all["manager-0"]
        manager.state = "inactive"
        manager.node_id = ""
        manager.swarm = None

        provider.delete(resource)

    def test_an_object_whose_swarm_does_not_answer_is_not_deleted(self, kind, inputs):
        provider = _manager()
        resource = provider.create(kind, inputs)
        provider.machines.kill("manager-0")

        with pytest.raises(kit.NoAnswer, match="No manager of the swarm responds"):
            provider.delete(resource)

    def test_an_object_of_another_stack_is_refused(self, kind, inputs):
        provider = _manager()
        provider.create(kind, inputs)
        second = {"com.docker.stack.namespace": "blog"}
        mine = (
            {**inputs, "spec": {"Labels": second}}
            if kind == "Network"
            else {**inputs, "labels": second}
        )

        with pytest.raises(
            kit.ResourceError,
            match=f"{kind} 'shop_.*' exists already and belongs to stack 'shop'",
        ):
            provider.create(kind, mine)


@pytest.mark.parametrize("kind", ["Config", "Secret"])
class TestContent:
    def test_other_content_has_another_name(self, kind):
        first = swarm_provider.predict_create(kind, _content("a"))
        second = swarm_provider.predict_create(kind, _content("b"))

        assert first["objectName"].startswith("shop_motd-")
        assert len(first["objectName"]) == len("shop_motd-") + 10
        assert first["objectName"] != second["objectName"]

    def test_a_preview_shows_the_final_name(self, kind):
        resource = _manager().create(kind, _content())

        assert (
            resource.state["objectName"]
            == swarm_provider.predict_create(kind, _content())["objectName"]
        )

    def test_unknown_content_has_an_unknown_name(self, kind):
        assert (
            swarm_provider.predict_create(kind, _content() | {"data": UNKNOWN})[
                "objectName"
            ]
            is UNKNOWN
        )

    def test_new_content_replaces_the_object_and_new_labels_do_not(self, kind):
        resource = _manager().create(kind, _content())

        changes = swarm_provider.diff(kind, resource.state, _content("b", labels={}))

        assert changes["data"].replace is True
        assert changes['labels["com.docker.stack.namespace"]'].replace is False

    def test_labels_change_in_place(self, kind):
        provider = _manager()
        resource = provider.create(kind, _content())

        after = provider.update(resource, labels={**_LABELS, "a": "b"})

        assert after.id == resource.id
        assert after.state["objectName"] == resource.state["objectName"]
        assert (
            provider.swarm.objects.stored[f"{kind.lower()}s"][resource.id]["Spec"][
                "Labels"
            ]["a"]
            == "b"
        )

    def test_an_adopted_object_gets_the_wanted_labels(self, kind):
        provider = _manager()
        resource = provider.create(kind, _content())

        provider.create(kind, _content(labels={**_LABELS, "a": "b"}))

        assert (
            provider.swarm.objects.stored[f"{kind.lower()}s"][resource.id]["Spec"][
                "Labels"
            ]["a"]
            == "b"
        )

    def test_invalid_inputs_are_refused(self, kind):
        inputs = {"name": "n" * 54, "data": "no base64!", "labels": {"a": 1}}

        assert swarm_provider.failures(kind, inputs) == {
            "name": "'name' must have at most 53 characters "
            "(letters, digits, '-', '_' and '.', a letter or digit "
            f"first and last); got '{'n' * 54}'",
            "data": "'data' must be base64; got something else",
            "labels.a": "a label must be a string; got 1",
        }

    def test_the_longest_name_is_accepted(self, kind):
        assert (
            swarm_provider.failures(
                kind, {"name": "n" * 53, "data": "", "labels": UNKNOWN}
            )
            == {}
        )


def test_templating_and_driver_reach_the_engine():
    provider = _manager()

    resource = provider.create(
        "Secret",
        {"name": "s", "driver": {"Name": "vault"}, "templating": {"Name": "golang"}},
    )

    spec = provider.swarm.objects.stored["secrets"][resource.id]["Spec"]
    assert (spec["Driver"], spec["Templating"]) == (
        {"Name": "vault"},
        {"Name": "golang"},
    )


def test_a_network_with_another_spec_is_replaced_before_the_old_one_is_deleted():
    provider = _manager()
    resource = provider.create("Network", _NETWORK)

    changes = provider.diff(resource, spec={**_NETWORK["spec"], "Attachable": False})

    assert changes == {
        "spec.Attachable": kit.Change(kit.ChangeKind.UPDATE, replace=True)
    }
    assert (
        swarm_provider.make_type("Network").deletes_first(
            resource.state, resource.inputs
        )
        is False
    )


def test_a_network_spec_with_the_same_meaning_has_no_changes():
    provider = _manager()
    resource = provider.create("Network", _NETWORK)

    assert (
        provider.diff(
            resource, spec={**_NETWORK["spec"], "Internal": None, "ConfigFrom": {}}
        )
        == {}
    )


def test_networks_may_share_a_subnet_if_each_has_a_range_of_its_own():
    provider = _manager()

    def create(name, addresses):
        pool = {"Subnet": "10.0.9.0/24", "IPRange": addresses}
        spec = {"Driver": "overlay", "IPAM": {"Config": [pool]}}
        provider.create("Network", {"name": name, "spec": spec})

    create("front", "10.0.9.0/25")
    create("back", "10.0.9.128/25")

    with pytest.raises(kit.ResourceError, match="which network 'back' uses"):
        create("side", "10.0.9.192/26")


def test_two_new_networks_whose_subnets_overlap_are_refused(tmp_path):
    provider = _manager()
    file = tmp_path / "compose.yaml"
    file.write_text(
        "services: {web: {image: nginx, networks: [front, back]}}\n"
        "networks:\n"
        "  front: {ipam: {config: [{subnet: 10.0.9.0/24}]}}\n"
        "  back: {ipam: {config: [{subnet: 10.0.9.0/25}]}}\n"
    )

    async def create(type_, network):
        spec = {key: value for key, value in network.items() if key != "Name"}
        checked = type_.check({"name": network["Name"], "spec": spec}, {})
        await type_.create(provider.context(), checked.inputs)

    async def deploy(type_):
        stack = compose.convert(compose.load([file], "shop", environment={}))
        networks = stack.networks.values()
        await asyncio.gather(*(create(type_, network) for network in networks))

    with pytest.raises((compose.ComposeError, kit.ResourceError), match=r"10\.0\.9\.0"):
        provider.run("Network", deploy)


def test_a_network_in_use_says_what_to_do():
    provider = _manager()
    resource = provider.create("Network", _NETWORK)
    spec = {
        "TaskTemplate": {
            "ContainerSpec": {"Image": "web"},
            "Networks": [{"Target": resource.id}],
        }
    }
    provider.create("Service", {"name": "web", "spec": spec})

    with pytest.raises(kit.ResourceError) as caught:
        provider.delete(resource)

    assert str(caught.value).startswith(
        "Waited 60 s for network 'shop_back' to be unused"
    )
    assert str(caught.value).endswith(
        "Disconnect the containers that do not belong to the stack."
    )


def test_a_secret_in_use_is_not_deleted():
    provider = _manager()
    resource = provider.create("Secret", _content())
    spec = {
        "TaskTemplate": {
            "ContainerSpec": {"Image": "web", "Secrets": [{"SecretID": resource.id}]}
        }
    }
    provider.create("Service", {"name": "web", "spec": spec})

    with pytest.raises(kit.ResourceError, match="is in use"):
        provider.delete(resource)


def test_a_service_exists_until_somebody_deletes_it_and_while_nobody_answers():
    provider = _manager()
    spec = {
        "TaskTemplate": {"ContainerSpec": {"Image": "web"}},
        "Mode": {"Replicated": {"Replicas": 1}},
    }
    service = provider.create("Service", {"name": "web", "spec": spec})
    drift = [provider.find_drift(service)]

    provider.swarm.objects.stored["services"].clear()
    drift.append(provider.find_drift(service))
    provider.machines.kill("manager-0")
    drift.append(provider.find_drift(service))

    assert [sorted(changes) for changes in drift] == [[], ["serviceId"], []]
