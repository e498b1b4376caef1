"""Collects the result of `status` from the swarm, Azure and the URLs at the same time."""

import asyncio
import concurrent.futures
import contextlib
import dataclasses
import json
from typing import Any

from azure_swarm import operate
from azure_swarm.operate import terminal
from azure_swarm.operate.health import (
    deployed,
    endpoints,
    inspection,
    last_backup,
    live_releases,
    site_probes,
    spreading,
    status,
    verdicts,
)
from azure_swarm.operate.health.observations import Observation, Swarm
from azure_swarm.operate.releases import swarm_list
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import CONNECT_SECONDS, Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient


def describe(stack: Stack, *, as_json: bool) -> tuple[str, int]:
    """Query the swarm and probe the URLs, then return the status text and the exit code."""
    outputs = deployed.read_status(stack)
    with concurrent.futures.ThreadPoolExecutor() as threads:
        with_backup = threads.submit(_add_backup, stack, outputs)
        answers = threads.submit(operate.run, endpoints.probe_all(outputs.urls))
        sites = threads.submit(_survey_sites, stack, outputs.sites)
        seen, live = _inspect(stack)
    seen = dataclasses.replace(seen, answers=answers.result(), sites=sites.result())
    hint = spreading.make_hint(seen.swarm, stack.hints)
    outputs = dataclasses.replace(with_backup.result(), hint=hint)

    verdict = verdicts.make(outputs, seen, live)
    if as_json:
        text = json.dumps(
            verdict.make_report() | status.make_report(outputs, seen), indent=2
        )
    else:
        lines = [verdict.make_line()]
        if live.unreleased:
            lines.append(f"Unless an update is in progress, run '{live.command}'.")
        if live.failed:
            lines.append(f"Fix or revert the change, and run '{live.command}'.")
        if live.deployed_with:
            lines.append(f"Last deployed with azure-swarm {live.deployed_with}.")
        text = "\n".join([*lines, "", status.make_text(outputs, seen)])
    return text, deployed.get_exit_code(seen)


def _add_backup(stack: Stack, outputs: status.Status) -> status.Status:
    backup = last_backup.find(stack.swarm, stack.cloud)
    if backup is None:
        return outputs
    newer = last_backup.list_newer_volumes(
        backup, state.read_volume_times(stack.export)
    )
    return dataclasses.replace(outputs, backup=str(backup), newer_volumes=newer)


def _survey_sites(
    stack: Stack, plan: site_probes.Plan | None
) -> site_probes.Survey | None:
    return operate.run(site_probes.take_survey(stack, plan)) if plan else None


def _inspect(stack: Stack) -> tuple[Observation, live_releases.LiveReleases]:
    """Read the swarm and the releases that it runs, connecting only once."""
    listed: dict[str, Any] | None = None

    async def read_list(hosts: Hosts, swarm: Swarm) -> None:
        nonlocal listed
        with contextlib.suppress(kit.ResourceError, TimeoutError):
            async with asyncio.timeout(CONNECT_SECONDS):
                listed = await swarm_list.read(SwarmClient(hosts, [swarm.manager]))

    swarm, trouble = inspection.inspect_swarm(stack, read_list)
    seen = Observation(stack.hints, stack.swarm, swarm=swarm, swarm_error=trouble)
    if swarm and listed is not None:
        try:
            return seen, live_releases.read(stack, swarm, listed)
        except operate.ToolError as error:
            terminal.log(str(error))
    return seen, live_releases.LiveReleases(is_readable=False)
