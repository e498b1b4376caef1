"""Computes, applies and describes the changes between a service's live and desired specs."""

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import Service, automation, comparison, disk, homes
from azure_swarm.providers import kit

_TEMPLATE = "TaskTemplate"
_ENDPOINT = "EndpointSpec"
_LONGEST_VALUE = 120


def list_changes(
    wanted: Mapping[str, Any],
    live: Mapping[str, Any],
) -> list[str]:
    """List the paths at which two ServiceSpecs differ, as "path: live -> wanted"."""
    template = comparison.merge_template(wanted[_TEMPLATE], live[_TEMPLATE])
    after = dict(automation.keep_replicas(wanted, live))
    after[_TEMPLATE] = {"ForceUpdate": 0, **template}
    compared = dict(live)
    if "Name" not in after:
        compared.pop("Name", None)
    before = comparison.normalize(after, compared)
    before[_TEMPLATE]["ForceUpdate"] = live[_TEMPLATE].get("ForceUpdate", 0)

    old = comparison.read_given(before)
    new = comparison.read_given(after)
    changes = []
    for path in sorted({**old, **new}):
        was = old.get(path)
        becomes = new.get(path)
        if was != becomes:
            changes.append(f"{path}: {_show(path, was)} -> {_show(path, becomes)}")
    return changes


def restarts_tasks(wanted: Mapping[str, Any], live: Mapping[str, Any]) -> bool:
    """Return whether updating the live ServiceSpec to the desired spec would restart tasks."""
    return _reach_tasks(list_changes(wanted, live))


def _reach_tasks(changes: Sequence[str]) -> bool:
    return any(change.startswith((_TEMPLATE, _ENDPOINT)) for change in changes)


def overwrite(live: dict[str, Any], wanted: Mapping[str, Any]) -> None:
    """Overwrite a live ServiceSpec in place with the desired spec.

    Swarm then replaces the tasks if, and only if, the task template or the endpoint has changed
    semantically. The live replica count is kept if it is within the desired range.
    """
    changes = list_changes(wanted, live)
    before = dict(live)
    template = comparison.merge_template(wanted[_TEMPLATE], before[_TEMPLATE])
    live.clear()
    live.update(automation.keep_replicas(wanted, before), TaskTemplate=template)

    if any(change.startswith(_ENDPOINT) for change in changes):
        template["ForceUpdate"] = before[_TEMPLATE].get("ForceUpdate", 0)
        force_update(live)
    elif _ENDPOINT in before:
        # Swarm treats reordered ports as a changed endpoint.
        live[_ENDPOINT] = before[_ENDPOINT]


def force_update(spec: dict[str, Any]) -> None:
    """Increment a ServiceSpec's `ForceUpdate` counter so that Swarm replaces all tasks.

    A task's ports are fixed when it starts. If only the endpoint changes, Swarm still keeps tasks
    whose placement differs from the service's, such as tasks that were moved (swarmkit,
    orchestrator/task.go: IsTaskDirty). Previews and refreshes ignore the counter.
    """
    template = spec[_TEMPLATE]
    template["ForceUpdate"] = template.get("ForceUpdate", 0) + 1


def _show(path: str, value: Any) -> str:
    if value is None:
        return "(absent)"
    if kit.contains_unknown(value):
        return "(not known yet)"
    shown = comparison.hide(path, value)
    text = repr(shown) if shown is value else str(shown)
    return text if len(text) <= _LONGEST_VALUE else f"{text[:_LONGEST_VALUE]}..."


def list_secret_variables(
    wanted: Mapping[str, Any],
    old: Mapping[str, Any],
    secrets: Collection[str],
) -> list[str]:
    """List the names of new or changed secret environment variables, which a diff hides."""
    entries = Service(wanted).environment
    present = set(Service(old).environment)
    changed = [entry for entry in entries if entry in secrets and entry not in present]
    return [entry.partition("=")[0] for entry in changed]


def list_kept_volumes(wanted: Mapping[str, Any], live: Mapping[str, Any]) -> list[str]:
    """List the volumes whose driver or options changed, which does not affect existing volumes."""
    if kit.contains_unknown(Service(wanted).mounts):
        return []
    old = _read_drivers(live)
    new = _read_drivers(wanted)
    changed = [name for name in new if name in old and new[name] != old[name]]
    # A volume that moves to the data disk is recreated, so its new options do apply.
    plain = set(disk.list_volumes(wanted)) & set(disk.list_volumes(live))
    recreated = plain.union(homes.list_data(wanted, homes.Kind.DISK))
    return [name for name in changed if name not in recreated]


def _read_drivers(spec: Mapping[str, Any]) -> dict[str, tuple[str, Any]]:
    """Return the driver and the options of a ServiceSpec's named volumes, by name."""
    return {mount["Source"]: disk.get_driver(mount) for mount in Service(spec).volumes}


def describe_adoption(name: str, changes: Sequence[str]) -> str:
    """Return the message that announces the adoption of an existing service and its changes."""
    if not changes:
        return (
            f"Service '{name}' exists already and is adopted as it is; "
            "no task restarts."
        )
    tasks = "its tasks restart" if _reach_tasks(changes) else "no task restarts"
    sentence = f"Service '{name}' exists already and is adopted; {tasks}. Changes:"
    return "\n  ".join([sentence, *changes])
