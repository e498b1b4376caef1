"""One-off jobs and images after a killed or failed update, or after a refresh."""

import copy
from unittest import mock

import pytest

from azure_swarm.operate.health import inspection
from azure_swarm.providers.swarm.services import convergence
from tests.doubles import memory_tasks
from tests.team import images, one_source
from tests.team.lab import FAST, WEB
from tests.team.model import kills
from tests.team.one_source import Team

PLAIN_UP = "up -s dev --yes --skip-preview"
CANCEL = "cancel -s dev --yes"
KEEP_IMAGES = "up --keep-images --yes"
WITH_EDITS = f"{KEEP_IMAGES} --use-checkout"


def long(*values):
    return pytest.param(*values, marks=pytest.mark.long)


def end_tasks(lab, name, **fields):
    """Let the running tasks of a service exit with 0."""
    for task_id in lab.tasks(name):
        task = lab.machines["dev"].swarm.objects.tasks[task_id]
        task["Status"]["State"] = "complete"
        task.update(fields)


def kill_migration(team, command=""):
    """Kill a command or `pulumi up` while its migration runs and the worker is updated."""
    lab = team.lab
    start = memory_tasks._start
    version = (team.ada.folder / "version").read_text()

    def keep_running(task, fault):
        return start(task, fault) | {"State": "running"}

    def is_due():
        return lab.tasks("notes_migrate") and lab.running()["worker"] == version

    with (
        mock.patch.object(memory_tasks, "_start", keep_running),
        kills.Kill(is_due) as kill,
    ):
        if command:
            team.ada.run(command)
        else:
            team.ada.pulumi(PLAIN_UP)
    assert kill.has_happened


def end_migration_when_awaited(team):
    """End the migration once an update waits for it. Return web's versions by then."""
    wait = convergence.wait_until_complete
    versions = []

    async def end_and_wait(client, name, *arguments, **options):
        if name == "notes_migrate":
            versions.append(team.lab.running()["web"])
            end_tasks(team.lab, name)
        await wait(client, name, *arguments, **options)

    patch = mock.patch.object(convergence, "wait_until_complete", end_and_wait)
    team.lab.enter_context(patch)
    return versions


@pytest.mark.parametrize(
    ("command", "web"), [("up --yes", "v2"), long(KEEP_IMAGES, "v1")]
)
def test_an_update_waits_for_the_migration_of_a_killed_update(fast_lab, command, web):
    team = one_source.start_released(fast_lab, "v1")
    team.commit("v2")
    kill_migration(team)
    refused = team.ada.run("up --yes")
    team.ada.pulumi(CANCEL)
    web_during_migration = end_migration_when_awaited(team)

    repeated = team.ada.must(command)

    assert refused.code
    assert "was interrupted" not in refused.text
    assert "The last run was interrupted" in repeated.text
    assert web_during_migration == ["v1"]
    assert team.migrations == ["v1", "v2"]
    assert fast_lab.running()["web"] == web


