"""`python -m azure_swarm.sandbox [COMMAND…]`; `environment` describes it."""

import sys

from azure_swarm.sandbox import environment

if sys.argv[1:2] == ["--help"]:
    print(environment.__doc__, end="")
else:
    sys.exit(environment.run(environment.find_project(), sys.argv[1:]))
