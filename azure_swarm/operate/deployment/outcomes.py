"""Tells the user which release an update has made, or what serves after its failure."""

from azure_swarm import defaults, operate
from azure_swarm.operate import messages, settings_files, terminal
from azure_swarm.operate.deployment import releases, rollback_plans, surveys, swarm_list
from azure_swarm.operate.hosts import data_guard
from azure_swarm.operate.stack import pulumi_cli, release_state, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.releases import record


def show_upgrade_hints(stack: Stack) -> None:
    """Mention older defaults, and an older client's rollback or promotion, which may end."""
    has_setting = settings_files.runs_our_program(stack.project.folder)
    if has_setting and stack.defaults.version < defaults.LATEST:
        command = stack.hints.configure(defaults.SETTING, str(defaults.LATEST))
        terminal.log(
            f"For safer defaults, such as undoing failed updates, run: {command}"
        )

    source = release_state.find_old_promotion(stack.public.whole_export)
    if has_setting and source and not stack.settings["imagesFrom"]:
        terminal.log(
            f"An older azure-swarm promoted the images of stack {source} to {stack.name}, "
            "but your settings do not record that, so 'up' builds this checkout. "
            f"To run promoted images, use '{stack.hints.promote(source)}' instead."
        )

    for cluster in stack.public.list_clusters():
        if number := release_state.find_old_rollback(cluster.export):
            terminal.log(
                f"An older azure-swarm rolled stack {stack.name} back to release {number}. "
                "An 'up' deploys this checkout, so revert the bad change first."
            )


def show_allowed_losses(stack: Stack) -> None:
    """Remind the user of `allowDataLoss` entries, which later updates do not guard either."""
    if allowed := data_guard.list_configured(stack):
        command = stack.hints.pulumi("config rm allowDataLoss")
        terminal.log(
            f"allowDataLoss still lists {', '.join(allowed)}, so later updates may lose that "
            f"data too. Unless it is disposable, run '{command}'."
        )


def has_updated_services(report: pulumi_cli.Report) -> bool:
    """True if an update has changed a service that existed before."""
    return any(one.verb == "updated" and _is_service(one.urn) for one in report.changes)


def show_releases(stack: Stack, report: pulumi_cli.Report) -> None:
    """Complete the record after a successful update, copy it to the swarm, and show it."""
    if not any(_is_service(change.urn) for change in report.changes):
        return
    for cluster in stack.list_clusters():
        try:
            if cluster.outputs.get("stacks"):
                _show_release(cluster)
        except (operate.ToolError, kit.ResourceError) as error:
            terminal.log(
                f"The update succeeded, but its release could not be read: {error}"
            )


def _show_release(stack: Stack) -> None:
    survey = surveys.take(stack)
    stored = releases.read(stack, survey)
    releases.store(stack, stored)
    if stored.releases:
        swarm_list.write(stack, stored, survey.list_idle())
    if release := stored.find_running():
        print(f"Release {release.number}, commit {release.origin.title}.")


def show_failure(stack: Stack, report: pulumi_cli.Report) -> None:
    """End a failed release with its cause, and with the versions that the swarm runs."""
    causes = [
        one
        for one in report.errors
        if ":ComposeStack$" in one.urn or _is_service(one.urn)
    ]
    if not causes:
        return
    terminal.log("\nThe update failed.")
    first_errors = {cause.urn: cause.lines for cause in reversed(causes) if cause.lines}
    for urn, (cause, *details) in first_errors.items():
        terminal.log(
            f"  {cause}" if _is_service(urn) else f"  {state.get_name(urn)}: {cause}"
        )
        # The provider ends with a sentence on whether it has restored the service.
        if details and details[-1].startswith("Service '"):
            terminal.log(f"  {details[-1]}")
    try:
        for cluster in stack.list_clusters():
            if release_state.index_services(cluster.export):
                _show_serving(cluster)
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
            f"Fix or revert the change, and run '{stack.hints.make('up')}'. "
            f"{rollback_plans.KEEP_MOUNTS}"
        )
        deviating = list(filter(planner.can_roll_back, deviating))
        goal = "roll back the other changes now"
    if planner.record.services.keys() & set(deviating):
        terminal.log(f"To {goal}, run '{stack.hints.make('rollback')}'.")


def _is_service(urn: str) -> bool:
    return f"{release_state.SERVICE}::" in urn
