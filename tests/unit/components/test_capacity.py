"""A preview warns of a quota, although it knows no object among a machine's outputs."""

import os

import pulumi
from pulumi.runtime import rpc

from azure_swarm import testing
from azure_swarm.arm import catalogue
from azure_swarm.components import cluster, options
from azure_swarm.components.azure import resources
from tests.doubles import azure_cli


def declare():
    access = options.AccessOptions(operator_networks=["20.1.2.3/32"])
    cluster.Cluster("", {"access_options": access})


def test_the_mocks_of_a_preview_know_no_object():
    for machine in testing.deploy(declare, preview=True).all(catalogue.MACHINE):
        assert "vmName" in machine.outputs
        assert "hardwareProfile" not in machine.outputs


def test_the_sizes_come_from_the_plan(tmp_path, monkeypatch):
    # What azure-native previews.
    hardware = {"vmSize": "Standard_B2als_v2", "vmSizeProperties": rpc.UNKNOWN}
    names = testing.deploy(declare, preview=True).names(catalogue.MACHINE)
    answers = {name: {"hardwareProfile": hardware} for name in names}
    empty = azure_cli.make_usage("standardBASv2Family", "Standard BASv2 Family", 0)
    azure_cli.install(tmp_path, usages=[empty])
    warnings = []
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(resources, "runs_on_azure", lambda: True)
    monkeypatch.setattr(pulumi, "warn", lambda text, *_, **__: warnings.append(text))

    testing.deploy(declare, preview=True, answers=answers)

    assert "Your quota 'Standard BASv2 Family' has 0 vCPUs free" in " ".join(warnings)
