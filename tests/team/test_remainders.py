"""The verdict names what a rollback has left different from the running release."""

import pytest

from tests.team import ahead, notes, one_source
from tests.team.ahead import WORKER
from tests.team.lab import WEB
from tests.team.model import kills


@pytest.mark.long
def test_a_service_that_stays_rolled_back_after_a_hotfix_is_named(fast_lab):
    ada = ahead.start(
        fast_lab, {"web": WEB, "api": notes.API}, notes.make_context("api")
    )
    ada.code("v2")
    ada.code("v2", "api")
    ahead.ship(ada)
    ada.must("rollback -s prod --yes")
    ada.code("v3", "api")

    result = ahead.ship(ada)

    commit = ada.git("rev-parse", "HEAD")[:10]
    assert fast_lab.running("prod") == {"web": "v1", "api": "v3"}
    assert result.last == (
        f"Healthy. Release 3, commit {commit}, except for notes_web (rolled back to release 1)."
    )


def test_an_added_service_is_named_but_a_held_job_is_not(fast_lab):
    ada = fast_lab.start({"web": WEB})
    ada.must("up --yes")
    ada.compose({"web": WEB, "worker": WORKER, "job": notes.JOB})
    ada.release("v2")

    result = ada.must("rollback --yes")

    assert result.last.endswith(", except for notes_worker (added by a later release).")
    report = ada.must("status --json").json
    assert report["healthy"]
    assert report["remainders"] == {"notes_worker": "added by a later release"}


@pytest.mark.long
def test_a_missing_variable_is_named_until_the_revert(fast_lab):
    ada = fast_lab.start({"web": WEB | {"environment": {"MAIL_KEY": "${API_KEY}"}}})
    ahead.set_key(ada, "first-key", "dev")
    ada.must("up --yes")
    ada.compose({"web": WEB | {"environment": {"SMTP_PASSWORD": "${API_KEY}"}}})
    ada.release("v2")

    assert ada.must("rollback --yes").last.endswith("notes_web (missing MAIL_KEY).")
    ahead.set_key(ada, "second-key", "dev")
    assert "and missing MAIL_KEY)." in ada.must(ahead.KEEP).last
    ada.git("revert", "--no-edit", "HEAD~1")
    assert "except" not in ada.must("up --yes").last


@pytest.mark.long
def test_an_unfinished_rollback_is_not_called_a_failed_update(fast_lab):
    team = one_source.start_released(fast_lab, "v1", "v2")
    with kills.Kill(lambda: fast_lab.running()["web"] == "v1"):
        team.ada.run("rollback --yes")

    status = team.ada.run("status")

    assert (
        "the rollback of notes_web, notes_worker is running, or has not finished"
        in status.text
    )
    assert "failed" not in status.text
    assert team.follow(status, "rollback").last.startswith("Healthy. Release 1")


@pytest.mark.long
def test_one_warning_covers_all_services_of_a_rollback(fast_lab):
    team = one_source.start_released(fast_lab, "v1", "v2")
    team.ada.must("rollback --yes")

    result = team.ada.must("up --yes")

    assert result.text.count("--lift") == 1
    assert (
        "Application 'notes' stays rolled back to release 1 in notes_migrate, notes_web, "
        "notes_worker, until their source changes. Job 'notes_migrate' does not run. To deploy "
        "the rejected version anyway, first run 'azure-swarm rollback --lift --application notes "
        "--cloud azure'."
    ) in ahead.unwrap(result.text)
    team.follow(result, "rollback --lift")
    team.ada.must("up --yes")
    assert team.serving() == {"v2"}
