"""The settings that describe a cluster: groups of plain options, and checks across groups.

The built-in program reads the settings from the Pulumi config, and the `Environment` component
reads them from its inputs. Both use camelCase keys: `host_image` becomes `hostImage`.
"""

import abc
import dataclasses
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated

import pulumi

from azure_swarm.components import cluster, inputs, options, validators
from azure_swarm.components.azure import dns
from azure_swarm.components.host import plan_options
from azure_swarm.components.registry import existing_registry, private_registry
from azure_swarm.components.swarm.ports import port_lists
from azure_swarm.components.swarm.sites import built_in
from azure_swarm.engine_api import names
from azure_swarm.providers import base

_Accounts = dict[
    Annotated[str, validators.registry],
    Annotated[str, validators.registry_account],
]
Tags = Annotated[dict[str, str], validators.tags]


@dataclasses.dataclass(frozen=True, kw_only=True)
class CommonOptions(inputs.Options, abc.ABC):
    """Options that apply to the whole environment."""

    compose_allow_outside: bool = False
    """Whether a compose file may refer to paths outside its own directory."""
    registry_server: str = ""
    """An existing registry to push built images to, such as registry.example.org.

    If it is set, no registry is created. Its credentials in `registry_accounts` need push
    permission.
    """
    registry_accounts: _Accounts = dataclasses.field(default_factory=dict)
    """The credentials that hosts use to pull from other registries, as user:password by server.

    In a stack's config file, they must be encrypted with `pulumi config set --secret`.
    """
    tags: Tags = dataclasses.field(default_factory=dict)
    """Azure tags for all resources, in addition to the project and environment tags."""

    @property
    @abc.abstractmethod
    def compose_files(self) -> Mapping[str, str | Sequence[str]]:
        """The path or paths of each application's compose files, by application name."""

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """Report a conflict if `registry_server` has no credentials or is Docker Hub."""
        # Docker Hub cannot be used, because the first part of an image name there is a user name.
        usable = self.registry_accounts.keys() - {names.DOCKER_HUB}
        if self.registry_server and self.registry_server not in usable:
            expected = (
                "a registry other than docker.io with credentials in registryAccounts"
            )
            yield inputs.Conflict("registry_server", expected, self.registry_server)


@dataclasses.dataclass(frozen=True, kw_only=True)
class ClusterSettings(inputs.Options):
    """The settings that describe a `Cluster`."""

    stack: CommonOptions
    network: options.NetworkOptions
    access: options.AccessOptions
    plan: plan_options.PlanOptions
    cluster: cluster.ClusterInputs
    hosts: options.HostOptions
    registry: private_registry.RegistryOptions
    sites: built_in.SiteOptions

    def list_warnings(self) -> Iterator[str]:
        """List warnings about risky host placement and about settings that have no effect."""
        yield from self.plan.list_warnings()
        if self.plan.availability_sets and self.plan.zones:
            yield (
                "availabilitySets has no effect with zones, "
                "which already put hosts in separate fault domains."
            )
        if self.registry.registry_rotation and self.stack.registry_server:
            yield (
                "registryRotation has no effect on registryServer. "
                "Change its credentials in registryAccounts."
            )
        wants_bastion = self.access.access == options.AccessKind.BASTION
        if wants_bastion and self.access.proxy_command:
            yield "access has no effect with proxyCommand, so no Azure Bastion is created."
        if (
            self.sites.sites
            and self.sites.dns_zone
            and self.network.private_load_balancer
        ):
            yield (
                "dnsZone is a public zone, but its records get the private IP address of "
                "privateLoadBalancer. If a gateway is in front of the sites, remove dnsZone."
            )
        for field in self.sites.list_unused():
            result = (
                "no DNS records are created" if field == "dns_zone" else "no proxy runs"
            )
            yield f"{make_key(field)} has no effect while sites is off: {result}."

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """List the settings whose values conflict with a setting in another option group."""
        yield from options.list_network_conflicts(self.network, self.access)
        hosts = self.plan.hosts
        # Also count the jump host and, with a blob registry, the registry host.
        count = len(hosts) + 1 + self.registry.has_host
        yield from self.network.list_size_conflicts(count)

        if self.stack.registry_server and self.registry.has_host:
            server = self.stack.registry_server
            reason = f"acr, the default, since registryServer is {server}"
            yield inputs.Conflict("registry_kind", reason, self.registry.registry_kind)

        applications = list(self.stack.compose_files)
        if expected := self.sites.check_names(applications):
            yield inputs.Conflict("applications", expected, applications)
        ports = list(self.cluster.get("public_ports", [port_lists.AUTO]))
        if self.sites.sites and (expected := port_lists.check_for_sites(ports)):
            yield inputs.Conflict("public_ports", expected, ports)

        sizes = {}
        if self.registry.has_host:
            sizes["registry_size"] = self.registry.registry_size
        for host in hosts:
            if host.name in self.plan.host_sizes:
                sizes[f"host_sizes.{host.name}"] = host.size
            else:
                sizes[f"{host.role}_size"] = host.size
        for field, size in sizes.items():
            if expected := self.hosts.check_size(size):
                yield inputs.Conflict(field, expected, size)
        if expected := self.hosts.check_size(self.access.jump_size, options.JUMP_IMAGE):
            yield inputs.Conflict("jump_size", expected, self.access.jump_size)


def make_arguments(
    settings: ClusterSettings,
    registry_name: str,
    opts: pulumi.ResourceOptions | None = None,
) -> cluster.ClusterArgs:
    """Convert settings to the arguments of a `Cluster`.

    If `registry_server` is set, also declare an `ExistingRegistry` with `registry_name` and
    `opts`.
    """
    if settings.sites.sites:
        # Check early. `DnsRecords` rejects such a zone too, but only after other resources have
        # changed.
        dns.refuse_other_subscription("dnsZone", settings.sites.dns_zone)

    stack = settings.stack
    args: cluster.ClusterArgs = {
        # mypy requires the unpacked dictionary to declare the optional inputs too.
        **settings.cluster,  # type: ignore[typeddict-item]
        "access_options": settings.access,
        "network_options": settings.network,
        "host_options": settings.hosts,
        "registry_options": settings.registry,
        "site_options": settings.sites,
        "hosts": settings.plan.hosts,
        "zones": settings.plan.zones,
        "applications": stack.compose_files,
        "allow_outside": stack.compose_allow_outside,
        "registry_accounts": stack.registry_accounts,
    }
    if settings.plan.in_sets:
        args["fault_domains"] = settings.plan.fault_domains
    if stack.registry_server:
        registry_args: existing_registry.ExistingRegistryArgs = {
            "server": stack.registry_server,
            "account": stack.registry_accounts[stack.registry_server],
        }
        registry = existing_registry.ExistingRegistry(
            registry_name, registry_args, opts
        )
        args["registry"] = registry
    return args


def make_key(field: str) -> str:
    """Convert a field name to its setting key: `host_sizes['a_b']` becomes `hostSizes['a_b']`."""
    return re.sub(r"^\w+", lambda name: base.make_wire_name(name[0]), field)
