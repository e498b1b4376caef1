"""What a state takes over: from a run that was interrupted, and from an environment that is newer than the state.

Pure.

Pending operations: a run that was killed may have created, changed or deleted the
resources that it was working on. `mark_unconfirmed` marks them, and a refresh of these
resources alone finds out. Azure resources have derived names, so the ids of those that
were being created are known: they are added, and the refresh removes those that do not
exist. `restore_inputs` then undoes what the refresh did to their inputs: Azure does not
return all inputs, and adds defaults that nobody set. The swarm provider finds objects
by name, in place of an id. If a resource was being replaced, the object for its
replacement gets an entry of its own: the next update uses the object, or deletes it.

A state that is older than the environment lacks resources that exist. Azure refuses to
create them again, so `add_existing` lists them as if their creation had been
interrupted.

One real thing has one entry: Pulumi deletes what it finds under a URN that the program
no longer declares, also if another URN has the same id. And a resource group that the
state does not have may be a colleague's.

`pulumi refresh --import-pending-creates` should do this; the engine of 3.258 drops such
entries without checking.
"""

import copy
import re
from collections.abc import Collection, Iterable, Mapping
from typing import Any

import tools
from azure_swarm.arm import catalogue
from tools.operate.stack import state

__all__ = [
    "add_existing",
    "forget",
    "list_new_groups",
    "list_unconfirmed",
    "mark_unconfirmed",
    "restore_inputs",
    "was_interrupted",
]

_Resource = dict[str, Any]
_GROUP = "azure-native:resources:ResourceGroup"
_GROUP_ID = re.compile(r"/subscriptions/[^/]*/resourcegroups/[^/]+")
# azure-native keeps the inputs of the last create or update here, and compares the
# program with them.
_INPUTS = "__inputs"
# What the swarm provider finds by the value of this input.
_NAME_INPUTS = {
    "swarm:index:SwarmNode": "host",
    **{
        f"swarm:index:{kind}": "name"
        for kind in ("Network", "Config", "Secret", "Service")
    },
}
# What the goal in a plan and a resource in a state have in common.
_GOALS = (
    "type",
    "custom",
    "parent",
    "protect",
    "provider",
    "dependencies",
    "propertyDependencies",
)
# Our mark on a resource that an interrupted run was working on. A refresh rewrites the
# outputs, and so removes it.
_UNCONFIRMED = "__unconfirmed"
_CREATED = "created"
_CHANGED = "changed"
# What exists only in a state.
_TEXTS = tuple(
    f"swarm:index:{kind}"
    for kind in ("SshAuthority", "HostIdentity", "RandomToken", "ServerCertificate")
)
# An entry of our own, which a refresh leaves alone. It has the inputs of what was being
# created, by URN.
_SENT = "azure-swarm:operate:SentInputs"


def was_interrupted(export: Mapping[str, Any]) -> bool:
    """True if a run was interrupted while it changed resources, or while it checked them."""
    deployment = export.get("deployment") or {}
    resources = deployment.get("resources") or []
    return bool(
        deployment.get("pending_operations")
        or list_unconfirmed(export)
        or _find_sent(resources)
    )


def list_unconfirmed(export: Mapping[str, Any]) -> list[str]:
    """List the URNs of the resources that a refresh must check."""
    resources = (export.get("deployment") or {}).get("resources") or []
    sent = _find_sent(resources)
    return [
        item["urn"]
        for item in resources
        if _UNCONFIRMED in (item.get("outputs") or {}) or item.get("urn") in sent
    ]


def list_new_groups(export: Mapping[str, Any], subscription: str | None) -> list[str]:
    """List the ids of the resource groups that an interrupted run was creating."""
    operations = (export.get("deployment") or {}).get("pending_operations") or []
    created = [
        operation["resource"]
        for operation in operations
        if operation["type"] == "creating"
    ]
    ids = [
        _make_id(resource, export, subscription)
        for resource in created
        if _get_token(resource) == _GROUP
    ]
    return [group for group in ids if group is not None]


