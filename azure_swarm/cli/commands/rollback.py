"""Run the images that ran before the present ones.

Examples:
    azure-swarm rollback -s prod --cloud azure
"""

import json
from collections.abc import Collection, Mapping
from typing import Any

from azure_swarm import operate
from azure_swarm.cli.commands import PLAN, Command, Subject, promote
from azure_swarm.engine_api import Service
from azure_swarm.operate.deployment import promotion
from azure_swarm.operate.stacks import Stack

COMMAND = Command(
    Subject.DEPLOY,
    options=[PLAN],
    announces_stack=True,
    needs_settings=True,
    deploys=True,
    needs_docker=True,
)


def run(stack: Stack, as_json: bool) -> int:
    """Plan to run the images of an earlier update, and apply that plan."""
    # Pulumi's history names settings with their project.
    prefix = f"{stack.project.name}:"
    digests_key = prefix + promotion.DIGESTS
    history = promotion.read_updates(stack)
    updates = [update for update in history if update["result"] == "succeeded"]
    present = promotion.read_recorded(stack)

    # Go back to the update before the first one with the present digests, so that a
    # second rollback goes back further.
    earlier = None
    for update in reversed(updates):
        recorded = _read_digests(update, digests_key)
        if not recorded:
            continue
        if recorded == present:
            break
        earlier = update
    if earlier is None:
        raise operate.ToolError(
            f"Stack {stack.name} has run no earlier images "
            f"that '{stack.hints.program} promote' has recorded."
        )

    # Services may have come and gone since then.
    known = {**present, **_read_digests(earlier, digests_key)}
    built = promotion.list_built(stack)
    digests = {service: known[service] for service in known if service in built}

    staying = "secrets, compose files and settings"
    if volumes := _list_volumes(stack, digests):
        staying = f"the data in {' and '.join(volumes)}, {staying}"
    remark = f"Only images go back: {staying} stay as they are"

    before = earlier["config"]
    after = updates[0]["config"]
    changed = [
        key.removeprefix(prefix)
        for key in sorted({*before, *after} - {digests_key})
        if before.get(key) != after.get(key)
    ]
    if changed:
        remark += f". Settings that have changed since then: {', '.join(changed)}"

    times = dict.fromkeys(digests, earlier["endTime"])
    plan = promotion.Plan(digests, times, remark=remark)
    return promote.apply(stack, plan, as_json)


def _read_digests(update: Mapping[str, Any], key: str) -> dict[str, str]:
    """Return the digests in the settings of an update."""
    setting = update["config"].get(key, {})
    return dict(json.loads(setting.get("value", "{}")))


def _list_volumes(stack: Stack, services: Collection[str]) -> list[str]:
    """List the names of the volumes that these services mount."""
    volumes = set()
    for name, spec in stack.public.swarm.services.items():
        if name in services:
            volumes |= {mount["Source"] for mount in Service(spec).volumes}
    return sorted(volumes)
