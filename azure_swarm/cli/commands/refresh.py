"""Update Pulumi's state to match the actual resources.

Examples:
    azure-swarm refresh -s prod --cloud azure
"""

import contextlib
import os

from azure_swarm import operate
from azure_swarm.cli.commands import Command, Subject, Switch
from azure_swarm.operate.access import forwarding
from azure_swarm.operate.deployment import repairs, runs
from azure_swarm.operate.health import inspection
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts

COMMAND = Command(
    Subject.DEPLOY,
    options=[Switch("--force", "remove resources even if their hosts are unreachable")],
    announces_stack=True,
    needs_settings=True,
    needs_docker=True,
)


def run(stack: Stack, force: bool = False) -> int:
    """Run `pulumi refresh` and return its exit code.

    Unless `force` is set, raise a `ToolError` if hosts are stopped or no host responds.
    """
    if code := runs.select_stack(stack):
        return code

    if force:
        # Without this, the swarm provider keeps unreachable resources in the state.
        os.environ[kit.FORCE] = "1"
    else:
        for cluster in stack.list_clusters():
            _require_answer(cluster)

    if code := repairs.resolve_interruption(stack):
        return code

    options = [] if stack.cloud.is_real else ["--yes", "--skip-preview"]
    # Forward the registry's ports here, because the swarm provider that normally does
    # so may start after the Docker provider looks for images.
    with contextlib.ExitStack() as forwards:
        for cluster in stack.list_clusters():
            forwards.enter_context(forwarding.forward_ports(cluster))
        code = stack.run("refresh", *options, repairs.EXCLUDE_BUILDS)
    if code != 0:
        return code

    refreshed = stack.whole_export
    wanted = state.drop_back_references(refreshed)
    if wanted != refreshed:
        stack.replace_state(refreshed, wanted)
    return 0


def _require_answer(stack: Stack) -> None:
    """Raise a `ToolError` if a cluster has hosts, and they are stopped or unreachable."""
    names = state.list_hosts(stack.export)
    if not names:
        return
    stopped = power.find_stopped(stack)
    if stopped.names:
        raise operate.ToolError(
            f"{stopped.advice}. Until then, a refresh cannot say what runs there."
        )

    async def find_error(hosts: Hosts) -> str:
        return await inspection.find_connection_error(hosts, stack.access, names)

    if error := stack.connect(find_error):
        raise operate.ToolError(
            f"{error}, so a refresh cannot say what runs there. "
            "Check that operatorNetworks contains your address, "
            "and that the VPN and the jump host are up. "
            "If the jump host is lost for good: "
            f"'{stack.hints.make('refresh', FORCE=True)}'."
        )
