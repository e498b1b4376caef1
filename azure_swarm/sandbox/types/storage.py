"""Key vaults with their secrets, and container registries with their tokens."""

import datetime
import re
import secrets
import time

from azure_swarm.providers import kit
from azure_swarm.sandbox import addresses, arm, packet_filter, registries, topology
from azure_swarm.sandbox.store import Record

_VAULT_NAME = re.compile(r"(?!.*--)[a-zA-Z][a-zA-Z0-9-]{1,22}[a-zA-Z0-9]")
_REGISTRY_NAME = re.compile(r"[a-zA-Z0-9]{5,50}")
_REGISTRY_SKUS = ("Basic", "Standard", "Premium")
# The name of a scope map or a token.
_PART_NAME = re.compile(r"[a-zA-Z0-9-]{5,50}")
# A repository, those below a folder, or all.
_ACTION = re.compile(
    r"repositories/(\*|[a-z0-9._/-]+(/\*)?)/"
    r"(content/(read|write|delete)|metadata/(read|write))"
)
_PASSWORDS = ("password1", "password2")
# How long new network rules take to have an effect. On Azure, it is "a few minutes"
# (https://learn.microsoft.com/azure/container-registry/container-registry-access-selected-networks).
_RULE_SECONDS = 10


class Vault(arm.ArmType):
    """A key vault. A deleted one keeps its name."""

    token = "azure-native:keyvault:Vault"
    path = arm.PROVIDERS + "Microsoft.KeyVault/vaults/{vaultName}"
    inputs = {
        **arm.tracked_resource("vaultName"),
        "properties": arm.mapping("Tenant, sku, firewall.", required=True),
    }
    taken = (
        409,
        "VaultAlreadyExists",
        "The vault name '{name}' is already in use. Vault names are globally unique.",
    )

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        if not _VAULT_NAME.fullmatch(record.name):
            raise arm.ArmError(
                400,
                "VaultNameNotValid",
                f"The vault name '{record.name}' is invalid. "
                "A vault's name must be between 3-24 characters.",
            )
        if old is None and self.find_deleted(record) is not None:
            raise arm.ArmError(
                409,
                "ConflictError",
                "A vault with the same name already exists in deleted state. "
                "You need to either recover or purge existing key vault.",
            )
        if inputs["properties"].get("enablePurgeProtection") is False:
            raise arm.ArmError(
                400,
                "BadRequest",
                'The property "enablePurgeProtection" cannot be set to false.',
            )
        fixed = ("properties.softDeleteRetentionInDays",)
        if old is not None and arm.find_change(old.inputs, inputs, fixed):
            raise arm.ArmError(
                400,
                "BadRequest",
                'The property "softDeleteRetentionInDays" has been set already and it '
                "can't be modified.",
            )


class VaultSecret(arm.ArmType):
    """A secret in a key vault. No file of the sandbox holds its value."""

    token = "azure-native:keyvault:Secret"
    path = Vault.path + "/secrets/{secretName}"
    secret = "properties.value"
    inputs = {
        "resourceGroupName": arm.GROUP,
        "vaultName": arm.string("The vault's name.", required=True),
        "secretName": arm.string("The name.", required=True),
        "properties": arm.mapping(
            "Value, content type, attributes.",
            required=True,
            secret=True,
        ),
    }

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        self.require(record.id.partition("/secrets/")[0])


