"""A dry run describes the program of the project, whatever that is."""

import pytest

from azure_swarm import operate
from azure_swarm.operate import environments, projects
from tests.unit.stacks import team

_GROUP = "azure-native:resources:ResourceGroup"
_TWO_CLUSTERS = """
import pulumi
from azure_swarm import AccessOptions, Cluster

access = AccessOptions(operator_networks=("203.0.113.0/24",))
for name in pulumi.Config().require_object("regions"):
    Cluster(name, {"access_options": access})
"""
_REMOTE = """
import pulumi

pulumi.ComponentResource("azure-swarm:index:Environment", "shop", remote=True)
"""


def test_resources_that_a_team_adds_are_in_it(tmp_path):
    addition = (
        "from pulumi_azure_native import resources\nresources.ResourceGroup('own')"
    )
    folder = team.create_project(tmp_path, team.PROGRAM + addition)

    deployed = environments.dry_run(projects.Project(folder), "prod", {"workers": 0})

    assert "own" in deployed.names(_GROUP)
    assert deployed.names("azure-swarm:components:ContainerHost") == ["manager-0"]


def test_a_program_with_two_clusters_needs_no_file_of_settings(tmp_path):
    (tmp_path / "Pulumi.yaml").write_text(
        "name: shop\nruntime: python\nconfig: {regions: [east, west]}"
    )
    (tmp_path / "__main__.py").write_text(_TWO_CLUSTERS)

    deployed = environments.dry_run(projects.Project(tmp_path), "live")

    assert len(deployed.all(_GROUP)) == 2


@pytest.mark.parametrize(("file", "text"), [("index.ts", ""), ("__main__.py", _REMOTE)])
def test_what_only_pulumi_can_run_is_refused(file, text, tmp_path):
    (tmp_path / "Pulumi.yaml").write_text("name: shop")
    (tmp_path / file).write_text(text)

    with pytest.raises(operate.ToolError) as raised:
        environments.dry_run(projects.Project(tmp_path), "dev")

    assert str(raised.value) == (
        "This command needs a __main__.py that imports azure_swarm, and project shop "
        "does not have one. To see its resources, run './azure-swarm preview'."
    )


def test_the_settings_of_a_team_are_loaded_from_any_folder(tmp_path):
    folder = team.create_project(tmp_path, prod="{notes:workers: 4}")

    loaded = environments.load_settings(projects.Project(folder), "prod")

    assert loaded.plan.workers == 4
    assert loaded.network.location == "northeurope"
