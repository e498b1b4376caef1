"""Processes of a provider.

Pulumi starts one for each provider resource, and here all of them are in this process.
"""

from collections.abc import Callable
from typing import Any

import grpc
import pulumi.provider.experimental.provider as experimental
from pulumi.runtime.proto import provider_pb2_grpc

from azure_swarm.providers.kit import provider, server, wire
from azure_swarm.providers.kit.claims import Claims
from azure_swarm.providers.kit.engine_log import EngineLog
from azure_swarm.providers.swarm import plugin
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from tests.doubles.swarm_provider import Resource

_ENGINE = "127.0.0.1:1"


class ProviderProcess:
    """One process of the swarm provider, called as Pulumi calls it.

    Those of a test belong to the same run.
    """

    def __init__(self, client: SwarmClient | None = None) -> None:
        source = SwarmClientSource()
        if client is not None:
            source.set(client)
        self.plugin = plugin.make_plugin(source)
        self._provider = provider.Provider(self.plugin, EngineLog(""), Claims(_ENGINE))

    async def diff(self, resource: Resource, /, **changes: Any) -> Any:
        """Check and compare a resource that the program declares."""
        inputs = wire.to_wire_map(resource.inputs | changes)
        urn = _make_urn(resource.kind)
        state = wire.to_wire_map(resource.state)
        checked = await self._provider.check(
            experimental.CheckRequest(urn, state, inputs, b"")
        )
        return await self._diff(urn, resource, checked.inputs)

    async def _diff(self, urn: str, resource: Resource, inputs: dict[str, Any]) -> Any:
        # The server adds the old inputs to the state.
        state = wire.to_wire_map({**resource.state, wire.OLD_INPUTS: resource.inputs})
        return await self._provider.diff(
            experimental.DiffRequest(urn, resource.id, state, inputs, [])
        )

    async def create(
        self, kind: str, inputs: dict[str, Any], name: str = "it"
    ) -> Resource:
        """Check and create."""
        urn = _make_urn(kind, name)
        checked = await self._provider.check(
            experimental.CheckRequest(urn, {}, wire.to_wire_map(inputs), b"")
        )
        created = await self._provider.create(
            experimental.CreateRequest(urn, checked.inputs, 0, False)
        )
        return Resource(
            kind, created.resource_id, wire.to_plain_map(created.properties)
        )

    async def read(self, resource: Resource) -> Resource | None:
        """Refresh."""
        urn = _make_urn(resource.kind)
        state = wire.to_wire_map(resource.state)
        found = await self._provider.read(
            experimental.ReadRequest(
                urn, resource.id, state, wire.to_wire_map(resource.inputs)
            )
        )
        if not found.resource_id:
            return None
        refreshed = Resource(
            resource.kind, found.resource_id, wire.to_plain_map(found.properties)
        )
        # To show what has changed, Pulumi compares it with the inputs in the state.
        await self._diff(urn, refreshed, wire.to_wire_map(resource.inputs))
        return refreshed

    async def delete(self, resource: Resource) -> None:
        """Delete."""
        urn = _make_urn(resource.kind)
        state = wire.to_wire_map(resource.state)
        await self._provider.delete(
            experimental.DeleteRequest(urn, resource.id, state, 0)
        )


def _make_urn(kind: str, name: str = "it") -> str:
    return f"urn:pulumi:test::project::swarm:index:{kind}::{name}"


class Processes(provider_pb2_grpc.ResourceProviderServicer):
    """Gives each connection of Pulumi's engine a plugin of its own: one serves one
    provider of the program.
    """

    def __init__(self, make: Callable[[], provider.Plugin]) -> None:
        self._make = make
        self._servicers: dict[str, server._Servicer] = {}

    async def forget(self, peer: str) -> None:
        """End the process of a connection, if there is one."""
        if peer in self._servicers:
            await self._servicers.pop(peer).close()

    def find(self, peer: str) -> server._Servicer:
        """Return the servicer of a connection."""
        if peer not in self._servicers:
            self._servicers[peer] = server._Servicer(self._make(), "")
        return self._servicers[peer]

    async def close(self) -> None:
        """End all processes."""
        for peer in list(self._servicers):
            await self.forget(peer)


def _make_method(name: str) -> Any:
    async def method(self: Processes, request: Any, context: Any) -> Any:
        try:
            if name == "Attach":
                # A new engine, though its connection may have the number of an old one.
                await self.forget(context.peer())
            return await getattr(self.find(context.peer()), name)(request, context)
        except NotImplementedError:
            return await context.abort(grpc.StatusCode.UNIMPLEMENTED, name)

    return method


for _name in vars(provider_pb2_grpc.ResourceProviderServicer):
    if _name[0].isupper():
        setattr(Processes, _name, _make_method(_name))
