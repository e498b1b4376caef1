"""Adapts Pulumi's SDK to what newer versions of Pulumi's CLI do after a failure."""

import functools
import inspect
from collections.abc import Callable
from typing import Any, NoReturn

import pulumi
from google.protobuf import struct_pb2
from pulumi.runtime import resource as registration
from pulumi.runtime import rpc, settings

from azure_swarm import previous_state, program_runs

_CAN_SKIP_PROVIDERS = "<3.272.0"


class _NeverRaisedError(pulumi.RunError):
    """Stands in for an error that only newer SDKs raise."""


@functools.cache
def adapt_sdk(stop: Callable[[], NoReturn]) -> None:
    """Patch the SDK, once per process. The patches take effect only after a failure.

    `stop` ends the program after a failed resource.
    """
    # The language host of Pulumi 3.281 names this class when a program fails. Without
    # it, every failure would end in the traceback of an AttributeError.
    vars(settings).setdefault("_ErrorAlreadyReported", _NeverRaisedError)
    _hide_outputs_of_skipped_resources()
    _stop_at_skipped_provider(stop)


@program_runs.once
def _list_failed() -> list[pulumi.Resource]:
    """List the resources of this run that have failed, or that depend on a failed one."""
    return []


def _hide_outputs_of_skipped_resources() -> None:
    """Make all outputs of a skipped resource unknown, like those of a failed resource.

    With `--continue-on-error`, Pulumi skips whatever depends on a failed resource. Newer
    versions give such a resource the outputs of a preview, so it would look deployed.
    """
    resolve = rpc.resolve_outputs
    signature = inspect.signature(resolve)

    def resolve_unless_skipped(
        resource: pulumi.Resource,
        inputs: struct_pb2.Struct,
        outputs: struct_pb2.Struct,
        *others: Any,
        **options: Any,
    ) -> None:
        if options.get("resolve_missing_as_unknown"):
            call = signature.bind(resource, inputs, outputs, *others, **options)
            has_failed = not call.arguments.get("keep_unknowns")
            # Before any failure, Pulumi skips only the new resources that are no targets.
            if has_failed or _list_failed():
                _list_failed().append(resource)
                inputs = outputs = struct_pb2.Struct()
        resolve(resource, inputs, outputs, *others, **options)

    vars(rpc)["resolve_outputs"] = resolve_unless_skipped


def _stop_at_skipped_provider(stop: Callable[[], NoReturn]) -> None:
    """End the program instead of registering a provider that depends on a failed resource.

    Since version 3.272, Pulumi panics if it skips a provider that is already deployed,
    and leaves the stack locked. It can skip a new provider.
    """
    prepare = registration.prepare_resource

    async def prepare_or_stop(
        resource: pulumi.Resource,
        *others: Any,
        **options: Any,
    ) -> registration.ResourceResolverOperations:
        prepared = await prepare(resource, *others, **options)
        failed = {await earlier.urn.future() for earlier in list(_list_failed())}
        if failed.isdisjoint({prepared.parent_urn, *prepared.dependencies}):
            return prepared

        if isinstance(resource, pulumi.ComponentResource):
            # Pulumi does not report a skipped component, whose children it skips too.
            _list_failed().append(resource)
        is_provider = isinstance(resource, pulumi.ProviderResource)
        if is_provider and _is_deployed(resource) and not _can_skip_providers():
            stop()
        return prepared

    vars(registration)["prepare_resource"] = prepare_or_stop


def _can_skip_providers() -> bool:
    try:
        pulumi.require_pulumi_version(_CAN_SKIP_PROVIDERS)
    except Exception:
        # The SDK has no error class for a version outside the range.
        return False
    return True


def _is_deployed(resource: pulumi.Resource) -> bool:
    """True if the stack's state has a resource of the same type and name."""
    ending = f"{resource.pulumi_resource_type}::{resource.pulumi_resource_name}"
    return any(urn.endswith(ending) for urn in previous_state.read_by_urn())
