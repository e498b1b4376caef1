"""Describes what an update changes in a live service, as paths in its spec."""

from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import comparison
from azure_swarm.providers import kit

_TEMPLATE = "TaskTemplate"
_LONGEST_VALUE = 120


def list_changes(wanted: Mapping[str, Any], live: Mapping[str, Any]) -> list[str]:
    """List the paths at which a live ServiceSpec differs from the wanted one, each with both values."""
    template = comparison.merge_template(wanted[_TEMPLATE], live[_TEMPLATE])
    after = {**wanted, _TEMPLATE: {"ForceUpdate": 0, **template}}
    before = comparison.normalize(
        after,
        {key: value for key, value in live.items() if key != "Name" or key in after},
    )
    before[_TEMPLATE]["ForceUpdate"] = live[_TEMPLATE].get("ForceUpdate", 0)
    old, new = (
        {
            path: value
            for path, value in comparison.flatten(spec)
            if not comparison.is_empty(value)
        }
        for spec in (before, after)
    )
    return [
        f"{path}: {_show(path, old.get(path))} -> {_show(path, new.get(path))}"
        for path in sorted({**old, **new})
        if old.get(path) != new.get(path)
    ]


def restarts_tasks(wanted: Mapping[str, Any], live: Mapping[str, Any]) -> bool:
    """True if the tasks of a live ServiceSpec differ from the wanted ones."""
    return _has_template(list_changes(wanted, live))


def _has_template(changes: Sequence[str]) -> bool:
    return any(change.startswith(f"{_TEMPLATE}.") for change in changes)


def replaces_endpoints(changes: Sequence[str]) -> bool:
    """True if these changes replace the tasks of a service because of its endpoint.

    If the placement changes, too, swarm keeps the tasks (swarmkit,
    orchestrator/task.go: IsTaskDirty).
    """
    paths = [change.partition(":")[0] for change in changes]
    placement = any(path.startswith(f"{_TEMPLATE}.Placement") for path in paths)
    return not placement and any(path.startswith("EndpointSpec") for path in paths)


def _show(path: str, value: Any) -> str:
    if value is None or kit.contains_unknown(value):
        return "(absent)" if value is None else "(not known yet)"
    shown = comparison.hide(path, value)
    text = repr(shown) if shown is value else str(shown)
    return text if len(text) <= _LONGEST_VALUE else f"{text[:_LONGEST_VALUE]}..."


def describe_adoption(name: str, changes: Sequence[str]) -> str:
    """Return a sentence about the adoption of a service, then a line for each changed path."""
    if not changes:
        return f"Service '{name}' exists already and is adopted as it is; no task restarts."
    tasks = "its tasks restart" if _has_template(changes) else "no task restarts"
    return "\n  ".join(
        [f"Service '{name}' exists already and is adopted; {tasks}. Changes:", *changes]
    )
