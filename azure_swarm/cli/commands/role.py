"""Print the Azure role definition that an operator needs."""

import json

from azure_swarm import operate
from azure_swarm.arm import catalogue
from azure_swarm.cli import declarations

COMMAND = declarations.COMMANDS["role"]


def run(subscription: str) -> int:
    """Print the least-privilege Azure role definition for this version of azure-swarm."""
    if not subscription:
        raise operate.OptionError("SUBSCRIPTION", "the id in 'az account show'", "")
    role = catalogue.make_role()
    role["AssignableScopes"] = [f"/subscriptions/{subscription}"]
    print(json.dumps(role, indent=2))
    return 0
