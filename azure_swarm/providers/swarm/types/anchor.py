"""Anchor: stands for all resources of an application in the dependencies of other resources."""

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.types import keys


class Anchor(keys.StateOnly):
    """Has only dependencies, which Pulumi keeps with it when it is excluded from an update."""

    token = "swarm:index:Anchor"
    description = (
        "Depends on the resources of an application. While `up APPLICATION` leaves them out, "
        "a lock that depends on this resource still protects them."
    )
    inputs = {"application": kit.Property("string", "Its name.", required=True)}

    async def create(self, context: kit.Context, inputs: kit.Plain) -> kit.CreateResult:
        """Store the resource in the Pulumi state."""
        return kit.CreateResult(context.name, {})
