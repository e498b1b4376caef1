"""A small framework for writing Pulumi providers in Python and serving them over gRPC.

A provider is a `provider.Plugin` with `ResourceType`s, and `server.serve` runs it. Resource types
work on plain values, and do not deal with protobuf, wrapped secrets or URNs. The kit also adds
features that are missing from `pulumi.provider.experimental`: unknown values, integers, errors
without a traceback, partial failures, progress messages and cancellation.

Import `provider` and `server` explicitly. They load Pulumi, which tools that use only the rest of
the kit do not need.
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
