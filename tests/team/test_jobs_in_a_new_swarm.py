"""A new swarm runs a one-off job again, unless a newer version of the job may have run."""

import pytest

from tests.team import one_source, outages, runbooks, test_jobs
from tests.team.data_story import UP, service
from tests.team.lab import WEB
from tests.team.model import kills

_PULLED = {"image": "flyway:10", "command": ["migrate"]}


@pytest.fixture
def hosts(fast_lab, monkeypatch):
    return lambda: outages.Outages(fast_lab, monkeypatch)


def _lose_swarm(hosts, checkout):
    hosts.delete("manager-0")
    runbook = runbooks.Runbook("All managers are lost", checkout)
    runbook.skip(3)
    return runbook


def _release(lab, **services):
    team = one_source.Team(lab, db=service("/data", command=["db"]), **services)
    team.edit("migrate", depends_on=["db"])
    team.release("v1")
    return team


def _fail_database(team, command):
    """Let an update fail at the database, so that it skips the migration."""
    team.edit("db", command=["typo"])
    team.lab.fails = lambda container: container.get("Args") == ["typo"]
    assert team.ada.run(command).code
    team.edit("db", command=["db"])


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
            _fail_database(team, test_jobs.KEEP_IMAGES)
        case "failed build":
            team.commit("typo")
            assert team.ada.run(UP).code
        case "fix":
            team.release("v3")


@pytest.mark.parametrize(
    ("steps", "migrations"),
    [
        ("failed build", ["v1"]),
        ("failed repair", ["v1"]),
        ("killed up", []),
        ("up, repair", []),
        ("up, repair, fix", ["v3"]),
        *(
            pytest.param(steps, [], marks=pytest.mark.long)
            for steps in (
                "up, failed repair",
                "up, failed build",
                "up, repair, failed build",
                "failed repair, up",
                "failed repair, plain up",
                "plain up, repair",
                "plain up, failed repair",
                "killed up, failed build",
                "killed up, job ends, failed build",
            )
        ),
    ],
)
def test_a_migration_runs_unless_a_newer_migration_may_have_run(
    fast_lab, hosts, steps, migrations
):
    team = _release(fast_lab)
    team.commit("v2")
    for step in steps.split(", "):
        _take_step(team, step)
    team.migrations.clear()

    _lose_swarm(hosts(), team.ada).follow(through=4)

    assert team.migrations == migrations


@pytest.mark.parametrize("failing", ["manager", "db"])
def test_a_migration_runs_at_the_second_attempt(fast_lab, hosts, failing):
    team = _release(fast_lab)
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


def test_an_unchanged_pulled_job_runs_after_an_update_has_skipped_it(fast_lab, hosts):
    team = _release(fast_lab, migrate=dict(_PULLED))
    _fail_database(team, UP)
    team.migrations.clear()

    _lose_swarm(hosts(), team.ada).follow(through=4)

    assert len(team.migrations) == 1


@pytest.mark.parametrize("is_plain", [False, True])
def test_an_older_mounted_migration_does_not_run(fast_lab, hosts, is_plain):
    job = {**_PULLED, "volumes": ["./schema.sql:/schema.sql:ro"]}
    ada = fast_lab.start({"migrate": job | {"restart": "no"}}, {"schema.sql": "v1"})
    runs = one_source.watch_migrations(fast_lab)
    ada.must(UP)
    ada.write("schema.sql", "v2")
    ada.commit()
    fast_lab.fails = lambda container: container.get("Args") == ["migrate"]
    assert (ada.pulumi(test_jobs.PLAIN_UP) if is_plain else ada.run(UP)).code
    runs.clear()

    _lose_swarm(hosts(), ada).follow(through=4)

    assert runs == []


def test_a_failed_repair_keeps_the_record_of_a_killed_migration(fast_lab, hosts):
    team = _release(fast_lab)
    team.commit("v2")
    _take_step(team, "killed up")
    failures = hosts()
    failures.hang("manager-0")
    assert team.ada.run(test_jobs.KEEP_IMAGES).code
    team.migrations.clear()

    _lose_swarm(failures, team.ada).follow(through=4)

    assert team.migrations == []


def test_a_migration_with_an_older_secret_value_does_not_run(fast_lab, hosts):
    job = {**_PULLED, "env_file": ["flyway.conf"], "restart": "no"}
    ada = fast_lab.start({"migrate": job}, {"flyway.conf": "TARGET=41\n"})
    ada.must("env import flyway.conf")
    runs = one_source.watch_migrations(fast_lab)
    ada.must(UP)
    ada.write("flyway.conf", "TARGET=42\n")
    ada.must("env import flyway.conf")
    ada.commit()
    fast_lab.fails = lambda container: "TARGET=42" in container.get("Env", ())
    assert ada.run(UP).code
    runs.clear()

    _lose_swarm(hosts(), ada).follow(through=4)

    assert runs == []


@pytest.mark.parametrize("is_plain", [False, True])
def test_an_older_image_of_a_moved_tag_does_not_run(fast_lab, hosts, is_plain):
    team = one_source.Team(fast_lab, migrate=dict(_PULLED))
    team.ada.set("dev", defaultsVersion=1)
    team.release("v1")
    fast_lab.tags["flyway:10"] = "second"
    team.fail_migration("flyway:10=second")
    ada = team.ada
    assert (ada.pulumi(test_jobs.PLAIN_UP) if is_plain else ada.run(UP)).code
    team.migrations.clear()

    _lose_swarm(hosts(), ada).follow(through=4)

    assert team.migrations == []


@pytest.mark.parametrize(
    ("condition", "is_killed"),
    [
        ("service_completed_successfully", False),
        ("service_completed_successfully", True),
        ("service_started", True),
    ],
)
def test_values_that_succeeded_in_an_unfinished_update_are_kept(
    fast_lab, hosts, condition, is_killed
):
    services = {
        "migrate": {**_PULLED, "volumes": ["./schema.sql:/schema.sql:ro"]},
        "web": WEB | {"depends_on": {"migrate": {"condition": condition}}},
    }
    ada = fast_lab.start(services, {"schema.sql": "v1"})
    ada.must(UP)
    ada.write("schema.sql", "v2")
    ada.code("v2" if is_killed else "broken")
    ada.commit()
    if is_killed:
        with kills.Kill(lambda: fast_lab.running()["web"] == "v2"):
            ada.pulumi(test_jobs.PLAIN_UP)
        ada.pulumi(test_jobs.CANCEL)
    else:
        assert ada.run(UP).code
    newer = _list_configs(fast_lab)[-1]

    _lose_swarm(hosts(), ada).follow(through=4)

    assert _list_configs(fast_lab) == [newer]


def _list_configs(lab):
    return [
        task["Spec"]["ContainerSpec"]["Configs"][0]["ConfigName"]
        for task in lab.machines["dev"].swarm.objects.tasks.values()
        if task["Name"].startswith("notes_migrate.")
    ]


def test_a_rollback_keeps_the_record_of_a_killed_migration(fast_lab, hosts):
    team = one_source.Team(fast_lab, migrate=dict(_PULLED))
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

    _lose_swarm(hosts(), team.ada).follow(through=4)

    assert team.migrations == []
