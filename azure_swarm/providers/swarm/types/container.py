"""Container: a standalone Docker container, such as a server that the swarm itself needs."""

import asyncio
import contextlib
import shlex

from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport.hosts import (
    HOST_INPUT,
    Engine,
    HostUnreachable,
)
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClientSource,
    ignore_missing,
)

_PULL_SECONDS = 600


class Container(kit.ResourceType):
    """A container that runs on one host, outside the swarm.

    Changing its host, name or spec replaces it. On the same host, the old container is
    deleted first, because both have the same name and ports.
    """

    token = "swarm:index:Container"
    description = "A container on one host, outside the swarm."
    inputs = {
        "host": HOST_INPUT,
        "name": kit.Property(
            "string",
            "The container's name.",
            required=True,
            replaces=True,
        ),
        "spec": kit.Property(
            "object",
            "The container's configuration, as the body of a Docker Engine API "
            "ContainerCreate request.",
            required=True,
            replaces=True,
            secret=True,
        ),
        "readySeconds": kit.Property(
            "integer",
            "How many seconds to wait after the container starts, so that a load balancer has "
            "time to begin sending it requests.",
            default=0,
        ),
    }
    outputs = {"containerId": kit.Property("string", "The container's id.")}

    def __init__(self, client: SwarmClientSource) -> None:
        self._client = client

    def deletes_first(self, state: Plain, inputs: Plain) -> bool:
        """True if the replacement is on the same host, so the old container is deleted first.

        If the host changes, the old container is kept until its replacement is running.
        """
        return bool(state.get("host") == inputs.get("host"))

    async def _engine(self, host: str) -> Engine:
        return await self._client.get().hosts.engine(host)

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Pull the image if it is missing on the host, and start the container."""
        host = inputs["host"]
        image = shlex.quote(inputs["spec"]["Image"])
        context.progress("waiting for the image")
        pull = (
            f"docker image inspect {image} >/dev/null 2>&1 "
            f"|| docker pull --quiet {image}"
        )
        await self._client.get().hosts.run(host, pull, seconds=_PULL_SECONDS)

        engine = await self._engine(host)
        # A killed run may have left a container of this name.
        await _remove(engine, inputs["name"])
        created = await engine.request(
            "POST",
            "/containers/create",
            query={"name": inputs["name"]},
            body=inputs["spec"],
        )
        await engine.request("POST", f"/containers/{created['Id']}/start")

        if inputs["readySeconds"]:
            context.progress("waiting for the load balancer to send traffic to it")
            await asyncio.sleep(inputs["readySeconds"])
        return kit.CreateResult(created["Id"], {"containerId": created["Id"]})

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Return the stored state, or None if the container was deleted or is not running."""
        container = state["containerId"]
        engine = await self._engine(state["host"])
        request = engine.request("GET", f"/containers/{container}/json")
        found = await ignore_missing(request)
        if found is None or not found["State"]["Running"]:
            return None
        inputs = self.pick_inputs(state)
        return kit.ReadResult(container, {"containerId": container}, inputs)

    async def update(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Recreate the container if it is missing or stopped.

        The host's VM may have been replaced while the host was unreachable.
        """
        found = await self.read(context, resource_id, state)
        if found is not None:
            return found.state
        created = await self.create(context, inputs)
        return created.outputs

    async def delete(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> None:
        """Stop and delete the container.

        An unreachable host is not an error, because deleting a host also deletes its
        containers.
        """
        with contextlib.suppress(HostUnreachable):
            engine = await self._engine(state["host"])
            await _remove(engine, state["containerId"])


async def _remove(engine: Engine, container: str) -> None:
    path = f"/containers/{container}"
    await ignore_missing(engine.request("DELETE", path, query={"force": "true"}))
