"""Queries the hosts and Prometheus for the CPU and memory usage of each service's tasks."""

import asyncio
import dataclasses
import datetime
import json
import shlex
import urllib.parse
from collections.abc import Collection, Sequence

from azure_swarm.boot import software
from azure_swarm.engine_api import Task
from azure_swarm.operate.health.observations import Swarm
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts

_PROMETHEUS = "monitoring_prometheus"
_QUERY_URL = "http://127.0.0.1:9090/api/v1/query"
# Query in batches: Prometheus has little memory, and loads all series of a query into it.
_SERVICES_A_QUERY = 20
_QUERY_SECONDS = 130


@dataclasses.dataclass(frozen=True)
class Use:
    """The highest CPU and memory usage among a service's tasks, and the measurement's duration."""

    cpus: float
    memory: float
    seconds: float
    is_monitored: bool = False
    """True if `cpus` is Prometheus's 95th percentile, not the average since the task started."""


async def measure(
    hosts: Hosts,
    swarm: Swarm,
    names: Collection[str],
) -> tuple[dict[str, Use], list[str]]:
    """Return CPU and memory usage by service, and a message for each failed measurement.

    Tasks are measured on the named hosts. Prometheus's history takes precedence where it exists.
    """
    failures = []
    command = f"sh -c {shlex.quote(software.read_file('metrics.sh'))} metrics.sh tasks"

    async def list_tasks(host: str) -> list[str]:
        try:
            output = await hosts.run(host, command)
        except kit.ResourceError as error:
            failures.append(f"The tasks on {host} are not measured: {error}")
            return []
        return output.splitlines()

    listed = await asyncio.gather(*map(list_tasks, names))
    uses = _read_tasks([line for lines in listed for line in lines])

    if _PROMETHEUS in swarm.specs:
        try:
            uses |= await _ask_prometheus(hosts, swarm)
        except kit.ResourceError as error:
            failures.append(
                f"The usage history could not be read from Prometheus: {error}"
            )
    return uses, failures


def _read_tasks(lines: Sequence[str]) -> dict[str, Use]:
    """Parse the output of `metrics.sh tasks` into CPU and memory usage by service."""
    uses: dict[str, Use] = {}
    for line in lines:
        _, service, now, cpu_seconds, _, memory, *created, _ = line.split()
        start = datetime.datetime.strptime(" ".join(created), "%Y-%m-%d %H:%M:%S %z")
        seconds = max(float(now) - start.timestamp(), 1)
        others = uses.get(service, Use(0, 0, 0))
        uses[service] = Use(
            cpus=max(others.cpus, float(cpu_seconds) / seconds),
            memory=max(others.memory, float(memory)),
            seconds=max(others.seconds, seconds),
        )
    return uses


def make_queries(services: Sequence[str]) -> list[str]:
    """Return the PromQL queries for each service's CPU usage, peak memory and seconds monitored."""
    only = f'{{service=~"{"|".join(services)}"}}'
    cpus = f"max by (service) (avg_over_time(azure_swarm_task_cpus{only}[5m]))"
    return [
        f"quantile_over_time(0.95, {cpus}[14d:5m])",
        f"max by (service) (max_over_time(azure_swarm_task_memory_bytes{only}[14d]))",
        f"count_over_time({cpus}[14d:5m]) * 300",
    ]


async def _ask_prometheus(hosts: Hosts, swarm: Swarm) -> dict[str, Use]:
    """Return the CPU and memory usage of the services for which Prometheus has data.

    Raise `ResourceError` if Prometheus cannot be queried.
    """
    tasks = swarm.list_running(_PROMETHEUS)
    if not tasks:
        raise kit.ResourceError(f"{_PROMETHEUS} has no running task.")
    host = swarm.name_node(tasks[0]["NodeID"])
    container = Task(tasks[0]).container_id

    async def ask(query: str) -> dict[str, float]:
        url = f"{_QUERY_URL}?query={urllib.parse.quote(query)}"
        command = shlex.join(["docker", "exec", container, "wget", "-qO-", url])
        answer = json.loads(await hosts.run(host, command, seconds=_QUERY_SECONDS))
        series = answer["data"]["result"]
        return {item["metric"]["service"]: float(item["value"][1]) for item in series}

    uses = {}
    services = sorted(swarm.specs)
    for start in range(0, len(services), _SERVICES_A_QUERY):
        queries = make_queries(services[start : start + _SERVICES_A_QUERY])
        cpus, memory, seconds = [await ask(query) for query in queries]
        for name in cpus.keys() & memory.keys() & seconds.keys():
            uses[name] = Use(cpus[name], memory[name], seconds[name], is_monitored=True)
    return uses
