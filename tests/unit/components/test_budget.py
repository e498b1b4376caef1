"""The budget of a resource group."""

import datetime
from typing import Any

import pytest

from azure_swarm.components.azure import budget
from tests.unit.components import samples

_BUDGET = "azure-native:consumption:Budget"
_ARGS: dict[str, Any] = {
    "monthly_budget": 200,
    "budget_contacts": ("team@example.org",),
    "start": datetime.date(2026, 11, 1),
}


def _deploy():
    return samples.deploy_on_network(budget.Budget, "budget", _ARGS).one(_BUDGET)


def test_the_budget_applies_to_the_group():
    resource = _deploy()

    assert resource.inputs["scope"] == samples.GROUP_ID
    assert (
        resource.inputs["amount"],
        resource.inputs["category"],
        resource.inputs["timeGrain"],
    ) == (
        200,
        "Cost",
        "Monthly",
    )


def test_contacts_are_notified_of_actual_and_forecast_costs():
    notifications = _deploy().inputs["notifications"]

    assert {
        (
            notification["thresholdType"],
            notification["threshold"],
            notification["operator"],
        )
        for notification in notifications.values()
    } == {
        ("Actual", 80, "GreaterThan"),
        ("Forecasted", 100, "GreaterThan"),
    }
    assert {
        tuple(notification["contactEmails"]) for notification in notifications.values()
    } == {("team@example.org",)}


def test_a_new_month_does_not_change_the_budget():
    resource = _deploy()

    assert resource.inputs["timePeriod"] == {"startDate": "2026-11-01T00:00:00Z"}
    assert resource.ignore_changes == ("timePeriod",)


@pytest.mark.parametrize(
    ("change", "refusal"),
    [
        ({"network": "net"}, "network must be a Network; got 'net'."),
        (
            {"start": datetime.date(2026, 11, 2)},
            "start must be the first day of a month; got datetime.date(2026, 11, 2).",
        ),
    ],
)
def test_a_wrong_input_is_refused(change, refusal):
    sentence = samples.refusal_on_network(budget.Budget, "budget", {**_ARGS, **change})

    assert sentence == f"Budget 'budget': {refusal}"