def mark_unconfirmed(
    export: Mapping[str, Any], subscription: str | None, foreign: Collection[str] = ()
) -> dict[str, Any]:
    """Return the state with a mark on the resources of pending operations, and with no operation pending.

    `foreign` lists ids that were being created and belong to somebody else.
    """
    result = copy.deepcopy(dict(export))
    deployment = result["deployment"]
    resources = deployment["resources"]
    known = {
        resource["urn"]: resource
        for resource in resources
        if not resource.get("delete")
    }
    taken = {*_index_ids(resources), *(group.lower() for group in foreign)}
    for operation in deployment.get("pending_operations") or []:
        resource = operation["resource"]
        existing = known.get(resource["urn"])
        if operation["type"] != "creating":
            if existing is not None:
                existing["outputs"] = {
                    **(existing.get("outputs") or {}),
                    _UNCONFIRMED: _CHANGED,
                }
            continue
        resource_id = _make_id(resource, export, subscription)
        if resource_id is None or resource_id.lower() in taken:
            continue
        created = _adopt(resource, resource_id)
        if existing is None:
            resources.append(created)
        elif existing.get("pendingReplacement"):
            # Pulumi has deleted it, and its entry only keeps the place.
            existing.clear()
            existing.update(created)
        elif resource["type"] in _NAME_INPUTS:
            resources.append({**created, "urn": _find_free(resource["urn"], known)})
    deployment["pending_operations"] = []
    _keep_sent(resources)
    _add_managers(resources)
    return result


def _find_free(urn: str, known: Collection[str]) -> str:
    """Return a URN for the object of an interrupted replacement, which has the URN of what it replaces."""
    while urn in known:
        urn += "-interrupted"
    return urn


def _keep_sent(resources: list[_Resource]) -> None:
    """Keep the inputs of what was being created until `restore_inputs`, however often that is interrupted."""
    marked = [
        item
        for item in resources
        if (item.get("outputs") or {}).get(_UNCONFIRMED) == _CREATED
    ]
    if marked:
        sent = {
            **_find_sent(resources),
            **{item["urn"]: item["inputs"] for item in marked},
        }
        resources[:] = [item for item in resources if item["type"] != _SENT]
        stack = "::".join(marked[0]["urn"].split("::")[:2])
        resources.append(
            {
                "urn": f"{stack}::{_SENT}::sent",
                "type": _SENT,
                "custom": False,
                "outputs": sent,
            }
        )


def _find_sent(resources: Iterable[_Resource]) -> dict[str, Any]:
    return next((item["outputs"] for item in resources if item["type"] == _SENT), {})


def _add_managers(resources: list[_Resource]) -> None:
    """Let the swarm provider ask the managers that the swarm had, too.

    The wanted ones may not be managers yet.

    If none answered, a host that was joining would drop out of the state, and its node
    would outlive its machine.
    """
    swarms = [
        resource.get("outputs") or {}
        for resource in resources
        if resource["type"] == "swarm:index:Swarm"
    ]
    members = [name for outputs in swarms for name in outputs.get("addressBook") or []]
    for resource in resources:
        if resource["type"] == "pulumi:providers:swarm" and (
            wanted := (resource.get("inputs") or {}).get("managers")
        ):
            resource["inputs"]["managers"] = list(dict.fromkeys([*wanted, *members]))


def _adopt(resource: _Resource, resource_id: str) -> _Resource:
    """Return a resource that was being created, as if it existed."""
    inputs = resource.get("inputs") or {}
    kept = (
        {} if resource["type"] in _NAME_INPUTS else {_INPUTS: state.make_secret(inputs)}
    )
    return {
        **resource,
        "id": resource_id,
        "outputs": {**inputs, **kept, _UNCONFIRMED: _CREATED},
    }


def _make_id(
    resource: _Resource, export: Mapping[str, Any], subscription: str | None
) -> str | None:
    """Return the id by which a refresh finds a resource that was being created, or None if there is none."""
    inputs = resource.get("inputs") or {}
    if resource["type"] in _NAME_INPUTS:
        return str(inputs[_NAME_INPUTS[resource["type"]]])
    subscription = state.find_subscription(export) or subscription
    return (
        catalogue.make_id(_get_token(resource), inputs, subscription)
        if subscription
        else None
    )


def _get_token(resource: _Resource) -> str:
    """Return the type: azure-native:network/v20240501:Subnet is azure-native:network:Subnet in another API version."""
    return re.sub(r"/v\d+(preview)?:", ":", resource["type"])


def _index_ids(resources: Iterable[_Resource]) -> dict[str, _Resource]:
    """Return what the state has on Azure, by id. Azure ignores the case of ids.

    It does not have what the program only reads, nor what has been deleted to be created again.
    """
    owned = [
        item
        for item in resources
        if not item.get("external") and not item.get("pendingReplacement")
    ]
    return {
        item["id"].lower(): item
        for item in owned
        if (item.get("id") or "").startswith("/")
    }


def restore_inputs(export: Mapping[str, Any]) -> dict[str, Any]:
    """Return a refreshed state with the inputs that were sent, and without what the swarm's managers found twice."""
    result = copy.deepcopy(dict(export))
    resources = result["deployment"]["resources"]
    sent = _find_sent(resources)
    known = {
        (item["type"], item.get("id")) for item in resources if item["urn"] not in sent
    }
    kept = []
    for resource in resources:
        if resource["type"] == _SENT:
            continue
        if resource["urn"] in sent:
            if (resource["type"], resource["id"]) in known:
                continue
            if resource["type"] not in _NAME_INPUTS:
                resource["inputs"] = sent[resource["urn"]]
            if _INPUTS in resource["outputs"]:
                resource["outputs"][_INPUTS] = state.make_secret(resource["inputs"])
        kept.append(resource)
    result["deployment"]["resources"] = kept
    return result


