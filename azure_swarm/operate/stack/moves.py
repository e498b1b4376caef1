"""Recognizes resources to which the program has given another parent without an alias.

Pulumi tries to create such a resource again, which Azure refuses. The failed update
leaves copies of components and keys in the state, and Pulumi ignores the alias of a
resource that the state already has.
"""

from collections.abc import Mapping
from typing import Any

from azure_swarm.operate.stack import state

_Resource = dict[str, Any]
_CLUSTER = "azure-swarm:components:Cluster"
_STACK = "pulumi:pulumi:Stack"


def advise_alias(old: _Resource, new: _Resource, resources: list[_Resource]) -> str:
    """Return the alias that keeps a moved resource, and where the program needs it."""
    known = {resource["urn"]: resource for resource in resources}
    old, new = _find_outermost(old, new, known)
    moved = old["urn"]
    target = new["urn"]
    alias = f"'{moved}'"

    # The program does not declare the parts of a cluster, which are its siblings.
    clusters = _list_clusters(old, resources) & _list_clusters(new, resources)
    if clusters and state.is_ours(moved) and old["parent"] != new["parent"]:
        is_at_root = known[old["parent"]]["type"] == _STACK
        parent = "pulumi.ROOT_STACK_RESOURCE" if is_at_root else f"'{old['parent']}'"
        moved = target = f"the Cluster '{min(clusters)}'"
        alias = f"pulumi.Alias(parent={parent})"

    return (
        f"The program has moved {moved}. "
        f"To keep the resource, add aliases=[{alias}] to the resource options of {target}."
    )


def _find_outermost(
    old: _Resource, new: _Resource, known: Mapping[str, _Resource]
) -> tuple[_Resource, _Resource]:
    """Return the old and new entry of the outermost resource that has moved in the program.

    An alias on a component applies to all of its children.
    """
    old_parent = known.get(old.get("parent", ""))
    new_parent = known.get(new.get("parent", ""))
    if old_parent and new_parent:
        has_moved = old_parent is not new_parent
        if has_moved and old_parent["type"] == new_parent["type"]:
            return _find_outermost(old_parent, new_parent, known)
    return old, new


def _list_clusters(sibling: _Resource, resources: list[_Resource]) -> set[str]:
    """Return the names of the clusters that have the same parent as a resource."""
    return {
        state.get_name(item["urn"])
        for item in resources
        if item["type"] == _CLUSTER and item.get("parent") == sibling.get("parent")
    }


def list_leftovers(export: Mapping[str, Any], plan: Mapping[str, Any]) -> set[str]:
    """Return the URNs that earlier failed updates have created or replaced for a move.

    A copy has the type and the name of an entry that the program no longer declares.
    """
    resources = state.list_entries(export)
    declared = {urn for urn, one in plan["resourcePlans"].items() if one.get("goal")}
    originals = {_identify(item) for item in resources if item["urn"] not in declared}
    return {
        item["urn"]
        for item in resources
        if item["urn"] in declared
        and (_identify(item) in originals or item.get("delete"))
    }


def _identify(resource: _Resource) -> tuple[str, str]:
    """Return the parts of a resource's URN that a move does not change."""
    return resource["type"], state.get_name(resource["urn"])
