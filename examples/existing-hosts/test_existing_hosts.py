"""The machines in the settings join the swarm, and none is created."""

import pathlib

from azure_swarm import testing

PROJECT = pathlib.Path(__file__).parent
SETTINGS = {
    "caPublicKey": "ssh-ed25519 AAAA",
    "operatorKey": "private",
    "workers": '{"server-1": "10.0.0.11"}',
}


def test_the_machines_are_the_nodes() -> None:
    deployed = testing.deploy(PROJECT, settings=SETTINGS)

    roles = {
        node.inputs["host"]: node.inputs["role"]
        for node in deployed.all("swarm:index:SwarmNode")
    }
    assert roles == {"server-0": "manager", "server-1": "worker"}
    assert deployed.names("azure-native:compute:VirtualMachine") == []
