"""`up --keep-images` on a running swarm runs a changed job, unless its values may be older."""

import json
import re

import pytest

from azure_swarm.engine_api import Service, one_off_jobs
from tests import variations
from tests.team import one_source, test_jobs, test_one_application, test_routes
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
from tests.team.model import kills

_ADVICE = rf"{WARNING}.* 'azure-swarm (.*)'"
_BUILD = "up --build -s prod --yes"
_AFTER_JOB = {"migrate": {"condition": "service_completed_successfully"}}
_TWO_CLUSTERS = """
from azure_swarm import AccessOptions, Cluster
access = AccessOptions(operator_networks=("203.0.113.0/24",))
for name in ("east", "west"):
    args = {"variables": {"SITE": name}, "applications": {"notes": "../compose.yaml"}}
    Cluster(name, {"access_options": access, **args})
"""


def _read_services(checkout):
    return json.loads((checkout.folder / "compose.yaml").read_text())["services"]


@pytest.mark.parametrize("is_killed", variations.first([False, True]))
def test_a_repair_of_the_same_swarm_skips_the_older_script(fast_lab, is_killed):
    ada = stop_at_web(fast_lab, edit_schema, is_killed)
    ada.write("schema.sql", "v1")
    runs = one_source.watch_migrations(fast_lab)

    assert WARNING in ada.must(test_jobs.KEEP_IMAGES).text
    assert runs == []


@pytest.mark.parametrize(
    "edit",
    variations.first([{"environment": {"DB": "new"}}, {"mem_limit": "64M"}]),
    ids=str,
)
def test_a_repair_runs_a_job_whose_edit_undoes_nothing(fast_lab, edit):
    def edit_first(ada, services):
        edit_schema(ada, services)
        services["migrate"]["mem_limit"] = "32M"

    ada = stop_at_web(fast_lab, edit_first, is_killed=False)
    services = _read_services(ada)
    services["migrate"] |= edit
    ada.compose(services)
    runs = one_source.watch_migrations(fast_lab)

    ada.must(test_jobs.WITH_EDITS)

    assert len(runs) == 1


@pytest.mark.long
@pytest.mark.parametrize("is_plain", [False, True])
def test_a_repair_runs_the_fix_of_a_failed_job(fast_lab, is_plain):
    team = one_source.Team(fast_lab, migrate=dict(PULLED))
    team.release("v1")
    team.edit("migrate", environment={"DB": "typo"})
    fast_lab.fails = lambda container: "DB=typo" in container.get("Env", ())
    ada = team.ada
    assert (ada.pulumi(test_jobs.PLAIN_UP) if is_plain else ada.run(UP)).code
    team.edit("migrate", environment={"DB": "new"})
    team.migrations.clear()

    ada.must(test_jobs.WITH_EDITS)

    assert len(team.migrations) == 1


@pytest.mark.long
@pytest.mark.parametrize("login", ["guest", "${PASSWORD}"])
def test_a_repair_runs_a_script_that_a_failed_update_has_skipped(fast_lab, login):
    team = release(fast_lab, migrate=dict(PULLED))
    team.ada.must("pulumi config set --secret --path variables.PASSWORD hunter2hunter2")
    team.sections["configs"] = {"script": {"content": f"{login} v1"}}
    team.edit("migrate", configs=["script"])
    team.release("v1")
    team.sections["configs"] = {"script": {"content": f"{login} v2"}}
    fail_database(team, test_jobs.WITH_EDITS)
    team.migrations.clear()

    team.ada.must(test_jobs.WITH_EDITS)

    assert len(team.migrations) == 1


@pytest.mark.long
@pytest.mark.parametrize(
    ("command", "script"),
    [(test_jobs.WITH_EDITS, "v1"), (UP, "v3"), (f"pulumi {test_jobs.PLAIN_UP}", "v3")],
)
def test_another_failure_does_not_hide_the_script_of_a_killed_update(
    fast_lab, command, script
):
    ada = stop_at_web(fast_lab, edit_schema, is_killed=True)
    services = _read_services(ada)
    runs = one_source.watch_migrations(fast_lab)
    fast_lab.fails = lambda container: container.get("Args") == ["typo"]
    services["migrate"]["depends_on"] = ["api"]
    ada.compose(services | {"api": {"image": "api:1", "command": ["typo"]}})
    ada.write("schema.sql", script)
    assert ada.run(command).code
    ada.compose(services)
    ada.write("schema.sql", "v1")

    assert WARNING in ada.must(test_jobs.WITH_EDITS).text
    assert runs == []


