"""A new swarm runs a one-off job again, unless a newer version of the job may have run."""

import re

import pytest

from tests import variations
from tests.team import ahead, one_source, outages, runbooks, test_jobs
from tests.team.data_story import UP
from tests.team.lab import WEB
from tests.team.migrations import (
    PULLED,
    WARNING,
    edit_schema,
    fail_database,
    release,
    stop_at_web,
)


@pytest.fixture
def hosts(fast_lab, monkeypatch):
    return lambda: outages.Outages(fast_lab, monkeypatch)


def _lose_swarm(hosts, checkout):
    hosts.delete("manager-0")
    runbook = runbooks.Runbook("All managers are lost", checkout)
    runbook.skip(2)
    return runbook


def _choose_checkout(runbook, checkout):
    """Follow the refusal of a runbook's update after a partial failure."""
    runbook.fail_at(3)
    ahead.use_checkout(checkout, runbook.result)


def _take_step(team, step):
    team.fail_migration("v2")
    match step:
        case "up":
            assert team.ada.run(UP).code
        case "plain up":
            assert team.ada.pulumi(test_jobs.PLAIN_UP).code
        case "killed up":
            team.fail_migration("")
            test_jobs.kill_migration(team)
            team.ada.pulumi(test_jobs.CANCEL)
        case "job ends":
            test_jobs.end_tasks(team.lab, "notes_migrate")
        case "repair":
            team.ada.must(test_jobs.KEEP_IMAGES)
        case "failed repair":
            fail_database(team, test_jobs.WITH_EDITS)
        case "failed build":
            team.commit("typo")
            assert team.ada.run(UP).code
        case "plain failed build":
            team.commit("typo")
            assert team.ada.pulumi(test_jobs.PLAIN_UP).code
        case "continued failed build":
            team.commit("typo")
            assert team.ada.pulumi(f"{test_jobs.PLAIN_UP} --continue-on-error").code
        case "fix":
            team.release("v3")


@pytest.mark.parametrize(
    ("steps", "migrations"),
    variations.first(
        [
            ("failed build", ["v1"]),
            ("killed up", []),
            ("up, repair", []),
            ("failed repair", ["v1"]),
            ("killed up, plain failed build", []),
            ("killed up, continued failed build", []),
            ("plain failed build, fix", ["v3"]),
            ("up, repair, fix", ["v3"]),
            ("up, failed repair", []),
            ("up, failed build", []),
            ("up, repair, failed build", []),
            ("failed repair, up", []),
            ("failed repair, plain up", []),
            ("plain up, repair", []),
            ("plain up, failed repair", []),
            ("killed up, failed build", []),
            ("killed up, job ends, failed build", []),
            ("killed up, plain failed build, failed build", []),
        ],
        3,
    ),
)
def test_a_migration_runs_unless_a_newer_migration_may_have_run(
    fast_lab, hosts, steps, migrations
):
    team = release(fast_lab)
    team.commit("v2")
    for step in steps.split(", "):
        _take_step(team, step)
    team.migrations.clear()

    runbook = _lose_swarm(hosts(), team.ada)
    runbook.follow(through=3)

    assert team.migrations == migrations
    assert (WARNING in runbook.result.text) == (not migrations)


@pytest.mark.long
def test_plain_pulumi_does_not_hide_a_killed_migration_on_a_dead_manager(
    fast_lab, hosts
):
    team = release(fast_lab)
    team.commit("v2")
    _take_step(team, "killed up")
    failures = hosts()
    failures.hang("manager-0")
    assert team.ada.pulumi(test_jobs.PLAIN_UP).code
    team.migrations.clear()

    _lose_swarm(failures, team.ada).follow(through=3)

    assert team.migrations == []


