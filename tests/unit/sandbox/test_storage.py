"""Key vaults, their secrets, and container registries."""

from typing import Any

import pytest

from azure_swarm.sandbox import arm
from azure_swarm.sandbox.types import storage
from tests.doubles import virtual_time
from tests.unit.sandbox.azure import ARM_GROUP, GROUP, code_of

VAULT: dict[str, Any] = {
    **GROUP,
    "vaultName": "keys",
    "properties": {"softDeleteRetentionInDays": 90},
}
SECRET: dict[str, Any] = {
    "resourceGroupName": "rg",
    "vaultName": "keys",
    "secretName": "pass",
    "properties": {"value": "hidden-value", "contentType": "password"},
}


def test_no_file_of_the_sandbox_has_a_vaults_secret(azure, tmp_path):
    azure.create("Vault", VAULT)
    created = azure.create("VaultSecret", SECRET)

    assert created.id.endswith("/vaults/keys/secrets/pass")
    assert "hidden-value" not in (tmp_path / "resources.json").read_text(
        encoding="utf-8"
    )
    observed = azure.read("VaultSecret", created.id, created.outputs, SECRET)
    assert observed is not None
    assert observed.inputs["properties"] == SECRET["properties"]


def test_a_secret_needs_its_vault(azure):
    with pytest.raises(arm.ArmError) as caught:
        azure.create("VaultSecret", SECRET)

    assert code_of(caught) == "InvalidResourceReference"


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"vaultName": "a--b"}, "VaultNameNotValid"),
        ({"properties": {"enablePurgeProtection": False}}, "cannot be set to false"),
    ],
)
def test_an_invalid_vault_is_refused(azure, change, message):
    with pytest.raises(arm.ArmError, match=message):
        azure.create("Vault", {**VAULT, **change})


def test_the_retention_of_a_vault_is_fixed_at_creation(azure):
    created = azure.create("Vault", VAULT)

    with pytest.raises(arm.ArmError, match="can't be modified"):
        azure.update(
            "Vault",
            created.id,
            {**VAULT, "properties": {"softDeleteRetentionInDays": 7}},
        )


REGISTRY = {**GROUP, "registryName": "images", "sku": {"name": "Basic"}}
ACCOUNT = {
    **GROUP,
    "accountName": "images",
    "kind": "StorageV2",
    "sku": {"name": "Standard_LRS"},
}


@pytest.mark.parametrize(
    ("name", "inputs", "code"),
    [
        ("Vault", VAULT, "VaultAlreadyExists"),
        ("Registry", REGISTRY, "AlreadyInUse"),
        ("StorageAccount", ACCOUNT, "StorageAccountAlreadyTaken"),
    ],
)
def test_somebody_else_can_have_a_name(azure, name, inputs, code):
    azure.create("ResourceGroup", {**GROUP, "resourceGroupName": "theirs"})
    azure.create(name, {**inputs, "resourceGroupName": "theirs"})

    with pytest.raises(arm.ArmError) as caught:
        azure.create(name, inputs)

    assert code_of(caught) == code


@pytest.mark.parametrize("deleted", ["Vault", "ResourceGroup"])
def test_a_deleted_vault_keeps_its_name(azure, deleted):
    vault = azure.create("Vault", VAULT)
    azure.delete(deleted, {"Vault": vault.id, "ResourceGroup": ARM_GROUP}[deleted])
    azure.create("ResourceGroup", {**GROUP, "resourceGroupName": "other"})

    with pytest.raises(arm.ArmError, match="already exists in deleted state"):
        azure.create("Vault", {**VAULT, "resourceGroupName": "other"})


def test_the_zone_redundancy_of_a_registry_is_fixed_at_creation(azure):
    registry = {
        **GROUP,
        "registryName": "images",
        "sku": {"name": "Premium"},
        "zoneRedundancy": "Enabled",
    }
    created = azure.create("Registry", registry)

    with pytest.raises(arm.ArmError) as caught:
        azure.update("Registry", created.id, {**registry, "zoneRedundancy": "Disabled"})

    assert code_of(caught) == "PropertyChangeNotAllowed"
    assert (
        azure.update("Registry", created.id, {**registry, "sku": {"name": "Standard"}})[
            "name"
        ]
        == "images"
    )


def test_an_account_stays_in_one_zone_or_in_several(azure):
    account = {
        **GROUP,
        "accountName": "images",
        "kind": "StorageV2",
        "sku": {"name": "Standard_LRS"},
    }
    created = azure.create("StorageAccount", account)

    with pytest.raises(arm.ArmError) as caught:
        azure.update(
            "StorageAccount", created.id, {**account, "sku": {"name": "Standard_ZRS"}}
        )

    assert code_of(caught) == "PropertyChangeNotAllowed"


_REGISTRY = {"resourceGroupName": "rg", "registryName": "images"}
_TOKEN = {**_REGISTRY, "tokenName": "images-pull"}
_OTHER = {**GROUP, "registryName": "other", "sku": {"name": "Basic"}}


@pytest.fixture
def token(azure):
    """The type of tokens. The registry has one, with a password."""
    registry = azure.create(
        "Registry", {**GROUP, **_REGISTRY, "sku": {"name": "Basic"}}
    )
    scope = azure.create(
        "ScopeMap",
        {
            **_REGISTRY,
            "scopeMapName": "pulls",
            "actions": ["repositories/*/content/read"],
        },
    )
    azure.create("Token", {**_TOKEN, "scopeMapId": scope.id})
    type_ = azure.types["Token"]
    assert isinstance(type_, storage.Token)
    virtual_time.run_in_real_time(
        type_.generate_password(f"{registry.id}/tokens/images-pull", "password1")
    )
    return type_


def _list_passwords(token):
    return list(token.require(token.make_id(_TOKEN)).facts["passwords"])


def test_an_update_of_a_token_deletes_the_passwords_that_it_does_not_name(azure, token):
    id_ = token.make_id(_TOKEN)
    inputs = {**_TOKEN, "scopeMapId": token.require(id_).inputs["scopeMapId"]}
    observed = azure.read("Token", id_, inputs, inputs)
    assert observed is not None
    assert [
        password["name"] for password in observed.inputs["credentials"]["passwords"]
    ] == ["password1"]

    azure.update("Token", id_, observed.inputs)
    assert _list_passwords(token) == ["password1"]

    azure.update("Token", id_, inputs)
    assert _list_passwords(token) == []


@pytest.mark.parametrize(
    ("name", "inputs", "code"),
    [
        (
            "ScopeMap",
            {"scopeMapName": "other", "actions": ["repositories/a*/content/read"]},
            "InvalidScopeMapAction",
        ),
        ("ScopeMap", {"scopeMapName": "pull", "actions": []}, "InvalidResourceName"),
        (
            "Token",
            {"tokenName": "other", "scopeMapId": "/none"},
            "InvalidResourceReference",
        ),
        (
            "Registry",
            {**_OTHER, "networkRuleSet": {"defaultAction": "Deny"}},
            "NetworkRuleSetNotSupported",
        ),
    ],
)
def test_what_azure_refuses_of_a_registrys_accounts_is_refused(
    azure, token, name, inputs, code
):
    with pytest.raises(arm.ArmError) as caught:
        azure.create(name, {**_REGISTRY, **inputs})

    assert code_of(caught) == code
