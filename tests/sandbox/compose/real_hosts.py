"""The provider's `Hosts` and resource types on the real engine of these tests."""

import asyncio
import json
import urllib.parse
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.options import Options, ResolveImage
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from tests.doubles import swarm_provider
from tests.sandbox.compose import real_engine

# What sshd says in each connection.
_CONNECTION = "SSH_CONNECTION='127.0.0.1 50000 127.0.0.1 22'"


class HttpEngine:
    """`Engine` over TCP."""

    def __init__(self, address: str) -> None:
        parts = urllib.parse.urlsplit(address)
        self._client = kit.HttpClient(
            lambda: asyncio.open_connection(parts.hostname, parts.port), seconds=60
        )

    async def request(
        self,
        method: str,
        path: str,
        *,
        query: Mapping[str, str] | None = None,
        body: Any = None,
        registry_auth: Mapping[str, str] | None = None,
        seconds: float | None = None,
    ) -> Any:
        """See `Engine.request`."""
        status, content = await self._client.send(
            method, path, query=query, body=body, seconds=seconds
        )
        if status >= 400:
            raise EngineError(status, kit.read_message(content))
        return json.loads(content.splitlines()[-1]) if content.strip() else None

    async def fetch(
        self, path: str, *, query: Mapping[str, str] | None = None
    ) -> bytes:
        """See `Engine.fetch`."""
        return (await self._client.send("GET", path, query=query))[1]


class RealHosts:
    """`Hosts` with one machine for every name."""

    def __init__(self, engine: real_engine.RealEngine) -> None:
        self._engine = HttpEngine(engine.address)
        self._machine = engine

    async def engine(self, host: str) -> HttpEngine:
        """See `Hosts.engine`."""
        return self._engine

    async def run(self, host: str, command: str, *, seconds: float = 60) -> str:
        """See `Hosts.run`."""
        return await asyncio.to_thread(
            self._machine.execute,
            "sh",
            "-c",
            f"{_CONNECTION}; {command.replace('sudo ', '')}",
        )

    async def disconnect(self, host: str) -> None:
        """See `Hosts.disconnect`."""


class Run:
    """One run of Pulumi on the engine: the provider's types, and the messages that they log."""

    def __init__(self, source: SwarmClientSource) -> None:
        self.types = swarm_provider.make_types(source)
        self.messages: list[str] = []

    def context(self) -> kit.Context:
        """Return the context of an operation."""
        return kit.Context(
            "it",
            "urn:it",
            0,
            lambda _line: None,
            self.messages.append,
            self.messages.append,
        )

    def check(self, kind: str, inputs: dict[str, Any]) -> dict[str, Any]:
        """Check inputs, as Pulumi does before each operation."""
        checked = self.types[kind].check(inputs, {})
        assert checked.failures == ()
        return checked.inputs


def start_run(engine: real_engine.RealEngine) -> Run:
    """Start a run."""
    source = SwarmClientSource()
    # As in the `docker stack deploy` that the results are compared with.
    source.set(
        SwarmClient(
            RealHosts(engine), ["manager-0"], Options(resolve_image=ResolveImage.NEVER)
        )
    )
    return Run(source)


def list_task_ids(engine: real_engine.RealEngine, stack: str) -> Iterator[str]:
    """List the tasks of a stack that should be running."""
    for task in engine.get("/tasks"):
        labels = task["Spec"]["ContainerSpec"].get("Labels") or {}
        if (
            labels.get("com.docker.stack.namespace") == stack
            and task["DesiredState"] == "running"
        ):
            yield task["ID"]
