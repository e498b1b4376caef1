"""The Pulumi program: its settings, its outputs, and the platform that it deploys."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from azure_swarm.components import cluster


def main() -> "cluster.Cluster":
    """Declare the environment that the settings of the selected stack describe.

    Resources that the program declares afterwards get its tags and its protection, too.
    """
    from azure_swarm import failures, speed

    # First, since it also shortens the imports below.
    speed.tune()

    from azure_swarm.stacks import platform, settings

    failures.print_alone()
    failures.prevent_deletes()
    return platform.deploy(settings.load())
