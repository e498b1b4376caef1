"""A private registry (Azure Container Registry) with an account that pushes images and one that only pulls them."""

import dataclasses
import enum
import os
from collections.abc import Mapping, Sequence
from typing import Annotated, Any, NotRequired, TypedDict

import pulumi
import pulumi_azure_native as azure_native
import pulumi_azure_native.containerregistry as containerregistry
import pulumi_docker as docker

from azure_swarm.components import inputs, validators
from azure_swarm.components.azure import names, resources
from azure_swarm.components.host import plans
from azure_swarm.components.registry import container_image
from azure_swarm.providers.swarm import sdk

# What the accounts may do in every repository (docs/adr/0027-registry-tokens.md).
_PULL = ("content/read", "metadata/read")
_PUSH = (*_PULL, "content/write", "content/delete")
# By azure-native's names of the clouds.
_DOMAINS = {"usgovernment": "azurecr.us", "china": "azurecr.cn"}


class RegistryKind(enum.StrEnum):
    """Who runs the private registry."""

    ACR = "acr"
    """Azure, as a container registry."""
    BLOB = "blob"
    """We, on a host that keeps images as blobs."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class RegistryOptions(inputs.Options):
    """The private registry."""

    registry_kind: Annotated[str, validators.one_of(*RegistryKind)] = RegistryKind.ACR
    """acr for Azure Container Registry, or blob for a registry on a host of its own that keeps images as blobs."""
    registry_size: Annotated[str, validators.size] = plans.SIZE
    """The VM size of that host."""
    registry_sku: Annotated[str, validators.one_of("Basic", "Standard", "Premium")] = (
        "Basic"
    )
    """Basic, Standard or Premium, for acr."""
    registry_name: Annotated[str, validators.registry_name] = ""
    """The name of an acr, unique in all of Azure.

    If empty, it is derived from subscription, organization, project and stack when the
    registry is created, and an existing registry keeps its name.
    """
    registry_rotation: str = ""
    """Any string; a change gives both accounts a new password."""

    @property
    def has_host(self) -> bool:
        """True if the registry runs on a host of its own."""
        return self.registry_kind == RegistryKind.BLOB


class PrivateRegistryArgs(TypedDict):
    """Arguments of a `PrivateRegistry`."""

    network: resources.Network
    """The network whose resource group it joins."""
    registry_options: NotRequired[RegistryOptions]
    """Tier, name and rotation."""
    operator_networks: NotRequired[
        Sequence[Annotated[str, validators.operator_network]]
    ]
    """The networks that may push.

    With Premium, only they and the hosts reach the registry; default any network.
    """
    zone_redundant: NotRequired[bool]
    """Whether to ask Azure for several zones, which only Premium accepts; fixed when it is created, default no.

    By now, Azure keeps the images of every registry in several zones where a region has
    them.
    """
    protect: NotRequired[bool]
    """Whether the registry is protected from `destroy`; default no."""


class PrivateRegistry(pulumi.ComponentResource):
    """The registry, its accounts, and a Docker provider that is logged in to it."""

    server: pulumi.Output[str]
    """The address that the names of its images begin with."""
    push_login: dict[str, pulumi.Input[str]]
    """The account that pushes images, in the format of the Engine API: username, password and serveraddress."""
    pull_login: dict[str, pulumi.Input[str]]
    """The account that nodes pull images with, in the same format. It cannot push."""
    authorities: Mapping[str, str]
    """Empty, since hosts trust Azure's certificates."""
    resource_id: pulumi.Output[str]
    """The registry's id on Azure."""
    docker: docker.Provider
    """A Docker provider that is logged in with `push_login`."""

    def __init__(
        self,
        name: str,
        args: PrivateRegistryArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        registry_options = args.get("registry_options", RegistryOptions())
        with inputs.Checks(f"PrivateRegistry '{name}'") as checks:
            checks.check(PrivateRegistryArgs, args)
            sku = registry_options.registry_sku
            zone_redundant = args.get("zone_redundant", False)
            fits = sku == "Premium" or not zone_redundant
            checks.require(
                "zone_redundant",
                zone_redundant,
                None if fits else f"False with the SKU {sku}",
            )
        super().__init__(
            "azure-swarm:components:PrivateRegistry", name, {"sku": sku}, opts
        )
        self._name = name
        self._place = args["network"].place
        self._rotation = registry_options.registry_rotation
        firewall = self._make_firewall(sku, args.get("operator_networks", ()))
        registry_name: pulumi.Input[str] = registry_options.registry_name
        if not registry_name:
            registry_name = names.make_global_name("cr", name, self._place.group)
        self._registry = containerregistry.Registry(
            name,
            resource_group_name=self._place.group_name,
            location=self._place.location,
            registry_name=registry_name,
            sku={"name": sku},
            zone_redundancy="Enabled" if zone_redundant else "Disabled",
            anonymous_pull_enabled=False,
            admin_user_enabled=False,
            **firewall,
            opts=resources.make_options(
                self,
                protect=args.get("protect", False),
                # Azure cannot change the redundancy, and a new registry would be empty.
                ignore_changes=[
                    "zoneRedundancy",
                    *([] if registry_options.registry_name else ["registryName"]),
                ],
            ),
        )
        self.server = pulumi.Output.all(
            registry_name, self._registry.name, self._registry.login_server
        ).apply(
            lambda known: _find_server(*known) or self._registry.login_server,
            run_with_unknowns=True,
        )
        self.push_login, push_id = self._create_account("push", _PUSH, firewall)
        self.pull_login, pull_id = self._create_account("pull", _PULL)
        # With this id, a lock depends on the tokens. It goes first, since Azure deletes
        # no part of a locked registry.
        self.resource_id = pulumi.Output.all(self._registry.id, push_id, pull_id).apply(
            lambda ids: str(ids[0])
        )
        self.authorities = {}
        self.docker = container_image.create_provider(
            f"{name}-docker", self.push_login, self
        )
        self.register_outputs({"server": self.server})

    def _make_firewall(
        self, sku: str, operator_networks: Sequence[str]
    ) -> dict[str, Any]:
        """Return the arguments that close the registry to all but operators and hosts, or say why it stays open."""
        way_out = self._place.way_out
        public = validators.list_public_networks(operator_networks)
        if sku != "Premium":
            reason = f"the tier {sku} has no network rules"
        elif way_out is None:
            reason = (
                "the address from which hosts in an existing subnet reach it is unknown"
            )
        elif not public:
            reason = "operatorNetworks has no public network from which images could be pushed"
        else:
            allowed = [
                {"action": "Allow", "i_p_address_or_range": source}
                for source in (*public, way_out)
            ]
            return {
                "network_rule_set": {"default_action": "Deny", "ip_rules": allowed},
                "network_rule_bypass_options": "None",
            }
        pulumi.info(
            f"Registry '{self._name}' answers on the internet, to accounts only: {reason}."
        )
        return {}

    def _create_account(
        self,
        what: str,
        actions: Sequence[str],
        firewall: Mapping[str, Any] | None = None,
    ) -> tuple[dict[str, pulumi.Input[str]], pulumi.Output[str]]:
        """Create a token with a password, and return its login and its id.

        It can be used once the firewall is open.
        """
        name = f"{self._name}-{what}"
        username = f"images-{what}"
        place = {
            "resource_group_name": self._place.group_name,
            "registry_name": self._registry.name,
        }
        scope_map = containerregistry.ScopeMap(
            f"{name}-scope",
            scope_map_name=f"{username}-scope",
            actions=[f"repositories/*/{action}" for action in actions],
            **place,
            opts=resources.make_options(self),
        )
        token = containerregistry.Token(
            name,
            token_name=username,
            scope_map_id=scope_map.id,
            status="enabled",
            **place,
            # A refresh finds the passwords here. An update without them would delete them.
            opts=resources.make_options(self, ignore_changes=["credentials"]),
        )
        password_args: sdk.RegistryPasswordArgs = {
            "token_id": token.id,
            "rotation": self._rotation,
        }
        if firewall:
            password_args["server"] = self.server
            password_args["sources"] = [
                rule["i_p_address_or_range"]
                for rule in firewall["network_rule_set"]["ip_rules"]
            ]
        password = sdk.RegistryPassword(
            f"{name}-password",
            password_args,
            pulumi.ResourceOptions(parent=self, deleted_with=token),
        )
        secret: pulumi.Output[str] = pulumi.Output.secret(password.value)
        return {
            "username": username,
            "password": secret,
            "serveraddress": self.server,
        }, token.id


def _find_server(wanted_name: str, name: str, server: str) -> str:
    """Return the server, or an empty string if it is unknown.

    A preview does not know that of a new or changed registry, but Azure derives it from
    the name. An existing registry may have another name than the wanted one.
    """
    if not pulumi.contains_unknowns(server):
        return server
    known_name = next(
        (known for known in (name, wanted_name) if not pulumi.contains_unknowns(known)),
        "",
    )
    cloud = azure_native.config.environment or os.environ.get(
        "ARM_ENVIRONMENT", "public"
    )
    return known_name and f"{known_name}.{_DOMAINS.get(cloud, 'azurecr.io')}"
