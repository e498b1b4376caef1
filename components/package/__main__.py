"""The package's process, which `plugin/pulumi-resource-azure-swarm` starts."""

import sys

from azure_swarm import plugins, speed
from azure_swarm.providers.kit import constructor


def main() -> None:
    """Serve the package until Pulumi ends it."""
    # At once, so that `pulumi install` is all that a machine needs before a `destroy`.
    plugins.install()

    # First, since it also shortens the import below.
    speed.tune_process()
    from azure_swarm.components.package import plugin

    constructor.serve(plugin.make_package(), sys.argv[1:])


if __name__ == "__main__":
    main()
