"""What a release has deployed goes on: today's program takes nothing away, and restarts nothing.

An environment with older defaults needs the consent first. reasons.yaml lists its restarts.

To test one environment: `.venv/bin/python -m pytest tests/upgrade -k prod`.
"""

import pytest

from tests.upgrade import losses, project, releases

MACHINE = "azure-native:compute:VirtualMachine"
LATEST = releases.LATEST


def list_environments(stacks=(), *, in_ci, select=None):
    """List the environments with these stacks, by default all. All but `in_ci` are long."""
    names = list(filter(select, releases.list_environments()))
    assert set(in_ci) <= set(names)
    return [
        pytest.param(name, marks=() if name in in_ci else pytest.mark.long)
        for name in names
        if not stacks or releases.split_name(name)[1] in stacks
    ]


PREVIEWED = list_environments(
    in_ci=[
        f"{LATEST}/{stack}"
        for stack in ("prod", "private", "bastion", "existing-hosts")
    ]
)
UPDATED = list_environments(
    in_ci=[
        *(f"{release}/dev" for release in releases.BY_FORMAT),
        "b4495a7/prod-from-6c9ab74",
    ]
)
# Together, these have most kinds of resources.
REFRESHED = list_environments(("dev", "private"), in_ci=[f"{LATEST}/dev"])
# Other tests create environments with the repository's own settings.
CREATED = list_environments(("bastion", "private", "uat"), in_ci=[f"{LATEST}/uat"])
WITH_OLDER_DEFAULTS = list_environments(
    select=releases.has_older_defaults,
    in_ci=["6c9ab74/existing-hosts", "b4495a7/prod-from-6c9ab74"],
)
WITH_VERSION_3 = list_environments(
    select=lambda name: (
        name.startswith("b4495a7/") and not releases.has_older_defaults(name)
    ),
    in_ci=["b4495a7/smallest"],
)


@pytest.fixture
def recorded(environment):
    """What a release has deployed."""
    return releases.read(environment)


@pytest.fixture
def empty(environment, tmp_path):
    """Today's program with the settings and applications of a release, before the first `up`."""
    with project.open_empty(environment, tmp_path) as opened:
        if environment.endswith("/bastion"):
            opened.list_public_ports(80, 8080)
        yield opened


@pytest.fixture
def deployed(environment, recorded, empty):
    """Today's program in an environment that a release has deployed, with any needed consent."""
    empty.restore(recorded)
    if releases.has_older_defaults(environment):
        empty.consent()
    return empty


def refuse(environment, lost):
    """Fail if something is lost without a reason."""
    if unstated := losses.drop_stated(environment, lost):
        pytest.fail(losses.explain(environment, unstated), pytrace=False)


def list_replaced_hosts(result):
    """List the VMs that a run creates or deletes, except the jump host."""
    return [
        step["urn"]
        for step in result.steps
        if step["type"] == MACHINE
        and step["op"] not in ("same", "update")
        and "jump" not in step["urn"].rpartition("::")[2]
    ]


def index_resources(environment):
    """Return the resources by URN, without the engine's own provider, which reads the state."""
    return {
        resource["urn"]: list(map(resource.get, ("id", "inputs", "outputs")))
        for resource in environment.resources
        if resource["type"] != "pulumi:providers:pulumi"
    }


@pytest.mark.parametrize("environment", PREVIEWED)
def test_a_preview_takes_nothing_away(environment, recorded, deployed):
    preview = deployed.preview()

    refuse(environment, losses.list_losses(preview.steps, recorded.resources))
    assert not preview.error, preview.error
    assert list_replaced_hosts(preview) == []


@pytest.mark.parametrize("environment", UPDATED)
def test_an_update_keeps_data_hosts_and_tasks(environment, recorded, deployed):
    """No entry of reasons.yaml excuses a lost row, a changed secret or a replaced host."""
    deployed.write_rows()
    rows = deployed.read_rows()
    assert {volume for volume in rows if rows[volume]} == recorded.volumes
    nodes = deployed.list_nodes()
    tasks = deployed.list_tasks()

    update = deployed.up()

    assert not update.error, update.error
    upgraded = deployed.save()
    now = deployed.read_rows()
    assert {volume: now[volume][: len(rows[volume])] for volume in rows} == rows
    assert recorded.secrets.items() <= upgraded.secrets.items()
    assert list_replaced_hosts(update) == []
    assert deployed.list_nodes() == nodes
    refuse(environment, losses.list_losses(update.steps, recorded.resources))
    refuse(environment, losses.compare_tasks(tasks, deployed.list_tasks()))
    refuse(environment, losses.compare_outputs(recorded.outputs, upgraded.outputs))
    again = deployed.preview()
    assert (again.error, again.changes) == ("", [])


@pytest.mark.parametrize("environment", WITH_OLDER_DEFAULTS)
def test_an_update_without_the_consent_changes_nothing(recorded, empty):
    empty.restore(recorded)
    before = empty.save()

    update = empty.up()

    after = empty.save()
    assert "To agree, " in update.error
    assert (after.azure, after.swarm) == (before.azure, before.swarm)
    assert index_resources(after) == index_resources(before)


@pytest.mark.parametrize("environment", WITH_VERSION_3)
def test_version_3_restarts_nothing_without_the_setting(
    environment, recorded, deployed
):
    tasks = deployed.list_tasks()
    deployed.remove_consent()

    update = deployed.up()

    assert not update.error, update.error
    refuse(environment, losses.list_losses(update.steps, recorded.resources))
    assert deployed.list_tasks() == tasks


@pytest.mark.parametrize("environment", REFRESHED)
def test_a_refresh_after_the_update_takes_nothing_away(environment, recorded, deployed):
    update = deployed.up()

    preview = deployed.preview("--refresh")

    assert update.error + preview.error == ""
    refuse(environment, losses.list_losses(preview.steps, recorded.resources))


@pytest.mark.parametrize("environment", CREATED)
def test_the_settings_of_a_release_make_a_new_environment(empty):
    preview = empty.preview()

    assert not preview.error, preview.error
