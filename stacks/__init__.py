"""The Pulumi program: its settings, its outputs, and the platform that it deploys."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from azure_swarm.components import cluster


def main() -> "cluster.Cluster":
    """Declare the environment that the settings of the selected stack describe.

    The environment's tags and destroy protection also apply to resources that the program
    declares after this call.
    """
    from azure_swarm import failures, speed

    # Call this first, because it also speeds up the imports below.
    speed.tune()

    from azure_swarm.stacks import platform, settings

    failures.print_alone()
    failures.prevent_deletes()
    return platform.deploy(settings.load())
