"""Create or update the stack, and show its status."""

import os
import time

from azure_swarm import operate
from azure_swarm.cli.commands import rotate_keys, ssh_config
from azure_swarm.operate import connections, terminal
from azure_swarm.operate.azure import operator_role
from azure_swarm.operate.branches import logins
from azure_swarm.operate.deployment import (
    disk_deletion,
    failed_updates,
    image_options,
    outcomes,
    runs,
    targets,
    updates,
)
from azure_swarm.operate.display import runners
from azure_swarm.operate.releases import records
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import requests


def run(
    stack: Stack,
    *,
    ask: bool = True,
    keep_images: bool = False,
    pull: bool = False,
    build: bool = False,
    application: str = "",
    as_json: bool = False,
    verbose: bool = False,
    summary: bool = False,
    use_checkout: bool = False,
) -> int:
    """Deploy the current checkout to the stack.

    On Azure, show a preview and ask for confirmation, unless `ask` is false.
    """
    request = image_options.make_request(
        stack, keep_images, pull, build, application, use_checkout
    )
    runner = runners.choose(stack, verbose=verbose, summary=summary, as_json=as_json)
    with runners.redirect_text(as_json=as_json):
        outcome = deploy(stack, request, runner, ask=ask)
    if as_json:
        runners.print_json(runner, outcome.code, outcome.to_json())
    return outcome.code


def deploy(
    stack: Stack,
    request: requests.Request,
    runner: runners.Runner,
    *,
    ask: bool,
    is_previewed: bool = False,
) -> outcomes.Outcome:
    """Update the stack, wait until its URLs respond, and show the result."""
    started = time.monotonic()
    if code := _prepare(stack):
        return outcomes.Outcome(code)
    before = stack.public.whole_export
    # The verdict needs the secrets after the update.
    stack.derive_key()

    request, options = targets.limit(stack, request)
    with request.publish():
        disk_deletion.refuse_unguarded(stack)
        if request.build and records.is_promoted(stack):
            if code := _start_build(stack, runner, ask=ask):
                return outcomes.Outcome(code)
            ask = False
            is_previewed = True
        if is_previewed:
            options = [*options, "--skip-preview"]
        report = updates.run(stack, runner, options, ask=ask and stack.cloud.is_real)
    if report.code:
        failed_updates.show(stack, runner, report, request)
        # Pulumi exits with 2 after a crash, which for us means an unknown option.
        return outcomes.Outcome(1 if report.code == 2 else report.code, report.changes)

    stack.reload()
    swarms = state.list_ours(stack.public.whole_export, "SwarmCluster")
    if not swarms and state.list_ours(before, "SwarmCluster"):
        print(f"Stack {stack.name} no longer has a swarm.")
        return outcomes.Outcome(0, report.changes)
    rotate_keys.resume(stack)
    logins.renew(stack, report.changes)
    ssh_config.update(stack)
    with connections.share():
        return outcomes.show_success(stack, request, runner, report, before, started)


def _start_build(stack: Stack, runner: runners.Runner, *, ask: bool) -> int:
    """Preview and confirm the end of a promotion, record its start, and return an exit code."""
    seen = stack.whole_export
    if code := runner.preview():
        return code
    if isinstance(runner, runners.Verbose):
        # This question replaces Pulumi's own, which the variable answers.
        ask &= os.environ.get("PULUMI_OPTION_YES") not in ("true", "1")
    if ask and not stack.cloud.confirm(f"Change stack {stack.name}?"):
        raise operate.ToolError(f"The change to stack {stack.name} was declined.")
    stack.require_unchanged(seen)
    records.save_build_start(stack)
    return 0


def _prepare(stack: Stack) -> int:
    """Select and check the stack, repair its state, and return an exit code."""
    if stack.cloud.is_real and (advice := operator_role.find_advice(stack)):
        terminal.log(advice)
    if code := runs.prepare_stack(stack):
        return code
    updates.check_prerequisites(stack)
    return updates.prepare_state(stack)
