"""Collects the result of `status`."""

import concurrent.futures
import dataclasses
import json

from azure_swarm.operate import terminal
from azure_swarm.operate.health import (
    deployed,
    failed_releases,
    inspection,
    last_backup,
    spreading,
    status,
    verdicts,
)
from azure_swarm.operate.health.observations import Observation
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack


def describe(stack: Stack, *, as_json: bool) -> tuple[str, int]:
    """Observe a stack, and return the text of `status` and its exit code."""
    with concurrent.futures.ThreadPoolExecutor() as thread:
        with_backup = thread.submit(_add_backup, stack, deployed.read_status(stack))
        seen = inspection.observe_health(stack)
    hint = spreading.make_hint(seen.swarm, stack.hints)
    outputs = dataclasses.replace(with_backup.result(), hint=hint)

    verdict = verdicts.make(seen)
    if as_json:
        report = verdict.make_report() | status.make_report(outputs, seen)
        return json.dumps(report, indent=2), get_exit_code(seen)

    lines = [verdict.make_text()]
    if version := seen.releases.deployed_with:
        lines.append(f"Last deployed with azure-swarm {version}.")
    lines += ["", status.make_text(outputs, seen, brief=terminal.is_interactive())]
    return terminal.fit("\n".join(lines)), get_exit_code(seen)


def get_exit_code(seen: Observation) -> int:
    """Return 1 for a failed or paused service, a stopped or unreadable swarm, or a failing URL."""
    has_failed = failed_releases.list_names(seen) or seen.paused
    has_trouble = verdicts.describe_trouble(seen)
    return 1 if has_failed or has_trouble or not deployed.is_serving(seen) else 0


def _add_backup(stack: Stack, outputs: status.Status) -> status.Status:
    backup = last_backup.find(stack.swarm, stack.cloud)
    if backup is None:
        return outputs
    newer = last_backup.list_newer_volumes(
        backup, state.read_volume_times(stack.export)
    )
    return dataclasses.replace(outputs, backup=str(backup), newer_volumes=newer)
