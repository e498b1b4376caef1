"""What an update changes in the spec of a live service, and how to tell people."""

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import Service, automation, comparison, disk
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
    """True if the tasks of a live ServiceSpec differ from the wanted ones."""
    return _reach_tasks(list_changes(wanted, live))


def _reach_tasks(changes: Sequence[str]) -> bool:
    return any(change.startswith((_TEMPLATE, _ENDPOINT)) for change in changes)


def overwrite(live: dict[str, Any], wanted: Mapping[str, Any]) -> None:
    """Turn a live ServiceSpec into the wanted one.

    Swarm then replaces the tasks if the meaning of their template or of the endpoint
    changes, and only then. A number of replicas within the wanted range stays.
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
        # To swarm, another order of the ports is another endpoint.
        live[_ENDPOINT] = before[_ENDPOINT]


def force_update(spec: dict[str, Any]) -> None:
    """Change a ServiceSpec so that swarm replaces all tasks.

    A task learns its ports when it starts. Yet for another endpoint alone, swarm keeps
    those whose placement differs from that of the service, such as all that have moved
    (swarmkit, orchestrator/task.go: IsTaskDirty).

    Neither a preview nor a refresh compares this counter.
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
    """List the names of the secret variables that get a value, which a diff hides too."""
    entries = Service(wanted).environment
    present = set(Service(old).environment)
    changed = [entry for entry in entries if entry in secrets and entry not in present]
    return [entry.partition("=")[0] for entry in changed]


def list_kept_volumes(wanted: Mapping[str, Any], live: Mapping[str, Any]) -> list[str]:
    """List the volumes with another driver or other options, which have no effect."""
    if kit.contains_unknown(Service(wanted).mounts):
        return []
    old = _read_drivers(live)
    new = _read_drivers(wanted)
    changed = [name for name in new if name in old and new[name] != old[name]]
    # On its way to the disk, a volume is created anew.
    plain = set(disk.list_volumes(wanted)) & set(disk.list_volumes(live))
    return [name for name in changed if name not in plain]


def _read_drivers(spec: Mapping[str, Any]) -> dict[str, tuple[str, Any]]:
    """Return the driver and the options of a ServiceSpec's named volumes, by name."""
    return {mount["Source"]: disk.get_driver(mount) for mount in Service(spec).volumes}


def describe_adoption(name: str, changes: Sequence[str]) -> str:
    """Return a sentence about the adoption of a service, and a line for each change."""
    if not changes:
        return (
            f"Service '{name}' exists already and is adopted as it is; "
            "no task restarts."
        )
    tasks = "its tasks restart" if _reach_tasks(changes) else "no task restarts"
    sentence = f"Service '{name}' exists already and is adopted; {tasks}. Changes:"
    return "\n  ".join([sentence, *changes])
