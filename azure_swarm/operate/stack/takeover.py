"""Pure functions that reconcile a Pulumi state with the resources that actually exist.

A state is out of date after an interrupted run, or when it is older than the
environment.

Interrupted runs: a killed run may have created, changed or deleted the resources in its
pending operations. `mark_unconfirmed` marks these resources, and a targeted refresh
determines what happened. Azure resource names are deterministic, so the IDs of pending
creations are known. They are added to the state, and the refresh removes any that do
not exist. `restore_inputs` then reverts the refresh's changes to their inputs, because
Azure omits some inputs and adds defaults. The swarm provider looks up objects by name
instead of ID. If a swarm object was being replaced, its replacement is added as a
separate entry, and the next update uses or deletes that object.

Old states: a state that is older than the environment is missing existing resources.
Azure refuses to create them again, so `add_existing` records them as interrupted
creations.

Ownership: each real resource must have only one entry. Pulumi deletes a resource whose
URN the program no longer declares, even if another URN has the same ID. A resource
group that is not in the state may belong to a colleague. In an existing group, only the
names that our components derive are unique to the stack. DNS zones are shared, so only
a record's ownership marker identifies its owner.

`pulumi refresh --import-pending-creates` should handle interrupted runs, but Pulumi
3.258 drops such entries without checking them.
"""

import copy
import re
from collections.abc import Collection, Iterable, Mapping
from typing import Any

from azure_swarm import operate, wording
from azure_swarm.arm import catalogue, shares
from azure_swarm.operate.stack import moves, state

_Resource = dict[str, Any]
_GROUP = "azure-native:resources:ResourceGroup"
_GROUP_ID = re.compile(r"/subscriptions/[^/]*/resourcegroups/[^/]+")
# azure-native keeps the inputs of the last create or update in this output, and
# compares the program with them.
_INPUTS = "__inputs"
# The swarm provider finds objects of these types by the value of this input.
_NAME_INPUTS = {
    "swarm:index:SwarmNode": "host",
    "swarm:index:Network": "name",
    "swarm:index:Config": "name",
    "swarm:index:Secret": "name",
    "swarm:index:Service": "name",
}
# The fields that a goal in a plan and a resource in a state have in common.
_GOALS = (
    "type",
    "custom",
    "parent",
    "protect",
    "provider",
    "dependencies",
    "propertyDependencies",
)
# An output that marks a resource that an interrupted run was working on. A refresh
# removes the marker by rewriting the outputs.
_UNCONFIRMED = "__unconfirmed"
_CREATED = "created"
_CHANGED = "changed"
# Resources of these types exist only in a state.
_TEXTS = (
    "swarm:index:SshAuthority",
    "swarm:index:HostIdentity",
    "swarm:index:RandomToken",
    "swarm:index:Anchor",
    "swarm:index:FixedOutput",
    "swarm:index:SnapshotOnDelete",
    "swarm:index:ServerCertificate",
)
# The type of a bookkeeping entry that a refresh does not modify. It stores the inputs
# of the resources that were being created, by URN.
_SENT = "azure-swarm:operate:SentInputs"


def was_interrupted(export: Mapping[str, Any]) -> bool:
    """Return whether a Pulumi state shows an interrupted update or an unfinished repair."""
    deployment = export.get("deployment") or {}
    is_marked = list_unconfirmed(export) or _find_sent(state.list_entries(export))
    return bool(deployment.get("pending_operations") or is_marked)


def list_unconfirmed(export: Mapping[str, Any]) -> list[str]:
    """List the URNs of the resources that must be refreshed after an interrupted run."""
    resources = state.list_entries(export)
    sent = _find_sent(resources)
    urns = []
    for item in resources:
        outputs = item.get("outputs") or {}
        if _UNCONFIRMED in outputs or item.get("urn") in sent:
            urns.append(item["urn"])
    return urns


def list_new_groups(
    export: Mapping[str, Any],
    subscription: str | None,
) -> list[str]:
    """List the ids of the resource groups that an interrupted run was creating."""
    return list(_index_new(_GROUP, export, subscription))


