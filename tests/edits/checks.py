"""Compares a preview, the `up` after it, and the swarm before and after both."""

import dataclasses
import json
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import comparison

_HASH = re.compile(r"-[0-9a-f]{10}$")
_KINDS = {
    "Service": "services",
    "Network": "networks",
    "Config": "configs",
    "Secret": "secrets",
    "SwarmNode": "nodes",
}

Name = tuple[str, str]
"""An object of the swarm: the kind, and the name without the hash in it."""
Objects = Mapping[Name, Any]


@dataclasses.dataclass(frozen=True)
class Run:
    """A run of Pulumi. A step is an operation, a type and a name."""

    code: int
    output: str
    planned: Sequence[tuple[str, str, str]]
    """The steps in the preview."""
    done: Sequence[tuple[str, str, str]]
    """The steps in the update."""


def read_run(code: int, output: str, log: str) -> Run:
    """Return a run from its output and its event log."""
    # A killed run leaves half a line, and warnings are no events.
    events = [
        json.loads(line)
        for line in log.splitlines()
        if line.startswith('{"') and line.endswith("}")
    ]
    steps = [
        event["resourcePreEvent"] for event in events if "resourcePreEvent" in event
    ]
    changes = [
        (
            bool(step.get("planning")),
            (data["op"], data["type"], data["urn"].rpartition("::")[2]),
        )
        for step in steps
        if (data := step["metadata"])["op"] not in ("same", "refresh")
    ]
    planned = sorted(step for is_planned, step in changes if is_planned)
    return Run(
        code,
        output,
        planned,
        sorted(step for is_planned, step in changes if not is_planned),
    )


def index_objects(
    objects: Mapping[str, Sequence[Mapping[str, Any]]],
) -> dict[Name, Any]:
    """Return what an engine lists by kind and name: specs, or the ids of networks,
    which never change.
    """
    found: dict[Name, Any] = {}
    for kind, items in objects.items():
        for item in items:
            name = item.get("Name") or item["Spec"]["Name"]
            found.setdefault((kind, _HASH.sub("", name)), []).append(
                _read_meaning(item)
            )
    return found


def _read_meaning(item: Mapping[str, Any]) -> Any:
    """Return the id of a network, or a spec without what is empty: after hosts have
    left, services have such lists.
    """
    leaves = comparison.flatten(item.get("Spec") or item["Id"])
    return {path: value for path, value in leaves if not comparison.is_empty(value)}


def find_problems(run: Run, before: Objects, after: Objects) -> Iterator[str]:
    """Yield a sentence for everything that the preview did not say as it was."""
    if run.code:
        yield f"The run failed: {run.output}"
    if run.planned != run.done:
        yield f"The preview named {run.planned}, and the update did {run.done}."
    kinds = (
        (_KINDS.get(token.rpartition(":")[2]), name) for _, token, name in run.planned
    )
    named = {(kind, name) for kind, name in kinds if kind is not None}
    changed = {
        key for key in before.keys() | after.keys() if before.get(key) != after.get(key)
    }
    if named != changed:
        yield (
            f"Named, but not changed: {sorted(named - changed)}. Changed, "
            f"but not named: {sorted(changed - named)}."
        )
