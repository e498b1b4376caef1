"""Show what `up` would change."""

from azure_swarm.cli.commands import Command
from azure_swarm.operate.deployment import runs
from azure_swarm.operate.stacks import Stack

COMMAND = Command(
    announces_stack=True,
    needs_settings=True,
    needs_full_setup=True,
)


def run(stack: Stack) -> int:
    """Run `pulumi preview`. What an interrupted run has left stays as it is."""
    if code := runs.select_stack(stack):
        return code
    return stack.run("preview")