def index_new_records(
    export: Mapping[str, Any],
    subscription: str | None,
) -> dict[str, str]:
    """Return the ownership markers of the DNS records pending creation, keyed by record ID."""
    records = _index_new(catalogue.RECORD, export, subscription)
    return {id_: _get_mark(record) for id_, record in records.items()}


def _index_new(
    token: str,
    export: Mapping[str, Any],
    subscription: str | None,
) -> dict[str, _Resource]:
    """Return the resources of a type whose creation is pending, by id."""
    new = {}
    for resource in state.list_creating(export):
        if _get_token(resource) != token:
            continue
        if resource_id := _make_id(resource, export, subscription):
            new[resource_id] = resource
    return new


def _get_mark(record: _Resource) -> str:
    """Return the ownership marker in a DNS record's metadata, or an empty string."""
    metadata = record["inputs"].get("metadata") or {}
    return str(metadata.get(catalogue.RECORD_MARK, ""))


def mark_unconfirmed(
    export: Mapping[str, Any],
    subscription: str | None,
    foreign: Collection[str] = (),
) -> dict[str, Any]:
    """Return a copy of the state with pending operations turned into resources to refresh.

    `foreign` lists the IDs of pending creations that belong to another owner. They are
    not added to the state.
    """
    result = copy.deepcopy(dict(export))
    deployment = result["deployment"]
    resources = deployment["resources"]
    known = _index_urns(resources)
    taken = {*_index_ids(resources), *map(str.lower, foreign)}

    for operation in deployment.get("pending_operations") or []:
        resource = operation["resource"]
        existing = known.get(resource["urn"])
        if operation["type"] != "creating":
            if existing is not None:
                outputs = existing.get("outputs") or {}
                existing["outputs"] = {**outputs, _UNCONFIRMED: _CHANGED}
            continue

        resource_id = _make_id(resource, export, subscription)
        if resource_id is None or resource_id.lower() in taken:
            continue

        # Describe the resource as if its creation had succeeded.
        inputs = resource.get("inputs") or {}
        outputs = dict(inputs)
        if resource["type"] not in _NAME_INPUTS:
            outputs[_INPUTS] = state.make_secret(inputs)
        outputs[_UNCONFIRMED] = _CREATED
        created = {**resource, "id": resource_id, "outputs": outputs}
        _drop_missing_references(created, known)

        if existing is None:
            resources.append(created)
        elif existing.get("pendingReplacement"):
            # Pulumi has deleted the old resource, and its entry is only a placeholder.
            existing.clear()
            existing.update(created)
        elif resource["type"] in _NAME_INPUTS:
            # A replacement shares the URN of the object that it replaces, so pick an
            # unused URN.
            while created["urn"] in known:
                created["urn"] += "-interrupted"
            resources.append(created)

    deployment["pending_operations"] = []
    _keep_sent(resources)
    _add_managers(resources)
    return result


def _drop_missing_references(resource: _Resource, known: Collection[str]) -> None:
    """Remove the references of a pending creation to resources that are no longer in the state.

    A later plain `pulumi up` may have deleted them, and Pulumi would refuse to import the state.
    """
    by_property = resource.get("propertyDependencies") or {}
    for urns in (resource.get("dependencies"), *by_property.values()):
        if urns:
            urns[:] = [urn for urn in urns if urn in known]
    if resource.get("parent") not in known:
        resource.pop("parent", None)


def _keep_sent(resources: list[_Resource]) -> None:
    """Save the inputs of the resources that were being created, for `restore_inputs`.

    They are saved in the state, so they survive any number of further interruptions.
    """
    marked = []
    for item in resources:
        outputs = item.get("outputs") or {}
        if outputs.get(_UNCONFIRMED) == _CREATED:
            marked.append(item)
    if not marked:
        return

    sent = dict(_find_sent(resources))
    for item in marked:
        sent[item["urn"]] = item["inputs"]

    # A URN begins with the stack and the project.
    parts = marked[0]["urn"].split("::")
    prefix = "::".join(parts[:2])
    entry = {
        "urn": f"{prefix}::{_SENT}::sent",
        "type": _SENT,
        "custom": False,
        "outputs": sent,
    }
    resources[:] = [item for item in resources if item["type"] != _SENT]
    resources.append(entry)


