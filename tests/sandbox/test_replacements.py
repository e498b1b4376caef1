"""Changes for which azure-native would delete first, as it does with every resource
whose name the program chose.
"""

import re

import pytest

from tests.sandbox import pulumi_project


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return pulumi_project.deploy_on_paper(tmp_path_factory.mktemp("named"))


def list_steps(output):
    """List what was created and deleted on Azure, in order."""
    return re.findall(r" azure-native\S+ (\S+ (?:created|deleted)) ", output)


def list_ids(project):
    """Return the ids of the resources in the state by name."""
    return {
        name: resource.get("id", "") for name, resource in project.outputs().items()
    }


def test_a_renamed_stack_does_not_change(project):
    project.run("stack", "rename", "renamed")

    renamed = project.run("preview", "--expect-no-changes")
    project.run("stack", "rename", "test")

    assert renamed.returncode == 0, renamed.stdout


@pytest.mark.parametrize(
    ("setting", "name"),
    [
        ("registryName", "registry"),
        pytest.param("keyVaultName", "vault", marks=pytest.mark.long),
    ],
)
def test_a_renamed_resource_is_created_before_the_old_one_is_deleted(
    project, setting, name
):
    project.run("config", "set", setting, "second")

    steps = list_steps(project.up())

    assert (steps[0], steps[-1]) == (f"{name} created", f"{name} deleted")
    done = [step.partition(" ")[2] for step in steps]
    assert done == sorted(done), "a resource was deleted before all were created"


@pytest.mark.parametrize("command", [("preview",), ("up", "--yes", "--skip-preview")])
@pytest.mark.parametrize(
    ("setting", "value", "refusal"),
    [
        (
            "location",
            "northeurope",
            "location must be 'westeurope', where this stack is deployed (a different "
            "region requires a new stack)",
        ),
        (
            "addressSpace",
            "10.90.0.0/16",
            "address_space must be '10.125.0.0/16', where this stack is deployed (a "
            "different address space requires a new stack)",
        ),
    ],
)
@pytest.mark.long
def test_what_azure_cannot_change_is_refused_before_anything_changes(
    project, command, setting, value, refusal
):
    before = list_ids(project)
    project.run("config", "set", setting, value)

    refused = project.run(*command)
    project.run("config", "rm", setting)

    assert f"ClusterNetwork 'net': {refusal}; got '{value}'." in refused.stdout
    assert list_ids(project) == before
