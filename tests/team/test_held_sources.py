"""A rollback holds a source, for every service and job that is built from it."""

from unittest import mock

import pytest

from azure_swarm.engine_api import Service
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import failed_runs
from azure_swarm.releases import origins, record, versions
from tests import variations
from tests.team import notes, one_source, released_version, starting_points
from tests.team.lab import FAST
from tests.team.one_source import PROMOTE, STACKS, Team
from tests.upgrade import team as recorded_team


@starting_points.shared
def roll_back(lab, **changes):
    team = Team(lab, **changes)
    team.release("v1", "v2")
    team.ada.must("rollback --yes")
    assert team.migrations == ["v1", "v2"]
    team.migrations.clear()
    return team


@pytest.mark.parametrize(
    "engine", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_a_held_migration_does_not_run_until_the_fix(request, engine):
    team = roll_back(request.getfixturevalue(engine))
    team.edit("migrate", environment={"TOKEN": "second"})

    result = team.ada.must("up --keep-images --use-checkout --yes")
    assert team.ada.pulumi(notes.PLAIN_UP).code == 0

    assert "Job 'notes_migrate' does not run" in " ".join(result.text.split())
    assert (team.migrations, team.serving()) == ([], {"v1"})
    assert notes.list_numbers(team.ada) == [2, "1 runs"]
    # Older versions reject any other field in the swarm's copy of these rows.
    assert "files" not in team.ada.must("releases --json").json[0]
    assert team.ada.must("status --json").json["healthy"]
    team.release("v3")
    assert (team.migrations, team.serving()) == (["v3"], {"v3"})


@pytest.mark.long
def test_renamed_and_added_services_stay_rolled_back_until_it_is_lifted(fast_lab):
    team = roll_back(fast_lab)
    old = team.services
    team.services = {}
    team.edit("migration", **old["migrate"], deploy={"mode": "replicated-job"})
    team.edit("site", build=".", deploy=FAST)
    team.edit("mailer", **old["worker"])

    result = team.ada.must("up --yes")
    team.ada.must("up --yes")

    assert (team.migrations, team.serving()) == ([], {"v1"})
    team.follow(team.follow(result, "rollback"), "up")
    assert (team.migrations, team.serving()) == (["v2"], {"v2"})


@pytest.mark.long
def test_what_the_rejected_release_added_is_held_here_and_in_prod(fast_lab):
    team = Team(fast_lab, STACKS)
    team.release("v1", stack="test")
    team.edit("mailer", build=".", command=["mail"], deploy=FAST)
    team.edit("migrate2", image="backfill:1", deploy={"mode": "replicated-job"})
    team.release("v2", stack="test")
    team.ada.must("rollback -s test --yes")
    team.migrations.clear()
    team.edit("migrate2", environment={"TOKEN": "second"})

    assert "is rolled back" in team.ada.run("restart migrate -s test --yes").text
    team.ada.must("up -s test --yes")
    assert "has rolled back. Fix or revert" in team.ada.run(PROMOTE).text

    assert (team.migrations, team.serving("test")) == ([], {"v1"})
    assert fast_lab.tasks("notes_mailer", "test")
    team.ada.must("rollback 1 --service migrate -s test --yes")
    assert team.migrations == ["v1"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("successor", "is_job"), [("migrate_again", True), ("mailer", False)]
)
def test_the_successor_of_an_added_job_does_not_run_the_rejected_code(
    fast_lab, successor, is_job
):
    team = one_source.start_released(fast_lab, "v1")
    team.edit("migrate_more", build=".", command=["backfill"])
    done = {"condition": "service_completed_successfully"}
    team.edit("worker", depends_on={"migrate_more": done})
    team.release("v2")
    team.ada.must("rollback --yes")
    team.migrations.clear()

    job = team.services.pop("migrate_more")
    team.services["worker"]["depends_on"] = {successor: done} if is_job else {}
    team.edit(successor, **job)
    team.ada.must("up --yes")

    assert (team.migrations, team.serving()) == ([], {"v1"})


def test_new_code_does_not_start_without_its_held_migration(fast_lab):
    team = Team(fast_lab, migrate={"image": "migrator:1", "command": ["migrate"]})
    team.edit("migrate", restart="on-failure")
    team.edit("api", image="api:1", depends_on=team.services["web"]["depends_on"])
    team.release("v1")
    team.edit("migrate", image="migrator:2")
    team.edit("api", image="api:2")
    team.commit("v2")
    team.fail_migration("migrator:2=first")
    team.follow(team.ada.run("up --yes"), "rollback")

    refused = team.ada.run("up --yes")

    assert Service(fast_lab.specs()["notes_migrate"]).tasks.high == 0
    assert "'notes_api' would get a new image without 'notes_migrate'" in refused.text
    team.fail_migration(None)
    team.follow(team.follow(refused, "rollback"), "up")
    assert fast_lab.running()["api"] == "api:2=first"


@pytest.mark.long
def test_new_code_may_start_after_a_held_migration_that_has_succeeded(fast_lab):
    team = Team(fast_lab)
    team.edit("api", image="api:1", depends_on=team.services["web"]["depends_on"])
    team.release("v1", "v2")
    team.ada.must("rollback --yes")
    team.edit("api", image="api:2")

    team.ada.must("up --yes")

    assert (team.migrations, team.serving()) == (["v1", "v2"], {"v1", "api:2=first"})


@pytest.mark.long
def test_a_job_that_cannot_be_stopped_does_not_keep_the_bad_code_running(fast_lab):
    team = Team(fast_lab)
    team.edit("migrate", restart="on-failure")
    team.edit("api", image="api:1", depends_on=team.services["web"]["depends_on"])
    team.release("v1")
    team.commit("v2")
    team.fail_migration("v2")
    assert team.ada.run("up --yes").code
    error = kit.ResourceError("update out of sequence")

    with mock.patch.object(failed_runs, "end_retries", side_effect=error):
        failed = team.ada.run("rollback --yes")

    assert (failed.code, fast_lab.running()["worker"]) == (1, "v1")
    assert "'notes_migrate' may still be retrying" in failed.text
    team.ada.must("rollback --yes")
    assert Service(fast_lab.specs()["notes_migrate"]).tasks.high == 0
    # The unchanged `api` does not need the held job.
    team.ada.must("up --yes")


@pytest.mark.long
def test_a_fix_under_the_same_tag_releases_the_migration(fast_lab):
    app = {"image": "app:main", "deploy": FAST}
    job = {"image": "migrator:main", "deploy": {"mode": "replicated-job"}}
    team = Team(fast_lab, migrate=job, web=app, worker=app)
    team.release("v1")
    fast_lab.tags.update({"migrator:main": "2", "app:main": "2"})
    team.ada.must("up --pull --yes")
    team.ada.must("rollback --yes")
    team.ada.must("up --pull --yes")
    team.migrations.clear()
    fast_lab.tags["app:main"] = "3"

    team.ada.must("up --pull --yes")

    assert (team.migrations, team.serving()) == (["migrator:main=2"], {"app:main=3"})


@pytest.mark.long
@pytest.mark.parametrize("fix", ["cache:1", "cache:3"])
def test_the_fix_of_a_compose_file_releases_the_images_that_contain_it(fast_lab, fix):
    team = Team(fast_lab, cache={"image": "cache:1", "deploy": FAST})
    team.release("v1")
    team.edit("cache", image="cache:2")
    team.release("v1")
    team.ada.must("rollback --yes")
    team.edit("cache", image=fix)

    team.release("v1")

    assert "rolled back" not in team.ada.must("releases").text


@pytest.mark.long
@pytest.mark.parametrize("ending", ["--lift", "2"])
def test_kept_images_do_not_run_the_older_migration_after_a_rollback_ends(
    fast_lab, ending
):
    team = roll_back(fast_lab)
    team.ada.must("up --yes")
    team.ada.must(f"rollback {ending} --yes")

    team.ada.must("up --keep-images --yes")
    team.ada.must("up --yes")

    assert team.migrations == ["v2"]


@pytest.mark.long
def test_a_rolled_back_variable_does_not_return_with_a_promotion(fast_lab):
    team = one_source.start_promoted(fast_lab, "v1")
    team.edit("web", environment={"MODE": "typo"})
    team.release("v1", stack="test")
    team.ada.must("rollback -s test --yes")
    team.follow(team.ada.run(f"{PROMOTE} --use-checkout"), "rollback")
    team.promote("v1")
    team.ada.must("rollback -s prod --yes")
    team.edit("worker", deploy=FAST | {"replicas": 2})

    team.promote("v1")

    assert "MODE=typo" not in Service(fast_lab.specs("prod")["notes_web"]).environment


@pytest.mark.long
@pytest.mark.parametrize("protection", ["earlier checkout", "rollback in prod"])
def test_a_variable_that_cannot_return_does_not_block_a_promotion(fast_lab, protection):
    team = one_source.start_promoted(fast_lab, "v1")
    bob = team.ada.clone("bob")
    team.edit("web", environment={"MODE": "typo"})
    team.promote("v1")
    team.ada.must("rollback -s test --yes")
    if protection == "rollback in prod":
        bob.pull(team.ada)
        bob.must("rollback -s prod --yes")

    bob.must(f"{PROMOTE} --use-checkout")

    assert "MODE=typo" not in Service(fast_lab.specs("prod")["notes_web"]).environment


@pytest.mark.long
def test_a_new_worker_that_cannot_run_the_restored_code_gets_advice(fast_lab):
    team = roll_back(fast_lab)
    team.edit("mailer", build=".", command=["mail"], deploy=FAST)
    fast_lab.fails = lambda container: container.get("Args") == ["mail"]

    assert "set its replicas to 0" in team.ada.run("up --yes").text

    team.edit("mailer", deploy={"replicas": 0})
    assert "keeps restarting" not in team.ada.must("up --yes").text


@pytest.mark.long
def test_a_worker_that_the_user_stopped_starts_again_after_the_rollback(fast_lab):
    team = Team(fast_lab)
    team.edit("worker", restart="on-failure", deploy=FAST | {"replicas": 0})
    team.release("v1", "v2")
    team.ada.must("rollback --yes")
    team.ada.set("dev", replicas={"worker": 2})

    team.ada.must("up --keep-images --yes")

    assert (team.serving(), len(fast_lab.tasks("notes_worker"))) == ({"v1"}, 2)


def test_the_release_of_another_application_does_not_record_a_mixture():
    good = versions.Version("app@sha256:1")
    bad = versions.Version("app@sha256:2")
    stored = record.Record()
    stored.add(origins.Origin(), {"notes_web": good})
    stored.add(origins.Origin(), {"notes_web": bad, "notes_mailer": bad})
    stored.roll_back("notes_web", bad, stored.find(1))
    stored.rolled_back["notes"] = 1
    blog = {"blog_blog": versions.Version("ghost:5")}

    stored.add(origins.Origin(), stored.services | blog, unfinished=["notes"])

    assert stored.find(3).services == {"notes_web": good} | blog


@pytest.mark.long
@pytest.mark.parametrize("is_repeated", [False, True])
def test_the_rollback_of_a_rebuild_does_not_reject_a_fixed_value(fast_lab, is_repeated):
    team = Team(fast_lab)
    fast_lab.fails = lambda container: "MODE=broken" in container.get("Env", ())
    team.release("v1")
    team.edit("web", environment={"MODE": "broken"})
    assert team.ada.run("up --yes").code == 1
    team.ada.must("rollback --yes")
    if is_repeated:
        team.ada.must("up --yes")

    team.edit("web", environment={"MODE": "fixed"})
    team.ada.must("up --yes")

    container = fast_lab.specs()["notes_web"]["TaskTemplate"]["ContainerSpec"]
    assert container["Env"] == ["MODE=fixed"]


def test_a_fixed_variable_of_one_service_ends_the_rollback_of_its_source(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    team.edit("web", environment={"MODE": "typo"})
    team.release("v2")
    team.ada.must("rollback --yes")
    team.edit("web", environment={"MODE": "right"})

    team.ada.must("up --yes")

    assert set(fast_lab.running().values()) == {"v2"}


def _roll_back_a_failed_update(team, command, version="v2"):
    """Let a version fail in the service with a command, so that only the worker runs it."""
    team.lab.fails = lambda container: (
        container.get("Args") == command
        and team.lab.describe(container["Image"]) == version
    )
    team.commit(version)
    assert team.ada.run("up --yes").code == 1
    assert team.serving() == {"v1", version}
    team.ada.must("rollback --yes")
    team.lab.fails = lambda _container: False


@pytest.mark.parametrize(
    "command", variations.first([None, ["migrate"]]), ids=["restored", "skipped"]
)
def test_edits_after_the_rollback_of_a_failed_update_are_no_fix(fast_lab, command):
    team = Team(fast_lab)
    team.edit("web", environment={"LEVEL": "${LEVEL:-info}"})
    team.release("v1")
    _roll_back_a_failed_update(team, command)

    team.ada.set("dev", variables={"LEVEL": "debug"})
    team.ada.must("up --keep-images --yes")
    assert notes.read_web(fast_lab).environment == ["LEVEL=debug"]
    team.ada.set("dev", variables={"LEVEL": "info"})
    team.ada.must("up --yes")

    assert notes.read_web(fast_lab).environment == ["LEVEL=info"]
    assert team.serving() == {"v1"}


@pytest.mark.long
@pytest.mark.parametrize("second", ["v2", "v3"])
def test_two_failed_updates_both_stay_rolled_back(fast_lab, second):
    team = one_source.start_released(fast_lab, "v1")
    team.edit("web", environment={"MODE": "first"})
    _roll_back_a_failed_update(team, None)
    team.edit("web", environment={"MODE": "second"})
    _roll_back_a_failed_update(team, None, second)

    team.ada.must("up --yes")
    assert team.serving() == {"v1"}
    team.edit("web", environment={"MODE": "first"})
    team.release("v2")

    assert team.serving() == {"v1"}
    assert not notes.read_web(fast_lab).environment


@pytest.mark.long
def test_one_rollback_rejects_every_attempt_of_a_failed_update(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    team.fail_migration("v2")
    team.commit("v2")
    assert team.ada.run("up --yes").code == 1
    team.edit("web", environment={"DEBUG": "1"})
    _roll_back_a_failed_update(team, ["migrate"])
    team.edit("web", environment={})

    team.ada.must("up --yes")

    assert team.serving() == {"v1"}


@pytest.mark.long
def test_an_earlier_rollback_does_not_hide_the_values_of_a_failed_update(fast_lab):
    team = one_source.start_released(fast_lab, "v1", "v2")
    team.ada.must("rollback --yes")
    _roll_back_a_failed_update(team, None, "v3")
    team.edit("web", environment={"LEVEL": "debug"})

    team.ada.must("up --yes")

    assert notes.read_web(fast_lab).environment == ["LEVEL=debug"]
    assert team.serving() == {"v1"}


@pytest.mark.long
def test_a_fixed_variable_ends_the_rollback_of_a_failed_update(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    team.edit("web", environment={"MODE": "typo"})
    _roll_back_a_failed_update(team, None)
    team.edit("web", environment={"MODE": "right"})
    team.fail_migration("v2")
    team.edit("migrate", environment={"ATTEMPT": "2"})
    assert team.ada.run("up --yes").code == 1
    team.fail_migration(None)

    team.ada.must("up --yes")

    assert notes.read_web(fast_lab).environment == ["MODE=right"]
    assert team.serving() == {"v2"}


@pytest.mark.long
@pytest.mark.parametrize("is_plain", [False, True])
def test_a_service_that_a_failed_update_never_reached_is_held_too(lab, is_plain):
    team = Team(lab)
    team.edit("migrate", depends_on=["worker"])
    team.release("v1")
    team.edit("web", command=["new-server"])
    team.commit("v2")
    team.fail_migration("v2")
    failed = team.ada.pulumi(notes.PLAIN_UP) if is_plain else team.ada.run("up --yes")
    assert failed.code
    team.ada.must("rollback --yes")
    tasks = lab.tasks("notes_web")
    team.edit("worker", deploy=FAST | {"replicas": 2})

    team.ada.must("up --yes")

    assert team.serving() == {"v1"}
    assert lab.tasks("notes_web") == tasks


@pytest.mark.long
def test_a_job_with_its_own_source_is_released_by_the_fix_of_its_application(fast_lab):
    team = Team(fast_lab, migrate={"image": "migrator:1"})
    team.release("v1")
    team.edit("migrate", image="migrator:2")
    team.release("v2")
    team.ada.must("rollback --yes")
    team.migrations.clear()
    team.edit("migrate", environment={"TOKEN": "second"})

    team.ada.must("up --yes")
    assert team.migrations == []
    team.release("v3")
    assert team.migrations == ["migrator:2=first"]


@pytest.mark.long
def test_a_service_that_had_the_rejected_tag_before_keeps_it(fast_lab):
    cache = {"image": "cache:1", "deploy": FAST}
    team = Team(fast_lab, cache=cache, queue=cache | {"image": "cache:2"})
    team.release("v1")
    team.edit("cache", image="cache:2")
    team.ada.must("up --yes")
    team.ada.must("rollback --yes")

    result = team.ada.must("up --yes")

    assert fast_lab.running()["cache"] == "cache:1=first"
    assert fast_lab.running()["queue"] == "cache:2=first"
    assert "notes_queue" not in result.text


def test_a_rollback_in_test_keeps_its_migration_from_prod(fast_lab):
    team = Team(fast_lab, STACKS)
    team.release("v1", "v2", stack="test")
    team.ada.must("rollback -s test --yes")
    team.edit("cache", image="cache:1")
    team.ada.must("up -s test --yes")
    team.migrations.clear()

    refused = team.ada.run(f"{PROMOTE} --release 2 --use-checkout")
    team.ada.must(PROMOTE)

    assert "a version that stack test has rolled back" in refused.text
    assert team.migrations == ["v1"]
    team.follow(refused, "rollback")
    plan = team.ada.must(f"{PROMOTE} --release 2 --use-checkout --json").json
    assert plan["release"] == 2


@pytest.mark.long
@pytest.mark.parametrize(
    ("code", "is_held"),
    [("v2", True), ("v1", False)],
)
def test_a_reverted_variable_does_not_bring_back_promoted_code(fast_lab, code, is_held):
    team = one_source.start_promoted(fast_lab, "v1")
    team.edit("web", environment={"FEATURE": "on"})
    team.promote(code)
    team.ada.must("rollback -s prod --yes")
    team.edit("web", environment={})
    team.migrations.clear()

    result = team.ada.must("up -s prod --use-checkout --yes")

    assert team.serving("prod") == {"v1"}
    assert "v2" not in team.migrations
    assert ("stays rolled back" in result.text) == is_held
    team.ada.must(f"{PROMOTE} --use-checkout")
    assert team.serving("prod") == {code}


@pytest.mark.long
def test_a_compose_edit_does_not_end_a_rollback_in_prod(fast_lab):
    team = one_source.start_promoted(fast_lab, "v1", "v2")
    team.ada.must("rollback -s prod --yes")
    team.edit("web", deploy=FAST | {"replicas": 2})

    team.promote("v2")

    assert set(fast_lab.running("prod").values()) == {"v1"}
    assert len(fast_lab.tasks("notes_web", "prod")) == 2


@pytest.mark.long
def test_a_promoted_fix_of_an_untracked_artifact_ends_the_rollback(fast_lab):
    team = Team(fast_lab, STACKS)
    team.ada.git("rm", "--cached", "version")
    team.ada.write(".gitignore", "version\n.venv\n")
    team.promote("v1", "v2")
    team.ada.must("rollback -s prod --yes")

    team.promote("v3")

    assert set(fast_lab.running("prod").values()) == {"v3"}


@pytest.mark.long
def test_no_rollback_is_suggested_if_it_would_change_nothing(fast_lab):
    team = Team(fast_lab, db={"image": "cache:1", "deploy": FAST})
    team.release("v1")
    team.edit("db", labels={"changed": "yes"})
    team.edit("migrate", depends_on=["db"], labels={"changed": "yes"})
    team.fail_migration("v1")

    result = team.ada.run("up --keep-images --use-checkout --yes")

    assert "except for notes_db" in result.text
    assert "rollback" not in result.text


@pytest.mark.long
def test_the_holds_of_0_3_0_stay_in_force(lab):
    ada = recorded_team.restore("b2562df/team", lab)
    migrations = one_source.watch_migrations(lab)
    ada.must("rollback -s prod --yes")
    released_version.consent(ada, "test", "prod")
    ada.must("up -s test --yes")
    assert migrations == []

    for stack, version in {"test": "v3", "prod": "v1"}.items():
        ada.must(f"up -s {stack} --yes")
        running = lab.running(stack)
        assert {running[name] for name in ("web", "worker", "migrate")} == {version}


@pytest.mark.long
def test_a_named_job_follows_its_rollback_after_another_applications_release(fast_lab):
    team = Team(fast_lab)
    ada = team.ada
    ada.set("dev", applications=["notes=../compose.yaml", "wiki=wiki.yaml"])
    ada.write("deploy/wiki.yaml", "services: {web: {image: 'nginx:1'}}")
    team.release("v1", "v2")
    ada.must("rollback --yes")
    ada.write("deploy/wiki.yaml", "services: {web: {image: 'nginx:2'}}")
    ada.must("up --yes")

    ada.must("rollback --yes --service migrate")

    assert team.migrations == ["v1", "v2", "v1"]
