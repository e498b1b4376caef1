"""Print the Azure role definition that an operator needs.

Pass the output to `az role definition create`.

Examples:
    azure-swarm role 0b1f6471-1bf0-4dda-aec3-111122223333 > role.json
"""

import json

from azure_swarm import operate
from azure_swarm.arm import catalogue
from azure_swarm.cli.commands import Command, Option, Scope, Subject

COMMAND = Command(
    Subject.PLAN,
    options=[Option("--subscription", "the subscription's id", is_positional=True)],
    scope=Scope.NOTHING,
)


def run(subscription: str) -> int:
    """Print the least-privilege Azure role definition for this version of azure-swarm."""
    if not subscription:
        raise operate.OptionError("SUBSCRIPTION", "the id in 'az account show'", "")
    role = catalogue.make_role()
    role["AssignableScopes"] = [f"/subscriptions/{subscription}"]
    print(json.dumps(role, indent=2))
    return 0
