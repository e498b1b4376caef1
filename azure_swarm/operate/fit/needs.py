"""Computes each service's maximum task count and recommended reservation per task, without I/O."""

import dataclasses
import math
from typing import NamedTuple

from azure_swarm.engine_api import ApiObject, Service, automation, views
from azure_swarm.operate.fit import measurement

MARGIN = 0.15
"""The headroom that is added to a task's measured usage, as a fraction of that usage."""
NANO = 10**9
MIB = 2**20
# Swarm rejects reservations below 0.001 CPUs or below a few MiB.
_CPU_STEP = NANO // 1000
_MEMORY_STEP = 8 * MIB


class Amount(NamedTuple):
    """A quantity of CPU (in billionths of a vCPU) and memory (in bytes)."""

    nano_cpus: int
    memory: int


@dataclasses.dataclass(frozen=True, eq=False)
class Need:
    """A service's scheduling requirements: task count, CPU, memory and host ports."""

    name: str
    service: Service
    tasks: int | None
    """The maximum number of concurrent tasks, or None for a global service."""
    use: measurement.Use | None
    reserved: Amount
    amount: Amount
    """The recommended CPU and memory reservation for each task."""
    most_a_host: float
    ports: frozenset[views.Port]
    """The ports that each task publishes in host mode, and so occupies on its host."""


def make_need(service: ApiObject, use: measurement.Use | None) -> Need:
    """Return a service's scheduling requirements.

    Each task needs its current reservation or its measured usage plus headroom, whichever is
    larger.
    """
    spec = Service(service)
    reserved = _read_amount(spec.reservations)
    amount = reserved
    if use:
        limit = _read_amount(spec.limits)
        nano_cpus = _add_margin(use.cpus * NANO, _CPU_STEP, limit.nano_cpus)
        memory = _add_margin(use.memory, _MEMORY_STEP, limit.memory)
        amount = Amount(
            max(reserved.nano_cpus, nano_cpus), max(reserved.memory, memory)
        )

    return Need(
        name=spec.name,
        service=spec,
        tasks=_count_tasks(spec),
        use=use,
        reserved=reserved,
        amount=amount,
        most_a_host=spec.most_per_node or math.inf,
        ports=frozenset(port for port, of_host in spec.published.items() if of_host),
    )


def _read_amount(resources: ApiObject) -> Amount:
    return Amount(resources.get("NanoCPUs") or 0, resources.get("MemoryBytes") or 0)


def _add_margin(used: float, step: int, limit: int) -> int:
    """Add headroom to measured usage, round up to `step`, and cap it at the task's limit."""
    steps = math.ceil(round(used * (1 + MARGIN)) / step)
    wanted = max(steps, 1) * step
    return min(wanted, limit) if limit else wanted


def _count_tasks(service: Service) -> int | None:
    """Return a service's maximum number of concurrent tasks, or None for a global service."""
    if service.is_on_every_node:
        return None

    spec = service.source
    at_once = service.job.get("MaxConcurrent", service.replicas)
    tasks = min(at_once, service.job.get("TotalCompletions", at_once))
    if replicas := automation.find_range(spec):
        tasks = max(tasks, replicas.high)
    if automation.is_enabled(spec):
        tasks = max(tasks, automation.get_run_size(spec))
    return int(tasks)
