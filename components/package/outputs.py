"""Output types that several components of the package share."""

import typing
from typing import TypedDict

import pulumi

from azure_swarm.components.network import network
from azure_swarm.components.swarm import swarm_cluster


class Node(TypedDict):
    """A host of the swarm."""

    name: str
    """The host name. Its suffix, the generation, distinguishes the host from its replacement."""
    role: str
    """The host's role in the swarm: manager or worker."""
    privateIp: str
    """The host's private IP address."""
    zone: str
    """The host's availability zone, or empty if it has no zone."""


class NetworkOutputs(TypedDict):
    """The network outputs that operators need to connect to the hosts."""

    resourceGroupName: pulumi.Input[str]
    """The name of the resource group."""
    jumpHost: pulumi.Input[str]
    """The address of the SSH jump host, or empty if there is no jump host."""
    caPublicKey: pulumi.Input[str]
    """The public key of the CA that signed the SSH keys of all hosts."""
    operatorKey: pulumi.Input[str]
    """A secret: the private SSH key of the user azureuser."""


class SwarmOutputs(TypedDict):
    """The swarm outputs that operators need: the hosts and the unlock key."""

    nodes: list[Node]
    """The hosts of the swarm."""
    unlockKey: pulumi.Input[str]
    """The secret key that unlocks managers after a restart, or empty if `autolock` is off."""


def describe_network(created: network.ClusterNetwork) -> NetworkOutputs:
    """Return the outputs of a network."""
    return {
        "resourceGroupName": created.place.group_name,
        "jumpHost": created.access.jump_host or "",
        "caPublicKey": created.access.ca_public_key,
        "operatorKey": pulumi.Output.secret(created.access.operator_private_key),
    }


def describe_swarm(created: swarm_cluster.SwarmCluster) -> SwarmOutputs:
    """Return the outputs of a swarm."""
    return {
        "nodes": typing.cast(list[Node], created.members),
        "unlockKey": pulumi.Output.secret(created.swarm.unlock_key),
    }