def _find_sent(resources: Iterable[_Resource]) -> dict[str, Any]:
    """Return the saved original inputs of the resources whose creation was interrupted, by URN."""
    saved = (item["outputs"] for item in resources if item["type"] == _SENT)
    return next(saved, {})


def _add_managers(resources: list[_Resource]) -> None:
    """Add the swarm's previous managers to the list that the swarm provider connects to.

    The desired managers may not have been promoted yet. If no manager responded, a
    joining host would be dropped from the state, and its swarm node would outlive its
    VM.
    """
    known = _index_urns(resources)
    for resource in resources:
        provider = known.get(state.get_provider(resource))
        if resource["type"] == "swarm:index:Swarm" and provider:
            outputs = resource.get("outputs") or {}
            members = outputs.get("addressBook") or []
            managers = [*provider["inputs"].get("managers", []), *members]
            provider["inputs"]["managers"] = list(dict.fromkeys(managers))


def _make_id(
    resource: _Resource,
    export: Mapping[str, Any],
    subscription: str | None,
) -> str | None:
    """Return the id by which a refresh finds a resource that was being created.

    Return None if there is no such id.
    """
    inputs = resource.get("inputs") or {}
    if resource["type"] in _NAME_INPUTS:
        return str(inputs[_NAME_INPUTS[resource["type"]]])

    if _get_token(resource) == catalogue.RECORD and not _get_mark(resource):
        # Without an ownership marker, the record could belong to someone else.
        return None

    subscription = state.find_subscription(export) or subscription
    if not subscription:
        return None
    return catalogue.make_id(_get_token(resource), inputs, subscription)


def _get_token(resource: _Resource) -> str:
    return catalogue.strip_version(resource["type"])


def _index_urns(resources: Iterable[_Resource]) -> dict[str, _Resource]:
    """Return the resources by URN, excluding resources pending deletion."""
    return {item["urn"]: item for item in resources if not item.get("delete")}


def _index_ids(resources: Iterable[_Resource]) -> dict[str, _Resource]:
    """Return the Azure resources that the Pulumi state owns, keyed by lowercase ID.

    Azure IDs are case-insensitive. The state does not own resources that the program
    only reads, or that were deleted and are awaiting replacement.
    """
    owned = {}
    for item in resources:
        if item.get("external") or item.get("pendingReplacement"):
            continue
        resource_id = item.get("id") or ""
        if resource_id.startswith("/"):
            owned[resource_id.lower()] = item
    return owned


def restore_inputs(export: Mapping[str, Any]) -> dict[str, Any]:
    """Return a copy of a refreshed state with the original inputs of interrupted creations.

    If the refresh resolved an entry to a swarm object that is already in the state,
    drop the duplicate entry.
    """
    result = copy.deepcopy(dict(export))
    resources = result["deployment"]["resources"]
    sent = _find_sent(resources)
    others = [item for item in resources if item["urn"] not in sent]
    known = {(item["type"], item.get("id")) for item in others}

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
    """Return a copy of the state that lists existing resources as pending creations, for import.

    Their inputs come from `plan`, the result of a Pulumi preview. Raise a `ToolError`
    if this stack must not import one of them. The caller must check the ownership of
    DNS records with Azure.
    """
    result = copy.deepcopy(dict(export))
    deployment = result["deployment"]
    known = _index_urns(deployment["resources"])

    operations = []
    refusals: list[str] = []
    for urn in urns:
        replaced = known.get(urn, {})

        # Describe the resource as the program wants it. The plan has only the changes
        # to the inputs.
        goal = plan["resourcePlans"][urn]["goal"]
        diff = goal.get("inputDiff") or {}
        inputs = dict(replaced.get("inputs", {}))
        inputs.update(diff.get("adds") or {})
        inputs.update(diff.get("updates") or {})
        for key in diff.get("deletes") or ():
            inputs.pop(key, None)
        fields = {key: goal[key] for key in _GOALS if key in goal}
        resource = {**fields, "urn": urn, "inputs": inputs}

        resource_id = _make_id(resource, export, subscription)
        if resource_id is None:
            continue
        refusal = _find_refusal(resource, resource_id, deployment["resources"])
        if refusal and refusal not in refusals:
            refusals.append(refusal)

        operations.append({"type": "creating", "resource": resource})
        if replaced and not replaced.get("pendingReplacement"):
            # The next update deletes the old resource that the imported resource replaces.
            replaced["delete"] = True

    if refusals:
        raise operate.ToolError(" ".join(refusals))
    deployment["pending_operations"] = operations
    return result


