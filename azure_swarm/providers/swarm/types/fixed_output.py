"""FixedOutput: an output of another resource that stays known in a preview."""

from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.types import keys


class FixedOutput(keys.StateOnly):
    """Stores a value that updates of its resource never change, such as a static IP address.

    When it previews an update, azure-native reports nearly all outputs except the id as
    unknown. Every resource that uses such an output would appear to change
    (docs/adr/azure-resources.md).
    """

    token = "swarm:index:FixedOutput"
    description = (
        "Stores another resource's output so that the value stays known during a preview, "
        "unless that resource is replaced."
    )
    inputs = {
        "ownerId": kit.Property(
            "string",
            "The id of the resource that produces the output.",
            required=True,
            replaces=True,
        ),
        "output": kit.Property("string", "The output to store.", required=True),
    }
    outputs = {"value": kit.Property("string", "The last known value of `output`.")}

    def diff(self, state: Plain, inputs: Plain) -> dict[str, kit.Change]:
        """Return the changed inputs, treating an unknown `output` as unchanged."""
        if kit.contains_unknown(inputs["output"]):
            inputs = {**inputs, "output": state["output"]}
        return super().diff(state, inputs)

    def predict_create(self, inputs: Plain) -> Plain:
        """Predict that `value` equals the input `output`, even if that input is unknown."""
        return {"value": inputs["output"]}

    def predict_update(self, state: Plain, inputs: Plain) -> Plain:
        """Predict that `value` equals the updated input `output`."""
        return self.predict_create(inputs)

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Store the other resource's output in the Pulumi state."""
        return kit.CreateResult(context.name, self.predict_create(inputs))
