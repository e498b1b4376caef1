"""A plugin with one resource type in memory, to test the kit over gRPC."""

import asyncio
import pathlib
import sys
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parents[4]))

from azure_swarm.providers import kit
from azure_swarm.providers.kit import provider, server


class Echo(kit.ResourceType):
    """Keeps its inputs, and fails on demand."""

    token = "echo:index:Echo"
    description = "Keeps its inputs."
    inputs = {
        "text": kit.Property("string", "What to say.", required=True),
        "place": kit.Property("string", "Where.", replaces=True),
        "times": kit.Property("integer", "How often.", default=1),
        "password": kit.Property("string", "Not to be shown.", secret=True),
        "nested": kit.Property("object", "Anything."),
    }
    outputs = {
        "said": kit.Property("string", "What was said."),
        "key": kit.Property("string", "A key.", secret=True),
    }

    def __init__(self) -> None:
        self.world: dict[str, dict[str, Any]] = {}

    async def find_drift(
        self,
        context: kit.Context,
        resource_id: str,
        state: dict[str, Any],
        inputs: dict[str, Any],
    ) -> dict[str, kit.Change]:
        return (
            {"said": kit.Change(kit.ChangeKind.UPDATE, replace=True)}
            if resource_id == "lost"
            else {}
        )

    async def create(
        self, context: kit.Context, inputs: dict[str, Any]
    ) -> kit.CreateResult:
        if inputs["text"] == "refuse":
            raise kit.ResourceError("The echo refused to be made.")
        if inputs["text"] == "half":
            raise kit.InitializationFailed(
                "The echo is only half there.",
                resource_id="e-1",
                outputs={"said": "ha"},
            )
        if inputs["text"] == "hoarse":
            for number in range(inputs["times"]):
                context.warn(f"hoarse {number}")
            raise kit.ResourceError("The echo lost its voice.")
        if inputs["text"] == "bug":
            raise ValueError("boom")
        self.world["e-1"] = inputs
        place = inputs.get("place", "here").upper()
        return kit.CreateResult(
            "e-1",
            {"said": inputs["text"] * inputs["times"], "key": "k", "place": place},
        )

    async def read(
        self, context: kit.Context, resource_id: str, state: dict[str, Any]
    ) -> kit.ReadResult | None:
        if state.get("text") == "sick":
            inputs = {"text": "sick", "password": "p"}
            raise kit.InitializationFailed(
                "The echo is sick.", resource_id=resource_id, outputs={}, inputs=inputs
            )
        echo = self.world.get(resource_id)
        return (
            None
            if echo is None
            else kit.ReadResult(resource_id, {"said": echo["text"]}, echo)
        )

    async def update(
        self,
        context: kit.Context,
        resource_id: str,
        state: dict[str, Any],
        inputs: dict[str, Any],
    ) -> dict[str, Any]:
        self.world[resource_id] = inputs
        return {"said": inputs["text"], "key": "k"}

    async def delete(
        self, context: kit.Context, resource_id: str, state: dict[str, Any]
    ) -> None:
        self.world.pop(resource_id, None)


async def shout(arguments: dict[str, Any]) -> dict[str, Any]:
    """Return the text in capitals; an empty text is an error."""
    if not arguments["text"]:
        raise kit.ResourceError("The echo has nothing to shout.")
    return {"text": arguments["text"].upper()}


async def close() -> None:
    """Leave a busy thread, such as one that repeats a request."""
    asyncio.get_running_loop().run_in_executor(None, time.sleep, 60)


if __name__ == "__main__":
    functions = {"echo:index:shout": shout}
    server.serve(
        provider.Plugin("echo", "0.1.0", [Echo()], invoke=functions, close=close),
        sys.argv[1:],
    )
