"""References in the specs of services to networks, configs and secrets of the stack."""

from azure_swarm import compose, testing
from azure_swarm.components.swarm import compose_stack
from tests.unit.components import samples


def _resolve(service, **objects):
    model: compose.StackSpec = samples.make_model(services={"web": service}, **objects)
    deployed = testing.deploy(
        lambda: compose_stack.ComposeStack(
            "shop", {"cluster": samples.create_cluster(), "model": model}
        )
    )
    return dict(deployed.one("swarm:index:Service").inputs["spec"]["TaskTemplate"])


def test_a_network_is_referred_to_by_its_id():
    service = samples.make_service()
    service["TaskTemplate"]["Networks"] = [
        {"Target": "net:shop_inside", "Aliases": ["web"]}
    ]

    task = _resolve(service, networks={"inside": {"Name": "shop_inside"}})

    assert task["Networks"] == [{"Target": "id-of-shop_inside", "Aliases": ["web"]}]


def test_a_config_is_referred_to_by_id_and_hashed_name():
    reference = {
        "File": {"Name": "/c"},
        "ConfigID": "config:shop_c",
        "ConfigName": "shop_c",
    }

    task = _resolve(
        samples.make_service(Configs=[reference]),
        configs={"c": samples.make_object("shop_c")},
    )

    assert task["ContainerSpec"]["Configs"] == [
        {
            "File": {"Name": "/c"},
            "ConfigID": "id-of-shop_c",
            "ConfigName": "shop_c-hash",
        }
    ]


def test_a_secret_is_referred_to_by_id_and_hashed_name():
    reference = {
        "File": {"Name": "s"},
        "SecretID": "secret:shop_s",
        "SecretName": "shop_s",
    }

    task = _resolve(
        samples.make_service(Secrets=[reference]),
        secrets={"s": samples.make_object("shop_s")},
    )

    assert task["ContainerSpec"]["Secrets"] == [
        {"File": {"Name": "s"}, "SecretID": "id-of-shop_s", "SecretName": "shop_s-hash"}
    ]


def test_a_credential_spec_is_referred_to_by_its_id():
    privileges = {"CredentialSpec": {"Config": "config:shop_c"}}

    task = _resolve(
        samples.make_service(Privileges=privileges),
        configs={"c": samples.make_object("shop_c")},
    )

    assert task["ContainerSpec"]["Privileges"] == {
        "CredentialSpec": {"Config": "id-of-shop_c"}
    }


def test_external_objects_are_referred_to_by_name():
    service = samples.make_service(
        Configs=[{"ConfigID": "config:c", "ConfigName": "c"}],
        Secrets=[{"SecretID": "secret:s", "SecretName": "s"}],
        Privileges={"CredentialSpec": {"Config": "config:c"}},
    )
    service["TaskTemplate"]["Networks"] = [{"Target": "net:host"}]

    task = _resolve(service)

    assert task["Networks"] == [{"Target": "net:host"}]
    assert task["ContainerSpec"]["Configs"] == [
        {"ConfigID": "config:c", "ConfigName": "c"}
    ]
    assert task["ContainerSpec"]["Secrets"] == [
        {"SecretID": "secret:s", "SecretName": "s"}
    ]
    assert task["ContainerSpec"]["Privileges"] == {
        "CredentialSpec": {"Config": "config:c"}
    }


def test_a_label_that_looks_like_a_reference_does_not_change():
    labels = {"Target": "net:shop_inside", "ConfigID": "config:shop_c"}

    task = _resolve(
        samples.make_service(Labels=labels),
        networks={"inside": {"Name": "shop_inside"}},
    )

    assert task["ContainerSpec"]["Labels"] == labels


def test_the_spec_in_the_model_does_not_change():
    service = samples.make_service()
    service["TaskTemplate"]["Networks"] = [{"Target": "net:shop_inside"}]

    _resolve(service, networks={"inside": {"Name": "shop_inside"}})

    assert service["TaskTemplate"]["Networks"] == [{"Target": "net:shop_inside"}]
