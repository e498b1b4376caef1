"""A compose file means today what it meant to the latest release, or there is a stated reason."""

import re
from unittest import mock

import pytest

from azure_swarm.components import last_update
from azure_swarm.engine_api import comparison, names
from tests.upgrade import compose_cases, releases


@pytest.fixture
def record():
    return compose_cases.read_record(releases.FOLDER / releases.LATEST)


def flatten(resources):
    """Return the fields of resources, by kind and name without that of the stack."""
    # Other data makes another object, but the mocks give it the same id.
    data = {
        state.get("configId") or state["secretId"]: state["data"]
        for _, state in resources
        if "data" in state
    }
    flat = {}
    for token, state in resources:
        name = re.sub(r"^s[0-9a-f]{6}_", "", state["name"])
        fields = names.replace_references(state.get("spec", state), data)
        flat[token.rpartition(":")[2], name] = dict(comparison.flatten(fields))
    return flat


def list_differences(before, result):
    """List the kind, name and path of what differs. A whole object has no path."""
    if result["refused"]:
        return [("refused", "", "")]
    old = flatten(before)
    new = flatten(result["resources"])
    found = [(*key, "") for key in sorted(old.keys() ^ new.keys())]
    for key in sorted(old.keys() & new.keys()):
        paths = sorted(old[key] | new[key])
        found += [
            (*key, path) for path in paths if old[key].get(path) != new[key].get(path)
        ]
    return found


def compare(files, deployed):
    """Deploy cases with today's program where their resources run, and list what differs."""
    state = [resource for resources in deployed.values() for resource in resources]
    with mock.patch.object(last_update, "read_resources", return_value=state):
        # The cases were recorded with version 1 of the defaults.
        results = compose_cases.deploy(files, list(deployed), defaults_version=3)
    return [
        " ".join([case, *difference]).strip()
        for case, before in deployed.items()
        for difference in list_differences(before, results[case])
    ]


def test_our_cases_are_recorded(record):
    files = record["files"]

    recorded = {path: text for path, text in files.items() if path.startswith("own/")}

    assert recorded == compose_cases.list_own_files(), (
        f"Run: .venv/bin/python -m tests.upgrade.record {releases.LATEST} compose"
    )


def test_only_the_stated_differences_exist(record):
    differences = compare(record["files"], record["deployed"])

    assert set(differences) == set(compose_cases.OWN["differences"]), (
        "Keep what these files meant, or state the reason in compose_cases.yaml."
    )


def test_the_comparison_finds_a_changed_field(record):
    case = "own/entrypoint/compose.yaml"
    edited = record["files"][case].replace("main.js", "other.js")

    differences = compare({case: edited}, {case: record["deployed"][case]})

    assert differences == [
        f"{case} Service {name} TaskTemplate.ContainerSpec.Command"
        for name in ("list", "text")
    ]
