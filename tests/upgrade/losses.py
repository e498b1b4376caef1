"""What an update would take from a running environment: resources that go or are
replaced, and restarts.
"""

import fnmatch
import pathlib
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

import yaml

from azure_swarm import values

REASONS = pathlib.Path(__file__).parent / "reasons.yaml"
# Changes that restart tasks or a machine, by type.
_RESTARTS = {
    "swarm:index:Service": re.compile(r"spec(\.TaskTemplate|\.EndpointSpec|$)"),
    "swarm:index:SwarmNode": re.compile(r"availability|labels|role"),
    "azure-native:compute:VirtualMachine": re.compile(r"(?!tags)"),
}
# A host boots with secrets, so only its new name shows that something else there has changed, too.
_HIDDEN = {
    "azure-native:compute:VirtualMachine": ["osProfile.customData (azure_swarm/boot)"]
}
_GENERATION = re.compile(r"-[0-9a-f]{6}(?![0-9a-f])")
# What the engine writes for a value that a preview does not know, and the mark of a secret.
_UNKNOWN = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_SECRET = "4dabf18193072939515e22adb298388d"
_OTHER_TASKS = "gets other tasks"

Resource = Mapping[str, Any]
Step = Mapping[str, Any]
Loss = tuple[str, str]
"""A resource, by type and name, and what happens to it."""


def list_losses(steps: Sequence[Step], state: Iterable[Resource]) -> Iterator[Loss]:
    """Yield each resource that the steps of a preview take or restart, and what happens to it."""
    successors = {
        _make_key(step): step["new"] for step in steps if step["op"] == "create"
    }
    for resource in state:
        own = {step["op"]: step for step in steps if step["urn"] == resource["urn"]}
        fate = _describe(resource, own, successors.get(_make_key(resource)))
        # A provider is nothing that runs.
        if fate and not resource["type"].startswith("pulumi:providers:"):
            yield f"{resource['type']} {_get_name(resource['urn'])}", fate


def compare_tasks(
    before: Mapping[str, set[str]], after: Mapping[str, set[str]]
) -> Iterator[Loss]:
    """Yield the services whose running tasks are others after an update."""
    for service, tasks in before.items():
        if after.get(service) != tasks:
            yield f"swarm:index:Service {service}", _OTHER_TASKS


def compare_outputs(
    before: Mapping[str, Any], after: Mapping[str, Any]
) -> Iterator[Loss]:
    """Yield the stack outputs that an update has changed or removed."""
    for path, change in values.changed_paths(before, after).items():
        if change.kind is not values.ChangeKind.ADD:
            yield f"output {path}", "is changed or removed"


def _describe(
    resource: Resource, steps: Mapping[str, Step], successor: Resource | None
) -> str:
    """Return what its steps, by operation, do to a resource; nothing if that is harmless."""
    if "replace" in steps:
        return f"is replaced{_explain(steps['replace']['keys'])}"
    if "create" in steps:
        return "is created again, since a refresh has not found it"
    if "update" in steps and resource["type"] in _RESTARTS:
        paths = steps["update"]["detailedDiff"] or steps["update"]["diffs"]
        changes = sorted(filter(_RESTARTS[resource["type"]].match, paths))
        return f"restarts{_explain(changes)}" if changes else ""
    # A preview that fails shows new resources, but no deletion.
    if successor is not None and steps.keys() <= {"delete"}:
        if _drop_generation(resource["urn"]) != _drop_generation(successor["urn"]):
            return (
                "is deleted and created again, since it has another parent and no alias"
            )
        changes = [
            *_list_changes(resource["inputs"], successor["inputs"])
        ] or _HIDDEN.get(resource["type"], [])
        return f"is replaced by {_get_name(successor['urn'])}{_explain(changes)}"
    return "is deleted" if "delete" in steps else ""


def _explain(changes: Sequence[str]) -> str:
    return f", since {', '.join(changes)} changed" if changes else ""


def _make_key(resource: Resource) -> tuple[str, str]:
    """Return what a resource has in common with its successor: type and name, without
    the generation of a host.
    """
    return resource["type"], _drop_generation(_get_name(resource["urn"]))


def _get_name(urn: str) -> str:
    return urn.rpartition("::")[2]


def _drop_generation(text: str) -> str:
    return _GENERATION.sub("", text)


def _list_changes(old: Any, new: Any, path: str = "") -> Iterator[str]:
    """Yield the paths of inputs that differ, apart from the generation in names."""
    if isinstance(old, dict) and isinstance(new, dict):
        if _SECRET in new:
            return
        for key in sorted(old.keys() | new.keys()):
            yield from _list_changes(
                old.get(key), new.get(key), values.join_path(path, key)
            )
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, items in enumerate(zip(old, new, strict=True)):
            yield from _list_changes(*items, values.join_path(path, index))
    elif isinstance(old, str) and isinstance(new, str):
        if not _UNKNOWN.fullmatch(new) and _drop_generation(old) != _drop_generation(
            new
        ):
            yield path
    elif old != new:
        yield path


def drop_stated(environment: str, losses: Iterable[Loss]) -> list[str]:
    """Return sentences about the losses for which `reasons.yaml` states no reason."""
    reasons = yaml.safe_load(REASONS.read_text()) or []
    stated = [
        reason
        for reason in reasons
        for pattern in reason["environment"].split()
        if fnmatch.fnmatch(environment, pattern)
    ]
    unexplained = []
    for name, fate in losses:
        if not any(_allows(reason, name, fate) for reason in stated):
            unexplained.append(f"{name} {fate}.")
    return unexplained


def _allows(reason: Mapping[str, Any], name: str, fate: str) -> bool:
    is_named = fnmatch.fnmatchcase(name, reason["resource"])
    if "restarts_for" not in reason:
        return is_named
    paths = [f"spec.TaskTemplate.{path}" for path in sorted(reason["restarts_for"])]
    return is_named and fate in (f"restarts{_explain(paths)}", _OTHER_TASKS)


def explain(environment: str, sentences: Sequence[str]) -> str:
    """Return the message about losses without a reason."""
    return "\n".join(
        [
            f"This program would take something from {environment}, which runs already:",
            # What has a cause comes first; the rest follows from it.
            *(
                f"- {sentence}"
                for sentence in sorted(
                    sentences, key=lambda text: " since " not in text
                )
            ),
            "Keep it as it is. If it must change, "
            f"state the reason in {REASONS.relative_to(REASONS.parents[2])}.",
        ]
    )
