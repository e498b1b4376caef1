"""A `destroy` that Azure or Pulumi refuses leaves a state from which the next command continues."""

import pytest

from azure_swarm.sandbox import arm, store
from tests.sandbox import pulumi_project

AZURE = "azure-native"


def lock(project, name):
    """Return somebody else's lock on a resource of the project."""
    scope = project.outputs()[name]["id"]
    lock_id = f"{scope}/providers/Microsoft.Authorization/locks/theirs"
    return store.Record(lock_id, arm.LOCK_TOKEN, arm.group_of(scope), {"scope": scope})


def list_ids(project):
    """Return the ids of the Azure resources in the state."""
    return {
        item["id"]
        for item in project.outputs().values()
        if item["type"].startswith(AZURE)
    }


@pytest.mark.long
@pytest.mark.parametrize("name", ["net-group", "net-hosts"])
def test_a_destroy_that_a_lock_stops_is_continued(tmp_path, name):
    project = pulumi_project.deploy_on_paper(tmp_path)
    azure = store.Store(tmp_path / "sandbox/resources.json")
    theirs = lock(project, name)
    authority = project.outputs()["net-authority"]["id"]
    azure.put(theirs)

    refused = project.run("destroy", "--yes", "--skip-preview")

    assert 'Code="ScopeLocked"' in refused.stdout
    assert list_ids(project) == {record.id for record in azure.list_all()} - {theirs.id}
    project.up()
    assert project.outputs()["net-authority"]["id"] == authority
    azure.remove(theirs.id)
    assert project.run("destroy", "--yes", "--skip-preview").returncode == 0
    assert azure.list_all() == []


@pytest.mark.long
def test_a_destroy_of_a_protected_stack_changes_nothing(tmp_path):
    project = pulumi_project.deploy_on_paper(tmp_path)
    azure = store.Store(tmp_path / "sandbox/resources.json")
    project.run("config", "set", "protect", "true")
    project.up()
    before = azure.list_all(), set(project.outputs())

    refused = project.run("destroy", "--yes", "--skip-preview")

    assert "cannot be deleted" in refused.stdout
    assert (azure.list_all(), set(project.outputs())) == before
    project.run("config", "set", "protect", "false")
    project.up()
    assert project.run("destroy", "--yes", "--skip-preview").returncode == 0
