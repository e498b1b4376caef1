"""Where `rollback` goes, what it restores, and how long that holds."""

import asyncio
import json
import re

import pytest

from azure_swarm import operate
from azure_swarm.operate import stacks
from azure_swarm.providers.swarm.volumes import snapshots
from tests import variations
from tests.team import notes, one_source, starting_points
from tests.team.lab import FAST, PAUSING, WEB
from tests.team.model import kills


@pytest.fixture
@starting_points.shared
def ada(fast_lab):
    """Ada has released v1 and v2."""
    checkout = fast_lab.start({"web": WEB})
    notes.release(checkout, "v1", "v2")
    return checkout


@pytest.fixture
@starting_points.shared
def pair(fast_lab):
    """Ada has released v1 of `api`, and of `web`, which depends on it."""
    services = {"api": notes.API, "web": {**WEB, "depends_on": ["api"]}}
    checkout = fast_lab.start(services, notes.make_context("api"))
    checkout.release("v1")
    return checkout


def configure(checkout, mode, password, **variables):
    web = {
        **WEB,
        "command": ["serve", mode],
        "environment": {"MODE": mode, "PASSWORD": "${PASSWORD}", **variables},
        "configs": ["site"],
    }
    checkout.compose({"web": web}, configs={"site": {"content": mode}})
    checkout.must(f"pulumi config set --secret --path variables.PASSWORD {password}")


