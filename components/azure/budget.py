"""A monthly budget for a resource group. Azure only sends e-mails about it, and stops nothing."""

import dataclasses
import datetime
from collections.abc import Iterator
from typing import Annotated, Any, TypedDict

import pulumi
import pulumi_azure_native.consumption as consumption

from azure_swarm.components import inputs, validators
from azure_swarm.components.azure import resources

# Azure writes when the actual or the forecast costs of the month exceed these
# percentages of the amount.
_SPENT_PERCENT = 80
_FORECAST_PERCENT = 100
_LARGEST_AMOUNT = 10_000_000
_MOST_CONTACTS = 50


@dataclasses.dataclass(frozen=True, kw_only=True)
class BudgetOptions(inputs.Options):
    """A monthly budget. Azure only sends e-mails about it, and stops nothing."""

    monthly_budget: Annotated[int, validators.between(0, _LARGEST_AMOUNT)] = 0
    """The monthly budget in the subscription's currency; 0 for none. It stops nothing."""
    budget_contacts: Annotated[
        tuple[Annotated[str, validators.mail_address], ...],
        validators.distinct,
        validators.at_most(_MOST_CONTACTS, "e-mail addresses"),
    ] = ()
    """The e-mail addresses that Azure writes to when 80% of the budget is spent, and
    when the forecast exceeds it.
    """

    def list_conflicts(self) -> Iterator[inputs.Conflict]:
        """List a budget without e-mail addresses, which Azure refuses."""
        if self.monthly_budget and not self.budget_contacts:
            expected = "at least one e-mail address if monthlyBudget is not 0"
            yield inputs.Conflict(
                "budget_contacts",
                expected,
                list(self.budget_contacts),
            )


class BudgetArgs(TypedDict):
    """Arguments of a `Budget`."""

    network: resources.Network
    """The network whose resource group has the budget."""
    budget_options: BudgetOptions
    """Amount and contacts."""
    start: Annotated[datetime.date, validators.first_day]
    """The first day of the month in which the budget is created. Later changes are ignored."""


class Budget(pulumi.ComponentResource):
    """The budget, with one notification when 80% is spent and one when the forecast exceeds it."""

    def __init__(
        self,
        name: str,
        args: BudgetArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        inputs.check(f"Budget '{name}'", BudgetArgs, args)
        budget = args["budget_options"]
        group = args["network"].place.group
        facts = {"monthlyAmount": budget.monthly_budget}
        super().__init__("azure-swarm:components:Budget", name, facts, opts)

        contacts = list(budget.budget_contacts)
        spent = _make_notification("Actual", _SPENT_PERCENT, contacts)
        forecast = _make_notification("Forecasted", _FORECAST_PERCENT, contacts)
        # Azure cannot change the start date, and the program computes a new one each month.
        child = resources.make_options(self, ignore_changes=["timePeriod"])
        child.depends_on = [group]
        consumption.Budget(
            name,
            budget_name=name,
            scope=group.id,
            amount=budget.monthly_budget,
            category="Cost",
            time_grain="Monthly",
            time_period={"start_date": f"{args['start'].isoformat()}T00:00:00Z"},
            notifications={"spent": spent, "forecast": forecast},
            opts=child,
        )
        self.register_outputs({})


def _make_notification(
    kind: str,
    percent: int,
    contacts: list[str],
) -> dict[str, Any]:
    return {
        "enabled": True,
        "operator": "GreaterThan",
        "threshold": percent,
        "threshold_type": kind,
        "contact_emails": contacts,
    }