class Registry(arm.ArmType):
    """A container registry: Debian's docker-registry with TLS, an account per token."""

    token = topology.REGISTRY
    path = arm.PROVIDERS + "Microsoft.ContainerRegistry/registries/{registryName}"
    in_docker = True
    inputs = {
        **arm.tracked_resource("registryName"),
        "sku": arm.mapping("name: Basic, Standard or Premium.", required=True),
        "adminUserEnabled": arm.boolean("Whether there is an account with all rights."),
        "zoneRedundancy": arm.string("Fixed at creation; without effect here."),
        "networkRuleSet": arm.mapping(
            "Which networks reach it, with Premium. Here, all do after a while.",
        ),
        "networkRuleBypassOptions": arm.string("Without effect here."),
        "publicNetworkAccess": arm.string("Whether the internet can reach it."),
        "anonymousPullEnabled": arm.boolean(
            "Whether images can be pulled without an account.",
        ),
    }
    covered_values = {
        "publicNetworkAccess": "Enabled",
        "anonymousPullEnabled": False,
        "adminUserEnabled": False,
    }
    taken = (
        409,
        "AlreadyInUse",
        "The registry DNS name {name}.azurecr.io is already in use.",
    )
    outputs = {
        **arm.ArmType.outputs,
        "loginServer": arm.string("The address to log in to."),
    }

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        if not _REGISTRY_NAME.fullmatch(record.name):
            raise arm.ArmError(
                400,
                "RegistryNameInvalid",
                f"The registry name {record.name} must be 5 to 50 alphanumeric "
                "characters.",
            )

        sku = arm.look_up(inputs, "sku.name")
        if sku not in _REGISTRY_SKUS:
            raise arm.ArmError(
                400,
                "InvalidSku",
                f"The sku must be one of {', '.join(_REGISTRY_SKUS)}; got {sku!r}.",
            )
        if inputs.get("networkRuleSet") and sku != "Premium":
            raise arm.ArmError(
                400,
                "NetworkRuleSetNotSupported",
                f"Network rules are not supported for SKU {sku}.",
            )

        redundancy = inputs.get("zoneRedundancy")
        if old is not None and old.inputs.get("zoneRedundancy") != redundancy:
            # Azure's own words for this refusal are unknown.
            raise arm.change_not_allowed("zoneRedundancy")

    def allocate(self, record: Record, inputs: kit.Plain) -> kit.Plain:
        """Assign an address, and the time when the firewall lets the operator in."""
        address = addresses.take_public(self._store, self._home.address_block, record)
        rule_set = inputs.get("networkRuleSet") or {}
        sources = [rule["iPAddressOrRange"] for rule in rule_set.get("ipRules") or ()]
        facts: kit.Plain = {"address": address, "sources": sources}

        added = set(sources).difference(record.facts.get("sources", ()))
        if any(packet_filter.has_client(source) for source in added):
            facts["opens"] = int(time.time()) + _RULE_SECONDS
        return facts

    def describe(self, record: Record) -> kit.Plain:
        """Return the login server: an address that the operator and the hosts reach."""
        return {"loginServer": record.facts["address"]}


class ScopeMap(arm.ArmType):
    """What the tokens of a registry may do.

    The sandbox tells pushing from pulling, but treats all repositories alike.
    """

    token = "azure-native:containerregistry:ScopeMap"
    path = Registry.path + "/scopeMaps/{scopeMapName}"
    inputs = {
        "resourceGroupName": arm.GROUP,
        "registryName": arm.string("The registry's name.", required=True),
        "scopeMapName": arm.string("The name.", required=True),
        "actions": arm.array("Such as repositories/*/content/read.", required=True),
        "description": arm.string("For people."),
    }

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        self.require(record.id.partition("/scopeMaps/")[0])
        _check_name(record)
        for action in inputs["actions"]:
            if not _ACTION.fullmatch(action):
                raise arm.ArmError(
                    400,
                    "InvalidScopeMapAction",
                    f"The action '{action}' is invalid.",
                )


class Token(arm.ArmType):
    """An account of a registry, with up to two passwords.

    Nothing in the sandbox holds these, only their hashes.
    """

    token = topology.REGISTRY_TOKEN
    path = Registry.path + "/tokens/{tokenName}"
    inputs = {
        "resourceGroupName": arm.GROUP,
        "registryName": arm.string("The registry's name.", required=True),
        "tokenName": arm.string("The name, with which clients log in.", required=True),
        "scopeMapId": arm.string("The scope map.", required=True),
        "status": arm.string("enabled or disabled."),
        "credentials": arm.mapping("The passwords to keep, by name."),
    }

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        self.require(inputs["scopeMapId"])
        _check_name(record)

    def allocate(self, record: Record, inputs: kit.Plain) -> kit.Plain:
        """Keep the passwords that the request names. Azure deletes all others."""
        credentials = inputs.get("credentials") or {}
        named = {password["name"] for password in credentials.get("passwords") or ()}
        known = record.facts.get("passwords", {})
        kept = {name: password for name, password in known.items() if name in named}
        return {"passwords": kept}

    def describe(self, record: Record) -> kit.Plain:
        passwords = [
            {"name": name, "creationTime": password["creationTime"]}
            for name, password in sorted(record.facts["passwords"].items())
        ]
        return {"credentials": {"passwords": passwords}}

    async def generate_password(self, token_id: str, name: str) -> kit.Plain:
        """Create or replace a password. Only this answer contains its value."""
        if name not in _PASSWORDS:
            raise arm.ArmError(
                400,
                "InvalidPasswordName",
                f"The password name must be password1 or 2; got '{name}'.",
            )

        value = secrets.token_urlsafe(32)
        now = datetime.datetime.now(datetime.UTC).isoformat()
        with self._store.transaction() as records:
            token = self.require(token_id)
            login_hash = registries.hash_login(token.name, value)
            token.facts["passwords"][name] = {"creationTime": now, "hash": login_hash}
            records[token.id.lower()] = token
        await self._driver.reconcile()

        password = {"name": name, "creationTime": now, "value": value}
        return {"username": token.name, "passwords": [password]}


def _check_name(record: Record) -> None:
    if not _PART_NAME.fullmatch(record.name):
        raise arm.ArmError(
            400,
            "InvalidResourceName",
            f"The name '{record.name}' must have 5 to 50 letters, digits and '-'.",
        )
