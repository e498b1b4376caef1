"""The gRPC server between the engine and a plugin.

`pulumi.provider.experimental.server` does most of it. This adds what users need: errors
without a Python traceback, the state of a resource that exists but failed to
initialize, progress beside the resource, cancellation on Ctrl-C, and
`PULUMI_DEBUG_PROVIDERS`.
"""

import asyncio
import json
import os
import signal
import sys
from collections.abc import Awaitable, Callable, Mapping, Sequence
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
        provider = Provider(plugin, self._log, self._claims)
        super().__init__([], plugin.version, provider, engine_address)
        self._running: set[asyncio.Task[Any]] = set()

    async def Attach(self, request: Any, context: Any) -> Any:
        """Switch to the engine that attaches, with `PULUMI_DEBUG_PROVIDERS`.

        Such a provider was started by hand.
        """
        self._engine_address = request.address
        self._log.connect(request.address)
        self._claims.connect(request.address)
        return empty_pb2.Empty()

    async def Cancel(self, request: Any, context: Any) -> Any:
        """Cancel all running operations, so that an interrupted update ends at once."""
        for task in list(self._running):
            task.cancel()
        return empty_pb2.Empty()

    async def Diff(self, request: Any, context: Any) -> Any:
        """Add the old inputs to the old state, since Pulumi's module drops them."""
        field = request.olds.fields[wire.OLD_INPUTS]
        field.struct_value.CopyFrom(request.old_inputs)
        return await super().Diff(request, context)

    async def Update(self, request: Any, context: Any) -> Any:
        """Add the old inputs to the old state, as `Diff` does."""
        field = request.olds.fields[wire.OLD_INPUTS]
        field.struct_value.CopyFrom(request.old_inputs)
        return await super().Update(request, context)

    async def close(self) -> None:
        """Leave nothing behind."""
        self._claims.close()
        await self._plugin.close()


def _make_guarded(call: Callable[[_Servicer, Any, Any], Awaitable[Any]]) -> Any:
    """Wrap a method of the servicer.

    The call can be cancelled, its lines are shown before it ends, and its errors are
    answered as the engine expects them.
    """

    async def method(self: _Servicer, request: Any, context: Any) -> Any:
        try:
            task = asyncio.ensure_future(call(self, request, context))
            self._running.add(task)
            try:
                # The call of a function has no resource.
                async with self._log.follow(getattr(request, "urn", "")):
                    return await task
            finally:
                self._running.discard(task)
        except asyncio.CancelledError:
            return await context.abort(
                grpc.StatusCode.CANCELLED,
                "The operation was interrupted.",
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

    return method


for _name in _GUARDED:
    setattr(_Servicer, _name, _make_guarded(getattr(_Servicer, _name)))
# The pinned release's own DiffConfig turns "changed" into DIFF_NONE and crashes on a
# detailed diff. Its Diff does neither, and `Provider.diff` recognizes a provider by its
# type.
_Servicer.DiffConfig = _Servicer.Diff  # type: ignore[method-assign]


def _make_metadata(error: InitializationFailed) -> tuple[tuple[str, bytes], ...]:
    """Pack the detail that makes the engine keep an incomplete resource (provider.proto)."""
    outputs = wire.to_wire_map(error.outputs, error.secret_keys)
    inputs = wire.to_wire_map(error.inputs or {}, error.secret_keys)
    detail = proto.ErrorResourceInitFailed(
        id=error.resource_id,
        properties=wire.PropertyValue.marshal_map(outputs),
        inputs=wire.PropertyValue.marshal_map(inputs),
        reasons=[str(error)],
    )
    code = grpc.StatusCode.UNKNOWN.value[0]
    status = status_pb2.Status(code=code, message=str(error))
    status.details.add().Pack(detail)
    return (("grpc-status-details-bin", status.SerializeToString()),)


async def _serve(make_servicer: Callable[[str], Any], engine_address: str) -> None:
    # Read this before the engine learns the port: if it were killed after that, the
    # parent would be another process.
    engine = os.getppid()

    server = grpc.aio.server(options=_GRPC_CHANNEL_OPTIONS)
    servicer = make_servicer(engine_address)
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
        # A normal exit would wait for threads, and a thread that repeats a request after
        # the engine was killed would send it in the middle of the next run. gRPC would
        # also need a fifth of a second more, and the engine waits for each plugin.
        sys.stdout.flush()
        os._exit(0)


async def _until_orphaned(parent: int) -> None:
    """Return when the parent is gone: a killed engine does not end its plugins."""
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
    """Serve `plugin` until the engine ends it.

    `arguments` are those of the process, the engine's address first. With `--schema`,
    print the schema and return.
    """
    run(lambda address: _Servicer(plugin, address), plugin.schema, arguments)


def run(
    make_servicer: Callable[[str], Any],
    make_schema: Callable[[], Mapping[str, Any]],
    arguments: Sequence[str],
) -> None:
    """Do what `serve` says for any servicer. That is made from the engine's address."""
    if "--schema" in arguments:
        json.dump(make_schema(), sys.stdout, indent=2)
        return
    addresses = [argument for argument in arguments if not argument.startswith("-")]
    engine_address = addresses[0] if addresses else ""
    # The engine ends a plugin with SIGINT, which a script's background job ignores.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    asyncio.run(_serve(make_servicer, engine_address))
