"""`python -m tools.operate`, an older name of `azure-swarm` for the checkout.

Its cloud is that of Pulumi's backend: scripts have put `sandbox/run` before it.
"""

import os
import sys

import tools
from azure_swarm import hints, operate
from azure_swarm.cli import commands, main
from azure_swarm.operate import terminal
from azure_swarm.sandbox import home


def choose_cloud(command: commands.Command) -> str:
    """Return the cloud of a command without `--cloud`. A change must name Azure."""
    if home.find_home(os.environ, tools.CHECKOUT).is_backend(os.environ):
        return "sandbox"
    if command.announces_stack:
        raise operate.ToolError(
            "Pulumi is not using the sandbox's state backend. To work on Azure, use "
            "--cloud azure. Otherwise, put sandbox/run before the command."
        )
    terminal.log(
        "Pulumi is not using the sandbox's state backend, so this command reads from Azure."
    )
    return "azure"


CALLER = main.Caller(
    "python -m tools.operate",
    hint_program=hints.MAKE,
    folder=tools.find_project(),
    choose_cloud=choose_cloud,
    confirmed_commands=tools.CONFIRMED_COMMANDS,
)

if __name__ == "__main__":
    sys.exit(main.main(sys.argv[1:], CALLER))