def forget(
    export: Mapping[str, Any],
    created: Collection[str],
) -> dict[str, Any]:
    """Return a copy of the state without the state-only entries that a rejected update created.

    State-only entries, such as components and keys, have no real resource behind them.
    If a moved component stayed in the state, its alias would not apply to its children.
    An entry that the update has replaced returns, unless something uses its replacement.
    """
    result = copy.deepcopy(dict(export))
    kept: list[_Resource] = []
    needed: set[str] = set()
    replaced: dict[str, _Resource] = {}
    # Iterate in reverse, because a resource is listed after all its dependencies.
    for resource in reversed(result["deployment"]["resources"]):
        urn = resource["urn"]
        kind = resource["type"]
        is_component = resource.get("custom") is False
        only_in_state = kind.startswith(state.VIRTUAL_TYPES) or kind in _TEXTS
        if (is_component or only_in_state) and urn in created:
            if resource.get("delete"):
                # Only the entries between this one and its replacement use the replacement.
                replaced[urn] = resource
                needed.discard(urn)
            elif urn not in needed:
                replaced.get(urn, {}).pop("delete", None)
                continue

        kept.insert(0, resource)
        needed.add(resource.get("parent", ""))
        needed.add(state.get_provider(resource))
        needed.update(resource.get("dependencies") or ())
        by_property = resource.get("propertyDependencies") or {}
        for urns in by_property.values():
            needed.update(urns or ())
    result["deployment"]["resources"] = kept
    return result


def _find_refusal(
    resource: _Resource,
    resource_id: str,
    resources: list[_Resource],
) -> str:
    """Return the reason why an Azure resource must not be imported, or an empty string."""
    ids = _index_ids(resources)
    if owner := ids.get(resource_id.lower()):
        if owner["urn"] == resource["urn"]:
            return (
                f"{owner['urn']} must be replaced, but Azure does not allow two resources "
                "with the same name. Give the new resource another name."
            )
        return moves.advise_alias(owner, resource, resources)

    if _get_token(resource) == catalogue.RECORD:
        return ""

    group = _GROUP_ID.match(resource_id.lower())
    if group and group[0] in ids:
        return ""
    if group and any(id_.startswith(shares.make_id(group[0], "")) for id_ in ids):
        if state.is_ours(resource["urn"]) and shares.has_derived_name(resource_id):
            return ""
        return (
            f"Azure already has {resource_id}, which may belong to somebody else. "
            f"Give {resource['urn']} another name on Azure."
        )

    what = resource_id
    if group:
        group_name = resource_id.split("/")[4]
        what = f"the resource group {group_name}"
    refusal = (
        f"Azure already has {what}, but it is not in this stack's state. "
        "Choose another stack name, or restore the state."
    )
    if _get_token(resource) == _GROUP:
        refusal += (
            f" If {wording.spell('resourceGroup')} names another stack's group, choose "
            "another name. If it names a group that no stack owns, "
            f"use {wording.spell('existingResourceGroup')} instead."
        )
    return refusal
