"""What the login of the sandbox may do: what docs/azure-role.json allows, and nothing else.

Azure names the right for a request after its method and path
(https://learn.microsoft.com/azure/role-based-access-control/role-definitions#actions).
"""

import functools
import json
import pathlib
from collections.abc import Iterator
from typing import Any

ROLE = pathlib.Path(__file__).parents[1] / "docs/azure-role.json"
_VERBS = {"GET": "read", "PUT": "write", "PATCH": "write", "DELETE": "delete"}
# A registry of blobs needs the right to assign roles besides (docs/registry.md).
_BESIDES = frozenset(
    f"microsoft.authorization/roleassignments/{verb}" for verb in _VERBS.values()
)
# What Azure names in the headers `Azure-AsyncOperation` and `Location` after a change,
# by the namespace of the changed resource, for clients to poll. Taken from the examples
# in https://github.com/Azure/azure-rest-api-specs, such as TokenDelete.json,
# LoadBalancerDelete.json and WorkspacesDelete.json; those for compute leave out the
# path, which is in recordings of Azure's SDKs.
_POLLED = {
    "Microsoft.Compute": (
        "{subscription}/providers/Microsoft.Compute/locations/l/operations/o",
    ),
    "Microsoft.ContainerRegistry": ("{id}/operationStatuses/o",),
    "Microsoft.Network": (
        "{subscription}/providers/Microsoft.Network/locations/l/operations/o",
        "{subscription}/providers/Microsoft.Network/locations/l/operationResults/o",
    ),
    "Microsoft.OperationalInsights": (
        "{subscription}/providers/Microsoft.OperationalInsights/locations/l/operationStatuses/o",
    ),
    "Microsoft.Resources": ("{subscription}/operationresults/o",),
}
# Disks and snapshots have operations of their own, as the rights of an AKS cluster's identity show.
_DISK_POLLED = (
    "{subscription}/providers/Microsoft.Compute/locations/l/diskOperations/o",
)
_DISKS = ("disks", "snapshots")
# The action on another resource that a request needs if it refers to that resource, by
# its namespace.
_LINKS = {"Microsoft.ManagedIdentity": "assign", "Microsoft.Network": "join"}


def find_action(method: str, path: str) -> str:
    """Return the right that a request needs, such as Microsoft.Network/virtualNetworks/write."""
    namespace, words = _split(path)
    if method == "POST":
        return "/".join([namespace, *words[:-1:2], words[-1], "action"])
    return "/".join([namespace, *words[::2], _VERBS[method]])


def is_allowed(action: str) -> bool:
    """True if the operator's role has a right. Azure ignores the case."""
    return action.lower() in _read_role(ROLE) | _BESIDES


def list_polled(resource_id: str) -> list[str]:
    """List the paths that a client reads until a change of the resource is complete."""
    namespace, words = _split(resource_id)
    subscription = "/".join(resource_id.split("/")[:3])
    polled = _DISK_POLLED if words[0] in _DISKS else _POLLED.get(namespace, ())
    return [path.format(id=resource_id, subscription=subscription) for path in polled]


def list_links(resource_id: str, inputs: Any) -> Iterator[str]:
    """List the paths of the actions that a resource needs on those it refers to, except on its own parts."""
    if isinstance(inputs, dict):
        inputs = list(inputs.values())
    if isinstance(inputs, list):
        for value in inputs:
            yield from list_links(resource_id, value)
    elif isinstance(inputs, str) and inputs.startswith("/subscriptions/"):
        namespace, words = _split(inputs)
        if words[0] in _DISKS and _split(resource_id)[1][0] in _DISKS:
            # The right is that for disks, also if the source is a snapshot
            # (kubernetes/kubernetes#93020).
            yield f"{inputs.replace('/snapshots/', '/disks/')}/beginGetAccess"
        action = _LINKS.get(namespace)
        if (
            action
            and not resource_id.startswith(inputs)
            and not inputs.startswith(resource_id)
        ):
            yield f"{inputs}/{action}"


def _split(path: str) -> tuple[str, list[str]]:
    """Return the namespace in a path, and the words after it: types and names in turn."""
    _, provider, named = path.rpartition("/providers/")
    namespace, *words = (
        named.split("/")
        if provider
        else ["Microsoft.Resources", *path.strip("/").split("/")]
    )
    return namespace, words


@functools.cache
def _read_role(file: pathlib.Path) -> frozenset[str]:
    return frozenset(
        action.lower()
        for action in json.loads(file.read_text(encoding="utf-8"))["Actions"]
    )
