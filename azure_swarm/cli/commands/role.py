"""Print the Azure role definition that an operator needs."""

import json

from azure_swarm import operate
from azure_swarm.arm import catalogue
from azure_swarm.operate import terminal
from azure_swarm.operate.azure import role_definition


def run(subscription: str) -> int:
    """Print the least-privilege Azure role definition for this version of azure-swarm."""
    if not subscription:
        raise operate.OptionError("SUBSCRIPTION", "the id in 'az account show'", "")
    role = catalogue.make_role(subscription)
    try:
        if existing := role_definition.find(subscription):
            # `az role definition update` finds a role by its name, and replaces its scopes.
            role["Name"] = existing["roleName"]
            role["AssignableScopes"] = existing["assignableScopes"]
    except operate.ToolError as error:
        terminal.log(
            "This definition is for a new role. To update an existing role, run this "
            f"command with an owner's login, which can look up its name. {error}"
        )
    print(json.dumps(role, indent=2))
    return 0