def add_existing(
    export: Mapping[str, Any],
    plan: Mapping[str, Any],
    urns: Iterable[str],
    subscription: str | None,
) -> dict[str, Any]:
    """Return the state with pending creations of resources that exist.

    The plan of a preview has their inputs.

    Raise a `ToolError` if one is not this state's to take over.
    """
    result = copy.deepcopy(dict(export))
    deployment = result["deployment"]
    known = {
        resource["urn"]: resource
        for resource in deployment["resources"]
        if not resource.get("delete")
    }
    created = []
    refusals = list[str]()
    for urn in urns:
        replaced = known.get(urn, {})
        resource = _read_goal(urn, plan, replaced)
        resource_id = _make_id(resource, export, subscription)
        if resource_id is None:
            continue
        refusals.append(_find_refusal(resource, resource_id, deployment["resources"]))
        created.append({"type": "creating", "resource": resource})
        if replaced and not replaced.get("pendingReplacement"):
            # The next update deletes what the existing resource replaces.
            replaced["delete"] = True
    if any(refusals):
        raise tools.ToolError(" ".join(dict.fromkeys(filter(None, refusals))))
    deployment["pending_operations"] = created
    return result


def forget(export: Mapping[str, Any], created: Collection[str]) -> dict[str, Any]:
    """Return the state without what a refused run has created nowhere but there, such as components and keys.

    If a component that has moved stayed, its alias would not apply to its parts.
    """
    result = copy.deepcopy(dict(export))
    kept = list[_Resource]()
    needed = set[str]()
    # What a resource needs is before it.
    for resource in reversed(result["deployment"]["resources"]):
        is_text = (
            resource["type"].startswith(state.VIRTUAL_TYPES)
            or resource["type"] in _TEXTS
        )
        if not is_text or resource["urn"] not in created or resource["urn"] in needed:
            kept.insert(0, resource)
            parts = [
                resource.get("dependencies"),
                *(resource.get("propertyDependencies") or {}).values(),
            ]
            needed |= {urn for part in parts for urn in part or ()}
            needed |= {
                resource.get("parent", ""),
                resource.get("provider", "").rpartition("::")[0],
            }
    result["deployment"]["resources"] = kept
    return result


def _read_goal(urn: str, plan: Mapping[str, Any], replaced: _Resource) -> _Resource:
    """Return a resource as the program wants it."""
    goal = plan["resourcePlans"][urn]["goal"]
    diff = goal.get("inputDiff") or {}
    inputs = {
        **replaced.get("inputs", {}),
        **(diff.get("adds") or {}),
        **(diff.get("updates") or {}),
    }
    wanted = {
        key: inputs[key] for key in inputs if key not in (diff.get("deletes") or ())
    }
    return {
        **{key: goal[key] for key in _GOALS if key in goal},
        "urn": urn,
        "inputs": wanted,
    }


def _find_refusal(
    resource: _Resource, resource_id: str, resources: list[_Resource]
) -> str:
    """Return why a state must not take over a resource that exists on Azure, or an empty string."""
    ids = _index_ids(resources)
    if owner := ids.get(resource_id.lower()):
        old, new = _find_move(owner, resource, resources)
        if old == new:
            return (
                f"{new} must be replaced, but Azure has one resource of a name at a "
                "time: give it another name."
            )
        return (
            f"The program has moved {old}: add aliases=['{old}'] to the resource "
            f"options of {new}, and it stays."
        )
    group = _GROUP_ID.match(resource_id.lower())
    if group and group[0] in ids:
        return ""
    what = f"the resource group {resource_id.split('/')[4]}" if group else resource_id
    return (
        f"Azure has {what} already, which this state does not know: "
        "choose another stack name, or restore the state."
    )


def _find_move(
    old: _Resource, new: _Resource, resources: list[_Resource]
) -> tuple[str, str]:
    """Return the URNs of the outermost resource that has moved.

    An alias of a component applies to all parts of it.
    """
    known = {resource["urn"]: resource for resource in resources}
    old_parent = known.get(old.get("parent", ""))
    new_parent = known.get(new.get("parent", ""))
    if (
        old_parent
        and new_parent
        and old_parent is not new_parent
        and old_parent["type"] == new_parent["type"]
    ):
        return _find_move(old_parent, new_parent, resources)
    return old["urn"], new["urn"]
