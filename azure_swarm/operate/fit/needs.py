"""How many tasks each service has at most, and what each should reserve. Pure."""

import dataclasses
import math
from typing import NamedTuple

from azure_swarm.engine_api import ApiObject, Service, automation, views
from azure_swarm.operate.fit import measurement

MARGIN = 0.15
"""What a task gets on top of its measured use."""
NANO = 10**9
MIB = 2**20
# Swarm refuses reservations below a thousandth of a processor, or of a few MiB.
_CPU_STEP = NANO // 1000
_MEMORY_STEP = 8 * MIB


class Amount(NamedTuple):
    """Billionths of a processor, and bytes of memory."""

    nano_cpus: int
    memory: int


@dataclasses.dataclass(frozen=True, eq=False)
class Need:
    """A service, and what its tasks ask of hosts."""

    name: str
    service: Service
    tasks: int | None
    """None for one on each host."""
    use: measurement.Use | None
    reserved: Amount
    amount: Amount
    """What each task should reserve."""
    most_a_host: float
    ports: frozenset[views.Port]
    """The ports of its host that a task takes."""


def make_need(service: ApiObject, use: measurement.Use | None) -> Need:
    """Return the need of a service: its reservation, or its use if that is larger."""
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
    """Return a use with its margin, rounded up. No task can use more than its limit."""
    steps = math.ceil(round(used * (1 + MARGIN)) / step)
    wanted = max(steps, 1) * step
    return min(wanted, limit) if limit else wanted


def _count_tasks(service: Service) -> int | None:
    """Return how many tasks a service may have at once; None for one on each host."""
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
