"""A small kit for Pulumi providers in Python: resource types served over gRPC.

A provider is a `provider.Plugin` with `ResourceType`s; `server.serve` runs it. A type
works on plain values, and never sees protobuf, wrapped secrets or URNs. The kit also
makes up for what Pulumi's own `pulumi.provider.experimental` lacks: unknown values,
whole numbers, errors without a traceback, partial failures, progress and cancellation.

Import `provider` and `server` yourself: they load Pulumi, which the tools that use the
rest do not need.
"""

from azure_swarm.providers.kit.http_client import HttpClient, read_message
from azure_swarm.providers.kit.resource import (
    FORCE,
    CheckFailure,
    CheckResult,
    Context,
    CreateResult,
    InitializationFailed,
    KitError,
    NoAnswer,
    Plain,
    Property,
    ReadResult,
    ResourceError,
    ResourceType,
)
from azure_swarm.values import (
    UNKNOWN,
    Change,
    ChangeKind,
    Unknown,
    changed_paths,
    contains_unknown,
    join_path,
)

__all__ = [
    "FORCE",
    "UNKNOWN",
    "Change",
    "ChangeKind",
    "CheckFailure",
    "CheckResult",
    "Context",
    "CreateResult",
    "HttpClient",
    "InitializationFailed",
    "KitError",
    "NoAnswer",
    "Plain",
    "Property",
    "ReadResult",
    "ResourceError",
    "ResourceType",
    "Unknown",
    "changed_paths",
    "contains_unknown",
    "join_path",
    "read_message",
]
