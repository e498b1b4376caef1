"""Warns in a preview of new machines that Azure will refuse, for lack of quota or capacity."""

import asyncio
import os
from collections.abc import Sequence

import pulumi
import pulumi_azure_native as azure_native
import pulumi_azure_native.compute as compute

from azure_swarm.arm import offers
from azure_swarm.boot import host_names
from azure_swarm.components.azure import resources


def warn_of_refusals(
    place: resources.Place,
    declared: Sequence[pulumi.Resource],
) -> None:
    """Print why Azure will refuse some of the declared machines, as far as its CLI knows.

    The answer arrives while Pulumi previews the resources. If no machine is new, nobody is asked.
    """
    # The CLI knows no other place.
    if not pulumi.runtime.is_dry_run() or not resources.runs_on_azure():
        return
    machines = [item for item in declared if isinstance(item, compute.VirtualMachine)]
    # Pulumi waits for every output.
    _: pulumi.Output[None] = pulumi.Output.from_input(_ask_and_warn(place, machines))


async def _ask_and_warn(
    place: resources.Place,
    machines: Sequence[compute.VirtualMachine],
) -> None:
    default = os.environ.get("ARM_SUBSCRIPTION_ID", "")
    subscription = azure_native.config.subscription_id or default
    answer: asyncio.Task[offers.Offers | None] | None = None
    # If the group is new, all machines are, and Pulumi previews it first.
    for resource in (place.group, *machines):
        if answer is None and not await resource.id.is_known():
            answer = asyncio.create_task(offers.ask(place.location, subscription))
    found = await answer if answer else None
    if found is None:
        return

    new = []
    for machine in machines:
        # A preview does not know the size either if the provider of the machine is new.
        if await machine.id.is_known() or not await machine.hardware_profile.is_known():
            continue
        hardware = await machine.hardware_profile.future()
        zones = await machine.zones.future()
        security = await machine.security_profile.future()
        name = host_names.strip_generation(machine.pulumi_resource_name)
        zone = zones[0] if zones else ""
        trusted = security is not None and security.security_type == "TrustedLaunch"
        new.append(offers.Machine(name, hardware.vm_size, zone=zone, trusted=trusted))
    for problem in found.list_problems(new):
        pulumi.warn(problem)
