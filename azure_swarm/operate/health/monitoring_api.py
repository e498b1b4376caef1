"""Calls the APIs of Prometheus and Alertmanager, which only their own network can reach."""

import dataclasses
import json
import shlex
import urllib.parse
from collections.abc import Mapping
from typing import Any

from azure_swarm.engine_api import Task
from azure_swarm.operate.health.observations import Swarm
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts

ALERTMANAGER = "monitoring_alertmanager"
PROMETHEUS = "monitoring_prometheus"
_PORTS = {ALERTMANAGER: 9093, PROMETHEUS: 9090}
# Prometheus ends a query after two minutes.
_SECONDS = 130


@dataclasses.dataclass(frozen=True)
class Api:
    """The HTTP API in the container of a running task."""

    hosts: Hosts
    host: str
    container: str
    port: int

    async def request(self, path: str, *options: str) -> str:
        """Call the API with wget in the container, and return the response body."""
        wget = ["wget", "-qO-", *options, f"http://127.0.0.1:{self.port}{path}"]
        command = shlex.join(["docker", "exec", self.container, *wget])
        return await self.hosts.run(self.host, command, seconds=_SECONDS)

    async def query(self, endpoint: str, parameters: Mapping[str, object]) -> list[Any]:
        """Return the series that Prometheus's endpoint `query` or `query_range` finds."""
        text = urllib.parse.urlencode(parameters, quote_via=urllib.parse.quote)
        response = await self.request(f"/api/v1/{endpoint}?{text}")
        return list(json.loads(response)["data"]["result"])


def locate(hosts: Hosts, swarm: Swarm, name: str) -> Api:
    """Return the API of one of the two services. Raise `ResourceError` if it does not run."""
    tasks = swarm.list_running(name)
    if not tasks:
        raise kit.ResourceError(f"{name} has no running task.")
    host = swarm.name_node(tasks[0]["NodeID"])
    return Api(hosts, host, Task(tasks[0]).container_id, _PORTS[name])
