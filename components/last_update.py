"""Reads the resource outputs that the previous update stored in the stack's Pulumi state."""

import collections
from collections.abc import Mapping
from typing import Any

import pulumi

from azure_swarm import plugins, program_runs
from azure_swarm.arm import shares

State = Mapping[str, Any]


@program_runs.once
def _read_by_urn() -> Mapping[str, Mapping[str, Any]]:
    if pulumi.runtime.get_root_resource() is None or not plugins.is_run_by_pulumi():
        return {}
    parts = [pulumi.get_organization(), pulumi.get_project(), pulumi.get_stack()]
    function = "pulumi:pulumi:readStackResourceOutputs"
    answer = pulumi.runtime.invoke(function, {"stackName": "/".join(parts)})
    return dict(answer.value["outputs"])


@program_runs.once
def read_resources() -> list[tuple[str, State]]:
    """Return the type and outputs of each resource in the Pulumi state before this run.

    In unit tests, the list is empty.
    """
    return [(state["type"], state["outputs"]) for state in _read_by_urn().values()]


@program_runs.once
def _index_by_resource() -> dict[tuple[str, str], State]:
    return {
        (state["type"], urn.rpartition("::")[2]): state["outputs"]
        for urn, state in _read_by_urn().items()
    }


@program_runs.once
def _index_by_name() -> dict[tuple[str, str], list[State]]:
    index = collections.defaultdict(list)
    for kind, state in read_resources():
        index[kind, shares.strip_suffix(str(state.get("name")))].append(state)
    return index


def find(kind: str, name: str) -> State:
    """Return a resource's previous outputs by type and Pulumi name; empty for a new resource."""
    return _index_by_resource().get((kind, name)) or {}


def list_states(kind: str) -> list[State]:
    """List the outputs of each resource of the given type in the previous state."""
    return [state for found, state in read_resources() if found == kind]


def find_states(kind: str, name: str) -> list[State]:
    """Return the previous outputs of each resource with the given type and `name` output.

    `name` omits the suffix that Azure resources have in an existing resource group.
    """
    return list(_index_by_name().get((kind, name), ()))
