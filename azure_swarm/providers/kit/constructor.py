"""Serves components to Pulumi programs in any language, with a Python program's semantics.

Pulumi's `component_provider_host` omits parts of the program runtime that our safety checks depend
on. This host differs as follows:

- All components of a run share a root resource.
- If a component raises an error, none of the resources that it has declared are registered.
- The response waits for all outputs, and an error in any output fails the update.
- The number of concurrent resource registrations follows `--parallel` instead of being six.
"""

import asyncio
import concurrent.futures
import dataclasses
import json
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import grpc
import pulumi
import pulumi.provider
import pulumi.provider.server
from pulumi.resource import DependencyResource
from pulumi.runtime import config, proto, settings, stack

from azure_swarm.providers.kit import server, wire

Constructed = tuple[pulumi.ComponentResource, Mapping[str, Any]]
"""A component and its outputs, keyed by their camelCase wire names."""
# The same factor as in Pulumi's executor for Python programs.
_THREADS_PER_OPERATION = 4


@dataclasses.dataclass(frozen=True)
class Package:
    """A component provider: its schema and the function that constructs its components.

    `construct` receives the type, name, inputs and options, with the inputs converted by
    `wire.to_inputs`. It raises `pulumi.RunError` for invalid inputs.
    """

    schema: Mapping[str, Any]
    construct: Callable[
        [str, str, Mapping[str, Any], pulumi.ResourceOptions], Constructed
    ]


class _Servicer(pulumi.provider.server.ProviderServicer):
    """Pulumi's gRPC provider servicer, with a custom `Construct` method."""

    def __init__(self, package: Package, engine_address: str) -> None:
        schema = json.dumps(package.schema)
        provider = pulumi.provider.Provider(package.schema["version"], schema)
        super().__init__(provider, [], engine_address)
        self._package = package
        self._root: pulumi.Resource | None = None
        self._components: dict[str, pulumi.ComponentResource] = {}
        # The event loop keeps running while a component invokes a provider function. Without this
        # lock, the next component's declaration would run nested inside that call.
        self._declaring = asyncio.Lock()

    async def Configure(self, request: Any, context: Any) -> Any:
        """Tell the Pulumi engine that inputs may contain secrets and resource references.

        The dependencies of the inputs arrive in the resource options.
        """
        return proto.ConfigureResponse(acceptSecrets=True, acceptResources=True)

    async def Construct(self, request: Any, context: Any) -> Any:
        """Create a component and its child resources.

        An error aborts the update before Pulumi reaches the deletions.
        """
        try:
            await self._enter_program(request)
            async with self._declaring:
                component, outputs = self._declare(request)
            await stack.wait_for_rpcs()
        except pulumi.RunError as error:
            return await context.abort(grpc.StatusCode.UNKNOWN, str(error))

        result = pulumi.provider.ConstructResult(component.urn, outputs)
        response = await self._construct_response(result)
        self._components[response.urn] = component
        return response

    async def close(self) -> None:
        """Do nothing, because resource hooks stop when the process exits."""

    async def _enter_program(self, request: Any) -> None:
        """Set up Pulumi's runtime settings, config and root resource, as for a normal program."""
        settings.reset_options(
            organization=request.organization or "organization",
            project=request.project,
            stack=request.stack,
            parallel=request.parallel,
            engine_address=self.engine_address,
            monitor_address=request.monitorEndpoint,
            preview=request.dryRun,
        )
        config.set_all_config(dict(request.config), list(request.configSecretKeys))
        if self._root is None:
            self._root = DependencyResource("")
            threads = max(request.parallel, 1) * _THREADS_PER_OPERATION
            executor = concurrent.futures.ThreadPoolExecutor(threads)
            asyncio.get_running_loop().set_default_executor(executor)
        settings.set_root_resource(self._root)
        await settings._load_monitor_feature_support()  # type: ignore[no-untyped-call]

    def _declare(self, request: Any) -> Constructed:
        # Every resource waits for its parent's URN. Withholding the URN delays registration until
        # all resources are declared.
        parent_urn: asyncio.Future[str] = asyncio.Future()
        opts = self._construct_options(request)
        opts.parent = DependencyResource(request.parent)
        vars(opts.parent)["urn"] = pulumi.Output.from_input(parent_urn)

        inputs = wire.to_inputs(request.inputs, self._components)
        try:
            made = self._package.construct(request.type, request.name, inputs, opts)
            parent_urn.set_result(request.parent)
        finally:
            # After an error, this cancels the registrations that wait for the URN.
            parent_urn.cancel()
        return made


def serve(package: Package, arguments: Sequence[str]) -> None:
    """Serve `package` until Pulumi stops the process. See `server.serve` for `arguments`."""
    server.run(
        lambda address: _Servicer(package, address), lambda: package.schema, arguments
    )
