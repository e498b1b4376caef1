"""Explains a failed or interrupted update: its cause, the serving versions, and the next step."""

from azure_swarm import operate
from azure_swarm.operate import messages, terminal
from azure_swarm.operate.azure import shortages
from azure_swarm.operate.deployment import outcomes
from azure_swarm.operate.display import runners
from azure_swarm.operate.releases import rollback_plans
from azure_swarm.operate.stack import pulumi_cli, release_state, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.releases import record, requests


def show(
    stack: Stack,
    runner: runners.Runner,
    report: pulumi_cli.Report,
    request: requests.Request,
) -> None:
    """End a failed update with its cause, the running versions, and the next command."""
    if isinstance(runner, runners.Verbose):
        _suggest_alternatives(stack, report)
        _show_failed_services(stack, report)
    else:
        terminal.log(runner.describe_failure("update"))
        _suggest_alternatives(stack, report)
        _show_running(stack)
        _suggest_retry(stack, request, runner)


def _suggest_retry(
    stack: Stack, request: requests.Request, runner: runners.Summary
) -> None:
    retry = _make_retry(stack, request, runner)
    full_update = f"'{stack.hints.make('up')}'"
    if runner.is_interrupted:
        terminal.log(f"To continue, run '{retry}'.")
    elif request.application and any(full_update in error for error in runner.errors):
        terminal.log(f"To deploy all applications, run {full_update}.")
    else:
        terminal.log(f"After fixing the cause, run '{retry}'.")


def _make_retry(
    stack: Stack, request: requests.Request, runner: runners.Summary
) -> str:
    """Return the command that repeats a deployment."""
    if promotion := request.promotion:
        # Fixing a failed promotion usually takes a newer release.
        release = promotion.release if runner.is_interrupted else 0
        return stack.hints.promote(promotion.stack, release)
    options: dict[str, str | bool] = {
        "APPLICATION": request.application,
        "KEEP_IMAGES": request.keep_images,
        "PULL": request.pull,
        "BUILD": request.build,
    }
    given = {name: value for name, value in options.items() if value}
    return stack.hints.make("up", **given).replace(" --application ", " ")


def _suggest_alternatives(stack: Stack, report: pulumi_cli.Report) -> None:
    """Suggest another region, login or VM size, if Azure rejected the current one."""
    if suggestion := shortages.suggest_region(stack.hints, report.errors):
        terminal.log(suggestion)
    if suggestion := shortages.suggest_login(stack.hints, report.errors):
        terminal.log(suggestion)
    for suggestion in shortages.suggest_sizes(stack, report.errors):
        terminal.log(suggestion)


def _show_failed_services(stack: Stack, report: pulumi_cli.Report) -> None:
    """Repeat the errors of a failed release briefly, after Pulumi's own output."""
    causes = [
        one
        for one in report.errors
        if ":ComposeStack$" in one.urn or outcomes.is_service(one.urn)
    ]
    if not causes:
        return
    terminal.log("\nThe update failed.")
    first_errors = {cause.urn: cause.lines for cause in reversed(causes) if cause.lines}
    for urn, (cause, *details) in first_errors.items():
        terminal.log(
            f"  {cause}"
            if outcomes.is_service(urn)
            else f"  {state.get_name(urn)}: {cause}"
        )
        # The provider ends with a sentence on whether it has restored the service.
        if details and details[-1].startswith("Service '"):
            terminal.log(f"  {details[-1]}")
    _show_running(stack)


def _show_running(stack: Stack) -> None:
    try:
        for cluster in stack.list_clusters():
            if release_state.index_services(cluster.export):
                _show_serving(cluster)
            else:
                terminal.log("No service is deployed yet.")
    except (operate.ToolError, kit.ResourceError) as error:
        terminal.log(f"The running services could not be read: {error}")


def _show_serving(stack: Stack) -> None:
    planner = rollback_plans.Planner(stack)
    deviating = planner.list_deviating()
    terminal.log("Serving now:")
    for name in sorted(planner.running.keys() - set(planner.survey.list_one_off())):
        number = planner.record.get_current(record.get_application(name))
        tasks = messages.count(len(planner.survey.list_running(name)), "running task")
        version = (
            "changed by a failed update" if name in deviating else f"release {number}"
        )
        terminal.log(f"  {name}: {version}, {tasks}")
    goal = "return to the last good release"
    if remounted := planner.list_remounted(planner.record.services):
        terminal.log(
            f"A rollback does not undo the changed mounts of {', '.join(remounted)}. "
            "Fix or revert the change, and run "
            f"'{planner.record.suggest_deployment(stack.hints)}'. "
            f"{rollback_plans.KEEP_MOUNTS}"
        )
        goal = "roll back the other changes now"
    if due := list(filter(planner.can_roll_back, deviating)):
        terminal.log(planner.suggest_rollback(goal, due))
