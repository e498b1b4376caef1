"""The parts of an environment on Azure, for programs that combine them in their own way."""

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
    """The UDP ports that it forwards."""
    zones: plan_options.Zones = ()
    """The zones of its public address, fixed when that is created."""
    tags: cluster_settings.Tags = dataclasses.field(default_factory=dict)
    """Tags of all resources, also of hosts and registries, beside project and environment."""


class NetworkOutputs(outputs.NetworkOutputs):
    """Outputs of a `Network`."""

    address: pulumi.Input[str]
    """The load balancer's public address; empty without ports."""


class Network(component.Component):
    """Resource group, virtual network, the operators' way in, and a load balancer."""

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
    """The network that it joins."""
    host_options: options.HostOptions
    size: Annotated[str, validators.size] = plans.SIZE
    """The VM size. A change replaces the host."""
    zone: Annotated[str, validators.zone] = ""
    """The availability zone; empty for none. A change replaces the host."""
    standby: bool = False
    """Whether the load balancer sends it no connections."""
    labels: _Labels = dataclasses.field(default_factory=dict)
    """The labels of its node in a swarm, for placement constraints."""
    drained: bool = False
    """Whether its node takes no tasks. They move first."""


class HostOutputs(TypedDict):
    """Outputs of a `Host`."""

    hostName: str
    """Its name, which ends in its generation."""
    privateIp: pulumi.Output[str]
    """Its address on the subnet."""
    resourceId: pulumi.Output[str]
    """The machine's id on Azure."""


class Host(component.Component):
    """A virtual machine that runs Docker. A new one joins its swarm before the old one leaves."""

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
    """The network whose resource group it joins."""
    registry_options: private_registry.RegistryOptions


class RegistryOutputs(TypedDict):
    """Outputs of a `Registry`."""

    server: pulumi.Output[str]
    """The address that the names of its images begin with."""
    resourceId: pulumi.Output[str]
    """Its id on Azure."""


class Registry(component.Component):
    """An Azure Container Registry, with an account that pushes images and one that pulls."""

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
