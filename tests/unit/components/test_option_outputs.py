"""Options that are Pulumi outputs. tests/team/test_network_choices.py has the second updates."""

import pulumi
import pytest

import azure_swarm
from azure_swarm import testing
from azure_swarm.arm import catalogue
from azure_swarm.components.azure import key_vault, resources
from tests import variations

_GROUP = catalogue.make_group_id("hub")
_SUBNET = f"{_GROUP}/providers/Microsoft.Network/virtualNetworks/hub/subnets/hosts"
_ZONE = f"{_GROUP}/providers/Microsoft.Network/dnsZones/example.org"
_PLAIN = {
    "subnet_id": "",
    "client_networks": (),
    "dns_zone": "",
    "operator_networks": ("198.51.100.0/24",),
}
_COMPOSE = """
services:
  page:
    image: nginx:1.27
    ports: ["8080:80"]
    deploy:
      labels:
        traefik.enable: "true"
        traefik.http.routers.page.rule: Host(`example.org`) || Host(`shop.example.org`)
        traefik.http.services.page.loadbalancer.server.port: "80"
"""
_output = pulumi.Output.from_input


@pytest.fixture(autouse=True)
def compose_file(tmp_path, monkeypatch):
    (tmp_path / "compose.yaml").write_text(_COMPOSE)
    monkeypatch.chdir(tmp_path)


def deploy(field, value, wrap=_output, *, preview=False):
    def program():
        given = {**_PLAIN, field: wrap(value)}
        access = azure_swarm.AccessOptions(operator_networks=given["operator_networks"])
        args = {
            "access_options": access,
            "network_options": azure_swarm.NetworkOptions(
                subnet_id=given["subnet_id"], client_networks=given["client_networks"]
            ),
            "site_options": azure_swarm.SiteOptions(
                # The proxies make the program several times slower.
                sites=field == "dns_zone",
                dns_zone=given["dns_zone"],
                acme_directory="https://ca.example.org/directory",
            ),
            "registry_options": azure_swarm.RegistryOptions(registry_sku="Premium"),
            "applications": {"shop": "compose.yaml"},
            "public_ports": ["auto", 8080],
        }
        azure_swarm.Cluster("", args)

    return testing.deploy(program, preview=preview)


def index_inputs(deployment):
    return {(one.token, one.name): one.inputs for one in deployment.resources}


@pytest.fixture
def refusal_of(monkeypatch):
    """Return the error of a refused program, which must not have changed Azure."""
    registered = []
    answer = testing.Mocks.new_resource
    monkeypatch.setattr(
        testing.Mocks,
        "new_resource",
        lambda self, args: registered.append(args.typ) or answer(self, args),
    )

    def refuse(*arguments):
        with pytest.raises(azure_swarm.ComponentError) as refused:
            deploy(*arguments)
        assert [token for token in registered if token.startswith("azure-native")] == []
        return str(refused.value)

    return refuse


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("operator_networks", ["198.51.100.0/24"]),
        ("operator_networks", ["198.51.100.0/24", "10.1.0.0/16"]),
        ("client_networks", ["198.51.100.0/24", "10.1.0.0/16"]),
        ("dns_zone", _ZONE),
    ],
)
def test_an_output_declares_the_same_resources_as_its_value(field, value):
    plain = deploy(field, value, lambda same: same)

    assert index_inputs(deploy(field, value)) == index_inputs(plain)


def test_a_list_may_contain_outputs():
    networks = ["198.51.100.0/24", "10.1.0.0/16"]

    mixed = deploy("operator_networks", networks, lambda two: [_output(two[0]), two[1]])

    assert index_inputs(mixed) == index_inputs(deploy("operator_networks", networks))


def test_a_premium_registry_has_no_firewall_if_an_output_has_no_public_network():
    deployment = deploy("operator_networks", ["10.1.0.0/16"])

    registry = deployment.one("azure-native:containerregistry:Registry")
    assert "networkRuleSet" not in registry.inputs


def test_the_hosts_join_the_subnet_of_an_output():
    deployment = deploy("subnet_id", _SUBNET)

    interfaces = deployment.all("azure-native:network:NetworkInterface")
    assert {
        one.inputs["ipConfigurations"][0]["subnet"]["id"] for one in interfaces
    } == {_SUBNET}
    assert deployment.all("azure-native:network:VirtualNetwork") == []


@pytest.mark.parametrize("field", variations.first(_PLAIN))
def test_an_unknown_value_can_be_previewed(field):
    deployment = deploy(field, pulumi.UNKNOWN, preview=True)

    assert len(deployment.all(catalogue.MACHINE)) == 2


@pytest.mark.parametrize("field", variations.first(_PLAIN))
def test_an_output_without_a_value_is_refused_by_name(refusal_of, field):
    error = refusal_of(field, None)

    assert error.endswith(f"{field} must be an output with a value; got nothing.")


@pytest.mark.parametrize(
    ("field", "value", "expected"),
    [
        ("subnet_id", "", "subnet_id must be an output with a value; got ''."),
        ("subnet_id", "hosts", "subnet_id must be the id of a subnet"),
        ("subnet_id", 7, "subnet_id must be a string; got 7."),
        ("dns_zone", "example.org", "dns_zone must be the id of a public DNS zone"),
        ("dns_zone", f"{_ZONE}.uk", "does not contain example.org, shop.example.org;"),
        ("operator_networks", "10.0.0.0/8", "operator_networks must be a list"),
        ("operator_networks", ["0.0.0.0/0"], "operator_networks[0] must be a network"),
    ],
)
def test_an_output_is_validated_like_a_plain_value(refusal_of, field, value, expected):
    error = refusal_of(field, value)

    assert expected in error


def test_a_refusal_does_not_show_a_secret(refusal_of):
    error = refusal_of("subnet_id", "hunter2", pulumi.Output.secret)

    assert error.endswith("got a hidden value.")


def test_an_output_that_locks_the_operators_out_is_refused(refusal_of, monkeypatch):
    monkeypatch.setattr(resources, "runs_on_azure", lambda: True)

    error = refusal_of("operator_networks", ["10.1.0.0/16"])

    assert "or nobody reaches the hosts on Azure" in error


def test_a_key_vault_admits_the_public_networks_of_an_output():
    def program():
        networks = _output(["10.1.0.0/16", "198.51.100.0/24"])
        access = azure_swarm.AccessOptions(operator_networks=networks)
        args = {
            "network": azure_swarm.Cluster("", {"access_options": access}).network,
            "vault_options": key_vault.VaultOptions(secret_expiry="2099-01-01"),
            "operator_networks": access.operator_networks,
            "secrets": {},
        }
        key_vault.KeyVault("vault", args)

    vault = testing.deploy(program).one("azure-native:keyvault:Vault")

    rules = vault.inputs["properties"]["networkAcls"]["ipRules"]
    assert rules == [{"value": "198.51.100.0/24"}]
