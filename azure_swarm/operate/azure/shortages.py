"""Suggests fixes for Azure errors about capacity, quotas, closed regions and missing MFA.

docs/adr/hosts.md explains why the fixes are not applied automatically.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from azure_swarm.arm import sizes
from azure_swarm.boot import host_names
from azure_swarm.hints import Hints
from azure_swarm.operate.stack import pulumi_cli, state
from azure_swarm.operate.stacks import Stack

if TYPE_CHECKING:
    from azure_swarm.stacks import settings


_SHORTAGE = re.compile(
    r"\b(SkuNotAvailable|(?:Zonal)?AllocationFailed"
    r"|Overconstrained(?:Zonal)?AllocationRequest"
    # Azure also uses OperationNotAllowed for many errors unrelated to quotas.
    r"|QuotaExceeded|OperationNotAllowed(?=.*\bquota\b))\b",
    re.DOTALL,
)
_QUOTA_CODES = ("QuotaExceeded", "OperationNotAllowed")
# The regional vCPU quota across all VM families, in Azure's current and older wording.
_REGIONAL_QUOTA = re.compile(
    r"exceeding (approved Total Regional Cores quota|quota limits of Core)\b"
)
# Both errors have the code RequestDisallowedByAzure.
_CLOSED = "not accepting new customers"
_NO_MFA = "without authenticating through MFA"
# The host of the blob-backed registry. Only this host and the jump host are outside the
# swarm.
_REGISTRY = "registry"


def suggest_region(commands: Hints, errors: Sequence[pulumi_cli.Error]) -> str:
    """Suggest another region if Azure reports that this one does not accept new customers.

    Return an empty string for other errors.
    """
    if not any(_CLOSED in error.message for error in errors):
        return ""
    command = commands.pulumi("config set location swedencentral")
    return (
        "Azure accepts no new customers in this region. Choose another one, such as: "
        f"{command}, then {commands.make('up')}"
    )


def suggest_login(commands: Hints, errors: Sequence[pulumi_cli.Error]) -> str:
    """Suggest a new login if Azure has refused a write because the login did not use MFA.

    Return an empty string for other errors.
    """
    if not any(_NO_MFA in error.message for error in errors):
        return ""
    return (
        "Azure allows changes only after a login with multi-factor authentication (MFA). "
        f"Run 'az logout && az login', complete MFA, then run '{commands.make('up')}'."
    )


def suggest_sizes(stack: Stack, errors: Sequence[pulumi_cli.Error]) -> Iterator[str]:
    """Yield advice for the hosts that failed with an Azure capacity or quota error."""
    others = [error for error in errors if not _REGIONAL_QUOTA.search(error.message)]
    if len(others) < len(errors):
        yield (
            "Your subscription has no vCPU quota left in this region, for any VM size. "
            "Request more 'Total Regional vCPUs' on the Quotas page of the Azure "
            f"portal, then run: {stack.hints.make('up')}"
        )

    shortages = find_shortages(others)
    if shortages:
        # Imported here because it loads the whole program, which takes seconds.
        from azure_swarm.components import inputs
        from azure_swarm.operate import environments

        try:
            loaded = environments.load_settings(stack.project, stack.name)
        except inputs.ComponentError:
            # The program ran with these settings, so it must use a custom settings schema.
            return
        for name, code in shortages.items():
            yield suggest_size(name, code, loaded, stack.hints)


def find_shortages(errors: Iterable[pulumi_cli.Error]) -> dict[str, str]:
    """Return Azure's error code for each host that hit a capacity or quota limit.

    The keys are host names without their generation suffix.
    """
    shortages = {}
    for error in errors:
        code = _SHORTAGE.search(error.message)
        if code is not None and state.is_our_machine(error.urn):
            host = state.get_name(error.urn)
            shortages[host_names.strip_generation(host)] = code[1]
    return shortages


def suggest_size(
    name: str,
    code: str,
    loaded: "settings.Settings",
    commands: Hints,
) -> str:
    """Return a message suggesting another VM size for a host that hit a capacity or quota limit."""
    host = next((host for host in loaded.plan.hosts if host.name == name), None)
    if host is not None:
        setting = f"hostSizes.{name}"
        size = host.size
    elif name == _REGISTRY:
        setting = "registrySize"
        size = loaded.registry.registry_size
    else:
        setting = "jumpSize"
        size = loaded.access.jump_size

    place = loaded.network.location
    if host is not None and host.zone:
        place = f"zone {host.zone} of {place}"
    lack = "quota" if code in _QUOTA_CODES else "capacity"
    problem = f"Azure has no {lack} for {name}, {size} in {place} ({code})."
    again = f"then {commands.make('up')}"

    alternative = sizes.find_alternative(size)
    if alternative is None:
        return (
            f"{problem} Set {setting} to another size, "
            f"or choose another zone or region, {again}"
        )
    command = commands.pulumi(f"config set --path {setting} {alternative}")
    return f"{problem} {alternative} is at least as large. To use it, run: {command}, {again}"