@pytest.mark.long
def test_a_repair_skips_the_older_external_config_after_a_killed_update(fast_lab):
    async def create_configs():
        machines = fast_lab.machines["dev"]
        engine = await machines.engine(next(iter(machines.all)))
        for name in ("v1", "v2"):
            body = {"Name": f"notes_db_{name}", "Data": "eA==", "Labels": {}}
            await engine.request("POST", "/configs/create", body=body)

    def compose(name):
        job = PULLED | {"configs": [{"source": "script", "target": "/schema.sql"}]}
        services = {"migrate": job, "web": WEB | {"depends_on": _AFTER_JOB}}
        # Its name starts with that of a declared config.
        script = {"external": True, "name": f"notes_db_{name}"}
        services["web"]["configs"] = ["db"]
        ada.compose(services, configs={"script": script, "db": {"content": "x"}})

    ada = fast_lab.start({"web": WEB})
    ada.release("v0")
    fast_lab.wait_for(create_configs())
    compose("v1")
    ada.release("v1")
    assert WARNING not in ada.must(test_jobs.KEEP_IMAGES).text
    compose("v2")
    ada.code("v2")
    with kills.Kill(lambda: fast_lab.running()["web"] == "v2"):
        ada.run(UP)
    ada.pulumi(test_jobs.CANCEL)
    compose("v1")
    runs = one_source.watch_migrations(fast_lab)

    assert WARNING in ada.must(test_jobs.KEEP_IMAGES).text
    assert runs == []


@pytest.mark.long
def test_a_repeated_repair_accepts_equal_values_with_a_secret(fast_lab):
    def compose(host, **others):
        job = {"environment": {"URL": f"${{PASSWORD}}@{host}"}, "configs": ["login"]}
        services = {"migrate": PULLED | job, "web": WEB | {"depends_on": _AFTER_JOB}}
        login = {"content": f"${{PASSWORD}}@{host}"}
        ada.compose(services | others, configs={"login": login})

    ada = fast_lab.start({"web": WEB})
    ada.must("pulumi config set --secret --path variables.PASSWORD hunter2hunter2")
    compose("old")
    ada.release("v1")
    fast_lab.fails = lambda container: container.get("Args") == ["typo"]
    api = {"image": "api:1", "depends_on": _AFTER_JOB}
    compose("new", api=api | {"command": ["typo"]})
    assert ada.run(test_jobs.WITH_EDITS).code
    compose("new", api=api)
    runs = one_source.watch_migrations(fast_lab)

    assert WARNING not in ada.must(test_jobs.WITH_EDITS).text
    assert runs == []


def test_the_advice_after_a_failed_promotion_names_its_release(fast_lab):
    team = one_source.start_promoted(fast_lab, "v1")
    team.release("v2", stack="test")
    team.fail_migration("v2")
    assert team.ada.run(one_source.PROMOTE).code
    team.fail_migration("")
    team.release("v3", stack="test")
    repair = team.ada.must(f"{test_jobs.KEEP_IMAGES} -s prod")
    team.migrations.clear()

    team.ada.must(f"{re.search(_ADVICE, repair.text)[1]} --yes", cloud=None)

    assert (team.migrations, team.serving("prod")) == (["v2"], {"v2"})


@pytest.mark.long
def test_the_advice_after_a_failed_build_does_not_promote_an_older_release(fast_lab):
    team = one_source.start_promoted(fast_lab, "v1")
    team.commit("v2")
    team.fail_migration("v2")
    assert team.ada.run(_BUILD).code
    team.fail_migration("")
    repair = team.ada.must(f"{test_jobs.KEEP_IMAGES} -s prod")
    team.migrations.clear()

    team.ada.must(f"{re.search(_ADVICE, repair.text)[1]} --yes", cloud=None)

    assert "azure-swarm promote" not in repair.text
    assert (team.migrations, team.serving("prod")) == (["v2"], {"v2"})


