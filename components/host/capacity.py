"""Warns during a preview if Azure will reject new VMs for lack of quota or capacity."""

import asyncio
import os
from collections.abc import Sequence

import pulumi
import pulumi_azure_native as azure_native

from azure_swarm.arm import quotas
from azure_swarm.components.azure import resources

_PLAN = "_plan"


def note_plan(machine: pulumi.CustomResource, plan: quotas.Machine) -> None:
    """Record a VM's planned size and zone, because its outputs are unknown in a preview."""
    vars(machine)[_PLAN] = plan


def warn_of_refusals(
    place: resources.Place,
    declared: Sequence[pulumi.Resource],
) -> None:
    """Warn in a preview about new VMs that Azure will reject for lack of quota or capacity.

    The Azure CLI is queried in the background while Pulumi previews the resources. It is not
    queried if no VM is new.
    """
    # The Azure CLI can only report on real Azure.
    if not pulumi.runtime.is_dry_run() or not resources.runs_on_azure():
        return
    machines = [
        item
        for item in declared
        if isinstance(item, pulumi.CustomResource) and _PLAN in vars(item)
    ]
    # Wrap the coroutine in an output, because Pulumi waits for every output before it exits.
    _: pulumi.Output[None] = pulumi.Output.from_input(_ask_and_warn(place, machines))


async def _ask_and_warn(
    place: resources.Place,
    machines: Sequence[pulumi.CustomResource],
) -> None:
    default = os.environ.get("ARM_SUBSCRIPTION_ID", "")
    subscription = azure_native.config.subscription_id or default
    answer: asyncio.Task[quotas.Offers | None] | None = None
    # Check the resource group first: Pulumi previews it earliest, and if it is new, so are all VMs.
    for resource in (place.group, *machines):
        if answer is None and not await resource.id.is_known():
            answer = asyncio.create_task(quotas.ask(place.location, subscription))
    found = await answer if answer else None
    if found is None:
        return

    new = [vars(item)[_PLAN] for item in machines if not await item.id.is_known()]
    for problem in found.list_problems(new):
        pulumi.warn(problem)
