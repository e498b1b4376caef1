"""References by name to objects that a service does not own."""

import pytest

from azure_swarm.providers import kit
from tests.doubles import swarm_provider

_LABELS = {"com.docker.stack.namespace": "shop"}
_EXTERNAL = {
    "Configs": [{"File": {"Name": "c"}, "ConfigID": "config:c", "ConfigName": "c"}],
    "Secrets": [{"File": {"Name": "s"}, "SecretID": "secret:s", "SecretName": "s"}],
    "Privileges": {"CredentialSpec": {"Config": "config:c"}},
}


def _inputs():
    container = {"Image": "web:1", "Labels": {"Target": "net:n"}, **_EXTERNAL}
    spec = {
        "Labels": _LABELS,
        "TaskTemplate": {"ContainerSpec": container, "Networks": [{"Target": "net:n"}]},
    }
    return {"name": "shop_web", "spec": spec}


def _manager(*, with_objects):
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    if with_objects:
        for kind, name in (("configs", "c"), ("configs", "cc"), ("secrets", "s")):
            stored = {
                "ID": f"id-{name}",
                "Version": {"Index": 1},
                "Spec": {"Name": name},
            }
            provider.swarm.objects.stored[kind][f"id-{name}"] = stored
        provider.swarm.objects.stored["networks"]["id-n"] = {
            "Id": "id-n",
            "Name": "n",
            "Scope": "swarm",
        }
    return provider


def test_references_become_ids():
    provider = _manager(with_objects=True)

    service = provider.create("Service", _inputs())

    template = provider.swarm.objects.stored["services"][service.id]["Spec"][
        "TaskTemplate"
    ]
    assert template["Networks"] == [{"Target": "id-n"}]
    assert template["ContainerSpec"]["Configs"][0]["ConfigID"] == "id-c"
    assert template["ContainerSpec"]["Secrets"][0]["SecretID"] == "id-s"
    assert template["ContainerSpec"]["Privileges"] == {
        "CredentialSpec": {"Config": "id-c"}
    }
    assert template["ContainerSpec"]["Labels"] == {"Target": "net:n"}


def test_the_state_keeps_the_names():
    provider = _manager(with_objects=True)
    service = provider.create("Service", _inputs())

    assert provider.read(service) == service
    assert provider.diff(service) == {}


def test_a_refresh_finds_a_replaced_object():
    provider = _manager(with_objects=True)
    service = provider.create("Service", _inputs())
    provider.swarm.objects.stored["secrets"]["new"] = provider.swarm.objects.stored[
        "secrets"
    ].pop("id-s") | {"ID": "new"}

    observed = provider.read(service)

    assert observed is not None
    assert list(swarm_provider.diff("Service", observed.state, service.inputs)) == [
        "spec.TaskTemplate.ContainerSpec.Secrets[0].SecretID"
    ]


@pytest.mark.parametrize("operation", ["create", "foresee"])
def test_a_missing_object_is_refused(operation):
    provider = _manager(with_objects=False)

    with pytest.raises(kit.ResourceError) as caught:
        getattr(provider, operation)("Service", _inputs())

    assert str(caught.value) == (
        "Service 'shop_web' needs config 'c' and network 'n' and secret 's', "
        "which the swarm does not have. Create it first."
    )


def test_a_preview_accepts_objects_that_it_creates_with_unknown_values():
    provider = _manager(with_objects=False)
    declared = {
        "Network": {"name": "n", "spec": kit.UNKNOWN},
        "Config": {"name": "c", "data": kit.UNKNOWN},
        "Secret": {"name": "s", "data": kit.UNKNOWN},
        "Service": _inputs(),
    }

    def foresee(inputs):
        return lambda type_: type_.preview_create(provider.context(), inputs)

    *_, service = provider.run_all(
        [(kind, foresee(inputs)) for kind, inputs in declared.items()]
    )

    assert service["serviceId"] is kit.UNKNOWN


def test_a_preview_of_an_update_refuses_a_missing_object():
    provider = _manager(with_objects=True)
    service = provider.create("Service", _inputs())
    provider.swarm.objects.stored["configs"].pop("id-c")

    with pytest.raises(
        kit.ResourceError, match=r"needs config 'c', which the swarm does not have"
    ):
        provider.run(
            "Service",
            lambda type_: type_.preview_update(
                provider.context(), service.state, service.inputs
            ),
        )


def test_objects_that_the_preview_creates_are_not_missing():
    provider = _manager(with_objects=False)
    empty = {"data": "YQ==", "labels": {}, "name": ""}

    outputs = provider.run_all(
        [
            (
                "Config",
                lambda type_: type_.preview_create(
                    provider.context(), {**empty, "name": "c"}
                ),
            ),
            (
                "Secret",
                lambda type_: type_.preview_create(
                    provider.context(), {**empty, "name": "s"}
                ),
            ),
            (
                "Network",
                lambda type_: type_.preview_create(
                    provider.context(), {"name": "n", "spec": {}}
                ),
            ),
            (
                "Service",
                lambda type_: type_.preview_create(provider.context(), _inputs()),
            ),
        ]
    )

    assert outputs[-1] == {"serviceId": kit.UNKNOWN, "image": kit.UNKNOWN}


_IMAGE = {"Image": "web@sha256:1"}


@pytest.mark.parametrize(
    "spec",
    [
        kit.UNKNOWN,
        {"TaskTemplate": kit.UNKNOWN},
        {"TaskTemplate": {"ContainerSpec": kit.UNKNOWN}},
        {"TaskTemplate": {"ContainerSpec": _IMAGE}, "Labels": kit.UNKNOWN},
        {
            "TaskTemplate": {"ContainerSpec": _IMAGE, "Placement": kit.UNKNOWN},
            "Mode": kit.UNKNOWN,
        },
    ],
)
def test_a_preview_may_not_know_a_spec_that_is_made_from_the_id_of_a_new_object(spec):
    provider = _manager(with_objects=False)
    service = provider.create(
        "Service", {"name": "web", "spec": {"TaskTemplate": {"ContainerSpec": _IMAGE}}}
    )

    updated = provider.preview_update(service, spec=spec)
    adopted = provider.foresee("Service", {"name": "web", "spec": spec})

    assert updated["serviceId"] == service.id
    assert adopted["serviceId"] in (service.id, kit.UNKNOWN)
