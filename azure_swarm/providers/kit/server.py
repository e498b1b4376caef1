"""The gRPC server between the engine and a plugin.

`pulumi.provider.experimental.server` does most of it. This adds what users need: errors
without a Python traceback, the state of a resource that exists but failed to
initialize, progress beside the resource, cancellation on Ctrl-C, and
`PULUMI_DEBUG_PROVIDERS`.
"""

import asyncio
import json
import os
import sys
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

import grpc
import pulumi.provider.experimental.server as experimental_server
from google.protobuf import empty_pb2
from pulumi.runtime import proto
from pulumi.runtime._grpc_settings import _GRPC_CHANNEL_OPTIONS
from pulumi.runtime.proto import provider_pb2_grpc, status_pb2

from azure_swarm.providers.kit import wire
from azure_swarm.providers.kit.claims import Claims
from azure_swarm.providers.kit.engine_log import EngineLog
from azure_swarm.providers.kit.provider import Plugin, Provider
from azure_swarm.providers.kit.resource import InitializationFailed, KitError

_GUARDED = (
    "CheckConfig",
    "Configure",
    "Invoke",
    "Check",
    "Diff",
    "Create",
    "Read",
    "Update",
    "Delete",
)


class _Servicer(experimental_server.ProviderServicer):
    """The servicer of Pulumi's module, with readable errors, cancellation and Attach."""

    def __init__(self, plugin: Plugin, engine_address: str) -> None:
        self._log = EngineLog(engine_address)
        self._claims = Claims(engine_address)
        self._plugin = plugin
        super().__init__(
            [],
            plugin.version,
            Provider(plugin, self._log, self._claims),
            engine_address,
        )
        self._running: set[asyncio.Task[Any]] = set()

    async def Attach(self, request: Any, context: Any) -> Any:
        """Switch to the engine that attaches to a provider started by hand (PULUMI_DEBUG_PROVIDERS)."""
        self._engine_address = request.address
        self._log.connect(request.address)
        self._claims.connect(request.address)
        return empty_pb2.Empty()

    async def Cancel(self, request: Any, context: Any) -> Any:
        """Cancel all running operations, so that an interrupted update ends at once."""
        for task in list(self._running):
            task.cancel()
        return empty_pb2.Empty()

    async def close(self) -> None:
        """Leave nothing behind."""
        self._claims.close()
        await self._plugin.close()

    async def _run(
        self, call: Callable[[Any, Any], Awaitable[Any]], request: Any, context: Any
    ) -> Any:
        """Run a call so that it can be cancelled, and show its lines before it ends."""
        task = asyncio.ensure_future(call(request, context))
        self._running.add(task)
        try:
            # The call of a function has no resource.
            async with self._log.follow(getattr(request, "urn", "")):
                return await task
        finally:
            self._running.discard(task)

    async def _guard(
        self, call: Callable[[Any, Any], Awaitable[Any]], request: Any, context: Any
    ) -> Any:
        """Run a call and answer with its errors as the engine expects them."""
        try:
            return await self._run(call, request, context)
        except asyncio.CancelledError:
            return await context.abort(
                grpc.StatusCode.CANCELLED, "The operation was interrupted."
            )
        except Exception as error:
            # Pulumi's module raises an error with a traceback in its text; the original
            # is the context.
            cause = error.__context__
            if not isinstance(cause, KitError):
                raise
            if isinstance(cause, InitializationFailed):
                context.set_trailing_metadata(_make_metadata(cause))
            return await context.abort(grpc.StatusCode.UNKNOWN, str(cause))


async def _diff(servicer: _Servicer, request: Any, context: Any) -> Any:
    """Answer Diff. Pulumi's module drops the old inputs, so they are added to the old state."""
    request.olds.fields[wire.OLD_INPUTS].struct_value.CopyFrom(request.old_inputs)
    return await experimental_server.ProviderServicer.Diff(servicer, request, context)


def _make_guarded(name: str) -> Any:
    inherited = (
        _diff if name == "Diff" else getattr(experimental_server.ProviderServicer, name)
    )

    async def method(self: _Servicer, request: Any, context: Any) -> Any:
        return await self._guard(
            lambda req, ctx: inherited(self, req, ctx), request, context
        )

    return method


for _name in _GUARDED:
    setattr(_Servicer, _name, _make_guarded(_name))
# The pinned release's own DiffConfig turns "changed" into DIFF_NONE and crashes on a
# detailed diff. Its Diff does neither, and `Provider.diff` recognizes a provider by its
# type.
_Servicer.DiffConfig = _make_guarded("Diff")  # type: ignore[method-assign]


def _make_metadata(error: InitializationFailed) -> tuple[tuple[str, bytes], ...]:
    """Pack the detail that makes the engine keep a half-initialized resource (provider.proto)."""
    detail = proto.ErrorResourceInitFailed(
        id=error.resource_id,
        properties=wire.PropertyValue.marshal_map(
            wire.to_wire_map(error.outputs, error.secret_keys)
        ),
        inputs=wire.PropertyValue.marshal_map(
            wire.to_wire_map(error.inputs or {}, error.secret_keys)
        ),
        reasons=[str(error)],
    )
    status = status_pb2.Status(
        code=grpc.StatusCode.UNKNOWN.value[0], message=str(error)
    )
    status.details.add().Pack(detail)
    return (("grpc-status-details-bin", status.SerializeToString()),)


async def _serve(plugin: Plugin, engine_address: str) -> None:
    # Read this before the engine learns the port: if it were killed after that, the
    # parent would be another process.
    engine = os.getppid()
    server = grpc.aio.server(options=_GRPC_CHANNEL_OPTIONS)
    servicer = _Servicer(plugin, engine_address)
    provider_pb2_grpc.add_ResourceProviderServicer_to_server(servicer, server)
    port = server.add_insecure_port(address="127.0.0.1:0")
    await server.start()
    print(port, flush=True)
    orphaned = asyncio.ensure_future(_until_orphaned(engine))
    orphaned.add_done_callback(lambda _task: asyncio.ensure_future(server.stop(None)))
    try:
        await server.wait_for_termination()
    finally:
        orphaned.cancel()
        await servicer.close()
        # A normal exit would wait for threads. One that repeats a request after the
        # engine was killed would send it in the middle of the next run. gRPC would need
        # a fifth of a second more, and the engine waits for each plugin.
        sys.stdout.flush()
        os._exit(0)


async def _until_orphaned(parent: int) -> None:
    """Return when the parent process is gone: an engine that is killed does not end its plugins."""
    try:
        descriptor = os.pidfd_open(parent)
    except ProcessLookupError:
        return
    except (AttributeError, OSError):
        # Not Linux, a sandbox without this call, or a parent outside this container.
        while os.getppid() == parent:  # noqa: ASYNC110  # no event reports it here
            await asyncio.sleep(1)
        return
    loop = asyncio.get_running_loop()
    ended = asyncio.Event()
    loop.add_reader(descriptor, ended.set)
    try:
        # If the parent was gone before, the descriptor is that of another process with
        # the same number.
        if os.getppid() == parent:
            await ended.wait()
    finally:
        loop.remove_reader(descriptor)
        os.close(descriptor)


def serve(plugin: Plugin, arguments: Sequence[str]) -> None:
    """Serve `plugin` until the engine ends it; `arguments` are those of the process, the engine's address first.

    With `--schema`, print the schema and return.
    """
    if "--schema" in arguments:
        json.dump(plugin.schema(), sys.stdout, indent=2)
        return
    addresses = [argument for argument in arguments if not argument.startswith("-")]
    asyncio.run(_serve(plugin, addresses[0] if addresses else ""))
