"""Detects that the operator has the role of an earlier version.

With such a role, an update on Azure would stop half way.
"""

from azure_swarm import hints, operate
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager

# A role cannot read itself. But Azure checks the right to a request before it looks for
# the resource. So we ask for two resources that do not exist: one needs the newest
# right that any stack may use, the other a right that the role always had.
_NEWEST = "/providers/Microsoft.Compute/locations/westeurope/diskOperations/none"
_OLDEST = (
    "/resourceGroups/none/providers/Microsoft.ContainerRegistry"
    "/registries/azureswarm/operationStatuses/none"
)
_FORBIDDEN = 403


def find_advice(stack: Stack) -> str:
    """Return how to update the role; empty if it is current, or if nobody can tell."""
    subscription = stack.cloud.find_subscription(stack.name)
    if not subscription or not operate.run(_is_older(f"/subscriptions/{subscription}")):
        return ""

    command = make_update_command(subscription)
    return (
        "Your role on Azure is older than this version, so an update can stop "
        f"half way. An owner of the subscription updates it: {command}"
    )


def make_update_command(subscription: str) -> str:
    """Return the command that gives the role the rights of this version."""
    role = hints.Hints(program=hints.current().program).make(
        "role", SUBSCRIPTION=subscription
    )
    return (
        f"{role} > role.json && az role definition update --role-definition role.json"
    )


async def _is_older(scope: str) -> bool:
    """True if the role lacks the newest right, but has the oldest."""
    azure = resource_manager.ResourceManager()
    if not await _is_forbidden(azure, f"{scope}{_NEWEST}"):
        return False
    return not await _is_forbidden(azure, f"{scope}{_OLDEST}")


async def _is_forbidden(azure: resource_manager.ResourceManager, path: str) -> bool:
    try:
        await azure.send("GET", path)
    except resource_manager.RequestRefused as error:
        return error.status == _FORBIDDEN
    except (kit.ResourceError, TimeoutError):
        # The update itself will say what is wrong with the login.
        return False
    return False
