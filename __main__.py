"""The Pulumi program: settings of the selected stack, then the platform."""

import gc
import importlib.metadata

# A run lives for seconds and keeps nearly all it makes; looking for garbage costs a
# quarter of a second of its start.
gc.disable()

from azure_swarm import failures, plugins  # noqa: E402

# The next imports take half a second, and so do the plugins.
plugins.start(azure_native=importlib.metadata.version("pulumi-azure-native"), swarm="")

from stacks import platform, settings  # noqa: E402

failures.print_alone()
failures.prevent_deletes()
platform.deploy(settings.load())
# Python would look for garbage once more when it exits, among a quarter of a million objects.
gc.freeze()
