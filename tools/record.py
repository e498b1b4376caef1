"""`python -m tools.record`, an older name of four commands of `azure-swarm`."""

import sys

import tools
from azure_swarm import hints
from azure_swarm.cli import main

CALLER = main.Caller(
    "python -m tools.record",
    hint_program=hints.MAKE,
    folder=tools.CHECKOUT,
    names={"list": "record", "template": "arm", "cost": "cost", "policy": "policy"},
)

if __name__ == "__main__":
    sys.exit(main.main(sys.argv[1:], CALLER))