@pytest.mark.long
def test_plain_pulumi_waits_for_the_migration_after_a_refresh(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    team.commit("v2")
    kill_migration(team)
    team.ada.pulumi(CANCEL)
    assert team.ada.pulumi("refresh -s dev --yes --skip-preview").code == 0
    web_during_migration = end_migration_when_awaited(team)

    assert team.ada.pulumi(PLAIN_UP).code == 0

    assert web_during_migration == ["v1"]
    assert team.migrations == ["v1", "v2"]


@pytest.mark.long
def test_a_rollback_undoes_only_the_killed_update_and_does_not_wait(fast_lab):
    team = one_source.start_released(fast_lab, "v1", "v2")
    team.commit("v3")
    kill_migration(team)
    team.ada.pulumi(CANCEL)

    team.ada.must("rollback --yes")

    assert (fast_lab.running()["web"], fast_lab.running()["worker"]) == ("v2", "v2")
    assert team.migrations == ["v1", "v2", "v3"]
    assert len(fast_lab.tasks("notes_migrate", state="complete")) == 2


@pytest.mark.long
def test_plain_pulumi_keeps_the_images_of_a_killed_promotion(fast_lab):
    promote = "promote --from test -s dev --yes"
    team = Team(fast_lab, stacks=("test", "dev"))
    team.release("v1", stack="test")
    team.ada.must(promote)
    team.release("v2", stack="test")
    kill_migration(team, promote)
    assert "> azure-swarm promote --from test" in team.ada.run("status").text
    team.ada.pulumi(CANCEL)
    end_migration_when_awaited(team)

    assert team.ada.pulumi(PLAIN_UP).code == 0

    assert fast_lab.running() == {"migrate": "v2", "web": "v1", "worker": "v2"}
    assert team.migrations == ["v1", "v1", "v2", "v2"]


@pytest.mark.parametrize("outcome", ["complete", long("failed")])
def test_a_held_job_finishes_its_first_attempt_before_it_is_suspended(
    fast_lab, outcome
):
    team = one_source.start_released(fast_lab, "v1")
    team.commit("v2")
    kill_migration(team)
    team.ada.pulumi(CANCEL)
    team.ada.must("rollback --yes")
    tasks = fast_lab.machines["dev"].swarm.objects.tasks
    (task,) = map(tasks.get, fast_lab.tasks("notes_migrate"))
    poll = convergence.poll_service
    states = []

    async def end_at_third_poll(client, service_id):
        if service_id == task["ServiceID"]:
            states.append((task["DesiredState"], task["Status"]["State"]))
            if len(states) == 3:
                if outcome == "failed":
                    tasks["retry"] = copy.deepcopy(task) | {"ID": "retry"}
                task["Status"]["State"] = outcome
        return await poll(client, service_id)

    with mock.patch.object(convergence, "poll_service", end_at_third_poll):
        assert team.ada.pulumi(PLAIN_UP).code == 0

    assert states[:3] == [("complete", "running")] * 3
    assert not fast_lab.tasks("notes_migrate")
    assert team.migrations == ["v1", "v2"]


def test_keeping_images_runs_no_version_of_a_failed_job_until_the_next_release(
    fast_lab,
):
    team = one_source.start_released(fast_lab, "v1")
    team.commit("v2")
    kill_migration(team)
    team.ada.pulumi(CANCEL)
    end_tasks(fast_lab, "notes_migrate")
    team.fail_migration("v3")
    team.commit("v3")
    assert team.ada.pulumi(PLAIN_UP).code

    team.ada.must(KEEP_IMAGES)
    team.ada.must(KEEP_IMAGES)

    assert team.migrations == ["v1", "v2", "v3"]
    assert fast_lab.running()["web"] == "v1"
    team.release("v4")
    assert team.migrations == ["v1", "v2", "v3", "v4"]


@pytest.mark.long
def test_keeping_images_does_not_rerun_a_job_after_another_service_failed(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    fast_lab.fails = lambda container: (
        "Args" not in container and fast_lab.describe(container["Image"]) == "v2"
    )
    team.commit("v2")
    assert team.ada.pulumi(PLAIN_UP).code

    team.ada.must(KEEP_IMAGES)

    assert team.migrations == ["v1", "v2"]
    assert fast_lab.running()["web"] == "v1"


@pytest.mark.long
def test_a_worker_whose_bad_release_exits_with_success_is_rolled_back(fast_lab):
    team = Team(
        fast_lab, worker={"build": ".", "restart": "on-failure", "deploy": FAST}
    )
    team.release("good", "bad")
    end_tasks(fast_lab, "notes_worker", DesiredState="shutdown")
    team.ada.must("up --yes")

    team.ada.must("rollback --yes")

    assert fast_lab.running()["worker"] == "good"
    assert fast_lab.tasks("notes_worker")


@pytest.mark.long
@pytest.mark.parametrize(
    "changes",
    [
        {},
        {
            "migrate": {
                "build": ".",
                "entrypoint": ["exit 0"],
                "restart": "no",
                "deploy": {"mode": "replicated"},
            }
        },
    ],
)
def test_a_suspended_job_is_healthy_and_runs_with_the_fix(fast_lab, changes):
    team = Team(fast_lab, **changes)
    team.release("v1", "v2")
    team.ada.must("rollback --yes")
    suspended = team.ada.must("up --yes")

    status = team.ada.run("status")
    # The engines in memory cannot log in to a registry.
    with mock.patch.object(inspection, "_list_refused_logins", return_value={}):
        doctor = team.ada.run("doctor")
    team.release("v3")

    assert "\nRun " not in suspended.text
    assert "Healthy" in status.text
    assert "notes_migrate" not in doctor.text
    assert team.migrations == ["v1", "v2", "v3"]


@pytest.mark.long
@pytest.mark.parametrize("machine", ["ada", "runner"])
def test_a_registry_that_refuses_a_refresh_causes_no_restart(fast_lab, machine):
    ada = fast_lab.start({"web": WEB})
    ada.release("v1")
    before = copy.deepcopy(fast_lab.specs()), fast_lab.tasks("notes_web")
    checkout = ada if machine == "ada" else ada.clone(machine)
    # pulumi-docker reports an image as deleted after any error of its registry.
    with mock.patch.object(images._Push, "read", return_value=None):
        checkout.must("refresh --yes")

    checkout.must("up --yes")
    checkout.must("up --yes")

    assert (fast_lab.specs(), fast_lab.tasks("notes_web")) == before


@pytest.mark.long
@pytest.mark.parametrize("is_new", [True, False])
def test_keeping_images_suspends_a_new_job_and_a_job_without_a_job_mode(
    fast_lab, is_new
):
    team = Team(fast_lab, web=WEB | {"build": "."})
    job = team.services.pop("migrate") | {"restart": "no", "entrypoint": ["exit 0"]}
    team.ada.compose(team.services | ({} if is_new else {"migrate": job}))
    team.release("v1")
    team.edit("migrate", **job)
    team.fail_migration("v2")
    team.commit("v2")
    assert team.ada.run("up --yes").code
    team.migrations.clear()

    team.ada.must(KEEP_IMAGES)
    team.ada.must(KEEP_IMAGES)
    team.release("v3")

    assert team.migrations == ["v3"]


@pytest.mark.long
def test_a_new_service_keeps_the_image_of_the_build_that_it_shares(fast_lab):
    team = Team(fast_lab)
    team.edit("web", image="app")
    team.release("v1")
    team.edit("mailer", image="app", depends_on=["web"], deploy=FAST)
    team.fail_migration("v2")
    team.commit("v2")
    assert team.ada.run("up --yes").code

    team.ada.must(WITH_EDITS)

    assert fast_lab.running()["mailer"] == "v1"


def test_keeping_images_does_not_undo_an_interrupted_rollback(fast_lab):
    team = one_source.start_released(fast_lab, "v1", "v2")
    with kills.Kill(lambda: fast_lab.running()["web"] == "v1"):
        team.ada.run("rollback --yes")

    team.follow(team.ada.run(KEEP_IMAGES), "refresh")
    team.ada.must(KEEP_IMAGES)

    assert fast_lab.running()["web"] == "v1"


@pytest.mark.long
def test_a_new_job_with_a_pulled_image_stays_suspended(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    team.edit(
        "migrate2", image="broken:1", deploy={"mode": "replicated-job"}, restart="no"
    )
    assert team.ada.pulumi(PLAIN_UP).code
    team.migrations.clear()

    team.ada.must(KEEP_IMAGES)
    team.ada.must(KEEP_IMAGES)

    assert team.migrations == []


@pytest.mark.long
def test_a_suspended_job_runs_as_advised_and_its_release_can_be_rolled_back(fast_lab):
    team = Team(fast_lab, web=WEB | {"build": ".", "depends_on": ["migrate"]})
    team.edit("worker", depends_on=["migrate"])
    team.edit("migrate", restart="no", entrypoint=["exit 0"])
    team.release("v1", "v2")
    team.fail_migration("v3")
    team.commit("v3")
    assert team.ada.run("up --yes").code
    team.ada.must(KEEP_IMAGES)

    team.follow(team.ada.run("restart migrate --yes"), "rollback")
    team.ada.must("rollback --yes")

    assert (team.migrations[-2:], team.serving()) == (["v3", "v2"], {"v1"})


@pytest.mark.long
def test_a_server_that_never_restarts_is_not_suspended(fast_lab):
    update = {"order": "start-first", "monitor": "1s"}
    ada = fast_lab.start(
        {"web": WEB | {"restart": "no", "deploy": {"update_config": update}}}
    )
    ada.release("v1")
    ada.code("broken")
    assert ada.run("up --yes").code

    ada.must(KEEP_IMAGES)

    assert fast_lab.tasks("notes_web")


@pytest.mark.long
def test_a_new_pulled_service_does_not_start_without_its_failed_job(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    team.edit("mailer", image="app:2", depends_on=["migrate"], deploy=FAST)
    team.fail_migration("v2")
    team.commit("v2")
    assert team.ada.run("up --yes").code

    assert "would start without the job" in team.ada.run(WITH_EDITS).text

    assert "notes_mailer" not in fast_lab.specs()
    del team.services["mailer"]
    team.edit("cache", image="redis:8", deploy=FAST)
    team.ada.must(WITH_EDITS)
