"""`python -m tools.record`, an older name of four commands of `azure-swarm`."""

import sys

from azure_swarm.cli import record

if __name__ == "__main__":
    sys.exit(record.main(sys.argv[1:]))
