"""`python -m azure_swarm` is the command `azure-swarm`."""

import sys

from azure_swarm.cli import launcher

sys.exit(launcher.main("python -m azure_swarm"))
