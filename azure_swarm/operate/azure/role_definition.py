"""Finds the operator role of a subscription."""

from typing import Any

from azure_swarm.arm import catalogue
from azure_swarm.migrations import format_4
from azure_swarm.operate.programs import az


def find(subscription: str) -> Any:
    """Return the operator role as `az` lists it, or None. Raise a `ToolError` if `az` fails."""
    scope = f"--scope=/subscriptions/{subscription}"
    listed = az("role", "definition", "list", "--custom-role-only=true", scope)
    roles = {role["roleName"]: role for role in listed}
    name = catalogue.make_role_name(subscription)
    return roles.get(format_4.ROLE_NAME) or roles.get(name)
