"""The seeds of the random files: the same in every run, except in `make fuzz`, which
prints its seed.
"""

import os

CASES = int(os.environ.get("COMPOSE_RANDOM_CASES", "500"))
SEED = int(os.environ.get("COMPOSE_RANDOM_SEED", "20000"))
