"""The blob container that holds a registry's images, and the identity that may change it.

There is no key.
"""

import dataclasses
import uuid
from typing import Any

import pulumi
import pulumi_azure_native.authorization as authorization
import pulumi_azure_native.managedidentity as managedidentity
import pulumi_azure_native.storage as storage

from azure_swarm.components.azure import names, resources

# Storage Blob Data Contributor
# (https://learn.microsoft.com/azure/role-based-access-control/built-in-roles/storage).
_ROLE = "ba92f5b4-2d11-453d-a403-e96b0029c9fe"
_CONTAINER = "images"
# An account's name has at most 24 characters, with its prefix and the hash.
_READABLE = 10


@dataclasses.dataclass(frozen=True, kw_only=True)
class ImageStore:
    """Where images are, and as whom to reach them."""

    account_name: pulumi.Output[str]
    account_id: pulumi.Output[str]
    """The account's id on Azure.

    With it, a lock depends on all parts, and goes first: Azure deletes none under it.
    """
    endpoint: pulumi.Output[str]
    """The URL of the account's blobs."""
    identity_id: pulumi.Output[str]
    """The id of the identity on Azure, known once it may read and write."""
    client_id: pulumi.Output[str]
    """The id by which a program chooses the identity."""

    def make_driver_config(self) -> pulumi.Output[dict[str, Any]]:
        """Return the configuration of the registry's storage driver."""
        return pulumi.Output.all(self.account_name, self.endpoint).apply(
            lambda known: {
                "accountname": known[0],
                "container": _CONTAINER,
                "serviceurl": known[1].rstrip("/"),
                "credentials": {"type": "default_credentials"},
                # Azure copies each pushed layer to its place. By default, the driver
                # gives up after a second.
                "max_retries": 50,
            }
        )


def create_store(
    parent: pulumi.Resource,
    name: str,
    place: resources.Place,
    *,
    redundant: bool,
    protect: bool,
) -> ImageStore:
    """Create account, container and identity."""
    # Azure refuses another redundancy, and another account would be empty.
    fixed = resources.make_options(
        parent, protect=protect, ignore_changes=["accountName", "sku"]
    )
    account = storage.StorageAccount(
        f"{name}-store",
        resource_group_name=place.group_name,
        location=place.location,
        account_name=names.make_global_name("st", name, place.group, _READABLE),
        kind="StorageV2",
        sku={"name": "Standard_ZRS" if redundant else "Standard_LRS"},
        # Identities only: neither keys nor anonymous clients.
        allow_shared_key_access=False,
        allow_blob_public_access=False,
        allow_cross_tenant_replication=False,
        minimum_tls_version="TLS1_2",
        enable_https_traffic_only=True,
        opts=fixed,
    )
    container = storage.BlobContainer(
        f"{name}-images",
        resource_group_name=place.group_name,
        account_name=account.name,
        container_name=_CONTAINER,
        opts=resources.make_options(parent, protect=protect),
    )
    identity, role = _create_identity(parent, name, place, container)
    return ImageStore(
        account_name=account.name,
        account_id=pulumi.Output.all(account.id, container.id, role.id).apply(
            lambda known: str(known[0])
        ),
        endpoint=account.primary_endpoints.apply(lambda endpoints: str(endpoints.blob)),
        identity_id=pulumi.Output.all(identity.id, role.id).apply(
            lambda known: str(known[0])
        ),
        client_id=identity.client_id,
    )


def _create_identity(
    parent: pulumi.Resource,
    name: str,
    place: resources.Place,
    container: storage.BlobContainer,
) -> tuple[managedidentity.UserAssignedIdentity, authorization.RoleAssignment]:
    """Create an identity that may read, write and delete the blobs of a container."""
    identity = managedidentity.UserAssignedIdentity(
        f"{name}-identity",
        resource_group_name=place.group_name,
        location=place.location,
        resource_name_=f"{name}-identity",
        opts=resources.make_options(parent),
    )
    role = authorization.RoleAssignment(
        f"{name}-role",
        # Azure wants a UUID. This one is the same in every run.
        role_assignment_name=pulumi.Output.all(
            container.id, identity.principal_id
        ).apply(lambda known: str(uuid.uuid5(uuid.NAMESPACE_URL, "/".join(known)))),
        scope=container.id,
        principal_id=identity.principal_id,
        principal_type="ServicePrincipal",
        role_definition_id=container.id.apply(
            lambda known: (
                f"/subscriptions/{known.split('/')[2]}/providers/Microsoft.Authorization/roleDefinitions/{_ROLE}"
            )
        ),
        opts=resources.make_options(parent),
    )
    return identity, role