@pytest.mark.parametrize("is_needed", variations.first([False, True]))
def test_the_advised_command_runs_a_skipped_job(fast_lab, hosts, is_needed):
    worker = {"build": ".", "command": ["work"], "depends_on": ["migrate"]}
    team = release(fast_lab, worker=worker)
    limited = {"resources": {"limits": {"memory": "64M"}}}
    team.edit("migrate", deploy=limited)
    fail_database(team, UP)
    team.migrations.clear()
    runbook = _lose_swarm(hosts(), team.ada)
    fast_lab.fails = lambda container: (
        is_needed and container.get("Args") == ["work"] and not team.migrations
    )
    if is_needed:
        runbook.fail_at(3)
    else:
        runbook.follow(through=3)
    repeated = team.ada.run(test_jobs.KEEP_IMAGES)
    advice = rf"{WARNING}.* run 'azure-swarm (.*)'"
    command = re.search(advice, runbook.result.text)[1]
    assert re.search(advice, repeated.text)[1] == command
    assert team.migrations == []

    team.ada.must(f"{command} --yes", cloud=None)

    assert team.migrations == ["v1"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("deploy", "warnings", "migrations"),
    [
        ({"mode": "global-job"}, ["Job 'notes_migrate' is global"], ["v1"]),
        ({"replicas": 0}, [], []),
    ],
)
def test_the_warning_is_true_for_a_job_whose_replicas_cannot_change(
    fast_lab, hosts, deploy, warnings, migrations
):
    job = {"build": ".", "command": ["migrate"], "deploy": deploy}
    team = release(fast_lab, migrate=job)
    _take_step(team, "plain failed build")
    team.migrations.clear()

    runbook = _lose_swarm(hosts(), team.ada)
    runbook.follow(through=3)

    assert team.migrations == migrations
    assert WARNING not in runbook.result.text
    assert all(warning in runbook.result.text for warning in warnings)


@pytest.mark.long
@pytest.mark.parametrize("failing", ["manager", "db"])
def test_a_migration_runs_at_the_second_attempt(fast_lab, hosts, failing):
    team = release(fast_lab)
    failures = hosts()
    runbook = _lose_swarm(failures, team.ada)
    if failing == "manager":
        failures.unreachable.add("manager-0")
    fast_lab.fails = lambda container: container.get("Args") == [failing]
    assert team.ada.run(test_jobs.KEEP_IMAGES).code
    failures.unreachable.clear()
    fast_lab.fails = lambda container: False

    runbook.finish()

    assert team.migrations == ["v1", "v1"]


@pytest.mark.long
def test_an_unchanged_pulled_job_runs_after_an_update_has_skipped_it(fast_lab, hosts):
    team = release(fast_lab, migrate=dict(PULLED))
    fail_database(team, UP)
    team.migrations.clear()

    _lose_swarm(hosts(), team.ada).follow(through=3)

    assert len(team.migrations) == 1


@pytest.mark.parametrize("is_plain", variations.first([False, True]))
def test_an_older_mounted_migration_does_not_run(fast_lab, hosts, is_plain):
    job = {**PULLED, "volumes": ["./schema.sql:/schema.sql:ro"]}
    ada = fast_lab.start({"migrate": job | {"restart": "no"}}, {"schema.sql": "v1"})
    runs = one_source.watch_migrations(fast_lab)
    ada.must(UP)
    ada.write("schema.sql", "v2")
    ada.commit()
    fast_lab.fails = lambda container: container.get("Args") == ["migrate"]
    assert (ada.pulumi(test_jobs.PLAIN_UP) if is_plain else ada.run(UP)).code
    runs.clear()

    _lose_swarm(hosts(), ada).follow(through=3)

    assert runs == []


@pytest.mark.long
def test_a_failed_repair_keeps_the_record_of_a_killed_migration(fast_lab, hosts):
    team = release(fast_lab)
    team.commit("v2")
    _take_step(team, "killed up")
    failures = hosts()
    failures.hang("manager-0")
    assert team.ada.run(test_jobs.KEEP_IMAGES).code
    team.migrations.clear()

    _lose_swarm(failures, team.ada).follow(through=3)

    assert team.migrations == []


@pytest.mark.long
def test_a_migration_with_an_older_secret_value_does_not_run(fast_lab, hosts):
    job = {**PULLED, "env_file": ["flyway.conf"], "restart": "no"}
    ada = fast_lab.start({"migrate": job}, {"flyway.conf": "TARGET=41\n"})
    ada.must("env import flyway.conf")
    runs = one_source.watch_migrations(fast_lab)
    ada.must(UP)
    ada.write("flyway.conf", "TARGET=42\n")
    ada.must("env import flyway.conf --yes")
    ada.commit()
    fast_lab.fails = lambda container: "TARGET=42" in container.get("Env", ())
    assert ada.run(UP).code
    runs.clear()

    _lose_swarm(hosts(), ada).follow(through=3)

    assert runs == []


