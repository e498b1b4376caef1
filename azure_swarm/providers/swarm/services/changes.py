"""Describes what an update changes in a live service, as paths in its spec."""

from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import comparison
from azure_swarm.providers import kit

_TEMPLATE = "TaskTemplate"
_LONGEST_VALUE = 120


def list_changes(
    wanted: Mapping[str, Any],
    live: Mapping[str, Any],
) -> list[str]:
    """List the paths at which two ServiceSpecs differ, as "path: live -> wanted"."""
    template = comparison.merge_template(wanted[_TEMPLATE], live[_TEMPLATE])
    after = {**wanted, _TEMPLATE: {"ForceUpdate": 0, **template}}
    compared = dict(live)
    if "Name" not in after:
        compared.pop("Name", None)
    before = comparison.normalize(after, compared)
    before[_TEMPLATE]["ForceUpdate"] = live[_TEMPLATE].get("ForceUpdate", 0)

    old = _flatten(before)
    new = _flatten(after)
    changes = []
    for path in sorted({**old, **new}):
        was = old.get(path)
        becomes = new.get(path)
        if was != becomes:
            changes.append(f"{path}: {_show(path, was)} -> {_show(path, becomes)}")
    return changes


def _flatten(spec: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values of a spec by their paths, without the empty ones."""
    return {
        path: value
        for path, value in comparison.flatten(spec)
        if not comparison.is_empty(value)
    }


def restarts_tasks(wanted: Mapping[str, Any], live: Mapping[str, Any]) -> bool:
    """True if the tasks of a live ServiceSpec differ from the wanted ones."""
    return _touches_template(list_changes(wanted, live))


def _touches_template(changes: Sequence[str]) -> bool:
    return any(change.startswith(f"{_TEMPLATE}.") for change in changes)


def replaces_endpoints(changes: Sequence[str]) -> bool:
    """True if these changes replace the tasks of a service because of its endpoint.

    If the placement changes, too, swarm keeps the tasks (swarmkit,
    orchestrator/task.go: IsTaskDirty).
    """
    paths = [change.partition(":")[0] for change in changes]
    if any(path.startswith(f"{_TEMPLATE}.Placement") for path in paths):
        return False
    return any(path.startswith("EndpointSpec") for path in paths)


def _show(path: str, value: Any) -> str:
    if value is None:
        return "(absent)"
    if kit.contains_unknown(value):
        return "(not known yet)"
    shown = comparison.hide(path, value)
    text = repr(shown) if shown is value else str(shown)
    return text if len(text) <= _LONGEST_VALUE else f"{text[:_LONGEST_VALUE]}..."


def describe_adoption(name: str, changes: Sequence[str]) -> str:
    """Return a sentence about the adoption of a service, and a line for each change."""
    if not changes:
        return (
            f"Service '{name}' exists already and is adopted as it is; "
            "no task restarts."
        )
    tasks = "its tasks restart" if _touches_template(changes) else "no task restarts"
    sentence = f"Service '{name}' exists already and is adopted; {tasks}. Changes:"
    return "\n  ".join([sentence, *changes])
