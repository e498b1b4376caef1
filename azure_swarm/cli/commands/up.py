"""Create or update the stack, and show its status."""

import dataclasses
import time
from collections.abc import Sequence

from azure_swarm import operate
from azure_swarm.cli import declarations
from azure_swarm.cli.commands import rotate_keys, ssh_config
from azure_swarm.operate import messages, terminal
from azure_swarm.operate.access import openssh
from azure_swarm.operate.azure import dns_zone, operator_role, shortages
from azure_swarm.operate.branches import logins
from azure_swarm.operate.deployment import (
    image_options,
    outcomes,
    releases,
    repairs,
    runs,
)
from azure_swarm.operate.health import deployed, status
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stack import pulumi_cli, state, takeover
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import requests

COMMAND = declarations.COMMANDS["up"]

_ANSWER_SECONDS = 60.0
# Part of azure-native's error message for a resource that already exists.
_EXISTS = "cannot create already existing resource"


def run(
    stack: Stack,
    *,
    ask: bool = True,
    keep_images: bool = False,
    pull: bool = False,
    build: bool = False,
    application: str = "",
    as_json: bool = False,
    verbose: bool = False,
) -> int:
    """Deploy the current checkout to the stack.

    On Azure, Pulumi asks for confirmation unless `ask` is false.
    """
    request = image_options.make_request(stack, keep_images, pull, build)
    return deploy(stack, request, ask=ask)


def deploy(stack: Stack, request: requests.Request, *, ask: bool) -> int:
    """Run the program, wait until the URLs respond, and show the result."""
    started = time.monotonic()
    if stack.cloud.is_real and (advice := operator_role.find_advice(stack)):
        terminal.log(advice)
    if code := runs.select_stack(stack):
        return code

    export = stack.public.whole_export
    outcomes.show_upgrade_hints(stack)
    _require_running_hosts_and_dns(stack)
    if code := _prepare_state(stack):
        return code

    with request.publish():
        report = _update(stack, ask=ask and stack.cloud.is_real)
    if report.code != 0:
        _explain_failure(stack, report)
        return report.code

    # Decrypting the state takes a second. The steps below rarely need its secrets
    # unless resources changed or an SSH config is installed.
    needs_keys = report.changes or openssh.list_installed(stack)
    (stack if needs_keys else stack.public).reload()
    rotate_keys.resume(stack)
    logins.renew(stack, report.changes)
    ssh_config.update(stack)
    outcomes.show_releases(stack, report)
    outcomes.show_allowed_losses(stack)
    print(f"{status.make_changes(report.changes)}\n")
    code = deployed.wait_and_show(stack, _ANSWER_SECONDS)
    if code:
        print(f"\n'{stack.hints.make('doctor')}' looks for the cause.")
    if code and outcomes.has_updated_services(report):
        print(f"'{stack.hints.make('rollback')}' returns to the previous release.")
    if state.read_swarm(export).services and _has_added_hosts(report.changes):
        print(
            "\nSwarm moves no running task to a new host: "
            f"'{stack.hints.make('status')}' says whether a restart would spread them."
        )
    print(f"\nTook {time.monotonic() - started:.0f} s.")
    return code


def _require_running_hosts_and_dns(stack: Stack) -> None:
    if stack.cloud.is_real:
        dns_zone.require_usable(stack)
    for stopped in map(power.find_stopped, stack.public.list_clusters()):
        if stopped.blocks:
            raise operate.ToolError(f"{stopped.advice}.")
        if stopped.names:
            # Only warn: Azure may have no capacity to start these hosts, and an update
            # can then replace them.
            terminal.log(f"{stopped.advice}.")


def _prepare_state(stack: Stack) -> int:
    """Repair and migrate the state before an update, and return an exit code."""
    protected = state.list_protected_machines(stack.public.whole_export)
    if code := repairs.resolve_interruption(stack):
        return code
    releases.import_missing(stack)
    # Pulumi would refuse to replace a protected VM. The swarm provider rejects the
    # replacement instead if it would lose a service's data.
    for urn in protected:
        if code := stack.run("state", "unprotect", urn, "--yes"):
            return code
    return 0


def _explain_failure(stack: Stack, report: pulumi_cli.Report) -> None:
    if suggestion := shortages.suggest_region(stack.hints, report.errors):
        terminal.log(suggestion)
    if suggestion := shortages.suggest_login(stack.hints, report.errors):
        terminal.log(suggestion)
    for suggestion in shortages.suggest_sizes(stack, report.errors):
        terminal.log(suggestion)
    outcomes.show_failure(stack, report)


def _has_added_hosts(changes: Sequence[pulumi_cli.Change]) -> bool:
    """Return whether an update created more swarm nodes than it deleted."""
    verbs = [change.verb for change in changes if ":SwarmNode::" in change.urn]
    return verbs.count("created") > verbs.count("deleted")


def _update(stack: Stack, *, ask: bool = False) -> pulumi_cli.Report:
    """Run `pulumi up`, and retry after failures that repairing the state can fix.

    The state may be missing resources that exist, or may list built images that do not
    exist on this machine.
    """
    adopted: set[str] = set()
    rebuilt: set[str] = set()
    changes: list[pulumi_cli.Change] = []
    while True:
        options = [] if ask else runs.choose_unattended_options(stack)
        report = stack.run_with_report("up", "--continue-on-error", *options)
        changes += report.changes

        if lost := repairs.list_lost_builds(report.errors) - rebuilt:
            rebuilt |= lost
            terminal.log(
                f"This machine lacks {messages.count(len(lost), 'image')} "
                "that the state has as built: building again."
            )
            if code := repairs.refresh(stack, sorted(lost)):
                return pulumi_cli.Report(code)
            continue

        existing = {error.urn for error in report.errors if _EXISTS in error.message}
        existing -= adopted
        if report.code == 0 or not existing:
            return dataclasses.replace(report, changes=changes)
        adopted |= existing

        export = stack.whole_export
        subscription = stack.cloud.find_subscription(stack.name)
        try:
            plan = stack.pulumi.read_plan()
            pending = takeover.add_existing(
                export,
                plan,
                sorted(existing),
                subscription,
            )
            dns_zone.refuse_foreign(pending, subscription, stack.cloud)
        except operate.ToolError:
            changed = {change.urn for change in report.changes}
            stack.replace_state(export, takeover.forget(export, changed))
            raise

        terminal.log(
            "The state is older than the environment, "
            f"and lacks {messages.count(len(existing), 'resource')}: adding."
        )
        marked = takeover.mark_unconfirmed(pending, subscription)
        if code := repairs.confirm_marked(stack, export, marked):
            return pulumi_cli.Report(code)
