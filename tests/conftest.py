"""What holds in the process of every test."""

import gc
import logging
import os

from azure_swarm.providers.swarm.transport import tags

# No test asks a real registry about a tag, and no provider that a test starts does.
os.environ[tags.ONLY_MANAGERS] = "1"
# Whole environments come and go, and the default looks for garbage every 700 objects.
gc.set_threshold(100_000)
# A program that is refused leaves futures with its error. Within a test, pytest captures
# their reports; between two tests, they would fill the terminal.
logging.getLogger("asyncio").addHandler(logging.NullHandler())
