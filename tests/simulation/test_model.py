"""The model of Pulumi's engine does the same as the real one."""

import dataclasses
from typing import Any

from tests.simulation import environment, model, program, real

# Each edit comes on top of those before it.
_EDITS: list[dict[str, Any]] = [
    {"manager_size": 1, "workers": 3},
    {"swarm": "cluster", "image": 2},
    {"moved": "swarm", "managers": 3},
    {"managers": 1, "workers": 2, "drained": True},
]


def _list_changes(engine):
    """Deploy each edit, and list what it changed."""
    deployed = environment.deploy(program.Plan(managers=1), engine)
    changes = list[list[str]]()
    for edit in _EDITS:
        deployed.plan = dataclasses.replace(deployed.plan, **edit)
        assert deployed.up() == 0
        changes.append(
            sorted(f"{change.verb} {change.urn}" for change in deployed.pulumi.changes)
        )
    return changes


def test_each_edit_changes_the_same_resources_as_with_the_real_engine():
    assert _list_changes(model.Model) == _list_changes(real.Engine)
