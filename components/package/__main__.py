"""Entry point of the component provider, started by `plugin/pulumi-resource-azure-swarm`."""

import sys

from azure_swarm import plugins, speed
from azure_swarm.providers.kit import constructor


def main() -> None:
    """Run the component provider until Pulumi stops it."""
    # Install the plugins at startup, so that a machine needs only `pulumi install` before a
    # `destroy`.
    plugins.install()

    # This comes first because it also speeds up the import below.
    speed.tune_process()
    from azure_swarm.components.package import plugin

    constructor.serve(plugin.make_package(), sys.argv[1:])


if __name__ == "__main__":
    main()
