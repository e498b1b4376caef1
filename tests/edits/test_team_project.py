"""Pulumi's real engine runs the project of a team, which has no schema of our settings."""

import json

import pytest
import yaml

from tests.unit.stacks import team
from tests.upgrade import project

_ADDITION = """
import pulumi
from pulumi_azure_native import authorization, resources

authorization.get_client_config()
name = pulumi.Config().require("bucket")
resources.ResourceGroup("own", resource_group_name=name, location="northeurope")
"""
_FAILING = """
from pulumi_azure_native import network

network.PublicIPAddress(
    "lost",
    public_ip_address_name="lost",
    resource_group_name="missing",
    location="northeurope",
    sku={"name": "Standard"},
    public_ip_allocation_method="Static",
)
"""


@pytest.fixture
def prod(tmp_path):
    """A protected stack whose program runs in another folder than Pulumi.yaml has."""
    settings = "{notes:workers: 0, notes:protect: true, notes:bucket: files}"
    folder = team.create_project(tmp_path, team.PROGRAM + _ADDITION, settings)
    (folder / "program").mkdir()
    (folder / "__main__.py").rename(folder / "program/__main__.py")
    (tmp_path / "compose.yaml").rename(folder / "compose.yaml")

    ours = yaml.safe_load((project.ROOT / "Pulumi.yaml").read_text())
    for name in (".venv", "azure_swarm"):
        (folder / name).symlink_to(project.ROOT / name)
    azure = {"name": "azure-native", "path": f"{project.ROOT}/tests/upgrade/bin"}
    ours["plugins"]["providers"].append(azure)
    theirs = yaml.safe_load((folder / "Pulumi.yaml").read_text())
    description = {**ours, **theirs, "runtime": ours["runtime"], "main": "program"}
    (folder / "Pulumi.yaml").write_text(json.dumps(description))

    variables = {"PYTHONPATH": str(project.ROOT)}
    with project.Project(folder, "prod", variables).open() as opened:
        yield opened


def test_a_resource_that_the_team_adds_is_tagged_and_kept_from_destroy(prod):
    assert prod.up().error == ""
    destroyed = prod.destroy()

    resources = prod.export()["deployment"]["resources"]
    (own,) = [resource for resource in resources if resource["urn"].endswith("::own")]
    assert "stack-lock" in destroyed.error
    assert own["inputs"]["resourceGroupName"] == "files"
    assert own["inputs"]["tags"] == {"project": "notes", "environment": "prod"}


@pytest.mark.long
def test_nothing_is_deleted_if_a_resource_of_the_team_fails(prod, tmp_path):
    assert prod.up().error == ""
    (tmp_path / "deploy/program/__main__.py").write_text(team.PROGRAM + _FAILING)

    failed = prod.up("--continue-on-error")

    assert "Nothing is deleted until every resource succeeds" in failed.error
    assert [step["urn"] for step in failed.steps if step["op"] == "delete"] == []
