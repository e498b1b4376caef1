"""Explains a failed or interrupted update: its cause, the next step, and the verdict."""

from azure_swarm import operate
from azure_swarm.operate import terminal
from azure_swarm.operate.azure import shortages
from azure_swarm.operate.display import runners
from azure_swarm.operate.health import deployed
from azure_swarm.operate.releases import rollback_plans
from azure_swarm.operate.stack import pulumi_cli, release_state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.releases import requests


def show(
    stack: Stack,
    runner: runners.Runner,
    report: pulumi_cli.Report,
    request: requests.Request,
) -> None:
    """End a failed update with its cause, the next command, and the stack's health."""
    run = runner.last_run
    if report.started and not (
        report.is_complete or report.is_interrupted or report.errors
    ):
        terminal.log("Pulumi's log is incomplete. This machine's disk may be full.")
    # Without errors, Pulumi has said why it did not start, as after a declined confirmation.
    if run.errors:
        terminal.log(run.describe_failure("update"))
        _suggest_alternatives(stack, report)
        lead = "To continue" if run.is_interrupted else "After fixing the cause"
        retry = _make_retry(stack, request, run.is_interrupted)
        terminal.log(f"{lead}, run '{retry}'.")

    try:
        if not release_state.index_services(stack.whole_export):
            terminal.log("No service is deployed yet.")
            return
        for cluster in stack.list_clusters():
            if release_state.index_services(cluster.export):
                _suggest_rollback(cluster)
    except (operate.ToolError, kit.ResourceError) as error:
        terminal.log(f"The running services could not be read: {error}")
    deployed.show_verdict(stack)


def _make_retry(stack: Stack, request: requests.Request, is_interrupted: bool) -> str:
    """Return the command that repeats a deployment."""
    if promotion := request.promotion:
        # Fixing a failed promotion usually takes a newer release.
        release = promotion.release if is_interrupted else 0
        command = stack.hints.promote(promotion.stack, release)
        option = stack.hints.option("USE_CHECKOUT", True)
        return f"{command} {option}" if request.use_checkout else command
    return request.make_command(stack.hints)


def _suggest_alternatives(stack: Stack, report: pulumi_cli.Report) -> None:
    """Suggest another region, login or VM size, if Azure rejected the current one."""
    if suggestion := shortages.suggest_region(stack.hints, report.errors):
        terminal.log(suggestion)
    if suggestion := shortages.suggest_login(stack.hints, report.errors):
        terminal.log(suggestion)
    for suggestion in shortages.suggest_sizes(stack, report.errors):
        terminal.log(suggestion)


def _suggest_rollback(stack: Stack) -> None:
    """Name the services that the failed update has not reached, and say how to undo it."""
    planner = rollback_plans.Planner(stack)
    existing = release_state.index_services(stack.export)
    if absent := [name for name in planner.record.failed if name not in existing]:
        terminal.log(f"These services have not been created yet: {', '.join(absent)}.")
    goal = "return to the last good release"
    if remounted := planner.list_remounted(planner.record.services):
        terminal.log(
            f"A rollback does not undo the changed mounts of {', '.join(remounted)}. "
            f"Fix or revert the change, and {planner.record.suggest_release(stack.hints)}. "
            f"{rollback_plans.KEEP_MOUNTS}"
        )
        goal = "roll back the other changes now"
    if due := list(filter(planner.can_roll_back, planner.list_deviating())):
        terminal.log(planner.suggest_rollback(goal, due))
