"""Finds the hosts and containers in which a service runs."""

import json
from collections.abc import Mapping
from typing import Any, NamedTuple

import tools
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tools.operate.access import connections, openssh
from tools.operate.stack import state

__all__ = ["Container", "find_container", "locate"]


class Container(NamedTuple):
    """The container of a running task."""

    host: str
    id: str


def find_container(
    environment: openssh.Environment,
    service: str,
    connect: connections.Connect,
) -> Container:
    """Return a running container of a service. Raise a `ToolError` if there is none."""
    name = state.require_service(service, environment.swarm.services)
    _, containers = locate(environment, name, connect)
    if not containers:
        raise tools.ToolError(
            f"Service {name} has no running task: "
            "'make status' shows what its tasks do."
        )
    return containers[0]


def locate(
    environment: openssh.Environment,
    service: str,
    connect: connections.Connect,
) -> tuple[str, list[Container]]:
    """Return the host of the swarm's leader, and the running containers of a service."""

    async def ask_swarm(hosts: Hosts) -> tuple[str, list[Container]]:
        client = SwarmClient(hosts, environment.swarm.managers)
        listed = await client.request("GET", "/nodes")
        nodes = {node["ID"]: node for node in listed}
        leader = next(
            node
            for node in nodes.values()
            if node.get("ManagerStatus", {}).get("Leader")
        )

        services = await client.request("GET", "/services")
        ids = [found["ID"] for found in services if found["Spec"]["Name"] == service]
        filters = json.dumps({"service": ids, "desired-state": ["running"]})
        tasks = await client.request("GET", "/tasks", query={"filters": filters})

        containers = []
        for task in tasks:
            if task["Status"]["State"] == "running":
                host = _get_host(nodes[task["NodeID"]])
                container_id = task["Status"]["ContainerStatus"]["ContainerID"]
                containers.append(Container(host, container_id))
        return _get_host(leader), containers

    found: tuple[str, list[Container]] = connect(environment.access, ask_swarm)
    return found


def _get_host(node: Mapping[str, Any]) -> str:
    return str(node["Description"]["Hostname"])
