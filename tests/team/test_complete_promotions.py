"""A promoted stack runs one complete release of its source stack, or says that it does not."""

from unittest import mock

import pytest

from tests.team import notes, one_source, starting_points
from tests.team.lab import WEB
from tests.team.model import cli
from tests.team.one_source import PROMOTE, STACKS, Team


@pytest.fixture
@starting_points.shared
def ada(fast_lab):
    """Prod runs v1. Test runs v2, which adds a migration."""
    checkout = fast_lab.start({"web": WEB}, stacks=STACKS)
    checkout.release("v1", "test")
    checkout.must(PROMOTE)
    checkout.compose({"web": WEB, "migrate": notes.JOB})
    checkout.release("v2", "test")
    return checkout


def test_code_and_migration_reach_prod_only_together(ada):
    bob = ada.clone("bob")
    bob.git("reset", "--hard", "HEAD~")

    stale = bob.run(PROMOTE)
    unpromoted = ada.run("up --keep-images --use-checkout -s prod --yes")

    assert "This checkout does not contain commit" in stale.text
    assert "has no image in the promoted release 1" in " ".join(unpromoted.text.split())
    assert (stale.code, bool(unpromoted.code)) == (1, True)
    assert ada.lab.running("prod") == {"web": "v1"}
    bob.pull(ada)
    bob.git("commit", "--amend", "--message=Squashed")
    with mock.patch.object(cli, "Command", wraps=cli.Command) as pulumi:
        bob.must(PROMOTE)
    runs = [call.args[2] for call in pulumi.call_args_list]
    previews = [run[0] for run in runs if "--skip-preview" not in run]
    assert (previews.count("preview"), previews.count("up")) == (1, 0)
    assert ada.lab.running("prod") == {"web": "v2", "migrate": "v2"}


@pytest.mark.long
def test_images_from_does_not_add_to_a_promotion(ada):
    ada.set("prod", imagesFrom="test")

    assert ada.run("up -s prod --use-checkout --yes").code

    assert ada.lab.running("prod") == {"web": "v1"}


@pytest.mark.long
def test_a_rebased_compose_file_is_promoted_once_test_has_deployed_it(ada):
    ada.write("compose.yaml", f"# Notes\n{(ada.folder / 'compose.yaml').read_text()}")
    ada.git("commit", "--all", "--amend", "--message=Rebased")

    assert (
        "first deploy this checkout with 'azure-swarm up -s test"
        in ada.run(PROMOTE).text
    )

    ada.must("up -s test --yes")
    ada.must(PROMOTE)


@pytest.mark.long
def test_a_shallow_clone_is_warned_only_if_its_compose_files_differ(ada):
    ada.write(".git/shallow", f"{ada.commit()}\n")
    assert "Git cannot tell" not in ada.must(PROMOTE).text

    ada.compose({"web": WEB | {"command": ["new"]}, "migrate": notes.JOB})
    assert "Git cannot tell" in ada.must(f"{PROMOTE} --use-checkout").text


@pytest.mark.long
def test_an_approved_release_is_promoted_after_test_has_renamed_a_service(fast_lab):
    ada = fast_lab.start({"web": WEB}, stacks=STACKS)
    ada.release("v1", "test")
    runner = ada.clone("runner")
    ada.compose({"site": WEB})
    ada.release("v2", "test")

    runner.must(f"{PROMOTE} --release 1")

    assert fast_lab.running("prod") == {"web": "v1"}


@pytest.mark.long
def test_the_plan_names_build_arguments_with_variables(fast_lab):
    build = {"context": "web", "args": ["API=${API:-test}", "PRICE=$$5", "KIND=plain"]}
    ada = fast_lab.start({"web": WEB | {"build": build}}, stacks=STACKS)
    ada.release("v1", "test")

    assert "keep the values of stack test: API. " in ada.must(PROMOTE).text


@pytest.mark.parametrize(
    "engine", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_the_advice_after_a_failed_promotion_leads_to_one_release(request, engine):
    team = Team(request.getfixturevalue(engine), STACKS)
    team.promote("v1")
    team.release("v2", stack="test")
    team.fail_migration("v2")
    failed = team.ada.run(PROMOTE)

    kept = team.ada.must("up -s prod --yes")
    status = team.ada.run("status -s prod")

    assert team.serving("prod") == {"v1", "v2"}
    assert "This update is not a release" in kept.text
    assert "Serving, but an unfinished release has changed notes_worker" in status.text
    assert notes.list_numbers(team.ada, "prod") == [1]
    team.follow(failed, "rollback")
    assert team.serving("prod") == {"v1"}
    team.fail_migration(None)
    team.follow(status, "promote")
    assert set(team.lab.running("prod").values()) == {"v2"}
    assert notes.list_numbers(team.ada, "prod") == ["2 runs", 1]


@pytest.mark.long
def test_up_does_not_start_the_new_service_of_a_failed_promotion(fast_lab):
    team = one_source.start_promoted(fast_lab, "v1")
    team.edit("mailer", **team.services["web"])
    team.release("v2", stack="test")
    team.fail_migration("v2")
    assert team.ada.run(PROMOTE).code

    refused = team.ada.run("up --keep-images -s prod --yes")

    assert "mailer" not in fast_lab.running("prod")
    team.fail_migration(None)
    team.follow(refused, "promote")
    assert fast_lab.running("prod")["mailer"] == "v2"


@pytest.mark.long
def test_a_stale_clone_is_refused_while_test_has_a_rollback(fast_lab):
    team = Team(fast_lab, STACKS, cache={"image": "cache:1"})
    team.release("v1", stack="test")
    bob = team.ada.clone("bob")
    team.edit("cache", image="cache:2")
    team.release("v2", stack="test")
    team.ada.must("rollback -s test --yes")
    team.release("v3", stack="test")

    assert "are not known to match" in bob.run(PROMOTE).text


@pytest.mark.long
def test_images_from_does_not_copy_what_a_failed_update_has_left(fast_lab):
    team = Team(fast_lab, STACKS)
    team.ada.set("prod", imagesFrom="test")
    team.release("v1", stack="test")
    team.commit("v2")
    team.fail_migration("v2")
    assert team.ada.run("up -s test --yes").code
    team.ada.must("up --keep-images -s test --yes")

    team.ada.must("up -s prod --yes")

    assert (team.serving("test"), team.serving("prod")) == ({"v1", "v2"}, {"v1"})
