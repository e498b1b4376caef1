"""What only a checkout has: its set-up, its Makefile's targets, and the policy pack."""

import os
import pathlib

CHECKOUT = pathlib.Path(__file__).resolve().parents[1]
# Scheduled jobs run `make backup KEEP=14` without a terminal, so it must not prompt.
CONFIRMED_COMMANDS = ("backup",)


def find_project() -> pathlib.Path:
    """Return the folder of the project: the checkout, or SANDBOX_PROJECT in the sandbox."""
    named = os.environ.get("SANDBOX_PROJECT", "")
    # In the shell of another checkout, the variable leads to that one's project.
    opened = os.environ.get("SANDBOX_OPENED", "").split(":")
    is_inherited = opened[1:2] != [str(CHECKOUT)] and named in opened
    if not named or is_inherited or os.environ.get("CLOUD") == "azure":
        return CHECKOUT
    return pathlib.Path(named)
