"""Checks a stack before `pulumi up`, and retries an update that an outdated state made fail."""

import dataclasses
from collections.abc import Collection, Sequence

from azure_swarm import operate
from azure_swarm.operate import messages, terminal
from azure_swarm.operate.azure import dns_zone
from azure_swarm.operate.deployment import repairs, runs
from azure_swarm.operate.display import runners
from azure_swarm.operate.hosts import power
from azure_swarm.operate.releases import records
from azure_swarm.operate.stack import moves, pulumi_cli, state, takeover
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import requests

# Part of azure-native's error message for a resource that already exists.
_EXISTS = "cannot create already existing resource"


def check_prerequisites(stack: Stack) -> None:
    """Raise a `ToolError` if the DNS zone is unusable, or if required hosts are stopped."""
    if stack.cloud.is_real:
        dns_zone.require_usable(stack)
    for stopped in map(power.find_stopped, stack.public.list_clusters()):
        if stopped.blocks:
            raise operate.ToolError(f"{stopped.advice}.")
        if stopped.names:
            # Only warn: Azure may have no capacity to start these hosts, and an update
            # can then replace them.
            terminal.log(f"{stopped.advice}.")


def prepare_state(stack: Stack) -> int:
    """Repair and migrate the state before an update, and return an exit code."""
    protected = state.list_protected_machines(stack.public.whole_export)
    if code := repairs.resolve_interruption(stack):
        return code
    records.import_missing(stack)
    # Pulumi would refuse to replace a protected VM. The swarm provider rejects the
    # replacement instead if it would lose a service's data.
    for urn in protected:
        if code := stack.run("state", "unprotect", urn, "--yes"):
            return code
    return 0


def run(
    stack: Stack,
    runner: runners.Runner,
    targets: Sequence[str] = (),
    *,
    ask: bool = False,
) -> pulumi_cli.Report:
    """Run `pulumi up`, and retry after failures that repairing the state can fix.

    The state may be missing resources that exist, or may list built images that do not
    exist on this machine.
    """
    adopted: set[str] = set()
    rebuilt: set[str] = set()
    changes: list[pulumi_cli.Change] = []
    while True:
        options = [] if ask else runs.choose_unattended_options(stack)
        if requests.read().application and not ask:
            # Only the preview shows a change of the objects that other applications use.
            options = ["--yes"]
        report = runner.update([*options, *targets])
        changes += report.changes

        lost = repairs.list_lost_builds(report.errors) - rebuilt
        existing = {error.urn for error in report.errors if _EXISTS in error.message}
        existing -= adopted
        if lost:
            rebuilt |= lost
            code = _forget_builds(stack, lost)
        elif report.code and existing:
            adopted |= existing
            code = _adopt(stack, existing, report)
        else:
            return dataclasses.replace(report, changes=changes)
        if code:
            return pulumi_cli.Report(code, changes=changes)


def _forget_builds(stack: Stack, lost: Collection[str]) -> int:
    """Remove builds from the state, so that the next update repeats them."""
    terminal.log(
        f"This machine is missing {messages.count(len(lost), 'image')} "
        "that the state lists as built. Building again."
    )
    return repairs.refresh(stack, sorted(lost))


def _adopt(stack: Stack, existing: Collection[str], report: pulumi_cli.Report) -> int:
    """Add resources that already exist on Azure to the state, and return an exit code."""
    export = stack.whole_export
    subscription = stack.cloud.find_subscription(stack.name)
    changed = {change.urn for change in report.changes}
    try:
        plan = stack.pulumi.read_plan()
        changed |= moves.list_leftovers(export, plan)
        pending = takeover.add_existing(export, plan, sorted(existing), subscription)
        dns_zone.refuse_foreign(pending, subscription, stack.cloud)
    except operate.ToolError:
        stack.replace_state(export, takeover.forget(export, changed))
        raise

    terminal.log(
        "The state is older than the environment. "
        f"Adding {messages.count(len(existing), 'missing resource')} to the state."
    )
    marked = takeover.mark_unconfirmed(pending, subscription)
    stack.replace_state(export, marked)
    return repairs.confirm_marked(stack, marked)
