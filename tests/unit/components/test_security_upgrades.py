"""Which hosts install security upgrades, on Azure and in the sandbox."""

import base64
import gzip
import types

import pytest

from azure_swarm import AccessOptions, Cluster, testing
from azure_swarm.components import stack_hints

MACHINE = "azure-native:compute:VirtualMachine"
ACCESS = AccessOptions(operator_networks=("203.0.113.0/24",))


@pytest.fixture
def deploy(monkeypatch):
    """Return a function that declares a cluster with a registry host, as Pulumi would."""
    run_by_pulumi = types.SimpleNamespace(is_run_by_pulumi=lambda: True)
    monkeypatch.setattr(stack_hints, "plugins", run_by_pulumi)

    def declare(cloud, **host_options):
        monkeypatch.delenv("SANDBOX_PULUMI", raising=False)
        if cloud == "sandbox":
            monkeypatch.setenv("SANDBOX_PULUMI", "pulumi")
        args = {"access_options": ACCESS, "registry_options": {"registry_kind": "blob"}}
        if host_options:
            args["host_options"] = host_options
        return testing.deploy(lambda: Cluster("c", args))

    return declare


def list_resources(deployed, kind):
    return [one for one in deployed.resources if one.token == kind]


def boots_with_upgrades(machine):
    data = base64.b64decode(machine.inputs["osProfile"]["customData"])
    text = gzip.decompress(data) if data.startswith(b"\x1f\x8b") else data
    return b"unattended-upgrades" in text


@pytest.mark.parametrize(
    ("cloud", "options", "expected"),
    [
        ("azure", {}, True),
        ("azure", {"unattended_upgrades": False}, False),
        ("sandbox", {}, False),
        ("sandbox", {"unattended_upgrades": True}, True),
    ],
)
def test_the_default_depends_on_the_cloud(deploy, cloud, options, expected):
    deployed = deploy(cloud, **options)

    machines = list_resources(deployed, MACHINE)
    maintained = list_resources(deployed, "swarm:index:HostSoftware")
    # The jump host gets its files only when it boots.
    assert list(map(boots_with_upgrades, machines)) == [expected] * 3
    assert [one.inputs["unattendedUpgrades"] for one in maintained] == [expected] * 2


def test_the_default_changes_only_the_jump_hosts_generation(deploy):
    without, default = [
        {one.name for one in list_resources(deploy("azure", **options), MACHINE)}
        for options in ({"unattended_upgrades": False}, {})
    ]

    assert [name.rpartition("-")[0] for name in default - without] == ["c-net-jump"]
