"""Roll back to an earlier release, without rebuilding images."""

import dataclasses
import json

from azure_swarm import operate
from azure_swarm.engine_api import routing
from azure_swarm.operate import terminal
from azure_swarm.operate.deployment import outcomes, repairs, runs
from azure_swarm.operate.display import transcript
from azure_swarm.operate.health import deployed
from azure_swarm.operate.releases import (
    history,
    image_plans,
    records,
    rollback_mounts,
    rollback_passwords,
    rollback_plans,
    rollbacks,
    swarm_list,
)
from azure_swarm.operate.stack import release_state
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import holds, record, versions


def run(
    stack: Stack,
    as_json: bool,
    release: str = "",
    application: str = "",
    service: str = "",
    lift: bool = False,
) -> int:
    """Show the rollback plan and apply it after confirmation.

    With `as_json`, only print the plan.
    """
    if lift and (release or as_json):
        option = stack.hints.option
        raise operate.ToolError(
            f"{option('LIFT', True)} can only be combined with {option('APPLICATION')} "
            f"and {option('SERVICE')}."
        )
    stack.require_swarm()
    seen = stack.whole_export
    planner = rollback_plans.Planner(stack)
    named = planner.find_services(service, application)
    if lift:
        return _lift(stack, planner, application, named)

    plan = planner.plan(release, application, named)
    rollback = rollbacks.Rollback(stack, plan)
    rollback.require_images()
    summary = _summarize(stack, plan)
    running = image_plans.list_digests(planner.survey.images)
    if as_json:
        steps = [("update", planner.entries[name]["urn"]) for name in plan.steps]
        number = max(target.number for target in plan.targets.values())
        print(
            json.dumps(
                {"release": number, **summary.make_report(running, steps)}, indent=2
            )
        )
        return 0

    if plan.steps:
        rollback.refuse_data_loss()
        rollback_mounts.check(stack, plan, named)
        rollback_passwords.check(stack, plan)
        changed = {name: summary.digests[name] for name in plan.steps}
        table = dataclasses.replace(summary, digests=changed).make_table(running)
        terminal.say(f"Rolling back to {plan.title}:\n{table}")
        if not stack.cloud.confirm(f"Change stack {stack.name}?"):
            return 1
    if code := runs.prepare_stack(stack):
        return code
    stack.require_unchanged(seen)
    if code := repairs.resolve_interruption(stack):
        return code

    # The repair may have marked services since the planner read the record.
    planner.record.tried_newer = release_state.read_record(stack.export).tried_newer
    planner.apply_to_record(plan)
    rollback.write_state(planner.record)
    swarm_list.write(stack, planner.record, planner.survey.list_one_off())
    with transcript.show_progress() as progress:
        errors = rollback.update_services(progress)
        progress.finish(rollback.refresh(errors, progress))
    causes = [*errors.values(), *progress.errors]
    if causes or plan.blocked:
        _show_failure(plan, causes, planner.record.suggest_release(stack.hints))
        deployed.show_verdict(stack)
        return 1
    terminal.say(_describe_result(stack, plan, planner.record))
    return outcomes.conclude(stack, "rollback")


def _summarize(stack: Stack, plan: rollback_plans.Plan) -> image_plans.Plan:
    """Summarize a rollback: each service's resulting image, and what else is or is not restored."""
    images = {}
    times = {}
    for application, release in plan.targets.items():
        for name, version in record.select(release.services, application).items():
            if name in plan.steps or name not in plan.left:
                images[name] = version.image
                times[name] = release.origin.time

    remarks = [
        f"Also restored for {name}: {', '.join(step.parts)}."
        for name, step in plan.steps.items()
        if step.parts
    ]
    remarks += [
        "Data, mounts and secret values are not rolled back.",
        *plan.left.values(),
        *_describe_routes(stack, plan),
    ]
    oldest = min(plan.targets.values(), key=lambda release: release.number)
    if not all(version.hashes for version in oldest.services.values()):
        remarks.append("Only the images of this release are recorded.")
    if changed := history.list_changed_settings(stack, oldest.origin):
        remarks.append(f"Settings that have changed since then: {', '.join(changed)}.")
    return image_plans.Plan(image_plans.list_digests(images), times, "\n".join(remarks))


def _describe_routes(stack: Stack, plan: rollback_plans.Plan) -> list[str]:
    """Announce the downtime of a restored backend port, and warn of a port that is unknown."""
    routed = {site["service"] for site in stack.outputs.get("sites", ())}
    lines = []
    for name, step in plan.steps.items():
        target = step.release.services[name]
        ports = routing.list_numbers(target.backend_ports)
        is_reached = ports & routing.list_numbers(step.running.backend_ports)
        if versions.BACKEND_PORT in step.parts:
            lines.append(f"The site of {name} is down while its port changes.")
        elif versions.BACKEND_PORT in target.list_changes(step.running):
            lines.append(
                f"The site of {name} keeps its port, because a secret value sets that port."
            )
        elif name in routed and not is_reached:
            lines.append(
                f"Warning: release {step.release.number} has no record of the backend port "
                f"of {name} for its current routes. If that port has changed, the site "
                "responds with 502 until you restore it in the compose file and run "
                f"'{stack.hints.up(USE_CHECKOUT=records.is_promoted(stack))}'."
            )
    if routed & plan.steps.keys():
        lines.append("Sites keep their current host names, paths and access control.")
    return lines


def _show_failure(plan: rollback_plans.Plan, errors: list[str], way: str) -> None:
    lines = [f"The rollback to {plan.title} is incomplete."]
    lines += [*errors, *(plan.left[name] for name in plan.blocked)]
    if errors:
        lines.append("Fix the cause and repeat the rollback, or name another release.")
    else:
        lines.append(f"Revert the change and {way}.")
    terminal.log("\n".join(lines))


def _describe_result(
    stack: Stack, plan: rollback_plans.Plan, stored: record.Record
) -> str:
    if any(
        stored.holds[name].is_retriable
        for name in plan.steps.keys() & stored.holds.keys()
    ):
        retry = stored.suggest_deployment(stack.hints)
        return f"To retry the failed update, run '{retry}'."
    if plan.steps:
        return "Each service stays rolled back until its source changes."
    result = (
        f"Stack {stack.name} ({', '.join(plan.targets)}) runs {plan.title} already. "
        f"To go further back, name a release from '{stack.hints.make('releases')}'."
    )
    return "\n".join([result, *plan.left.values()])


def _lift(
    stack: Stack,
    planner: rollback_plans.Planner,
    application: str,
    named: list[str],
) -> int:
    """Remove the holds that pin services to the release that they were rolled back to.

    The services do not change until the next `up`.
    """
    stored = planner.record
    applications = planner.list_applications(application)
    chosen = [
        one for one in stored.holds if record.get_application(one) in applications
    ]
    lifted = holds.list_lifted(stored, named or chosen)
    if not lifted:
        print("There is no rollback to lift.")
        return 0
    if not stack.cloud.confirm(f"Lift the rollback of {', '.join(lifted)}?"):
        return 1

    for name in lifted:
        del stored.holds[name]
    records.store(stack, stored)
    terminal.say(
        f"Lifted the rollback of {', '.join(lifted)}. The next "
        f"'{stored.suggest_deployment(stack.hints)}' deploys your checkout or promotion, "
        "including the changes that were rolled back."
    )
    return 0
