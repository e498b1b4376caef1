"""Network, host and registry components, for programs that assemble their own environment."""

import dataclasses
from typing import Annotated, TypedDict

import pulumi

from azure_swarm.components import cluster_settings, inputs, options, validators
from azure_swarm.components.host import container_host, plan_options, plans
from azure_swarm.components.network import ingress
from azure_swarm.components.network import network as networks
from azure_swarm.components.package import component, outputs
from azure_swarm.components.registry import private_registry

_Ports = tuple[Annotated[int, validators.published_port], ...]
_Labels = dict[Annotated[str, validators.label], str]


@dataclasses.dataclass(frozen=True, kw_only=True)
class NetworkArgs(inputs.Options):
    """Arguments of a `Network`."""

    network_options: options.NetworkOptions
    access_options: options.AccessOptions
    ports: _Ports = ()
    """The TCP ports that a load balancer forwards from the internet to the hosts."""
    udp_ports: _Ports = ()
    """The UDP ports that the load balancer forwards from the internet to the hosts."""
    zones: plan_options.Zones = ()
    """The availability zones of the load balancer's public IP address, fixed at creation."""
    tags: cluster_settings.Tags = dataclasses.field(default_factory=dict)
    """Tags for all resources, including hosts and registries, besides project and environment."""


class NetworkOutputs(outputs.NetworkOutputs):
    """Outputs of a `Network`."""

    address: pulumi.Input[str]
    """The load balancer's public IP address, or empty if no ports are forwarded."""


class Network(component.Component):
    """A resource group, a virtual network, SSH access for operators, and a load balancer."""

    outputs: NetworkOutputs

    def __init__(
        self,
        name: str,
        args: NetworkArgs,
        opts: pulumi.ResourceOptions,
    ) -> None:
        super().__init__(name, args.tags, opts)
        self.args = args

        network_args: networks.ClusterNetworkArgs = {
            "network_options": args.network_options,
            "access_options": args.access_options,
            "open_ports": args.ports,
            "open_udp_ports": args.udp_ports,
        }
        if lockouts := list(options.list_lockouts(args.access_options)):
            network_args["refusal"] = inputs.InputError(f"Network '{name}'", lockouts)
        self.inner = networks.ClusterNetwork(name, network_args, self._child)

        self.ingress = None
        if args.ports or args.udp_ports:
            ingress_args: ingress.IngressArgs = {
                "network": self.inner,
                "ports": args.ports,
                "udp_ports": args.udp_ports,
                "zones": args.zones,
            }
            self.ingress = ingress.Ingress(f"{name}-edge", ingress_args, self._child)

        self.outputs = {
            "address": self.ingress.address if self.ingress else "",
            **outputs.describe_network(self.inner),
        }


@dataclasses.dataclass(frozen=True, kw_only=True)
class HostArgs(inputs.Options):
    """Arguments of a `Host`."""

    network: Network
    """The network that the host joins."""
    host_options: options.HostOptions
    size: Annotated[str, validators.size] = plans.SIZE
    """The VM size. A change replaces the host."""
    zone: Annotated[str, validators.zone] = ""
    """The availability zone; empty for none. A change replaces the host."""
    standby: bool = False
    """Whether the host is on standby, which means that it receives no load balancer traffic."""
    labels: _Labels = dataclasses.field(default_factory=dict)
    """The labels of the host's swarm node, for use in placement constraints."""
    drained: bool = False
    """Whether the host's swarm node is drained. Its tasks first move to other nodes."""


class HostOutputs(TypedDict):
    """Outputs of a `Host`."""

    hostName: str
    """The host name. Its suffix, the generation, distinguishes the host from its replacement."""
    privateIp: pulumi.Output[str]
    """The host's private IP address."""
    resourceId: pulumi.Output[str]
    """The VM's Azure resource ID."""


class Host(component.Component):
    """A VM that runs Docker. A replacement VM joins the swarm before the old VM leaves."""

    left_out = ("monitoring",)

    outputs: HostOutputs

    def __init__(self, name: str, args: HostArgs, opts: pulumi.ResourceOptions) -> None:
        super().__init__(name, args.network.args.tags, opts)
        self.args = args

        host_args: container_host.ContainerHostArgs = {
            "network": args.network.inner,
            "host_options": args.host_options,
            "size": args.size,
            "zone": args.zone,
        }
        if args.network.ingress is not None:
            host_args["ingress"] = args.network.ingress
            host_args["standby"] = args.standby
        self.inner = container_host.ContainerHost(name, host_args, self._child)

        self.outputs = {
            "hostName": self.inner.host_name,
            "privateIp": self.inner.private_ip,
            "resourceId": self.inner.resource_id,
        }


@dataclasses.dataclass(frozen=True, kw_only=True)
class RegistryArgs(inputs.Options):
    """Arguments of a `Registry`."""

    network: Network
    """The network in whose resource group the registry is created."""
    registry_options: private_registry.RegistryOptions


class RegistryOutputs(TypedDict):
    """Outputs of a `Registry`."""

    server: pulumi.Output[str]
    """The registry's server name, which is the prefix of its image names."""
    resourceId: pulumi.Output[str]
    """The registry's Azure resource ID."""


class Registry(component.Component):
    """An Azure Container Registry, with separate credentials for pushing and pulling images."""

    left_out = ("registry_kind", "registry_size")

    outputs: RegistryOutputs

    def __init__(
        self,
        name: str,
        args: RegistryArgs,
        opts: pulumi.ResourceOptions,
    ) -> None:
        network = args.network
        super().__init__(name, network.args.tags, opts)

        registry_args: private_registry.PrivateRegistryArgs = {
            "network": network.inner,
            "registry_options": args.registry_options,
            "operator_networks": network.args.access_options.operator_networks,
        }
        self.inner = private_registry.PrivateRegistry(name, registry_args, self._child)

        self.outputs = {
            "server": self.inner.server,
            "resourceId": self.inner.resource_id,
        }
