"""Show what `up` would change.

Examples:
    azure-swarm preview -s prod --cloud azure
"""

from azure_swarm.cli.commands import IMAGE_OPTIONS, Command, Subject
from azure_swarm.operate.deployment import image_options, outcomes, runs
from azure_swarm.operate.stacks import Stack

COMMAND = Command(
    Subject.DEPLOY,
    options=IMAGE_OPTIONS,
    announces_stack=True,
    needs_settings=True,
    needs_docker=True,
)


def run(
    stack: Stack,
    keep_images: bool = False,
    pull: bool = False,
    build: bool = False,
) -> int:
    """Run `pulumi preview`, without repairing the state left by an interrupted run."""
    request = image_options.make_request(stack, keep_images, pull, build)
    if code := runs.select_stack(stack):
        return code
    outcomes.show_upgrade_hints(stack)
    with request.publish():
        return stack.run("preview")
