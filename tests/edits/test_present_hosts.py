"""A host stays while its machine is as planned: what else has changed, it gets in place."""

import json
import re

import pytest

from tests.edits.small_stack import SmallStack

_MACHINE = "azure-native:compute:VirtualMachine::"


@pytest.fixture
def stack(tmp_path):
    with SmallStack(tmp_path).open() as opened:
        assert opened.project.up().error == ""
        yield opened


def list_machines(changes):
    """List the machines among changed resources, without their generations."""
    return [
        urn.rpartition("::")[2].rpartition("-")[0] for urn in changes if _MACHINE in urn
    ]


@pytest.mark.long
def test_other_files_replace_no_host(stack):
    tasks = stack.project.list_tasks()

    for settings in ({"unattendedUpgrades": False, "metadataForContainers": True}, {}):
        stack.configure(**settings)
        update = stack.project.up()

        assert not update.error, update.error
        # Nobody has a shell on the jump host.
        assert set(list_machines(update.changes)) == {"net-jump"}
        assert stack.project.preview().changes == []
    assert stack.project.list_tasks() == tasks


@pytest.mark.long
def test_a_preview_says_why_hosts_are_replaced(stack):
    stack.configure(workerSize="Standard_D2as_v5", dockerVersion="28.5.1")

    preview = stack.project._run("preview").stdout

    reasons = set(re.findall(r"Replaces '([a-z]+-0)-\w+': (.+)\.", preview))
    assert reasons == {
        ("worker-0", "another size, another version of Docker"),
        ("manager-0", "another version of Docker"),
    }


@pytest.mark.long
def test_a_faulty_engine_stays_where_it_runs_and_comes_to_no_other_host(stack):
    state = stack.project.save().state
    for resource in state["deployment"]["resources"]:
        if resource["type"] == "swarm:index:HostReady":
            resource["inputs"]["dockerVersion"] = "29.1.3"
            resource["outputs"]["dockerVersion"] = "29.1.3"
    stack.project._run("stack", "import", data=json.dumps(state))

    stack.configure(dockerVersion="29.1.3")
    kept = stack.project.preview()
    warnings = stack.project._run("preview").stdout
    stack.configure(dockerVersion="29.1.3", workers="2")
    grown = stack.project.preview()

    assert (kept.error, list_machines(kept.changes)) == ("", [])
    assert "Docker 29.1.3 cuts the connections of tasks that stop: set" in warnings
    assert "docker_version must be another version for host 'worker-1'" in grown.error


@pytest.mark.long
def test_a_host_returns_to_its_old_name_with_its_old_settings(stack):
    before = stack.project.save().outputs["nodes"]
    stack.configure(workerSize="Standard_D2as_v5")
    assert stack.project.up().error == ""

    stack.configure()
    assert stack.project.up().error == ""

    assert [node["name"] for node in stack.project.save().outputs["nodes"]] == [
        node["name"] for node in before
    ]
