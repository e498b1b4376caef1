"""The Pulumi program: settings of the selected stack, then the platform."""

from azure_swarm import failures, speed

# First, since it also shortens the imports below.
speed.tune()

from azure_swarm.stacks import platform, settings  # noqa: E402

failures.print_alone()
failures.prevent_deletes()
platform.deploy(settings.load())
