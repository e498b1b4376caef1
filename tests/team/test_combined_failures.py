"""The runbooks, when the checkout or the state does not describe what ran before the outage."""

import re

import pytest

from azure_swarm.engine_api import homes
from azure_swarm.providers.swarm.transport import swarm_client
from tests import variations
from tests.doubles import virtual_time
from tests.team import one_source, outages, runbooks, test_jobs, test_routes
from tests.team.data_story import UP, Story, service

_CENTURY = 36_500 * 86_400


@pytest.fixture
def hosts(fast_lab, monkeypatch):
    return lambda: outages.Outages(fast_lab, monkeypatch)


def _lose_swarm(hosts, checkout):
    hosts.delete("manager-0")
    runbook = runbooks.Runbook("All managers are lost", checkout)
    runbook.skip(2)
    return runbook


def _back_up(checkout, volumes):
    files = {name: folder.copy() for name, folder in volumes.disk.items()}
    volumes.read_backup = lambda: files
    checkout.must("backup")


@pytest.mark.parametrize("version", variations.first(["v2", "typo"]))
def test_a_repair_does_not_deploy_the_files_of_an_update_that_changed_no_server(
    fast_lab, hosts, version
):
    team = one_source.Team(fast_lab, db=service("/data"))
    after_job = team.services["web"]["depends_on"]
    team.edit("worker", depends_on=after_job)
    team.release("v1")
    team.edit("worker", command=["unreleased"])
    team.edit("mailer", build=".", depends_on=after_job)
    team.fail_migration("v2")
    team.commit(version)
    assert team.ada.run(UP).code
    hosts().fill_disk()

    runbooks.Runbook("The data disk is full", team.ada).finish()

    assert "unreleased" not in repr(fast_lab.specs())


def test_a_new_swarm_does_not_release_the_code_that_an_update_left_out(fast_lab, hosts):
    team = one_source.start_released(fast_lab, "v1")
    released = team.ada.git("rev-parse", "HEAD")
    team.edit("web", environment={"DB_HOST": "moved"})
    team.commit("unreleased")
    team.ada.must(f"{UP} --keep-images --use-checkout")
    assert f"last complete commit is {released[:10]}" in team.ada.must("releases").text

    _lose_swarm(hosts(), team.ada).finish()

    assert team.serving() == set(team.migrations) == {"v1"}
    assert "DB_HOST=moved" in repr(fast_lab.specs())


@pytest.mark.parametrize("failing", variations.first(["migrate", "work"]))
def test_a_new_swarm_has_neither_the_failed_code_nor_an_older_migration(
    fast_lab, hosts, failing
):
    team = one_source.Team(fast_lab, ("dev", "test"))
    promote = "promote --from test -s dev --yes"
    team.release("v1", stack="test")
    team.ada.must(promote)
    team.release("v2", stack="test")
    fast_lab.fails = lambda container: (
        container.get("Args") == [failing]
        and fast_lab.describe(container["Image"]) == "v2"
    )
    assert team.ada.run(promote).code
    running = fast_lab.running()
    team.migrations.clear()

    _lose_swarm(hosts(), team.ada).follow(through=3)

    assert fast_lab.running() | {"migrate": "v2"} == running
    assert team.migrations == ([] if failing == "migrate" else ["v2"])


def _leave_unrecorded_update(team, outcome):
    """Let a plain `pulumi up` be killed or fail, and return what must not change afterwards."""
    team.release("v1")
    team.commit("v2")
    if outcome == "killed":
        test_jobs.kill_migration(team)
        team.ada.pulumi(test_jobs.CANCEL)
        test_jobs.end_tasks(team.lab, "notes_migrate")
    else:
        team.fail_migration("v2")
        assert team.ada.pulumi(test_jobs.PLAIN_UP).code
    return _observe(team)


def _observe(team):
    return team.lab.running()["worker"], team.migrations.copy()


@pytest.mark.parametrize("outcome", ["killed", "failed"])
@pytest.mark.long
def test_a_repair_of_a_locked_swarm_keeps_the_images_of_an_unrecorded_update(
    fast_lab, hosts, outcome
):
    team = one_source.Team(fast_lab)
    team.ada.set("dev", autolock="true")
    before = _leave_unrecorded_update(team, outcome)
    hosts().lock("manager-0")

    team.ada.must(test_jobs.KEEP_IMAGES)

    assert _observe(team) == before


