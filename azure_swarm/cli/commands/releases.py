"""List the releases, with their time, commit and who deployed them."""

import json
from typing import Any

from azure_swarm.operate import messages, terminal
from azure_swarm.operate.health import inspection, verdicts
from azure_swarm.operate.releases import records, rollback_plans, swarm_list
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import record


def run(stack: Stack, as_json: bool) -> int:
    """Print the releases, the newest first, and mark the one that the swarm runs.

    The record is in the state, so this also works during an outage.
    """
    observation = inspection.observe_health(stack)
    swarm = observation.swarm
    planner = rollback_plans.Planner(stack, swarm.survey) if swarm else None
    stored = planner.record if planner else records.read_offline(stack)
    modified = observation.releases.modified
    left_alone = list(filter(planner.was_left_alone, modified)) if planner else []
    deviating = [name for name in modified if name not in left_alone]
    current = None if deviating else stored.find_running()
    listed = stored.releases[::-1]
    if as_json:
        rows = [
            {**_make_row(one), "running": one is current if swarm else None}
            for one in listed
        ]
        print(json.dumps(rows, indent=2))
        return 0

    label = "runs now" if swarm else "last deployed"
    applications = _list_own_columns(listed)
    table = []
    for release in listed:
        origin = release.origin
        time = origin.time[:16].replace("T", " ")
        mark = label if release is current else ""
        titles = {name: own.title for name, own in release.applications.items()}
        commits = [origin.title, *(titles.get(name, "-") for name in applications)]
        table.append([str(release.number), time, *commits, origin.person, mark])
    heads = ["release", "time (UTC)", "commit", *applications, "person", ""]
    print(
        messages.make_table(heads, table) or f"Stack {stack.name} has no release yet."
    )
    _show_commits(stored)
    for name, hold in sorted(stored.holds.items()):
        print(f"Service {name} is rolled back to release {hold.release}.")
    for name in left_alone:
        print(
            f"Service {name} keeps changes of a failed update, which a rollback does not undo."
        )
    if (promoted := stored.promotion) and promoted.release:
        result = (
            "" if promoted.is_complete else "; it, or a later build, did not finish"
        )
        print(
            f"The last promotion was release {promoted.release} of stack {promoted.stack}{result}."
        )
    if listed and planner and not observation.is_updating:
        goal = "return to the last good release after a failed update"
        if due := list(filter(planner.can_roll_back, deviating)):
            print(planner.suggest_rollback(goal, due))
    terminal.say(f"\n{verdicts.make(observation).make_line()}")
    return 0


def _show_commits(stored: record.Record) -> None:
    """Print the commits from which a repair releases no new code."""
    released = stored.releases[-1].origin.commit if stored.releases else ""
    # A change of hosts or settings is no release, so it may come from a later commit.
    deployed = released if stored.released_alone else stored.checkout or released
    complete = released if stored.released_alone else stored.complete_checkout
    if deployed:
        print(f"The deployed commit is {deployed[:10]}.")
    if complete not in ("", deployed):
        print(
            "Its update failed or kept the images, so it may have unreleased code. "
            f"The last complete commit is {complete[:10]}."
        )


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
