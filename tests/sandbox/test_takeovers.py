"""What `up` takes over if Azure has it already, with Pulumi's engine, and what it
leaves to its owner.
"""

import json
import sys

import pytest

from azure_swarm import operate
from azure_swarm.operate.deployment import repairs, updates
from azure_swarm.operate.display import runners
from azure_swarm.operate.stack import pulumi_cli, takeover
from azure_swarm.sandbox import store
from tests.doubles.fake_pulumi import open_stack
from tests.sandbox import pulumi_project


@pytest.fixture
def project(tmp_path, monkeypatch):
    """Return a deployed project, in whose folder and with whose variables `up` runs."""
    project = pulumi_project.deploy_on_paper(tmp_path)
    monkeypatch.chdir(tmp_path)
    # `make` sets it for its commands, but plain `pulumi` in the project does not have it.
    monkeypatch.delenv("DOCKER_HOST", raising=False)
    for name, value in project.make_environment().items():
        monkeypatch.setenv(name, value)
    return project


def make_up():
    """Do what `up` does after its checks."""
    stack = open_stack(pulumi_cli.Cli("test"))
    return updates.run(stack, runners.Summary(stack))


def list_ids(project):
    """Return the ids of the resources in the state by name."""
    return {
        name: resource.get("id", "") for name, resource in project.outputs().items()
    }


def read_azure(project):
    """Return what Azure has."""
    return store.Store(project.folder / "sandbox/resources.json").list_all()


def resolve_interruption():
    """Do what `up` does before its update."""
    return repairs.resolve_interruption(open_stack(pulumi_cli.Cli("test")))


def kill_creation(project, kind):
    """Leave the state of a run that was killed while it created the last resource of a type."""
    file = project.folder / "state/.pulumi/stacks/test/test.json"
    state = json.loads(file.read_text())
    latest = state["checkpoint"]["latest"]
    created = next(
        resource
        for resource in reversed(latest["resources"])
        if resource["type"] == kind
    )
    # Pulumi had not started the resources that depend on it.
    missing = {created["urn"]}
    for resource in latest["resources"]:
        if missing.intersection(resource.get("dependencies", ())):
            missing.add(resource["urn"])
    latest["resources"] = [
        resource for resource in latest["resources"] if resource["urn"] not in missing
    ]
    pending = {
        key: value for key, value in created.items() if key not in ("id", "outputs")
    }
    latest["pending_operations"] = [{"type": "creating", "resource": pending}]
    file.write_text(json.dumps(state))


@pytest.mark.long
def test_an_older_state_takes_over_what_was_created_since(project, capsys):
    older = project.folder / "older.json"
    project.run("stack", "export", "--file", str(older))
    for setting in ("registryName", "keyVaultName"):
        project.run("config", "set", setting, "second")
    project.up()
    latest = list_ids(project)
    project.run("stack", "import", "--file", str(older))
    project.run("refresh", "--yes", "--skip-preview")

    report = make_up()

    assert (report.code, report.errors) == (0, [])
    assert (
        "The state is older than the environment. Adding 2 missing resources"
        in capsys.readouterr().err
    )
    # Azure shows a password once, so there are new ones.
    changed = {
        name
        for name, resource_id in list_ids(project).items()
        if resource_id != latest[name]
    }
    assert changed == {"registry-pull-password", "registry-push-password"}
    unchanged = project.run("preview", "--expect-no-changes")
    assert unchanged.returncode == 0, unchanged.stdout


@pytest.mark.long
def test_what_has_moved_into_a_component_stays_until_it_has_an_alias(project):
    azure = read_azure(project)
    ids = list_ids(project)
    old = "urn:pulumi:test::test::azure-swarm:components:ClusterNetwork::net"
    new = (
        "urn:pulumi:test::test::my:Platform$azure-swarm:components:ClusterNetwork::net"
    )
    project.run("config", "set", "wrapped", "true")

    with pytest.raises(operate.ToolError) as refused:
        make_up()

    assert str(refused.value) == (
        f"The program has moved {old}. "
        f"To keep the resource, add aliases=['{old}'] to the resource options of {new}."
    )
    assert read_azure(project) == azure

    project.run("config", "set", "alias", old)
    assert make_up().code == 0
    assert read_azure(project) == azure
    assert ids.items() <= list_ids(project).items()


def test_the_environment_of_a_colleague_with_the_same_stack_stays(project):
    azure = read_azure(project)
    project.run("stack", "rm", "--force", "--yes", "--preserve-config")
    project.run("stack", "init", "test")

    with pytest.raises(operate.ToolError) as refused:
        make_up()
    project.run("destroy", "--yes", "--skip-preview")

    assert str(refused.value) == (
        "Azure already has the resource group test-test-net, but it is not in this "
        "stack's state. Choose another stack name, or restore the state. If "
        "resource_group names another stack's group, choose another name. If it names a "
        "group that no stack owns, use existing_resource_group instead."
    )
    assert read_azure(project) == azure


@pytest.mark.long
def test_an_interrupted_check_of_an_interrupted_run_loses_no_input(
    project, monkeypatch
):
    kill_creation(project, "azure-native:compute:VirtualMachine")
    with monkeypatch.context() as killed:
        killed.setattr(takeover, "restore_inputs", lambda _export: sys.exit(1))
        with pytest.raises(SystemExit):
            resolve_interruption()

    assert resolve_interruption() == 0

    preview = json.loads(project.run("preview", "--json").stdout)
    changes = [
        (step["op"], step["urn"].split("::")[-2].split("$")[-1])
        for step in preview["steps"]
        if step["op"] != "same"
    ]
    assert changes == [("create", "swarm:index:MachineSettings")]
