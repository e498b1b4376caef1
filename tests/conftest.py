"""No test asks a real registry about a tag, and no provider that a test starts does."""

import os

from azure_swarm.providers.swarm.transport import tags

os.environ[tags.ONLY_MANAGERS] = "1"
