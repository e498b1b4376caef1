"""What a program asks of Pulumi's engine: its resources with their options, recorded
without an engine.
"""

import asyncio
import contextlib
import contextvars
import dataclasses
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent import futures
from typing import Any
from unittest import mock

from pulumi.runtime import mocks, resource, rpc, settings
from pulumi.runtime.proto import source_pb2

from azure_swarm import testing

PROJECT = "azure-swarm"
STACK = "dev"
ROOT = f"urn:pulumi:{STACK}::{PROJECT}::pulumi:pulumi:Stack::{PROJECT}-{STACK}"


@dataclasses.dataclass(frozen=True)
class Registration:
    """A resource as the program registers it.

    Inputs may contain outputs of others, which are those of the mocks.
    """

    urn: str
    custom: bool
    inputs: Mapping[str, Any]
    outputs: dict[str, Any]
    """The outputs of the mocks or of the component, with the ID."""
    parent: str
    provider: str
    """The URN of the provider; empty for the default one."""
    dependencies: Sequence[str]
    aliases: Sequence[str]
    deleted_with: str
    deletes_first: bool | None
    ignored: Sequence[str]

    @property
    def token(self) -> str:
        """The type."""
        return get_token(self.urn)


def get_token(urn: str) -> str:
    """Return the type in a URN without those of its parents."""
    return urn.split("::")[2].rpartition("$")[2]


def make_urn(parent: str, token: str, name: str) -> str:
    """Return the URN of a resource (sdk/go/common/resource/urn.go)."""
    outer = "" if parent in ("", ROOT) else f"{parent.split('::')[2]}$"
    return f"urn:pulumi:{STACK}::{PROJECT}::{outer}{token}::{name}"


def record(program: Callable[[], None]) -> list[Registration]:
    """Run a program, and return what it registers, always in the same order."""
    monitor = _Monitor()

    def run() -> None:
        mocks.set_mocks(monitor.mocks, project=PROJECT, stack=STACK, monitor=monitor)
        mocks.test(program)()  # type: ignore[no-untyped-call]

    with (
        _open_loop(),
        # It would take a quarter of the time.
        mock.patch.object(resource, "_get_stack_trace", source_pb2.StackTrace),
    ):
        contextvars.Context().run(run)
    return sorted(monitor.registered, key=lambda item: item.urn)


class _Inline(futures.ThreadPoolExecutor):
    """Answers the program's requests at once, without a thread."""

    def submit(self, function: Any, /, *arguments: Any) -> futures.Future[Any]:
        answer = futures.Future[Any]()
        answer.set_result(function(*arguments))
        return answer


@contextlib.contextmanager
def _open_loop() -> Iterator[None]:
    """Give a program a loop, and leave nothing of it: thousands run in one process."""
    loop = asyncio.new_event_loop()
    loop.set_default_executor(_Inline())
    asyncio.set_event_loop(loop)
    try:
        yield
    finally:
        testing._cancel_tasks()
        loop.run_until_complete(settings._shutdown_callbacks())
        loop.close()
        # Other tests with Pulumi's mocks expect one.
        asyncio.set_event_loop(asyncio.new_event_loop())


class _Monitor(mocks.MockMonitor):
    """Keeps what a program registers."""

    def __init__(self) -> None:
        super().__init__(testing.Mocks(preview=False))
        self.registered: list[Registration] = []

    def make_urn(self, parent: str, type_: str, name: str) -> str:
        return make_urn(parent, type_, name)

    def RegisterResource(self, request: Any) -> Any:
        response = super().RegisterResource(request)  # type: ignore[no-untyped-call]
        if request.type == "pulumi:pulumi:Stack":
            return response
        answer = self.resources[response.urn]
        registration = Registration(
            urn=response.urn,
            custom=request.custom,
            inputs=testing.unwrap(rpc.deserialize_properties(request.object)),
            outputs={**testing.unwrap(answer.state), "id": answer.id},
            parent=request.parent or ROOT,
            provider=request.provider.rpartition("::")[0],
            dependencies=sorted(request.dependencies),
            aliases=[
                alias.urn or _read_alias(request, alias.spec)
                for alias in request.aliases
            ],
            deleted_with=request.deletedWith,
            deletes_first=request.deleteBeforeReplace
            if request.deleteBeforeReplaceDefined
            else None,
            ignored=list(request.ignoreChanges),
        )
        self.registered.append(registration)
        return response

    def RegisterResourceOutputs(self, request: Any) -> Any:
        outputs = testing.unwrap(rpc.deserialize_properties(request.outputs))
        for item in self.registered:
            if item.urn == request.urn:
                item.outputs.update(outputs)
        return super().RegisterResourceOutputs(request)


def _read_alias(request: Any, spec: Any) -> str:
    """Return the URN behind an alias; what it leaves out is as today."""
    parent = "" if spec.noParent else spec.parentUrn or request.parent
    return make_urn(parent, spec.type or request.type, spec.name or request.name)
