"""Names on Azure are valid and unique for every name of a project and a stack."""

import functools
import re

import pytest

from azure_swarm import testing
from azure_swarm.arm import catalogue
from azure_swarm.components.azure import key_vault, names
from azure_swarm.components.registry import image_store, private_registry
from tests.unit.components import samples

# The longest name that Pulumi accepts, and one with every special character that it accepts.
_LONG = "p" * 100
_ODD = "My_Project.x-"
_GROUP_TYPE = "azure-native:resources:ResourceGroup"


def test_a_group_is_named_after_project_stack_and_network():
    assert names.derive_group_name("azure-swarm", "dev", "net") == "azure-swarm-dev-net"


@pytest.mark.parametrize("stack", ["dev", _LONG, _ODD, "9", "a.", "A-b"])
@pytest.mark.parametrize("project", ["shop", _LONG, _ODD, "9", "a.", "__"])
def test_every_group_name_is_valid_on_azure(project, stack):
    name = names.derive_group_name(project, stack, "net")

    assert re.fullmatch(r"[a-z0-9-]{1,89}[a-z0-9]", name)


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (("a-b", "c", "net"), ("a", "b-c", "net")),
        (("shop", "dev", "net"), ("Shop", "dev", "net")),
        (("a.b", "c", "net"), ("a_b", "c", "net")),
        ((_LONG, "a", "net"), (_LONG, "b", "net")),
        (("a", "b", "net"), ("a", "b", "other")),
    ],
)
def test_two_environments_never_share_a_group(first, second):
    assert (
        names.derive_group_name(*first).lower()
        != names.derive_group_name(*second).lower()
    )


@pytest.mark.parametrize(
    "parts",
    [["o", "azure-swarm", "dev", "registry"], [_LONG] * 4, ["o", "__", "..", "-"]],
)
def test_every_global_name_is_valid_on_azure(parts):
    assert re.fullmatch(r"[a-z0-9]{5,50}", names.derive_name("cr", parts))


def test_a_global_name_differs_by_organization():
    derived = {
        names.derive_name("cr", [organization, "p", "s", "n"])
        for organization in ("one", "other")
    }

    assert len(derived) == 2


@pytest.mark.parametrize(
    ("stack", "service", "repository"),
    [
        ("shop", "web", "shop/web"),
        ("shop", "a-b", "shop/a-b"),
        ("shop", "Web_1", "shop/web-1-d9366308b70c"),
    ],
)
def test_the_name_of_a_repository_is_in_lower_case(stack, service, repository):
    assert names.make_repository(stack, service) == repository


def _name_everything():
    """Declare one resource of each type whose name must be unique in all of Azure."""
    network = samples.create_network()
    registry = private_registry.PrivateRegistry("registry", {"network": network})
    image_store.create_store(
        registry, "images", network.place, redundant=False, protect=False
    )
    secret = key_vault.VaultSecret(value="it", content_type="a password")
    vault_options = key_vault.VaultOptions(secret_expiry="2100-01-01")
    vault: key_vault.KeyVaultArgs = {
        "network": network,
        "vault_options": vault_options,
        "operator_networks": ["198.51.100.0/24"],
        "secrets": {"password": secret},
    }
    key_vault.KeyVault("vault", vault)


def _list_global_names():
    deployed = testing.deploy(_name_everything)
    unique = {
        token: type_.name_inputs[-1]
        for token, type_ in catalogue.TYPES.items()
        if type_.global_prefix
    }
    return {token: deployed.one(token).inputs[key] for token, key in unique.items()}


def test_names_that_are_unique_in_all_of_azure_differ_by_subscription(monkeypatch):
    ours = _list_global_names()
    subscription = "11111111-2222-3333-4444-555555555555"
    monkeypatch.setattr(
        catalogue,
        "make_id",
        functools.partial(catalogue.make_id, subscription=subscription),
    )
    theirs = _list_global_names()

    assert [token for token, name in ours.items() if name == theirs[token]] == []


def test_names_stay_the_same_with_mocks_that_know_no_subscription(monkeypatch):
    expected = _list_global_names()
    make_id = catalogue.make_id
    monkeypatch.setattr(
        catalogue,
        "make_id",
        lambda token, inputs: None if token == _GROUP_TYPE else make_id(token, inputs),
    )

    assert _list_global_names() == expected
