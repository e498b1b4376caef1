"""Hosts on Azure install security upgrades by default, and deployed hosts follow in place."""

import pytest

from tests.team import released_version
from tests.team.lab import WEB

MACHINE = "azure-native:compute:VirtualMachine"


def list_resources(person, kind):
    state = person.pulumi("stack export -s dev").json["deployment"]["resources"]
    return [one for one in state if one["type"] == kind]


def list_machines(person):
    return {one["urn"].rpartition("::")[2] for one in list_resources(person, MACHINE)}


def list_choices(person):
    """List for each swarm host and registry host whether it installs upgrades."""
    hosts = list_resources(person, "swarm:index:HostSoftware")
    return [host["inputs"]["unattendedUpgrades"] for host in hosts]


@pytest.mark.long
def test_a_stack_of_0_5_0_replaces_only_its_jump_host(lab, tmp_path):
    old = released_version.ReleasedVersion("b4495a7", tmp_path / "old")
    ada = old.start(lab, {"web": WEB})
    old.must(ada, "up --yes")
    machines = list_machines(ada)
    assert set(list_choices(ada)) == {False}

    tasks = lab.tasks("notes_web")

    ada.must("up --yes")

    assert set(list_choices(ada)) == {True}
    replaced = list_machines(ada) ^ machines
    assert [name.rpartition("-")[0] for name in replaced] == ["net-jump"] * 2
    assert lab.tasks("notes_web") == tasks
