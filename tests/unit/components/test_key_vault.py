"""The key vault with the secrets of an environment."""

from typing import Any

import pytest

from azure_swarm import arm
from azure_swarm.arm import expressions
from azure_swarm.components.azure import key_vault
from tests.unit.components import samples

_VAULT = "azure-native:keyvault:Vault"
_SECRET = "azure-native:keyvault:Secret"
_SECRET_VALUE = key_vault.VaultSecret(value="hidden-value", content_type="password")
_ARGS: dict[str, Any] = {
    "operator_networks": ["203.0.113.0/24", "10.9.0.0/16"],
    "secrets": {"pass": _SECRET_VALUE},
    "secret_expiry": "2099-11-30",
}


def _deploy(**args):
    return samples.deploy_on_network(key_vault.KeyVault, "vault", {**_ARGS, **args})


def test_the_name_is_derived_and_short_enough():
    name = _deploy().one(_VAULT).inputs["vaultName"]

    assert name.startswith("kvazureswarm")
    assert len(name) == 24


def test_a_given_name_is_used():
    assert (
        _deploy(key_vault_name="keys-of-ours").one(_VAULT).inputs["vaultName"]
        == "keys-of-ours"
    )


def test_access_needs_a_role_and_nothing_can_be_purged():
    properties = _deploy().one(_VAULT).inputs["properties"]

    assert properties["enableRbacAuthorization"] is True
    assert (properties["enableSoftDelete"], properties["enablePurgeProtection"]) == (
        True,
        True,
    )
    assert properties["softDeleteRetentionInDays"] == 90


def test_only_public_operator_networks_can_connect():
    rules = _deploy().one(_VAULT).inputs["properties"]["networkAcls"]

    assert (rules["defaultAction"], rules["bypass"]) == ("Deny", "None")
    assert rules["ipRules"] == [{"value": "203.0.113.0/24"}]


def test_a_secret_has_a_content_type_and_an_expiry_date():
    properties = _deploy().one(_SECRET).inputs["properties"]

    assert properties["contentType"] == "password"
    assert properties["attributes"] == {"enabled": True, "expires": 4_099_680_000}


def test_only_the_value_of_a_secret_is_masked():
    secret = _deploy().one(_SECRET)

    assert secret.secrets == {"properties"}
    assert arm.mask(secret)["properties"] == {
        "attributes": {"enabled": True, "expires": 4_099_680_000},
        "contentType": "password",
        "value": arm.SECRET,
    }


def test_a_secret_becomes_a_secure_parameter_of_a_template():
    assert (
        expressions.make_parameter_name(_deploy().one(_SECRET).name, "Value")
        == "vaultPassValue"
    )


def test_a_secret_goes_with_its_vault():
    assert _deploy().one(_SECRET).retain_on_delete


def test_an_expiry_date_that_has_passed_is_a_warning(caplog):
    """Otherwise nothing could be deployed from that day on."""
    assert _deploy(secret_expiry="2020-01-01").names(_SECRET) == ["vault-pass"]

    assert (
        "the secrets expired on 2020-01-01. Renew them, then set a later date."
        in caplog.text
    )


@pytest.mark.parametrize("protect", [True, False])
def test_a_vault_can_be_protected(protect):
    assert _deploy(protect=protect).one(_VAULT).protect is protect


def test_the_repr_of_a_secret_hides_its_value():
    assert "hidden-value" not in repr(_ARGS["secrets"]["pass"])


@pytest.mark.parametrize(
    ("change", "refusal"),
    [
        (
            {"secret_expiry": ""},
            "secret_expiry must be a date such as '2027-11-30'; got ''.",
        ),
        (
            {"operator_networks": ["x"]},
            "operator_networks[0] must be an IPv4 network such as '10.80.0.0/16'; got 'x'.",
        ),
        (
            {"operator_networks": ["10.9.0.0/16"]},
            "operator_networks must be a list with a public network, "
            "since the key vault's firewall accepts no private "
            "ones; got ['10.9.0.0/16'].",
        ),
        (
            {"secrets": {"a_b": _SECRET_VALUE}},
            "secrets must be letters, digits and '-', such as 'registry-password'; got 'a_b'.",
        ),
        ({"secrets": {"a": "b"}}, "secrets['a'] must be a VaultSecret; got 'b'."),
        ({"protect": 1}, "protect must be true or false; got 1."),
    ],
)
def test_a_wrong_input_is_refused(change, refusal):
    sentence = samples.refusal_on_network(
        key_vault.KeyVault, "vault", {**_ARGS, **change}
    )

    assert sentence == f"KeyVault 'vault': {refusal}"
