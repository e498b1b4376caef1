"""Rules about the registry, key vaults, role assignments and the swarm's services."""

import json
import uuid
from collections.abc import Iterator

from azure_swarm.components import validators
from azure_swarm.policy import rule

_REGISTRY = "azure-native:containerregistry:Registry"
_VAULT = "azure-native:keyvault:Vault"
_STORAGE = {
    "allowSharedKeyAccess": False,
    "allowBlobPublicAccess": False,
    "enableHttpsTrafficOnly": True,
    "minimumTlsVersion": "TLS1_2",
}
_SERVICE = "swarm:index:Service"
_CONTAINER = "spec.TaskTemplate.ContainerSpec"


@rule.for_types(_REGISTRY)
def no_registry_admin(inputs: rule.Inputs) -> Iterator[str]:
    """Registries have no account with all rights (CKV_AZURE_137)."""
    # Azure's default is none.
    if inputs.get("adminUserEnabled"):
        yield "Set adminUserEnabled to false, and give each client a token."


@rule.for_types(_REGISTRY)
def closed_registries(inputs: rule.Inputs) -> Iterator[str]:
    """Premium registries let in named networks only; other tiers have no network rules."""
    is_private = inputs.get("publicNetworkAccess") == "Disabled"
    default_action = rule.look_up(inputs, "networkRuleSet.defaultAction")
    is_closed = is_private or default_action == "Deny"
    if rule.look_up(inputs, "sku.name") == "Premium" and not is_closed:
        yield "Set networkRuleSet.defaultAction to Deny, and list the networks that may connect."


@rule.for_types(_REGISTRY)
def no_anonymous_pull(inputs: rule.Inputs) -> Iterator[str]:
    """Nobody pulls images without an account (CKV_AZURE_138)."""
    if inputs.get("anonymousPullEnabled") is not False:
        yield "Set anonymousPullEnabled to false."


@rule.for_types("azure-native:storage:StorageAccount")
def storage_for_identities(inputs: rule.Inputs) -> Iterator[str]:
    """Storage accounts have TLS 1.2, and no keys or open blobs (CKV_AZURE_3, 34, 44,
    190, CKV2_AZURE_40, 47).
    """
    for key, expected in _STORAGE.items():
        if inputs.get(key) != expected:
            yield f"Set {key} to {json.dumps(expected)}."


@rule.for_types("azure-native:authorization:RoleAssignment")
def lasting_role_assignments(inputs: rule.Inputs) -> Iterator[str]:
    """Role assignments have the type of their principal and a stable UUID, so that they
    can be created again.
    """
    if not inputs.get("principalType"):
        yield "Set principalType: without it a new identity is not found (PrincipalNotFound)."
    name = str(inputs.get("roleAssignmentName"))
    try:
        is_uuid = str(uuid.UUID(name)) == name.lower()
    except ValueError:
        is_uuid = False
    if not is_uuid:
        yield "Set roleAssignmentName to a UUID made of scope, principal and role (uuid5)."


@rule.for_types("swarm:index:Swarm")
def odd_managers(inputs: rule.Inputs) -> Iterator[str]:
    """A swarm has 1, 3, 5 or 7 managers (CIS Docker 7.1)."""
    managers = rule.list_of(inputs, "managers")
    expected = validators.manager_count(len(managers))
    if expected is not None:
        yield f"The number of managers must be {expected}; there are {len(managers)}."


@rule.for_types(_SERVICE)
def no_engine_in_containers(inputs: rule.Inputs) -> Iterator[str]:
    """No service has the engine's socket or every capability (CIS Docker 5.3, 5.31)."""
    for mount in rule.list_of(inputs, f"{_CONTAINER}.Mounts"):
        if mount.get("Source") in ("/var/run/docker.sock", "/run/docker.sock"):
            yield "Do not mount the engine's socket: it gives root access to the host."
    capabilities = rule.list_of(inputs, f"{_CONTAINER}.CapabilityAdd")
    names = [str(capability).removeprefix("CAP_") for capability in capabilities]
    if "ALL" in names:
        yield "Add only the capabilities that the service needs, not ALL."


@rule.for_types(_SERVICE)
def images_with_digest(inputs: rule.Inputs) -> Iterator[str]:
    """Services name their image by its digest."""
    image = rule.look_up(inputs, f"{_CONTAINER}.Image")
    if not image:
        return
    expected = validators.image_with_digest(image)
    if expected:
        yield f"Use {expected}; got '{image}'."


@rule.for_types(_SERVICE)
def memory_limits(inputs: rule.Inputs) -> Iterator[str]:
    """Every service has a memory limit (CIS Docker 5.10)."""
    if not rule.look_up(inputs, "spec.TaskTemplate.Resources.Limits.MemoryBytes"):
        yield (
            "Set deploy.resources.limits.memory: without it, "
            "one task can use all of the host's memory."
        )


@rule.for_types(_VAULT)
def nothing_is_purged(inputs: rule.Inputs) -> Iterator[str]:
    """Key vaults keep deleted secrets for a while (CKV_AZURE_42, 110, 111)."""
    is_protected = rule.look_up(inputs, "properties.enablePurgeProtection") is True
    # Soft delete is on by default, and Azure no longer lets anyone turn it off.
    deletes_at_once = rule.look_up(inputs, "properties.enableSoftDelete") is False
    if not is_protected or deletes_at_once:
        yield "Set enablePurgeProtection, and leave enableSoftDelete on."


@rule.for_types(_VAULT)
def vaults_are_closed(inputs: rule.Inputs) -> Iterator[str]:
    """Key vaults let in named networks only (CKV_AZURE_109, 189)."""
    is_private = rule.look_up(inputs, "properties.publicNetworkAccess") == "Disabled"
    default_action = rule.look_up(inputs, "properties.networkAcls.defaultAction")
    if not is_private and default_action != "Deny":
        yield "Set networkAcls.defaultAction to Deny, and list the networks that may connect."


@rule.for_types(_VAULT)
def vaults_with_roles(inputs: rule.Inputs) -> Iterator[str]:
    """Key vaults use roles: with access policies, a writer can grant himself all rights
    (CIS 8.3.6).
    """
    if rule.look_up(inputs, "properties.enableRbacAuthorization") is not True:
        yield "Set enableRbacAuthorization: Azure's default is access policies."


@rule.for_types("azure-native:keyvault:Secret")
def secrets_end(inputs: rule.Inputs) -> Iterator[str]:
    """Secrets in key vaults have an expiry date and a content type (CKV_AZURE_41, 114)."""
    if not rule.look_up(inputs, "properties.attributes.expires"):
        yield "Set the secret's expiry date in attributes.expires."
    if not rule.look_up(inputs, "properties.contentType"):
        yield "Describe the secret in contentType."