@pytest.mark.parametrize("outcome", ["killed", "failed"])
@pytest.mark.long
def test_a_repair_waits_for_a_new_jump_host_to_find_the_running_images(
    fast_lab, hosts, outcome
):
    team = one_source.Team(fast_lab)
    before = _leave_unrecorded_update(team, outcome)
    failures = hosts()
    failures.delete(outages.JUMP)
    failures.jump_boot_seconds = swarm_client.ACCESS_SECONDS - 1

    runbook = runbooks.Runbook("The jump host is lost", team.ada)
    runbook.skip(1)
    runbook.follow(through=2)

    assert _observe(team) == before


@pytest.mark.long
def test_a_swarm_setting_succeeds_once_the_new_jump_host_has_booted(fast_lab, hosts):
    team = one_source.Team(fast_lab)
    before = _leave_unrecorded_update(team, "killed")
    team.ada.set("dev", tokenRotation="again")
    failures = hosts()
    failures.delete(outages.JUMP)
    failures.jump_boot_seconds = 90
    team.ada.must("refresh --yes")
    assert team.ada.run(test_jobs.KEEP_IMAGES).code
    failures.jump_boot_seconds = 0

    team.ada.must(test_jobs.KEEP_IMAGES)

    assert _observe(team) == before


@pytest.mark.long
def test_a_repair_waits_for_a_new_jump_host_to_read_the_routes(fast_lab, hosts):
    ada = test_routes.start(fast_lab)
    failures = hosts()
    failures.delete(outages.JUMP)
    failures.jump_boot_seconds = 120

    runbook = runbooks.Runbook("The jump host is lost", ada)
    runbook.skip(1)
    runbook.finish()


def test_a_repair_stops_if_it_cannot_find_the_running_images(fast_lab, hosts):
    team = one_source.Team(fast_lab)
    before = _leave_unrecorded_update(team, "killed")
    hosts().hang(outages.JUMP)

    refused = team.ada.run(test_jobs.KEEP_IMAGES)

    assert refused.code
    assert (
        "The update stops, because the running images could not be read. "
        "No manager of the swarm responds"
    ) in refused.text
    assert "azure-swarm recover" in team.ada.run("doctor").text
    team.ada.must("recover --yes")
    team.ada.must(test_jobs.KEEP_IMAGES)
    assert _observe(team) == before


@pytest.mark.long
def test_a_repair_reports_a_lock_that_a_booting_jump_host_has_hidden(fast_lab, hosts):
    team = one_source.Team(fast_lab)
    team.ada.set("dev", autolock="true")
    before = _leave_unrecorded_update(team, "failed")
    failures = hosts()
    failures.lock("manager-0")
    failures.delete(outages.JUMP)
    failures.jump_boot_seconds = 60
    team.ada.must("refresh --yes")

    refused = team.ada.run(test_jobs.KEEP_IMAGES)

    assert (
        "could not be read. The swarm is locked until 'unlock' or 'up'" in refused.text
    )
    team.ada.must(test_jobs.KEEP_IMAGES)
    assert _observe(team) == before


@pytest.mark.long
def test_a_new_swarm_gets_the_proxies_again(fast_lab, hosts):
    ada = test_routes.start(fast_lab)

    _lose_swarm(hosts(), ada).follow(through=3)

    assert fast_lab.tasks("sites_proxy")


@pytest.mark.long
def test_a_new_swarm_does_not_return_to_a_volume_that_a_failed_update_copied(
    fast_lab, hosts
):
    story = Story(fast_lab, db=service("data:/data"), web=service())
    story.edit(db=service("new:/data"), web=service(image="broken:1"))
    assert story.ada.run(UP).code

    with story.keeping():
        _lose_swarm(hosts(), story.ada)
        for mount in ("data:/data", "/srv/data:/data"):
            story.edit(db=service(mount), web=service())
            assert "recreated without notes_new" in story.ada.run(UP).text
        story.up(db=service("new:/data"))


def test_a_service_that_has_never_run_may_change_its_volume(fast_lab):
    story = Story(fast_lab, db=service("data:/data"))
    story.ada.code("typo")
    story.edit(web=service("first:/data", build="web"))
    assert story.ada.run(UP).code

    story.up(web=service("second:/data"))

    assert homes.list_volumes(fast_lab.specs()["notes_web"]) == ["notes_second"]


def test_a_new_swarm_mounts_the_image_volume_of_a_scaled_service(fast_lab, hosts):
    fast_lab.image_volumes["app:1"] = ["/uploads"]
    story = Story(fast_lab, web=service(image="app:1"))
    placement = {"constraints": ["node.labels.storage == true"]}
    story.up(web=service(image="app:1", deploy={"replicas": 2, "placement": placement}))

    _lose_swarm(hosts(), story.ada).finish()

    assert homes.list_volumes(fast_lab.specs()["notes_web"]) == ["notes_web.uploads"]


