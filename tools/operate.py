"""`python -m tools.operate`, an older name of `azure-swarm`."""

import sys

from azure_swarm.cli import commands, main

__all__ = ["commands"]

if __name__ == "__main__":
    main.end_on_signals()
    sys.exit(main.main(sys.argv[1:]))
