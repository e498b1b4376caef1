"""Show what `up` would change."""

from azure_swarm.cli.commands import Command
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.deployment import runs
from azure_swarm.operate.stack import pulumi_cli

COMMAND = Command(
    announces_stack=True,
    needs_settings=True,
    needs_full_setup=True,
)


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud) -> int:
    """Run `pulumi preview`. What an interrupted run has left stays as it is."""
    if code := runs.select_stack(pulumi, cloud):
        return code
    return pulumi.run("preview")
