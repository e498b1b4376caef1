"""The monthly costs of an idle environment.

Traffic and the registry's storage cost extra.
"""

import dataclasses
from collections.abc import Iterable, Mapping
from typing import Any

from azure_swarm import arm
from azure_swarm.arm import catalogue


@dataclasses.dataclass(frozen=True)
class Cost:
    """An item that is billed, how many there are, and their price a month together."""

    item: str
    count: int
    month: float | None
    """None if docs/prices.yaml has no price for it."""


def list_costs(
    resources: Iterable[arm.Resource],
    prices: Mapping[str, Any],
) -> list[Cost]:
    """List the costs by item."""
    charges: dict[str, list[float | None]] = {}
    for resource in arm.list_azure(resources):
        type_ = catalogue.TYPES.get(resource.token)
        if type_ is None:
            continue
        for item, month in type_.price(resource.inputs, prices):
            charges.setdefault(item, []).append(month)

    costs = []
    for item, months in sorted(charges.items()):
        total = None if None in months else add_up(months)
        costs.append(Cost(item, len(months), total))
    return costs


def find_machine_price(
    machine: arm.Resource,
    size: str,
    prices: Mapping[str, Any],
) -> float | None:
    """Return what a machine with its disk would cost a month in this size, or None."""
    inputs = {**machine.inputs, "hardwareProfile": {"vmSize": size}}
    resized = dataclasses.replace(machine, inputs=inputs)
    months = [cost.month for cost in list_costs([resized], prices)]
    return None if None in months else add_up(months)


def add_up(months: Iterable[float | None]) -> float:
    """Return the sum of the prices that are known."""
    return sum(month for month in months if month is not None)


def format_table(stacks: Mapping[str, Iterable[Cost]], currency: str) -> str:
    """Return a Markdown table with a column per environment.

    A cell has the price a month, and the count in brackets.
    """
    columns = []
    for costs in stacks.values():
        columns.append({cost.item: cost for cost in costs})
    items = {item for column in columns for item in column}

    rows = [
        [f"{currency} a month", *stacks],
        ["---"] + ["--:"] * len(stacks),
    ]
    for item in sorted(items):
        row = [item]
        for column in columns:
            cost = column.get(item)
            if cost is None:
                row.append("")
            elif cost.month is None:
                row.append(f"unknown ({cost.count})")
            else:
                row.append(f"{cost.month:.2f} ({cost.count})")
        rows.append(row)

    totals = ["all"]
    for column in columns:
        months = [cost.month for cost in column.values()]
        unknown = " + unknown" if None in months else ""
        totals.append(f"{add_up(months):.0f}{unknown}")
    rows.append(totals)

    return "".join(f"| {' | '.join(row)} |\n" for row in rows)
