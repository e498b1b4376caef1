"""FixedOutput: an output of another resource that stays known in a preview."""

from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.types import keys


class FixedOutput(keys.StateOnly):
    """A value that no update of its owner changes, such as a static address.

    In the preview of an update, azure-native knows the id of a resource, but hardly any
    other output. Whatever uses one would seem to change (docs/adr/azure-resources.md).
    """

    token = "swarm:index:FixedOutput"
    description = (
        "An output of another resource that stays known in a preview, "
        "unless that resource is replaced."
    )
    inputs = {
        "ownerId": kit.Property(
            "string",
            "The id of the other resource.",
            required=True,
            replaces=True,
        ),
        "output": kit.Property("string", "Its output.", required=True),
    }
    outputs = {"value": kit.Property("string", "The output as it was last known.")}

    def diff(self, state: Plain, inputs: Plain) -> dict[str, kit.Change]:
        """Return the changes; an unknown output is none."""
        if kit.contains_unknown(inputs["output"]):
            inputs = {**inputs, "output": state["output"]}
        return super().diff(state, inputs)

    def predict_create(self, inputs: Plain) -> Plain:
        """Return the output, known or not."""
        return {"value": inputs["output"]}

    def predict_update(self, state: Plain, inputs: Plain) -> Plain:
        """Return the new output."""
        return self.predict_create(inputs)

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Note the output."""
        return kit.CreateResult(context.name, self.predict_create(inputs))
