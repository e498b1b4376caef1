"""Where a stack runs."""

import enum
import os

from azure_swarm import operate
from azure_swarm.operate import settings_files
from azure_swarm.sandbox import home


class Cloud(enum.StrEnum):
    """The values of CLOUD.

    In the sandbox, commands ask no questions, since nothing there is worth protecting.
    On Azure they show what they would change, and ask.
    """

    SANDBOX = "sandbox"
    AZURE = "azure"


def find_cloud() -> Cloud:
    """Return the cloud of Pulumi's backend. Any but the sandbox's counts as Azure."""
    sandbox = home.find_home(os.environ, settings_files.ROOT)
    return Cloud.SANDBOX if sandbox.is_backend(os.environ) else Cloud.AZURE


def require_cloud(cloud: Cloud) -> None:
    """Raise a `ToolError` if Pulumi's backend belongs to the other cloud."""
    if cloud is find_cloud():
        return
    if cloud is Cloud.SANDBOX:
        raise operate.ToolError(
            "Pulumi's backend is not the sandbox's: use --cloud azure to work on "
            "Azure, or put sandbox/run before the command."
        )
    raise operate.ToolError(
        "Pulumi's backend is the sandbox's: "
        "use --cloud azure without sandbox/run, and outside its shell."
    )
