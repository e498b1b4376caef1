"""`python -m sandbox.sweep` in a checkout. The sandbox is `azure_swarm.sandbox`."""

import sys

from azure_swarm import sandbox

sys.modules[__name__] = sandbox
