"""Chooses the hosts that a compose file needs, without side effects."""

import contextlib
import copy
import itertools
import re
from collections.abc import Callable, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.components import cluster_settings, inputs
from azure_swarm.components.host import plan_options, plans
from azure_swarm.components.swarm.services import placement
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    constraints,
    databases,
    disk,
    homes,
)

STEADY = tuple(f"Standard_D{cpus}as_v5" for cpus in (2, 4, 8, 16, 32))
"""Non-burstable VM sizes, by price."""
CHEAPEST = ("Standard_B2als_v2", "Standard_B2as_v2", *STEADY[1:])
"""The cheapest size for each amount of memory."""
_MOST_WORKERS = 20
# The system and Docker need memory, too.
_MARGIN = 1.2
_MIB = 2**20
# The memory of a task whose file has neither a limit nor a reservation.
_TYPICAL_MEMORY = 256 * _MIB
_DATABASE_MEMORY = 512 * _MIB
_LARGE_MEMORY = 1536 * _MIB
_LARGE_IMAGE = re.compile(
    r"(elastic|open)search|kafka|cassandra|keycloak|mssql|clickhouse"
)
_LABELS = "node.labels."
_CHOSEN = (
    "managers",
    "workers",
    "manager_size",
    "worker_size",
    "storage_host",
    "host_labels",
)


def choose_hosts(
    name: str,
    model: compose.StackSpec,
    managers: int,
    sizes: Sequence[str],
) -> dict[str, Any]:
    """Return the settings of the fewest and smallest hosts that can run the services.

    If even the reservations fit on no hosts, raise a `ComponentError` about the largest.
    """
    with contextlib.suppress(inputs.ComponentError):
        return _search(name, _reserve(model, _estimate_memory), managers, sizes)
    return _search(name, _reserve(model, _get_reservation), managers, sizes)


def _get_reservation(service: Service) -> int:
    return service.get_reserved("MemoryBytes")


def _estimate_memory(service: Service) -> int:
    """Return a task's memory limit or reservation, or else a typical amount for its image."""
    if declared := max(_get_reservation(service), service.limits.get("MemoryBytes", 0)):
        return int(declared)
    if service.is_job:
        return 0
    if _LARGE_IMAGE.search(service.image):
        return _LARGE_MEMORY
    return (
        _DATABASE_MEMORY
        if databases.find_kind(service.source, 0, 0)
        else _TYPICAL_MEMORY
    )


def _reserve(
    model: compose.StackSpec, find_memory: Callable[[Service], int]
) -> compose.StackSpec:
    """Return a copy of a model whose tasks reserve the given memory, plus a margin."""
    model = copy.deepcopy(model)
    for spec in model.services.values():
        memory = int(find_memory(Service(spec)) * _MARGIN)
        resources = spec["TaskTemplate"]["Resources"]
        resources["Reservations"] = {
            **Service(spec).reservations,
            "MemoryBytes": memory,
        }
    return model


def _search(
    name: str,
    model: compose.StackSpec,
    managers: int,
    sizes: Sequence[str],
) -> dict[str, Any]:
    specs = list(model.services.values())
    keepers = [spec for spec in specs if disk.list_volumes(spec)]
    on_manager = any(_needs_role(spec, "manager") for spec in keepers)
    needs_worker = any(_needs_role(spec, "worker") for spec in specs)
    # All services on the data disk share one host.
    on_disk = [Service(spec) for spec in keepers if homes.can_follow_disk(spec)]
    disk_memory = sum(_get_reservation(each) * each.tasks.low for each in on_disk)
    # Each size costs about twice as much as the one before.
    prices = {size: 2**index for index, size in enumerate(sizes)}
    pairs = sorted(
        itertools.product(sizes, sizes),
        key=lambda pair: prices[pair[0]] + prices[pair[1]],
    )

    for workers in range(int(needs_worker), _MOST_WORKERS + 1):
        for manager_size, worker_size in pairs:
            plan = plan_options.PlanOptions(
                managers=managers,
                workers=workers,
                manager_size=manager_size,
                worker_size=worker_size,
                storage_host="worker-0" if workers and not on_manager else "manager-0",
                host_labels=_label_hosts(specs, plans.make_plan(managers, workers)),
            )
            try:
                placement.refuse_unplaceable({name: model}, plan.hosts)
                _require_memory(plan, disk_memory)
            except inputs.ComponentError as error:
                refusal = error
                continue
            values = {
                cluster_settings.make_key(key): getattr(plan, key) for key in _CHOSEN
            }
            return {key: value for key, value in values.items() if value != {}}
    raise refusal


def _require_memory(plan: plan_options.PlanOptions, memory: int) -> None:
    """Raise a `ComponentError` if the storage host has less than the given memory."""
    host = next(host for host in plan.hosts if host.name == plan.storage_host)
    if placement.find_offer(host)["MemoryBytes"] < memory:
        raise inputs.ComponentError(
            f"The services with volumes need {memory / _MIB:.0f} MiB of memory on one host, "
            f"which is more than {host.size} has."
        )


def _list_constraints(spec: ApiObject) -> list[constraints.Constraint]:
    return list(filter(None, map(constraints.parse, Service(spec).constraints)))


def _needs_role(spec: ApiObject, role: str) -> bool:
    roles = [one for one in _list_constraints(spec) if one.key == "node.role"]
    return bool(roles) and all(constraints.holds(one, role) for one in roles)


def _label_hosts(
    specs: Sequence[ApiObject],
    hosts: Sequence[plans.HostPlan],
) -> dict[str, dict[str, str | int]]:
    """Deal out the values of the node labels that constraints ask for."""
    values: dict[str, set[str]] = {}
    for spec in specs:
        for constraint in _list_constraints(spec):
            label = constraint.key.removeprefix(_LABELS)
            if constraint.key.startswith(_LABELS) and label != homes.STORAGE_LABEL:
                value = constraint.value if constraint.equal else ""
                values.setdefault(label, set()).add(value)

    labels: dict[str, dict[str, str | int]] = {}
    for label, wanted in sorted(values.items()):
        turns = itertools.cycle(sorted(wanted, reverse=True))
        for host, value in zip(hosts, turns, strict=False):
            if value:
                labels.setdefault(host.name, {})[label] = value
    return labels
