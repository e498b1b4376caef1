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
    place: resources.Place, declared: Sequence[pulumi.Resource]
) -> None:
    """Print why Azure will refuse to create some of the declared machines, as far as its CLI knows.

    The answer arrives while Pulumi previews the resources. If no machine is new, nobody is asked.
    """
    # The CLI knows no other place.
    if pulumi.runtime.is_dry_run() and resources.runs_on_azure():
        machines = [
            resource
            for resource in declared
            if isinstance(resource, compute.VirtualMachine)
        ]
        # Pulumi waits for every output.
        _: pulumi.Output[None] = pulumi.Output.from_input(
            _warn_of_refusals(place, machines)
        )


async def _warn_of_refusals(
    place: resources.Place, machines: Sequence[compute.VirtualMachine]
) -> None:
    subscription = azure_native.config.subscription_id or os.environ.get(
        "ARM_SUBSCRIPTION_ID", ""
    )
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
        if (
            not await machine.id.is_known()
            and await machine.hardware_profile.is_known()
        ):
            new.append(await _describe(machine))
    for problem in found.list_problems(new):
        pulumi.warn(problem)


async def _describe(machine: compute.VirtualMachine) -> offers.Machine:
    hardware = await machine.hardware_profile.future()
    zones = await machine.zones.future()
    security = await machine.security_profile.future()
    return offers.Machine(
        host_names.strip_generation(machine.pulumi_resource_name),
        hardware.vm_size,
        zone=zones[0] if zones else "",
        trusted=security is not None and security.security_type == "TrustedLaunch",
    )
