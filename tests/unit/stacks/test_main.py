"""Runs the program as Pulumi does."""

import runpy
import subprocess
import sys

import pytest

from azure_swarm import testing
from azure_swarm.stacks import settings
from tests.unit.stacks import environments, team


def _run(**changes):
    config = environments.make_config("dev", **changes)
    return testing.deploy(
        lambda: runpy.run_path("__main__.py", run_name="__main__"), settings=config
    )


def test_the_program_deploys_the_platform():
    deployed = _run(applications=[])

    assert deployed.names("azure-swarm:components:SwarmCluster") == ["swarm"]


def test_a_wrong_setting_ends_the_program():
    with pytest.raises(
        settings.SettingError,
        match=r"azure-swarm:managers must be 1, 3, 5 or 7; got 2\.$",
    ):
        _run(managers=2)


_ADDITION = """
import pulumi
from pulumi_azure_native import authorization, storage

# A call of a function lets Pulumi begin its work before the program has ended.
authorization.get_client_config()
account = storage.StorageAccount(
    pulumi.Config().require("bucket"),
    resource_group_name="theirs",
    kind="StorageV2",
    sku={"name": "Standard_LRS"},
)
pulumi.export("hosts", list(cluster.hosts))
"""


def test_a_project_of_any_name_needs_no_schema(tmp_path):
    folder = team.create_project(tmp_path, prod="{notes:workers: 1, zones: ['1']}")

    deployed = testing.deploy_stack(folder, "prod")

    machine = deployed.all("azure-native:compute:VirtualMachine")[-1]
    assert deployed.names("swarm:index:Service") == ["notes_web"]
    assert len(deployed.outputs["nodes"]) == 2
    assert machine.inputs["location"] == "northeurope"
    assert machine.inputs["zones"] == ["1"]


def test_added_resources_get_tags_and_protection(tmp_path):
    folder = team.create_project(
        tmp_path, team.PROGRAM + _ADDITION, "{notes:protect: true, notes:bucket: files}"
    )

    deployed = testing.deploy_stack(folder, "prod", {"workers": 0})

    account = deployed.one("azure-native:storage:StorageAccount", "files")
    lock = deployed.one("azure-swarm:components:StackLock", "stack-lock")
    assert account.inputs["tags"] == {"project": "notes", "environment": "prod"}
    assert "files" in lock.depends_on
    assert deployed.outputs["hosts"] == ["manager-0"]


def test_a_change_overrides_the_stack_and_the_project(tmp_path):
    folder = team.create_project(tmp_path, prod="{notes:location: eastus}")

    deployed = testing.deploy_stack(folder, "prod", {"location": "westus"})

    group = deployed.one("azure-native:resources:ResourceGroup")
    assert group.inputs["location"] == "westus"


def test_a_misspelt_key_of_the_team_is_refused_with_the_nearest(tmp_path):
    folder = team.create_project(tmp_path, prod="{notes:buckett: files}")

    with pytest.raises(settings.SettingError) as raised:
        testing.deploy_stack(folder, "prod")

    assert str(raised.value) == (
        "Pulumi.prod.yaml: notes:buckett must be a setting, such as bucket, "
        "or a key that Pulumi.yaml declares; got 'buckett'."
    )


def test_a_stack_runs_with_dates_encrypted_settings_and_images_of_another(tmp_path):
    folder = team.create_project(
        tmp_path,
        prod="""
  notes:tokenRotation: 2027-01-31
  notes:imagesFrom: test
  notes:alertmanagerConfig: {secure: v1:abc}
  notes:registryAccounts: {ghcr.io: {secure: v1:abc}}
""",
    )

    deployed = testing.deploy_stack(folder, "prod")

    assert deployed.one("swarm:index:Swarm").inputs["tokenRotation"] == "2027-01-31"


def test_importing_the_program_loads_nothing_heavy():
    code = "import sys, azure_swarm.stacks; sys.exit('pulumi' in sys.modules)"

    assert subprocess.run([sys.executable, "-c", code]).returncode == 0