@pytest.mark.long
def test_the_advice_after_a_killed_build_does_not_deploy_the_older_release(fast_lab):
    team = one_source.start_promoted(fast_lab, "v1")
    team.commit("v2")
    team.migrations.clear()
    with kills.Kill(lambda: fast_lab.running("prod")["web"] == "v2") as kill:
        team.ada.run(_BUILD)
    assert kill.has_happened
    team.ada.pulumi("cancel -s prod --yes")

    team.follow(team.ada.must(f"{test_jobs.KEEP_IMAGES} -s prod"), "up")

    assert (team.migrations, team.serving("prod")) == (["v2"], {"v2"})


@pytest.mark.long
def test_a_declined_or_refused_build_leaves_the_promotion_complete(fast_lab):
    team = one_source.start_promoted(fast_lab, "v1")
    team.commit("v2")
    assert team.ada.run("up --build -s prod", answer="no").code
    team.edit("worker", depends_on=["typo"])
    assert team.ada.run(_BUILD).code
    team.edit("worker", depends_on=[])

    assert "did not finish" not in team.ada.must("up -s prod --yes").text
    assert team.serving("prod") == {"v1"}


@pytest.mark.long
def test_pulumis_own_variable_approves_a_verbose_build(fast_lab):
    team = one_source.start_promoted(fast_lab, "v1")
    team.commit("v2")
    team.ada.variables["PULUMI_OPTION_YES"] = "true"

    team.ada.must("up --build --verbose -s prod")

    assert team.serving("prod") == {"v2"}


@pytest.mark.long
def test_the_warning_of_a_kept_port_advises_the_failed_build(fast_lab):
    web = test_routes.site("web") | {"build": ".", "depends_on": _AFTER_JOB}
    team = one_source.Team(fast_lab, stacks=one_source.STACKS, web=web)
    for stack in one_source.STACKS:
        team.ada.set(stack, sites="true", publicPorts=[80, 443])
    team.promote("v1")
    team.edit("web", labels=test_routes.site("web", 8000)["labels"])
    team.commit("v2")
    team.fail_migration("v2")
    assert team.ada.run(_BUILD).code

    repair = team.ada.must(f"{test_jobs.WITH_EDITS} -s prod")

    assert "The port changes when 'azure-swarm up --build" in repair.text


@pytest.mark.long
def test_the_advice_for_one_application_deploys_no_other_application(lab):
    ada, blog = test_one_application.start(lab)
    web = test_one_application.SITE | {"depends_on": _AFTER_JOB}
    ada.compose({"migrate": {"build": "web", "command": ["migrate"]}, "web": web})
    ada.release("v1")
    ada.code("broken")
    assert ada.run("up notes --yes").code
    blog.code("draft")
    repair = ada.must("up notes --keep-images --yes")
    ada.code("v2")
    runs = one_source.watch_migrations(lab)

    ada.must(f"{re.search(_ADVICE, repair.text)[1]} --yes", cloud=None)

    assert (runs, lab.running()["blog_web"]) == (["v2"], "b1")


@pytest.mark.long
def test_a_skipped_job_does_not_affect_its_namesake_in_another_cluster(fast_lab):
    job = {"build": "web", "command": ["migrate"], "environment": {"SITE": "${SITE}"}}
    web = WEB | {"depends_on": _AFTER_JOB}
    ada = fast_lab.start({"migrate": job, "web": web})
    ada.write("deploy/__main__.py", _TWO_CLUSTERS)
    ada.release("v1")
    ada.code("v2")
    fast_lab.fails = lambda container: "SITE=east" in container.get("Env", ())
    assert ada.run(UP).code
    ada.must(test_jobs.KEEP_IMAGES)

    assert "notes_migrate: mode" not in ada.must(test_jobs.KEEP_IMAGES).text


@pytest.mark.long
def test_a_rollback_disables_a_job_that_a_move_of_the_data_disk_would_run(fast_lab):
    migrate = WEB | {"command": ["migrate"], "volumes": ["static:/static"]}
    services = {"web": WEB | {"depends_on": _AFTER_JOB}, "migrate": migrate}
    ada = fast_lab.start(services, volumes={"static": {}})
    ada.release("v1")
    ada.release("v2")

    ada.must("rollback --yes")

    assert one_off_jobs.is_idle(Service(fast_lab.specs()["notes_migrate"]))
    assert "No drift" in ada.must("drift").text
    ada.must("rollback --lift --yes")
    ada.must("up --yes")
    assert fast_lab.tasks("notes_migrate", "dev", "complete")
    assert fast_lab.running()["web"] == "v2"