@pytest.mark.long
@pytest.mark.parametrize("is_plain", [False, True])
def test_an_older_image_of_a_moved_tag_does_not_run(fast_lab, hosts, is_plain):
    team = one_source.Team(fast_lab, migrate=dict(PULLED))
    team.ada.set("dev", resolveImage="always")
    team.release("v1")
    fast_lab.tags["flyway:10"] = "second"
    team.fail_migration("flyway:10=second")
    ada = team.ada
    assert (ada.pulumi(test_jobs.PLAIN_UP) if is_plain else ada.run(UP)).code
    team.migrations.clear()

    _lose_swarm(hosts(), ada).follow(through=3)

    assert team.migrations == []


@pytest.mark.parametrize("is_killed", variations.first([False, True]))
def test_an_older_script_does_not_run_after_a_newer_script_has_succeeded(
    fast_lab, hosts, is_killed
):
    ada = stop_at_web(fast_lab, edit_schema, is_killed)
    runs = one_source.watch_migrations(fast_lab)

    _lose_swarm(hosts(), ada).follow(through=3)
    ada.must(test_jobs.KEEP_IMAGES)

    assert runs == []

    ada.git("checkout", "main")
    ada.release("v3")

    assert len(runs) == 1


@pytest.mark.long
@pytest.mark.parametrize("is_lost", [False, True])
def test_the_second_script_does_not_run_after_the_third(fast_lab, hosts, is_lost):
    def edit(ada, services):
        edit_schema(ada, services)
        services["api"]["image"] = "api:2"

    ada = stop_at_web(fast_lab, edit, is_killed=False)
    ada.write("schema.sql", "v3")
    ada.commit()
    assert ada.run(UP).code
    runs = one_source.watch_migrations(fast_lab)

    ada.git("checkout", "HEAD~")
    if is_lost:
        _choose_checkout(_lose_swarm(hosts(), ada), ada)
    else:
        ada.must(test_jobs.WITH_EDITS)

    assert runs == []


@pytest.mark.long
def test_an_older_command_with_a_secret_does_not_run(fast_lab, hosts):
    job = {**PULLED, "command": ["migrate", "-password=${PASSWORD}", "-target=41"]}
    after_job = {"migrate": {"condition": "service_completed_successfully"}}
    services = {"migrate": job, "web": WEB | {"depends_on": after_job}}
    ada = fast_lab.start(services)
    ada.must("pulumi config set --secret --path variables.PASSWORD hunter2hunter2")
    ada.release("v1")
    job["command"][-1] = "-target=42"
    ada.compose(services)
    ada.code("broken")
    ada.commit()
    assert ada.run(UP).code
    runs = one_source.watch_migrations(fast_lab)

    _lose_swarm(hosts(), ada).follow(through=3)

    assert runs == []


@pytest.mark.long
def test_a_newer_script_runs_if_its_commit_is_checked_out(fast_lab, hosts):
    def edit(ada, services):
        edit_schema(ada, services)
        services["api"]["image"] = "api:2"

    ada = stop_at_web(fast_lab, edit, is_killed=False)
    runs = one_source.watch_migrations(fast_lab)

    _choose_checkout(_lose_swarm(hosts(), ada), ada)

    assert len(runs) == 1


@pytest.mark.long
def test_a_variable_of_a_killed_update_is_not_mixed_with_older_services(
    fast_lab, hosts
):
    def edit(ada, services):
        services["cache"] = {"image": "redis:8"}
        services["api"]["environment"] = {"CACHE": "redis://cache"}

    ada = stop_at_web(fast_lab, edit, is_killed=True)
    fast_lab.fails = lambda container: "CACHE=redis://cache" in container.get("Env", ())

    _lose_swarm(hosts(), ada).follow(through=3)

    assert fast_lab.tasks("notes_api")


@pytest.mark.long
def test_a_rollback_keeps_the_record_of_a_killed_migration(fast_lab, hosts):
    team = one_source.Team(fast_lab, migrate=dict(PULLED))
    team.ada.write("schema.sql", "v1")
    team.edit("migrate", volumes=["./schema.sql:/schema.sql:ro"])
    team.release("v1")
    team.ada.write("schema.sql", "v2")
    team.commit("v2")
    test_jobs.kill_migration(team, UP)
    team.ada.pulumi(test_jobs.CANCEL)
    test_jobs.end_tasks(fast_lab, "notes_migrate")
    team.ada.must("rollback --yes")
    team.ada.must("rollback --lift --yes")
    team.migrations.clear()

    _lose_swarm(hosts(), team.ada).follow(through=3)

    assert team.migrations == []
