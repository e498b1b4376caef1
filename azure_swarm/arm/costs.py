"""The monthly costs of an idle environment. Traffic and the registry's storage cost extra."""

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
    resources: Iterable[arm.Resource], prices: Mapping[str, Any]
) -> list[Cost]:
    """List the costs by item."""
    charges: dict[str, list[float | None]] = {}
    for resource in arm.list_azure(resources):
        if resource.token in catalogue.TYPES:
            for item, month in catalogue.TYPES[resource.token].price(
                resource.inputs, prices
            ):
                charges.setdefault(item, []).append(month)
    return [
        Cost(item, len(months), None if None in months else add_up(months))
        for item, months in sorted(charges.items())
    ]


def add_up(months: Iterable[float | None]) -> float:
    """Return the sum of the prices that are known."""
    return sum(month for month in months if month is not None)


def format_table(stacks: Mapping[str, Iterable[Cost]], currency: str) -> str:
    """Return a Markdown table with a column per environment: the price a month, and the count in brackets."""
    columns = [{cost.item: cost for cost in costs} for costs in stacks.values()]
    rows = [[f"{currency} a month", *stacks], ["---", *("--:" for _ in stacks)]]
    for item in sorted({item for column in columns for item in column}):
        rows.append([item, *(_format_cost(column.get(item)) for column in columns)])
    rows.append(["all", *(_format_sum(column.values()) for column in columns)])
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def _format_cost(cost: Cost | None) -> str:
    if cost is None:
        return ""
    return f"{'unknown' if cost.month is None else f'{cost.month:.2f}'} ({cost.count})"


def _format_sum(costs: Iterable[Cost]) -> str:
    months = [cost.month for cost in costs]
    return f"{add_up(months):.0f}{' + unknown' if None in months else ''}"
