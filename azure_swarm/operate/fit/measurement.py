"""Queries the hosts and Prometheus for the CPU and memory usage of each service's tasks."""

import asyncio
import dataclasses
from collections.abc import Collection, Sequence

from azure_swarm.operate.health import monitoring_api, task_usage
from azure_swarm.operate.health.observations import Swarm
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts

# Query in batches: Prometheus has little memory, and loads all series of a query into it.
_SERVICES_A_QUERY = 20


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

    async def list_samples(host: str) -> list[task_usage.Sample]:
        try:
            return await task_usage.read(hosts, host)
        except kit.ResourceError as error:
            failures.append(f"The tasks on {host} are not measured: {error}")
            return []

    listed = await asyncio.gather(*map(list_samples, names))
    uses = _summarize([sample for samples in listed for sample in samples])

    if monitoring_api.PROMETHEUS in swarm.specs:
        try:
            uses |= await _ask_prometheus(hosts, swarm)
        except kit.ResourceError as error:
            failures.append(
                f"The usage history could not be read from Prometheus: {error}"
            )
    return uses, failures


def _summarize(samples: Sequence[task_usage.Sample]) -> dict[str, Use]:
    """Return the highest usage among each service's tasks since they started."""
    uses: dict[str, Use] = {}
    for sample in samples:
        seconds = max(sample.time - sample.created, 1)
        others = uses.get(sample.service, Use(0, 0, 0))
        uses[sample.service] = Use(
            cpus=max(others.cpus, sample.cpu_seconds / seconds),
            memory=max(others.memory, sample.peak_memory),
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
    api = monitoring_api.locate(hosts, swarm, monitoring_api.PROMETHEUS)

    async def ask(query: str) -> dict[str, float]:
        series = await api.query("query", {"query": query})
        return {item["metric"]["service"]: float(item["value"][1]) for item in series}

    uses = {}
    services = sorted(swarm.specs)
    for start in range(0, len(services), _SERVICES_A_QUERY):
        queries = make_queries(services[start : start + _SERVICES_A_QUERY])
        cpus, memory, seconds = [await ask(query) for query in queries]
        for name in cpus.keys() & memory.keys() & seconds.keys():
            uses[name] = Use(cpus[name], memory[name], seconds[name], is_monitored=True)
    return uses
