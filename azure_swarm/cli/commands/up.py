"""Create or update the stack, and show what runs."""

import dataclasses
import time
from collections.abc import Sequence

from azure_swarm import operate
from azure_swarm.cli.commands import Command, ssh_config
from azure_swarm.hints import Hints
from azure_swarm.operate import messages, terminal
from azure_swarm.operate.azure import azure_requests, dns_zone, operator_role, shortages
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.deployment import repairs, runs
from azure_swarm.operate.health import deployed, status
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stack import pulumi_cli, state, takeover

COMMAND = Command(
    announces_stack=True,
    needs_settings=True,
    deploys=True,
    needs_full_setup=True,
)

_ANSWER_SECONDS = 60.0
# azure-native's words.
_EXISTS = "cannot create already existing resource"


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud, *, ask: bool = True) -> int:
    """Deploy the program, wait until the addresses answer, and show the result.

    On Azure, Pulumi asks first. Pass `ask=False` if the user has agreed to a preview.
    """
    started = time.monotonic()
    if cloud is Cloud.AZURE:
        advice = operator_role.find_advice(pulumi.stack)
        if advice:
            terminal.log(advice)
    if code := runs.select_stack(pulumi, cloud):
        return code

    make = Hints(pulumi.stack, cloud)
    export = pulumi.read("stack", "export")
    if cloud is Cloud.AZURE:
        dns_zone.require_usable(pulumi.stack, export)
    stopped = power.find_stopped(export, make)
    if stopped.blocks:
        raise operate.ToolError(f"{stopped.advice}.")
    if stopped.names:
        # Azure may have no capacity to start them, and then an update can replace them.
        terminal.log(f"{stopped.advice}.")

    if code := repairs.resolve_interruption(pulumi, cloud, export):
        return code
    # Pulumi would refuse to replace a protected machine. If its services would lose
    # something, the swarm provider refuses instead.
    for urn in state.list_protected_machines(export):
        if code := pulumi.run("state", "unprotect", urn, "--yes"):
            return code

    report = _update(pulumi, cloud, ask=ask and cloud is Cloud.AZURE)
    if report.code != 0:
        for suggestion in shortages.suggest_sizes(report.errors, make):
            terminal.log(suggestion)
        return report.code

    ssh_config.update(pulumi)
    print(f"{status.make_changes(report.changes)}\n")
    code = deployed.wait_and_show(pulumi, cloud, _ANSWER_SECONDS)
    if code:
        print(f"\n'{make.make('doctor')}' looks for the cause.")
    if state.read_swarm(export).services and _has_added_hosts(report.changes):
        print(
            "\nSwarm moves no running task to a new host: "
            f"'{make.make('status')}' says whether a restart would spread them."
        )
    print(f"\nTook {time.monotonic() - started:.0f} s.")
    return code


def _has_added_hosts(changes: Sequence[pulumi_cli.Change]) -> bool:
    """True if the swarm has more nodes than before."""
    verbs = [change.verb for change in changes if ":SwarmNode::" in change.urn]
    return verbs.count("created") > verbs.count("deleted")


def _update(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    *,
    ask: bool = False,
) -> pulumi_cli.Report:
    """Run `pulumi up`, and repeat it if the state can be mended.

    The state may lack resources that exist, or have built images that do not.
    """
    adopted: set[str] = set()
    rebuilt: set[str] = set()
    changes: list[pulumi_cli.Change] = []
    while True:
        options = [] if ask else runs.choose_unattended_options(pulumi)
        report = pulumi.run_with_report("up", "--continue-on-error", *options)
        changes += report.changes

        if lost := repairs.list_lost_builds(report.errors) - rebuilt:
            rebuilt |= lost
            terminal.log(
                f"This machine lacks {messages.count(len(lost), 'image')} "
                "that the state has as built: building again."
            )
            if code := repairs.refresh(pulumi, sorted(lost)):
                return pulumi_cli.Report(code)
            continue

        existing = {error.urn for error in report.errors if _EXISTS in error.message}
        existing -= adopted
        if report.code == 0 or not existing:
            return dataclasses.replace(report, changes=changes)
        adopted |= existing

        export = pulumi.read("stack", "export", "--show-secrets")
        subscription = azure_requests.find_subscription(pulumi.stack, cloud)
        try:
            plan = pulumi.read_plan()
            pending = takeover.add_existing(
                export,
                plan,
                sorted(existing),
                subscription,
            )
            dns_zone.refuse_foreign(pending, subscription, cloud)
        except operate.ToolError:
            changed = {change.urn for change in report.changes}
            repairs.replace_state(pulumi, export, takeover.forget(export, changed))
            raise

        terminal.log(
            "The state is older than the environment, "
            f"and lacks {messages.count(len(existing), 'resource')}: adding."
        )
        marked = takeover.mark_unconfirmed(pending, subscription)
        if code := repairs.confirm_marked(pulumi, export, marked):
            return pulumi_cli.Report(code)
