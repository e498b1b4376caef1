"""The records of a zone from `up` to `destroy`, with Pulumi's engine."""

import dataclasses
import json

import pytest

from azure_swarm import operate
from azure_swarm.arm import catalogue
from azure_swarm.sandbox import store
from tests.sandbox import pulumi_project, test_takeovers
from tests.unit.components.test_dns import ZONE

_ADDRESS = "198.51.100.7"


@pytest.fixture
def project(tmp_path, monkeypatch):
    """Return a project with the records `shop` and `www`, in which `up` runs."""
    project = pulumi_project.make_on_paper(tmp_path, "dns_program.py")
    monkeypatch.chdir(tmp_path)
    for name, value in project.make_environment().items():
        monkeypatch.setenv(name, value)
    _want(project, "shop", "www")
    project.up()
    return project


def _want(project, *names, zone=ZONE, address=_ADDRESS):
    full_names = [f"{name}.example.org" for name in names]
    args = {"zone_id": zone, "names": full_names, "address": address}
    project.write("records.json", json.dumps(args))


def _list_records(project):
    return sorted(
        f"{record.group} {record.name} {record.inputs['aRecords'][0]['ipv4Address']}"
        for record in test_takeovers.read_azure(project)
    )


def _give_away(project):
    """Make all records somebody else's."""
    azure = store.Store(project.folder / "sandbox/resources.json")
    for record in azure.list_all():
        azure.put(dataclasses.replace(record, inputs={**record.inputs, "metadata": {}}))


@pytest.mark.long
def test_the_records_follow_the_names_the_address_and_the_zone(project):
    _want(project, "SHOP", "www", zone=ZONE.upper())
    project.up("--refresh", "--expect-no-changes")

    _want(project, "shop", address="198.51.100.8")
    project.up()
    assert _list_records(project) == ["names shop 198.51.100.8"]

    _want(project, "shop", zone=ZONE.replace("names", "other"))
    project.up()
    assert _list_records(project) == [f"other shop {_ADDRESS}"]

    _want(project, zone="")
    project.up()
    assert _list_records(project) == []


@pytest.mark.long
def test_a_record_that_a_killed_run_has_created_is_the_stacks(project):
    test_takeovers.kill_creation(project, catalogue.RECORD)

    assert test_takeovers.resolve_interruption() == 0

    project.up("--expect-no-changes")
    assert project.run("destroy", "--yes", "--skip-preview").returncode == 0
    assert _list_records(project) == []


@pytest.mark.long
def test_a_state_takes_over_its_own_record_that_it_lacks(project):
    urn = project.outputs()["dns-www.example.org"]["urn"]
    project.run("state", "delete", urn, "--yes")

    assert test_takeovers.make_up().code == 0

    assert "dns-www.example.org" in project.outputs()


@pytest.mark.long
def test_up_leaves_a_record_of_somebody_else_out_of_the_state(project):
    urn = project.outputs()["dns-www.example.org"]["urn"]
    project.run("state", "delete", urn, "--yes")
    _give_away(project)

    with pytest.raises(operate.ToolError, match="from the stack that has it"):
        test_takeovers.make_up()

    assert "dns-www.example.org" not in project.outputs()


def test_a_record_of_somebody_else_outlives_a_killed_run_and_destroy(project):
    test_takeovers.kill_creation(project, catalogue.RECORD)
    _give_away(project)

    assert test_takeovers.resolve_interruption() == 0
    assert project.run("destroy", "--yes", "--skip-preview").returncode == 0

    (left,) = test_takeovers.read_azure(project)
    assert left.inputs["metadata"] == {}
