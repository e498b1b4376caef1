"""The outputs that several components have."""

import typing
from typing import TypedDict

import pulumi

from azure_swarm.components.network import network
from azure_swarm.components.swarm import swarm_cluster


class Node(TypedDict):
    """A host of the swarm."""

    name: str
    """Its name, which ends in its generation."""
    role: str
    """manager or worker."""
    privateIp: str
    """Its address on the subnet."""
    zone: str
    """Its availability zone; empty for none."""


class NetworkOutputs(TypedDict):
    """What operators need to reach the hosts."""

    resourceGroupName: pulumi.Input[str]
    """The resource group."""
    jumpHost: pulumi.Input[str]
    """The address of the jump host; empty without one."""
    caPublicKey: pulumi.Input[str]
    """The authority that has signed the SSH keys of all hosts."""
    operatorKey: pulumi.Input[str]
    """A secret: the private SSH key of the user azureuser."""


class SwarmOutputs(TypedDict):
    """What operators need to know of a swarm."""

    nodes: list[Node]
    """The hosts."""
    unlockKey: pulumi.Input[str]
    """A secret: the key that managers need after a restart; empty without `autolock`."""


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
