"""Measures for the dashboard how much CPU and memory the tasks use now."""

import asyncio
import collections
import contextlib
from collections.abc import Iterable, Sequence
from typing import Any

from azure_swarm.operate.health import task_usage
from azure_swarm.operate.health.observations import Observation
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts

# A shorter interval would mostly show the load of the measurement itself.
_SHORTEST_SECONDS = 2


class Meter:
    """Compares each task's counters with those of the previous measurement."""

    def __init__(self) -> None:
        self._previous: dict[str, task_usage.Sample] = {}

    async def measure(self, hosts: Hosts, observation: Observation) -> dict[str, Any]:
        """Return the usage by host and by service. A host that fails is left out."""
        by_host: dict[str, list[task_usage.Sample]] = {}

        async def read(host: str) -> None:
            with contextlib.suppress(kit.ResourceError):
                by_host[host] = await task_usage.read(hosts, host)

        working = [host for host in observation.hosts if host.info]
        await asyncio.gather(*(read(host.name) for host in working))
        samples = [sample for listed in by_host.values() for sample in listed]

        by_service = collections.defaultdict(list)
        for sample in samples:
            by_service[sample.service].append(sample)

        services = {name: self._add_up(listed) for name, listed in by_service.items()}
        machines = {
            host.name: {
                **self._add_up(by_host[host.name]),
                "all_cpus": host.info.get("NCPU"),
                "all_memory": host.info.get("MemTotal"),
            }
            for host in working
            if host.name in by_host
        }
        self._previous = {sample.container: sample for sample in samples}
        return {"hosts": machines, "services": services}

    def _add_up(self, samples: Sequence[task_usage.Sample]) -> dict[str, float | None]:
        """Return the sums of some tasks. The vCPUs are None in the first measurement."""
        cpus = sum(self._list_cpus(samples)) if self._previous else None
        return {"cpus": cpus, "memory": sum(sample.memory for sample in samples)}

    def _list_cpus(self, samples: Iterable[task_usage.Sample]) -> Iterable[float]:
        for sample in samples:
            # A new task has used all its CPU time since its creation.
            before = self._previous.get(sample.container)
            seconds = sample.time - (before.time if before else sample.created)
            used = sample.cpu_seconds - (before.cpu_seconds if before else 0)
            yield used / max(seconds, _SHORTEST_SECONDS)
