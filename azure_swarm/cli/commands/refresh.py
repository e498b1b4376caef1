"""Update Pulumi's state to match the actual resources."""

import contextlib
import os

from azure_swarm import operate
from azure_swarm.operate import terminal
from azure_swarm.operate.deployment import refreshes, repairs, runs
from azure_swarm.operate.hosts import outage
from azure_swarm.operate.releases import records
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit


def run(stack: Stack, force: bool = False) -> int:
    """Run `pulumi refresh` and return its exit code.

    Unless `force` is set, raise a `ToolError` if hosts are stopped or no host responds.
    If a jump host has been deleted, remove only the deleted hosts, which `up` recreates.
    """
    if code := runs.prepare_stack(stack):
        return code

    if force:
        # Without this, the swarm provider keeps unreachable resources in the state.
        os.environ[kit.FORCE] = "1"
    else:
        try:
            refreshes.require_hosts(stack)
        except operate.ToolError:
            lost = outage.list_lost_with_jump_host(stack)
            if not lost:
                raise
            terminal.log(
                "The jump host has been deleted, so only the deleted hosts are refreshed."
            )
            os.environ[kit.FORCE] = "1"
            return _refresh(stack, [f"--target={urn}" for urn in lost])

    if code := repairs.resolve_interruption(stack):
        return code
    if force:
        records.save_unrecorded(stack)

    with refreshes.forward_registries(stack):
        code = _refresh(stack, [repairs.EXCLUDE_BUILDS])
    if not code and not force:
        # This refresh may be the first step of a repair of the swarm.
        with contextlib.suppress(kit.ResourceError):
            records.check_age(stack)
    return code


def _refresh(stack: Stack, selection: list[str]) -> int:
    options = [] if stack.cloud.is_real else ["--yes", "--skip-preview"]
    if code := stack.run("refresh", *options, *selection):
        return code

    refreshed = stack.whole_export
    wanted = state.drop_back_references(refreshed)
    if wanted != refreshed:
        stack.replace_state(refreshed, wanted)
    return 0