@pytest.mark.parametrize(
    ("failing", "command"),
    variations.first(
        [("", "rollback --yes"), ("bad", "status"), ("bad", f"{UP} --keep-images")]
    ),
)
def test_the_advice_after_a_restore_runs_the_released_migration(
    fast_lab, monkeypatch, failing, command
):
    team = one_source.Team(fast_lab, db=service("/data"))
    team.release("v1")
    _back_up(team.ada, fast_lab.machines["dev"].volumes)
    # The swarm's virtual clock must be ahead of the backup's real time.
    format_time = virtual_time.format_time
    monkeypatch.setattr(
        virtual_time, "format_time", lambda ahead=0: format_time(ahead + _CENTURY)
    )
    team.release("v2")
    team.fail_migration(failing)
    team.commit("bad")
    team.ada.run(UP)
    team.ada.run(command)

    team.follow(team.ada.run("restore notes_db.data --yes"), "rollback --release")

    assert team.migrations == ["v1", "v2", "bad", "v2"]
    assert "bad" not in team.serving()


def test_a_volume_that_was_renamed_after_the_backup_is_restored(fast_lab, hosts):
    story = Story(fast_lab, db=service("data:/data"))

    with story.keeping():
        _back_up(story.ada, story.volumes)
        story.up(db=service("new:/data"))
        hosts().delete_disk()
        runbook = runbooks.Runbook("The environment was deleted", story.ada)
        runbook.follow(through=2)
        advice = re.search("'azure-swarm (restore .*)'", story.ada.must("backups").text)
        runbook.follow(through=4)
        command = advice[1].replace("OLD_NAME", "notes_data")
        story.ada.must(f"{command} --yes", cloud=None)


def test_an_old_export_does_not_undo_a_promotion(fast_lab):
    team = one_source.start_promoted(fast_lab, "v1")
    export = team.ada.pulumi("stack export -s prod").text
    team.promote("v2")
    assert "The state ends" not in team.ada.must("refresh -s prod --yes").text
    team.migrations.clear()
    team.ada.write("deploy/state.json", export)
    team.ada.must("pulumi stack import --file state.json -s prod")

    assert "the swarm lists release 2" in team.ada.must("refresh -s prod --yes").text
    update = team.ada.must(f"{UP} -s prod")

    assert (team.serving("prod"), team.migrations) == ({"v2"}, [])
    assert "--release" not in update.text
    team.follow(update, "promote")
    assert team.ada.must("status -s prod").stdout.startswith("Healthy.")


@pytest.mark.long
def test_a_new_swarm_keeps_the_database_image_of_an_unrecorded_update(fast_lab, hosts):
    story = Story(fast_lab, db=service("data:/data", image="mysql:8.0"), web=service())
    story.edit(
        db=service("data:/data", image="mysql:8.4"),
        web=service(image="broken:1", depends_on=["db"]),
    )
    assert story.ada.pulumi("up -s dev --yes --skip-preview").code

    _lose_swarm(hosts(), story.ada).follow(through=3)

    assert fast_lab.running() == {"db": "mysql:8.4=first", "web": "box:1=first"}


@pytest.mark.long
def test_a_new_swarm_does_not_get_the_command_that_made_a_service_fail(fast_lab, hosts):
    team = one_source.start_released(fast_lab, "v1")
    team.edit("web", command=["typo"])
    team.commit("v2")
    fast_lab.fails = lambda container: container.get("Args") == ["typo"]
    assert team.ada.run(UP).code
    preview = team.ada.must("preview --keep-images --use-checkout")
    assert "belong to the failed update" in preview.text

    _lose_swarm(hosts(), team.ada).follow(through=3)

    assert fast_lab.tasks("notes_web")


@pytest.mark.long
def test_a_new_swarm_is_not_a_release(fast_lab, hosts):
    team = one_source.start_released(fast_lab, "v1", "v2")

    _lose_swarm(hosts(), team.ada).finish()

    assert len(team.ada.must("releases --json").json) == 2
    assert "networks" not in team.ada.must("rollback --yes").text
    assert team.serving() == {"v1"}


@pytest.mark.long
def test_a_failed_first_update_names_the_services_that_it_has_not_created(fast_lab):
    proxy = {"image": "nginx:1", "depends_on": ["web"]}
    ada = fast_lab.start(
        {"web": {"build": "web"}, "proxy": proxy, "db": {"image": "a:1"}}
    )
    ada.code("broken")

    result = ada.run("up --yes")

    assert "These services have not been created yet: notes_proxy." in result.text
    assert sorted(fast_lab.running()) == ["db", "web"]
