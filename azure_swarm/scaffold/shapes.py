"""The hosts and the public ports that a compose file needs. Pure."""

import copy
import itertools
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.components import cluster_settings, inputs
from azure_swarm.components.host import plan_options, plans
from azure_swarm.components.swarm import placement
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    constraints,
    databases,
    disk,
    homes,
)

STEADY = tuple(f"Standard_D{cpus}as_v5" for cpus in (2, 4, 8, 16, 32))
"""Sizes with steady processors, by price."""
CHEAPEST = ("Standard_B2als_v2", "Standard_B2as_v2", *STEADY[1:])
"""The cheapest size for each amount of memory."""
_MOST_WORKERS = 20
# The system and Docker need memory, too.
_MARGIN = 1.2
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

    If none can, raise a `ComponentError` about the largest.
    """
    model = copy.deepcopy(model)
    specs = list(model.services.values())
    for spec in specs:
        if memory := Service(spec).get_reserved("MemoryBytes"):
            reservations = spec["TaskTemplate"]["Resources"]["Reservations"]
            reservations["MemoryBytes"] = int(memory * _MARGIN)

    keepers = [spec for spec in specs if disk.list_volumes(spec)]
    on_manager = any(_needs_role(spec, "manager") for spec in keepers)
    needs_worker = any(_needs_role(spec, "worker") for spec in specs)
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
            except inputs.ComponentError as error:
                refusal = error
                continue
            values = {
                cluster_settings.make_key(key): getattr(plan, key) for key in _CHOSEN
            }
            return {key: value for key, value in values.items() if value != {}}
    raise refusal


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


def explain_closed(
    port: compose.PublishedPort,
    spec: ApiObject,
    stand_ins: Mapping[str, str],
) -> str:
    """Return why a published port stays closed to the internet; empty if it does not."""
    for variable, value in stand_ins.items():
        if value == str(port.published):
            return f"its number is the variable {variable}"
    if port.is_local:
        return f"the file binds it to {port.host_ip}"
    if port.protocol == "sctp":
        return "Azure does not forward SCTP"
    kind = databases.find_kind(spec, port.published, port.target)
    return f"it looks like {kind}" if kind else ""
