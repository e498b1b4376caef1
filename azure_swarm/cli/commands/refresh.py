"""Update Pulumi's state to what exists (FORCE=1: even if the hosts are unreachable)."""

import os

from azure_swarm import operate
from azure_swarm.cli.commands import Command, Switch
from azure_swarm.hints import Hints
from azure_swarm.operate.access import connections, forwarding
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.deployment import repairs, runs
from azure_swarm.operate.health import inspection
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stack import pulumi_cli, state
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts

COMMAND = Command(
    options=[Switch("--force", "remove resources even if their hosts are unreachable")],
    announces_stack=True,
    needs_settings=True,
    needs_full_setup=True,
)


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    force: bool = False,
    connect: connections.Connect = connections.connect,
) -> int:
    """Run `pulumi refresh`. Unless forced, raise a `ToolError` if no host answers."""
    if code := runs.select_stack(pulumi, cloud):
        return code
    export = pulumi.read("stack", "export", "--show-secrets")

    if force:
        # Without this, the swarm provider keeps in the state what does not answer.
        os.environ[kit.FORCE] = "1"
    elif names := state.list_hosts(export):
        make = Hints(pulumi.stack, cloud)
        stopped = power.find_stopped(export, make)
        if stopped.names:
            raise operate.ToolError(
                f"{stopped.advice}. Until then, a refresh cannot say what runs there."
            )
        access = state.make_access(pulumi_cli.read_outputs(pulumi), export)

        async def find_error(hosts: Hosts) -> str:
            return await inspection.find_connection_error(hosts, access, names)

        if error := connect(access, find_error):
            raise operate.ToolError(
                f"{error}, so a refresh cannot say what runs there. "
                "Check that operatorNetworks contains your address, "
                "and that the VPN and the jump host are up. "
                "If the jump host is lost for good: "
                f"'{make.make('refresh', FORCE=True)}'."
            )

    if code := repairs.resolve_interruption(pulumi, cloud, export):
        return code

    options = ["--yes", "--skip-preview"] if cloud is Cloud.SANDBOX else []
    # The provider that forwards these ports may start later than the one that looks
    # for images there.
    with forwarding.forward_ports(export, connect):
        code = pulumi.run("refresh", *options)
    if code != 0:
        return code

    refreshed = pulumi.read("stack", "export", "--show-secrets")
    wanted = state.drop_back_references(refreshed)
    if wanted != refreshed:
        repairs.replace_state(pulumi, refreshed, wanted)
    return 0
