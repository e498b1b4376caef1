"""The private registry, its accounts, and who reaches it."""

import pulumi
import pytest

from azure_swarm import testing
from azure_swarm.components.azure import lock
from azure_swarm.components.registry import private_registry
from tests.unit.components import samples

_MODULE = "azure-native:containerregistry"
_ACR = f"{_MODULE}:Registry"


def _deploy_registry(**args):
    return samples.deploy_on_network(private_registry.PrivateRegistry, "registry", args)


def test_a_registry_without_a_name_gets_a_derived_one():
    registry = _deploy_registry().one(_ACR).inputs

    assert registry["registryName"] == "crazureswarmdevregistry12a7fa2ae55f"
    assert registry["sku"] == {"name": "Basic"}


def test_an_empty_name_counts_as_none():
    assert (
        _deploy_registry(registry_name="")
        .one(_ACR)
        .inputs["registryName"]
        .startswith("crazureswarm")
    )


def test_a_given_name_and_sku_are_used():
    registry = (
        _deploy_registry(registry_name="images", registry_sku="Premium")
        .one(_ACR)
        .inputs
    )

    assert registry["registryName"] == "images"
    assert registry["sku"] == {"name": "Premium"}


@pytest.mark.parametrize(
    ("redundant", "value"), [(True, "Enabled"), (False, "Disabled")]
)
def test_a_premium_registry_can_be_zone_redundant(redundant, value):
    registry = (
        _deploy_registry(registry_sku="Premium", zone_redundant=redundant)
        .one(_ACR)
        .inputs
    )

    assert registry["zoneRedundancy"] == value
    assert registry["anonymousPullEnabled"] is False


@pytest.mark.parametrize("protect", [True, False])
def test_a_registry_can_be_protected(protect):
    assert _deploy_registry(protect=protect).one(_ACR).protect is protect


@pytest.mark.parametrize(
    ("cloud", "domain"), [("public", "azurecr.io"), ("china", "azurecr.cn")]
)
def test_a_preview_knows_the_server_of_a_new_registry(cloud, domain, monkeypatch):
    monkeypatch.setenv("ARM_ENVIRONMENT", cloud)

    deployed = testing.deploy(
        lambda: pulumi.export("server", samples.create_registry().server), preview=True
    )

    assert deployed.outputs["server"] == f"images.{domain}"


def test_a_preview_knows_the_server_of_a_registry_that_keeps_its_name():
    # As azure-native answers if only the tags change.
    answers = {"registry": {"name": "kept"}}

    deployed = testing.deploy(
        lambda: pulumi.export("server", samples.create_registry().server),
        preview=True,
        answers=answers,
    )

    assert deployed.outputs["server"] == "kept.azurecr.io"


def test_nodes_can_only_pull_and_operators_can_also_push():
    deployed = _deploy_registry()

    actions = {
        scope.inputs["scopeMapName"]: scope.inputs["actions"]
        for scope in deployed.all(f"{_MODULE}:ScopeMap")
    }
    pull = ["repositories/*/content/read", "repositories/*/metadata/read"]
    push = [*pull, "repositories/*/content/write", "repositories/*/content/delete"]
    assert actions == {"images-pull-scope": pull, "images-push-scope": push}
    tokens = {
        token.inputs["tokenName"]: token.inputs["scopeMapId"]
        for token in deployed.all(f"{_MODULE}:Token")
    }
    assert {name: scope.rpartition("/")[2] for name, scope in tokens.items()} == {
        "images-pull": "images-pull-scope",
        "images-push": "images-push-scope",
    }
    assert deployed.one(_ACR).inputs["adminUserEnabled"] is False


def test_a_lock_is_deleted_before_the_accounts():
    def program():
        registry = samples.create_registry()
        lock.create_lock(registry, "registry", registry.resource_id)

    deployed = testing.deploy(program)

    depends_on = deployed.one(
        "azure-native:authorization:ManagementLockByScope"
    ).depends_on
    assert set(depends_on) >= set(deployed.names(f"{_MODULE}:Token"))


def test_only_operators_and_hosts_reach_a_premium_registry():
    networks = ["198.51.100.0/24", "10.1.0.0/16"]
    registry = (
        _deploy_registry(registry_sku="Premium", operator_networks=networks)
        .one(_ACR)
        .inputs
    )

    assert registry["networkRuleSet"]["defaultAction"] == "Deny"
    sources = [
        rule["iPAddressOrRange"] for rule in registry["networkRuleSet"]["ipRules"]
    ]
    # Azure refuses private networks.
    assert sources == ["198.51.100.0/24", "address-of-net-nat-ip"]
    assert registry["networkRuleBypassOptions"] == "None"


def test_only_the_account_that_pushes_waits_for_the_firewall():
    deployed = _deploy_registry(
        registry_sku="Premium", operator_networks=["198.51.100.0/24"]
    )

    passwords = {
        password.name: password.inputs
        for password in deployed.all("swarm:index:RegistryPassword")
    }
    assert passwords["registry-push-password"]["sources"] == [
        "198.51.100.0/24",
        "address-of-net-nat-ip",
    ]
    assert "sources" not in passwords["registry-pull-password"]


@pytest.mark.parametrize(
    ("sku", "networks", "reason"),
    [
        (
            "Standard",
            ["198.51.100.0/24"],
            "the tier Standard has no firewall",
        ),
        (
            "Premium",
            ["10.1.0.0/16"],
            "operatorNetworks has no public network from which images could be pushed",
        ),
    ],
)
def test_the_preview_says_why_a_registry_stays_open(sku, networks, reason, monkeypatch):
    shown: list[str] = []
    monkeypatch.setattr(pulumi, "info", lambda text, *_: shown.append(text))

    registry = (
        _deploy_registry(registry_sku=sku, operator_networks=networks).one(_ACR).inputs
    )

    assert shown == [
        "Registry 'registry' requires credentials, but is reachable from any IP address: "
        f"{reason}."
    ]
    assert "networkRuleSet" not in registry


def test_the_docker_provider_can_log_in():
    provider = _deploy_registry(registry_name="images").one("pulumi:providers:docker")

    assert "pass-word" in provider.inputs["registryAuth"]
    assert "images-push" in provider.inputs["registryAuth"]
    assert "images.azurecr.io" in provider.inputs["registryAuth"]
    assert provider.secrets == {"registryAuth"}


def test_a_preview_can_compare_the_images_although_it_does_not_know_a_new_password():
    provider = testing.deploy(samples.create_registry, preview=True).one(
        "pulumi:providers:docker"
    )

    assert "images-push" in provider.inputs["registryAuth"]


@pytest.mark.parametrize(
    ("change", "refusal"),
    [
        ({"network": "net"}, "network must be a Network; got 'net'."),
        (
            {"zone_redundant": "Enabled"},
            "zone_redundant must be true or false; got 'Enabled'.",
        ),
        (
            {"zone_redundant": True},
            "zone_redundant must be False with the SKU Basic; got True.",
        ),
        (
            {"name": "x"},
            "every input must be one of network, operator_networks, protect, "
            "registry_options, zone_redundant; got "
            "'name'.",
        ),
    ],
)
def test_a_wrong_input_is_refused(change, refusal):
    sentence = samples.refusal_on_network(
        private_registry.PrivateRegistry, "registry", change
    )

    assert sentence == f"PrivateRegistry 'registry': {refusal}"
