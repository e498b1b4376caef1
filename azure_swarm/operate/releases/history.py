"""Reads Pulumi's history of updates."""

import itertools
import json
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm.operate.stack import pulumi_cli, takeover
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import origins

DIGESTS = "imageDigests"


def read_updates(stack: Stack) -> Iterator[dict[str, Any]]:
    """Yield the updates of a stack with their settings, the newest first."""
    runs = pulumi_cli.read_history(stack.pulumi)
    return (run for run in runs if run["kind"] == "update")


def list_successes(stack: Stack) -> list[dict[str, Any]]:
    """List the updates that succeeded, the newest first."""
    return [update for update in read_updates(stack) if update["result"] == "succeeded"]


def has_failed(stack: Stack) -> bool:
    """True if the last `up` has failed, or was killed."""
    last = next(read_updates(stack), {})
    is_interrupted = takeover.was_interrupted(stack.public.whole_export)
    return is_interrupted or last.get("result") == "failed"


def has_plain_failure(stack: Stack) -> bool:
    """True if a plain `pulumi up` has failed since the last successful update."""
    failed = itertools.takewhile(
        lambda update: update["result"] != "succeeded", read_updates(stack)
    )
    facts = [update.get("environment") or {} for update in failed]
    return any(one.get("exec.agent") != pulumi_cli.AGENT for one in facts)


def list_changed_settings(stack: Stack, origin: origins.Origin) -> list[str]:
    """List the stack settings, except `imageDigests`, that have changed since a release."""
    updates = list_successes(stack)
    since = [update["config"] for update in updates if update["endTime"] >= origin.time]
    if not since:
        return []
    # Pulumi's history names settings with their project.
    prefix = f"{stack.project.name}:"
    keys = {*since[0], *since[-1]} - {prefix + DIGESTS}
    changed = [key for key in keys if since[0].get(key) != since[-1].get(key)]
    return sorted(key.removeprefix(prefix) for key in changed)


def read_origin(update: Mapping[str, Any]) -> origins.Origin:
    """Return the time, commit and author of an update."""
    facts = update.get("environment") or {}
    return origins.Origin(
        time=update.get("endTime", ""),
        commit=facts.get("git.head", ""),
        dirty=facts.get("git.dirty") == "true",
        person=facts.get("git.author", ""),
    )


def read_digests(stack: Stack, update: Mapping[str, Any]) -> dict[str, str]:
    """Return the setting `imageDigests` of an update."""
    setting = (update.get("config") or {}).get(f"{stack.project.name}:{DIGESTS}", {})
    return dict(json.loads(setting.get("value", "{}")))
