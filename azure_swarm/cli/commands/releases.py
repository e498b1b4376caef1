"""List the releases, with their time, commit and who deployed them."""

import json
from typing import Any

from azure_swarm.operate import messages
from azure_swarm.operate.releases import rollback_plans, swarm_list
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import record


def run(stack: Stack, as_json: bool) -> int:
    """Print the releases, the newest first, and mark the one that the swarm runs."""
    stack.require_swarm()
    planner = rollback_plans.Planner(stack)
    changed = planner.list_deviating()
    left_alone = [name for name in changed if planner.was_left_alone(name)]
    deviating = [name for name in changed if name not in left_alone]
    running = None if deviating else planner.record.find_running()
    if running and not running.services.keys() <= planner.running.keys():
        # A rollback does not recreate a service that was removed or renamed.
        running = None
    listed = planner.record.releases[::-1]
    if as_json:
        rows = [{**_make_row(one), "running": one is running} for one in listed]
        print(json.dumps(rows, indent=2))
        return 0

    applications = _list_own_columns(listed)
    table = []
    for release in listed:
        origin = release.origin
        time = origin.time[:16].replace("T", " ")
        mark = "runs now" if release is running else ""
        titles = {name: own.title for name, own in release.applications.items()}
        commits = [origin.title, *(titles.get(name, "-") for name in applications)]
        table.append([str(release.number), time, *commits, origin.person, mark])
    heads = ["release", "time (UTC)", "commit", *applications, "person", ""]
    print(
        messages.make_table(heads, table) or f"Stack {stack.name} has no release yet."
    )
    for name, hold in sorted(planner.record.holds.items()):
        print(f"Service {name} is rolled back to release {hold.release}.")
    for name in left_alone:
        print(
            f"Service {name} keeps changes of a failed update, which a rollback does not undo."
        )
    if promoted := planner.record.promotion:
        result = (
            "" if promoted.is_complete else "; it, or a later build, did not finish"
        )
        print(
            f"The last promotion was release {promoted.release} of stack {promoted.stack}{result}."
        )
    if listed and deviating:
        print(f"These services differ from their release: {', '.join(deviating)}.")
        goal = "return to the last good release after a failed update"
        if due := list(filter(planner.can_roll_back, deviating)):
            print(planner.suggest_rollback(goal, due))
    return 0


def _make_row(release: record.Release) -> dict[str, Any]:
    applications = {
        name: {"commit": origin.commit, "dirty": origin.dirty}
        for name, origin in release.applications.items()
    }
    return {**swarm_list.make_row(release), "applications": applications}


def _list_own_columns(listed: list[record.Release]) -> list[str]:
    """List the applications to show in columns; none if the project's commit describes them all."""
    names = set()
    differs = False
    for release in listed:
        for name, origin in release.applications.items():
            names.add(name)
            differs |= origin.title != release.origin.title
    return sorted(names) if differs else []
