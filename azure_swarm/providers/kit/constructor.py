"""Serves components to programs in any language, and runs each as a program would.

Pulumi's own `component_provider_host` gives a component less than a program has, and
guards depend on the difference. Here:

- There is a root resource, which all components of a run share.
- A component that raises an error registers nothing that it has declared so far.
- The answer waits for all outputs, and an error in one of them fails the update.
- As many resources are registered at a time as `--parallel` says, and not six.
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
"""A component, and its outputs by their names on the wire."""
# As in Pulumi's executor of programs.
_THREADS_PER_OPERATION = 4


@dataclasses.dataclass(frozen=True)
class Package:
    """A provider of components.

    `construct` gets type, name, inputs and options. The inputs are as `wire.to_inputs`
    returns them. It refuses them with a `pulumi.RunError`.
    """

    schema: Mapping[str, Any]
    construct: Callable[
        [str, str, Mapping[str, Any], pulumi.ResourceOptions], Constructed
    ]


class _Servicer(pulumi.provider.server.ProviderServicer):
    """The servicer of Pulumi's module, with another `Construct`."""

    def __init__(self, package: Package, engine_address: str) -> None:
        schema = json.dumps(package.schema)
        provider = pulumi.provider.Provider(package.schema["version"], schema)
        super().__init__(provider, [], engine_address)
        self._package = package
        self._root: pulumi.Resource | None = None
        self._components: dict[str, pulumi.ComponentResource] = {}
        # A component that calls a function lets the loop run meanwhile. Without the lock,
        # each further one would be declared inside the one before.
        self._declaring = asyncio.Lock()

    async def Configure(self, request: Any, context: Any) -> Any:
        """Accept secrets and resources. The options have what the inputs depend on."""
        return proto.ConfigureResponse(acceptSecrets=True, acceptResources=True)

    async def Construct(self, request: Any, context: Any) -> Any:
        """Create a component and all in it. An error ends the update before its deletions."""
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
        """Do nothing: the end of the process ends the hooks of the resources."""

    async def _enter_program(self, request: Any) -> None:
        """Give this request what Pulumi gives a program."""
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
        # Every resource waits for the URN of its parent. So none is registered until
        # all are declared.
        parent_urn: asyncio.Future[str] = asyncio.Future()
        opts = self._construct_options(request)
        opts.parent = DependencyResource(request.parent)
        vars(opts.parent)["urn"] = pulumi.Output.from_input(parent_urn)

        inputs = wire.to_inputs(request.inputs, self._components)
        try:
            made = self._package.construct(request.type, request.name, inputs, opts)
            parent_urn.set_result(request.parent)
        finally:
            # After an error, this ends all that waits for the URN.
            parent_urn.cancel()
        return made


def serve(package: Package, arguments: Sequence[str]) -> None:
    """Serve `package` until the engine ends it. `arguments` are as for `server.serve`."""
    server.run(
        lambda address: _Servicer(package, address), lambda: package.schema, arguments
    )