@pytest.mark.parametrize(
    "kind", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_a_rollback_restores_all_but_secrets_and_plain_pulumi_keeps_it(request, kind):
    lab = request.getfixturevalue(kind)
    ada = lab.start({"web": WEB})
    configure(ada, "good-mode", "first-password")
    ada.release("v1")
    configure(ada, "bad-mode", "second-password", DEBUG="1")
    ada.release("v2")
    bob = ada.clone("bob")
    assert "good-mode" not in bob.pulumi("stack export -s dev").text

    result = bob.must("rollback --yes")

    web = notes.read_web(lab)
    assert lab.running() == {"web": "v1"}
    assert web.container["Args"] == ["serve", "good-mode"]
    assert sorted(web.environment) == ["MODE=good-mode", "PASSWORD=second-password"]
    assert notes.read_mounted(lab) == ["good-mode"]
    assert result.text.count("are not rolled back: variable PASSWORD.") == 1
    assert "-password" not in result.text
    assert "second-password" not in bob.pulumi("stack export -s dev").text

    unchanged = bob.pulumi(f"{notes.PLAIN_UP} --expect-no-changes")
    assert unchanged.code == 0
    assert "stays rolled back to release 1" in unchanged.text

    tasks = lab.tasks("notes_web")
    configure(bob, "good-mode", "second-password")
    bob.release("v1")
    assert lab.tasks("notes_web") == tasks
    assert list(notes.read_configs(lab).values()) == ["good-mode"]
    assert notes.list_numbers(bob) == [2, "1 runs"]


@pytest.mark.long
def test_a_rollback_after_a_changed_variable_keeps_the_image(fast_lab):
    ada = fast_lab.start({"web": {**WEB, "environment": {"MODE": "${MODE}"}}})
    ada.must("pulumi config set --path variables.MODE good")
    notes.release(ada, "v1", "v2")
    ada.must("pulumi config set --path variables.MODE bad")
    ada.must("up --yes")

    ada.must("rollback --yes")

    assert fast_lab.running() == {"web": "v2"}
    assert notes.read_web(fast_lab).environment == ["MODE=good"]


@pytest.mark.long
def test_a_rollback_after_a_changed_secret_variable_keeps_the_image(fast_lab):
    ada = fast_lab.start({"web": {**WEB, "environment": {"MODE": "${MODE}"}}})
    ada.must("pulumi config set --secret --path variables.MODE good")
    notes.release(ada, "v1", "v2")
    ada.must("pulumi config set --secret --path variables.MODE bad")
    ada.must("up --yes")

    result = ada.run("rollback --yes")

    assert fast_lab.running() == {"web": "v2"}
    assert "not rolled back: variable MODE" in result.text


def test_a_config_with_a_password_is_left_alone(fast_lab):
    configs = {"site": {"content": "password=${PASSWORD}"}}
    ada = fast_lab.start({"web": {**WEB, "configs": ["site"]}}, configs=configs)
    for version in ("v1", "v2"):
        ada.must(f"pulumi config set --secret --path variables.PASSWORD of-{version}")
        ada.release(version)

    result = ada.must("rollback --yes")

    assert notes.read_mounted(fast_lab) == ["password=of-v2"]
    assert result.text.count("not rolled back: config") == 1


def test_a_repeated_rollback_goes_no_further_and_never_forward(ada):
    ada.release("v3")

    ada.must("rollback --yes")
    repeated = ada.must("rollback --yes")
    numbers = notes.list_numbers(ada)
    ada.must("rollback 1 --yes")
    ada.must("rollback --yes")
    ada.must("up --yes")

    assert "runs release 2 already" in repeated.text
    assert numbers == [3, "2 runs", 1]
    assert ada.lab.running() == {"web": "v1"}


@pytest.mark.long
def test_a_number_goes_forward_again(ada):
    ada.must("rollback --yes")

    ada.must("rollback 2 --yes")
    forward = ada.lab.running()
    ada.must("rollback --yes")

    assert [forward, ada.lab.running()] == [{"web": "v2"}, {"web": "v1"}]


@pytest.mark.long
def test_going_forward_does_not_block_a_later_revert(ada):
    ada.must("rollback --yes")
    ada.must("rollback 2 --yes")

    ada.release("v1")

    assert ada.lab.running() == {"web": "v1"}


@pytest.mark.long
def test_a_failed_rollback_is_given_up_by_naming_the_running_release(ada):
    lab = ada.lab
    lab.fails = lambda container: lab.describe(container["Image"]) == "v1"
    assert ada.run("rollback --yes").code == 1
    ada.must("refresh --yes")

    ada.must("rollback 2 --yes")
    ada.must("up --yes")

    assert notes.list_numbers(ada) == ["2 runs", 1]


def test_a_failed_database_upgrade_is_undone_as_advised(fast_lab):
    ada = fast_lab.start({"db": notes.DATABASE}, volumes=notes.VOLUMES)
    ada.must("up --yes")
    fast_lab.tags["mysql:9"] = "broken"
    advice = ada.run("up --yes --pull").text.partition("that data, run 'azure-swarm ")[
        2
    ]

    assert ada.run("rollback --yes").code == 1
    ada.must(advice.partition("'")[0], answer="yes", cloud=None)

    assert fast_lab.running() == {"db": "mysql:9=first"}
    assert fast_lab.tasks("notes_db")


@pytest.mark.long
def test_a_database_that_a_failed_up_has_upgraded_is_listed_as_left_alone(fast_lab):
    ada = fast_lab.start({"web": WEB, "db": notes.DATABASE}, volumes=notes.VOLUMES)
    notes.release(ada, "v1", "v2")
    fast_lab.tags["mysql:9"] = "second"
    ada.code("broken")
    assert ada.run("up --yes --pull").code

    ada.must("rollback 1 --yes")

    assert notes.list_numbers(ada) == [2, "1 runs"]
    assert "notes_db keeps changes of a failed update" in ada.must("releases").stdout


@pytest.mark.long
def test_a_mounted_env_file_is_left_alone(fast_lab):
    web = {**WEB, "env_file": ".env", "volumes": ["./.env:/app/.env:ro"]}
    ada = fast_lab.start({"web": web}, {".env": "PASSWORD=local"})
    for version in ("v1", "v2"):
        ada.write(".env", f"PASSWORD=of-{version}")
        ada.must("env import --yes")
        ada.release(version)

    ada.must("rollback --yes")

    assert notes.read_web(fast_lab).environment == ["PASSWORD=of-v2"]
    assert notes.read_mounted(fast_lab) == ["PASSWORD=of-v2"]


def test_new_source_ends_the_rollback_and_the_bad_release_is_skipped(ada):
    ada.must("rollback --yes")

    ada.release("v3")
    fixed = ada.lab.running()
    ada.must("rollback --yes")

    assert [fixed, ada.lab.running()] == [{"web": "v3"}, {"web": "v1"}]


@pytest.mark.long
def test_another_variable_is_deployed_on_top_of_the_rollback(ada):
    ada.must("rollback --yes")
    ada.compose({"web": {**WEB, "environment": {"LOG": "debug"}}})

    ada.must("up --yes")

    assert ada.lab.running() == {"web": "v1"}
    assert notes.read_web(ada.lab).environment == ["LOG=debug"]
    ada.must("rollback --yes")
    ada.must("up --yes")
    assert ada.lab.running() == {"web": "v1"}
    assert notes.read_web(ada.lab).environment == []


def test_a_lifted_rollback_ends_with_the_next_up(ada):
    ada.must("rollback --yes")

    ada.must("rollback --lift --yes")
    lifted = ada.lab.running()
    ada.must("up --yes")

    assert [lifted, ada.lab.running()] == [{"web": "v1"}, {"web": "v2"}]
    assert notes.list_numbers(ada) == ["3 runs", 2, 1]


@pytest.mark.long
@pytest.mark.parametrize("number", [1, 2])
def test_a_rollback_holds_after_an_earlier_one_was_lifted(ada, number):
    ada.release("v3")
    ada.must("rollback --yes")
    ada.must("rollback --lift --yes")

    ada.must(f"rollback {number} --yes")
    ada.must("up --yes")

    assert ada.lab.running() == {"web": f"v{number}"}


@pytest.mark.long
def test_lifting_one_service_leaves_the_rollback_of_another_source(pair):
    pair.code("v2", "api")
    # Builds that read identical files would be one source.
    pair.write("api/Dockerfile", "FROM scratch\nCOPY version /api/\n")
    pair.release("v2")
    pair.must("rollback --yes")

    pair.must("rollback --lift --service notes_api --yes")
    pair.must("up --yes")

    assert pair.lab.running() == {"api": "v2", "web": "v1"}


@pytest.mark.long
def test_a_failed_fix_does_not_end_the_rollback(ada):
    bob = ada.clone("bob")
    ada.must("rollback --yes")
    ada.code("broken")
    assert ada.run("up --yes").code

    bob.must("up --yes")

    assert ada.lab.running() == {"web": "v1"}


@pytest.mark.long
def test_a_failed_build_does_not_protect_the_bad_release(ada):
    ada.code("typo")
    assert ada.run("up --yes").code

    ada.must("rollback --yes")

    assert ada.lab.running() == {"web": "v1"}


@pytest.mark.long
def test_after_a_restored_update_the_user_must_name_the_release(ada):
    ada.code("broken")
    assert ada.run("up --yes").code

    result = ada.run("rollback --yes")

    assert result.code == 1
    assert "release 2 is still deployed" in result.last
    ada.must("rollback 1 --yes")
    assert ada.lab.running() == {"web": "v1"}


@pytest.mark.parametrize(
    "deploy", variations.first([FAST, PAUSING]), ids=["restored", "paused"]
)
def test_after_a_partly_failed_up_the_last_good_release_returns(pair, deploy):
    web = {**WEB, "depends_on": ["api"], "deploy": deploy}
    pair.compose({"api": notes.API, "web": web})
    pair.release("v2")
    pair.code("v3", "api")
    pair.code("broken")
    ending = pair.run("up --yes").text.partition("The update failed.")[2]
    assert "last good release, run 'azure-swarm rollback --cloud azure'" in ending

    pair.must("rollback --yes")
    pair.must("rollback --yes")

    assert pair.lab.running() == {"api": "v1", "web": "v2"}
    assert notes.list_numbers(pair) == ["2 runs", 1]
    pair.run("up --yes")
    assert pair.lab.running() == {"api": "v1", "web": "v2"}


@pytest.mark.parametrize("changes", variations.sample([1, 2, 3], every=3))
def test_a_killed_rollback_is_finished_by_the_next(pair, changes):
    pair.release("v2")
    pair.code("v3", "api")
    pair.release("v3")
    machines = pair.lab.machines["dev"]
    machines.interrupt_at = len(machines.changes) + changes
    with pytest.raises(asyncio.CancelledError):
        pair.run("rollback --yes")
    machines.interrupt_at = None

    pair.must("rollback --yes")

    assert pair.lab.running() == {"api": "v1", "web": "v2"}
    assert "has not finished" not in pair.pulumi("stack export -s dev").text


@pytest.mark.long
def test_a_service_that_fails_to_go_back_does_not_stop_the_others(pair):
    lab = pair.lab
    old_api = lab.specs()["notes_api"]["TaskTemplate"]["ContainerSpec"]["Image"]
    pair.code("v2", "api")
    pair.release("v2")
    lab.fails = lambda container: container["Image"] == old_api

    result = pair.run("rollback --yes")

    assert result.code == 1
    assert "Service 'notes_api' failed" in result.text
    assert lab.running() == {"api": "v2", "web": "v1"}
    lab.fails = lambda _container: False
    pair.must("rollback --yes")
    assert lab.running() == {"api": "v1", "web": "v1"}


@pytest.mark.parametrize(
    "source", variations.first([{}, {"build": "db", "image": "notes/own"}])
)
def test_a_database_and_a_job_go_back_only_by_name(fast_lab, source):
    services = {"web": WEB, "db": notes.DATABASE | source, "migrate": notes.JOB}
    ada = fast_lab.start(services, notes.make_context("db"), volumes=notes.VOLUMES)
    ada.release("v1")
    first = fast_lab.running()
    fast_lab.tags["mysql:9"] = "second"
    ada.code("v2", "db")
    ada.code("v2")
    ada.must("up --yes --pull")
    database = fast_lab.tasks("notes_db")
    runs = fast_lab.tasks("notes_migrate", state="complete")

    result = ada.must("rollback --yes")
    ada.must("up --yes")

    assert fast_lab.running()["web"] == "v1"
    assert fast_lab.tasks("notes_db") == database
    assert fast_lab.tasks("notes_migrate", state="complete") == runs
    assert "add --service notes_db" in result.text
    ada.must("rollback --yes --service notes_db,migrate")
    assert fast_lab.running() == first


@pytest.mark.long
@pytest.mark.parametrize("command", ["up", "releases"])
def test_the_advised_rollback_undoes_a_failed_database_release(fast_lab, command):
    database = notes.DATABASE | {"build": "db", "image": "notes/own"}
    services = {"web": WEB, "db": database}
    ada = fast_lab.start(services, notes.make_context("db"), volumes=notes.VOLUMES)
    ada.release("v1")
    ada.code("broken", "db")
    outputs = {"up": ada.run("up --yes").text, "releases": ada.must("releases").text}
    advice = " ".join(outputs[command].split()).partition("last good release")[2]

    rollback = re.search("'azure-swarm (rollback.*?)'", advice)[1]
    ada.must(f"{rollback} --yes", cloud=None)

    assert "check that the older image of notes_db can read" in advice
    assert fast_lab.running() == {"web": "v1", "db": "v1"}


@pytest.mark.long
def test_a_scheduled_job_goes_back_and_live_replicas_stay(fast_lab):
    labels = {"swarm.cronjob.enable": "true", "swarm.cronjob.schedule": "0 4 * * *"}
    report = {"build": "web", "deploy": {"mode": "replicated-job", "labels": labels}}
    web = {**WEB, "environment": {"IMAGE_DIGEST": "pinned"}}
    ada = fast_lab.start({"web": web, "report": report})
    ada.release("v1")
    first = list(notes.read_web(fast_lab).environment)
    ada.release("v2")
    objects = fast_lab.machines["dev"].swarm.objects
    live = {
        one["Spec"]["Name"]: one["Spec"] for one in objects.stored["services"].values()
    }
    live["notes_web"]["Mode"] = {"Replicated": {"Replicas": 3}}

    ada.must("rollback --yes")

    assert fast_lab.running() == {"web": "v1", "report": "v1"}
    assert fast_lab.tasks("notes_report", state="complete") == []
    assert notes.read_web(fast_lab).replicas == 3
    assert notes.read_web(fast_lab).environment == first
    assert objects.registry_auths[-1]["password"]


@pytest.mark.long
def test_the_data_disk_gets_a_snapshot_before_its_service_restarts(
    fast_lab, monkeypatch
):
    web = {**WEB, "volumes": ["data:/app/uploads"]}
    ada = fast_lab.start({"web": web}, volumes=notes.VOLUMES)
    notes.release(ada, "v1", "v2")
    taken = []

    async def take(_self, _context, _disk_id):
        taken.append(fast_lab.running())

    monkeypatch.setattr(snapshots.Precaution, "_take_once", take)
    ada.must("rollback --yes")

    assert [*taken, fast_lab.running()] == [{"web": "v2"}, {"web": "v1"}]


@pytest.mark.long
@pytest.mark.parametrize(
    ("services", "expected"),
    [
        ({"site": WEB}, "Service notes_web no longer exists"),
        ({"web": {**WEB, "tmpfs": ["/cache"]}}, "are not rolled back: mounts"),
    ],
)
def test_a_release_that_cannot_be_undone_is_an_error(ada, services, expected):
    before = notes.read_web(ada.lab).mounts
    ada.compose(services)
    ada.release("v2")

    result = ada.run("rollback --yes")

    assert result.code == 1
    assert expected in result.text
    assert notes.list_numbers(ada) == ["3 runs", 2, 1]
    notes.revert(ada)
    ada.must("up --yes")
    assert notes.read_web(ada.lab).mounts == before


@pytest.mark.long
def test_a_renamed_service_makes_the_rollback_of_the_others_incomplete(pair):
    pair.compose({"api": notes.API, "site": WEB})
    pair.code("v2", "api")
    pair.release("v2")

    results = [pair.run("rollback --yes"), pair.run("rollback --yes")]

    assert [result.code for result in results] == [1, 1]
    assert pair.lab.running() == {"api": "v1", "site": "v2"}
    assert notes.list_numbers(pair) == [2, 1]


@pytest.mark.long
def test_applications_roll_back_separately(ada):
    def release_wiki(tag):
        ada.write(
            "wiki.yaml", json.dumps({"services": {"web": {"image": f"nginx:{tag}"}}})
        )
        ada.commit()
        ada.must("up --yes")

    ada.set("dev", applications=["notes=../compose.yaml", "wiki=../wiki.yaml"])
    release_wiki(1)

    ada.must("rollback --yes --application notes")
    release_wiki(2)
    ada.must("rollback --yes")

    assert ada.lab.running() == {"web": "v1", "wiki_web": "nginx:1=first"}


@pytest.mark.long
def test_an_application_can_return_to_a_release_that_it_was_rolled_back_from(ada):
    ada.set("dev", applications=["notes=../compose.yaml", "wiki=../wiki.yaml"])
    for tag in ("nginx:1", "nginx:2"):
        ada.write("wiki.yaml", json.dumps({"services": {"web": {"image": tag}}}))
        ada.release("v2")
    ada.must("rollback --yes")
    ada.release("v3")

    ada.must("rollback 4 --yes")

    assert ada.lab.running() == {"web": "v2", "wiki_web": "nginx:2=first"}
    assert notes.list_numbers(ada) == [5, "4 runs", 3, 2, 1]


def test_an_image_that_is_gone_is_refused_before_anything_changes(ada):
    ada.lab.registries.delete(
        ada.must("releases --json").json[1]["images"]["notes_web"]
    )
    before = ada.pulumi("stack export -s dev").text

    result = ada.run("rollback --yes")

    assert result.code == 1
    assert "Release 1 needs the image" in result.last
    assert ada.pulumi("stack export -s dev").text == before
    assert ada.lab.running() == {"web": "v2"}


@pytest.mark.parametrize(
    ("options", "expected"),
    variations.first(
        [
            ("7", "--release must be one of 1; got '7'"),
            ("", "has no earlier release"),
            ("--application wiki", "--application must be one of notes; got 'wiki'"),
            ("--service web", "must be a database or one-off job"),
            ("--service db", "one or more of notes_api, notes_web; got 'db'"),
        ]
    ),
)
def test_a_target_that_does_not_exist_is_refused(pair, options, expected):
    result = pair.run(f"rollback --yes {options}")

    assert result.code == 1
    assert expected in result.last


def test_nothing_changes_for_a_json_plan_or_without_consent(ada):
    ada.set("dev", tags={"team": "notes"})
    ada.must("up --yes")

    plan = ada.must("rollback --json").json
    declined = ada.run("rollback", answer="no")

    web = plan["images"]["notes_web"]
    versions = ada.lab.registries.versions
    assert (plan["release"], versions[web["now"]], versions[web["wanted"]]) == (
        1,
        "v2",
        "v1",
    )
    assert [step["operation"] for step in plan["changes"]] == ["update"]
    assert plan["remark"].endswith("Settings that have changed since then: tags.")
    assert declined.code == 1
    assert notes.list_numbers(ada) == ["2 runs", 1]


def test_a_release_that_comes_while_the_question_is_open_stays(ada):
    bob = ada.clone("bob")

    result = ada.run("rollback", answer=lambda: bob.release("v3") and "yes")

    assert "Another run has just changed" in result.last
    assert notes.list_numbers(ada) == ["3 runs", 2, 1]


@pytest.mark.long
def test_a_rollback_that_met_a_lock_works_when_it_is_repeated(ada, monkeypatch):
    def refuse(*_arguments):
        raise operate.ToolError("The stack is currently locked.")

    with monkeypatch.context() as locked:
        locked.setattr(stacks.Stack, "replace_state", refuse)
        assert ada.run("rollback --yes").code == 1

    ada.must("rollback --yes")

    assert ada.lab.running() == {"web": "v1"}


def _kill_an_update_that_adds_a_service(team, run):
    team.edit("mailer", build=".", deploy=FAST)
    team.commit("v2")
    with kills.Kill(lambda: "mailer" in team.lab.running()) as kill:
        run()
    assert kill.has_happened
    team.ada.pulumi("cancel --yes -s dev")


@pytest.mark.long
def test_a_killed_update_does_not_block_the_rollback_of_a_later_release(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    _kill_an_update_that_adds_a_service(team, lambda: team.ada.pulumi(notes.PLAIN_UP))
    for version in ("v2", "v3"):
        team.commit(version)
        assert team.ada.pulumi(notes.PLAIN_UP).code == 0

    team.ada.must("rollback --yes")

    assert team.serving() == {"v2"}


@pytest.mark.long
def test_a_rollback_names_a_service_that_a_killed_update_has_created(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    team.edit("mailer", build=".", deploy={"update_config": {"monitor": "1m"}})
    team.commit("v2")
    with kills.Kill(lambda: fast_lab.running()["web"] == "v2"):
        team.ada.run("up --yes")
    team.ada.pulumi("cancel --yes -s dev")

    rollback = team.ada.must("rollback --yes")

    assert "Service notes_mailer was added later" in rollback.text
    assert team.serving() == {"v1", "v2"}
    team.ada.must("up --yes")
    assert team.serving() == {"v1"}


@pytest.mark.long
def test_a_killed_update_that_has_only_added_a_service_needs_a_revert(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    _kill_an_update_that_adds_a_service(team, lambda: team.ada.run("up --yes"))

    refusal = team.ada.run("rollback --yes")

    assert refusal.code == 1
    assert "Service notes_mailer was added later" in refusal.text
    team.ada.git("revert", "--no-edit", "HEAD", "HEAD~1")
    team.follow(refusal, "up")
    assert fast_lab.running() == dict.fromkeys(["migrate", "web", "worker"], "v1")


@pytest.mark.long
def test_the_update_of_another_application_does_not_release_a_killed_one(fast_lab):
    team = one_source.Team(fast_lab)
    team.ada.write("blog.yaml", "services: {blog: {image: 'ghost:5'}}")
    team.ada.set("dev", applications=["notes=../compose.yaml", "blog=../blog.yaml"])
    team.release("v1")
    _kill_an_update_that_adds_a_service(team, lambda: team.ada.run("up --yes"))

    team.ada.must("up blog --yes")

    (release,) = team.ada.must("releases --json").json
    assert "notes_mailer" not in release["images"]


@pytest.mark.long
def test_up_removes_an_interrupted_service_whose_image_is_gone(fast_lab):
    team = one_source.start_released(fast_lab, "v1")
    _kill_an_update_that_adds_a_service(team, lambda: team.ada.pulumi(notes.PLAIN_UP))
    del team.services["mailer"]
    team.edit("web")
    assert team.ada.pulumi(notes.PLAIN_UP).code == 0
    assert "mailer" in fast_lab.running()

    team.ada.must("up --yes")

    assert "mailer" not in fast_lab.running()
