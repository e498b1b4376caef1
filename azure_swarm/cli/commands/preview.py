"""Show what `up` would change."""

from azure_swarm.cli import declarations
from azure_swarm.operate.deployment import image_options, outcomes, runs
from azure_swarm.operate.stacks import Stack

COMMAND = declarations.COMMANDS["preview"]


def run(
    stack: Stack,
    keep_images: bool = False,
    pull: bool = False,
    build: bool = False,
    application: str = "",
    as_json: bool = False,
    verbose: bool = False,
) -> int:
    """Run `pulumi preview`, without repairing the state left by an interrupted run."""
    request = image_options.make_request(stack, keep_images, pull, build)
    if code := runs.select_stack(stack):
        return code
    outcomes.show_upgrade_hints(stack)
    with request.publish():
        return stack.run("preview")
