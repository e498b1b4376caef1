"""Reads the Pulumi state that a run of the program started from."""

from collections.abc import Mapping
from typing import Any

import pulumi

from azure_swarm import plugins, program_runs


@program_runs.once
def read_by_urn() -> Mapping[str, Mapping[str, Any]]:
    """Return the type and the outputs of each resource; empty with mocks."""
    if pulumi.runtime.get_root_resource() is None or not plugins.is_run_by_pulumi():
        return {}
    parts = [pulumi.get_organization(), pulumi.get_project(), pulumi.get_stack()]
    function = "pulumi:pulumi:readStackResourceOutputs"
    answer = pulumi.runtime.invoke(function, {"stackName": "/".join(parts)})
    return dict(answer.value["outputs"])
