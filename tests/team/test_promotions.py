"""What `promote` shows and deploys, and what later updates keep of it."""

from unittest import mock

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed25519

from azure_swarm.components.swarm.releases import release_record
from azure_swarm.operate.releases import swarm_list
from tests.team import notes, starting_points
from tests.team.lab import WEB

PROMOTE = "promote --from test -s prod"
STACKS = ("test", "prod")


@pytest.fixture
@starting_points.shared
def ada(fast_lab):
    """Prod runs v1, and test runs v2."""
    checkout = fast_lab.start({"web": WEB}, stacks=STACKS)
    checkout.release("v1", "test")
    checkout.must(f"{PROMOTE} --yes")
    checkout.release("v2", "test")
    return checkout


def read_digest(checkout, number):
    image = checkout.must("releases -s test --json").json[-number]["images"][
        "notes_web"
    ]
    return image.partition("@")[2]


@pytest.mark.long
def test_the_approved_release_is_promoted_and_plain_pulumi_keeps_it(lab):
    ada = lab.start({"web": WEB}, stacks=STACKS)
    ada.release("v1", "test")
    runner = ada.clone("runner")
    approved = runner.must(f"{PROMOTE} --json").json["release"]
    ada.code("draft")
    ada.must("up -s test --yes")

    runner.must(f"{PROMOTE} --release {approved} --yes")
    result = ada.pulumi("up -s prod --yes --skip-preview --expect-no-changes")

    (release,) = ada.must("releases -s prod --json").json
    assert result.code == 0
    assert lab.running("prod") == {"web": "v1"}
    assert (release["commit"], release["dirty"]) == (
        ada.git("rev-parse", "HEAD"),
        False,
    )
    assert runner.builds == []
    assert runner.git("status", "--porcelain") == ""


def test_the_same_images_are_promoted_with_new_settings(ada):
    key = ed25519.Ed25519PrivateKey.generate().public_key()
    text = key.public_bytes(
        serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH
    )
    ada.set("prod", operators={"bob": text.decode()})
    ada.must(f"{PROMOTE} --yes")
    operators = ada.lab.machines["prod"].operators
    assert "bob" in str(operators)

    ada.set("prod", operators=None)
    ada.must(f"{PROMOTE} --yes")

    assert "bob" not in str(operators)


def test_pulled_images_are_promoted_with_their_digests(fast_lab):
    ada = fast_lab.start({"db": notes.DATABASE}, stacks=STACKS, volumes=notes.VOLUMES)
    ada.must("up -s test --yes")
    fast_lab.tags["mysql:9"] = "second"

    ada.must(f"{PROMOTE} --yes")
    first = fast_lab.running("prod")
    ada.must("up -s test --yes --pull")
    ada.must(f"{PROMOTE} --yes")
    ada.must(f"{PROMOTE} --yes --release 1")

    assert first == {"db": "mysql:9=first"}
    # The older digest would downgrade the database.
    assert fast_lab.running("prod") == {"db": "mysql:9=second"}


@pytest.mark.long
def test_a_rollback_of_the_source_does_not_downgrade_a_built_database(fast_lab):
    services = {"web": WEB, "db": {**notes.DATABASE, "build": "db"}}
    ada = fast_lab.start(
        services, notes.make_context("db"), STACKS, volumes=notes.VOLUMES
    )
    ada.release("v1", "test")
    ada.code("v2", "db")
    ada.release("v2", "test")
    ada.must(f"{PROMOTE} --yes")

    ada.must("rollback -s test --yes")
    ada.must(f"{PROMOTE} --yes")

    assert fast_lab.running("prod") == {"web": "v1", "db": "v2"}


@pytest.mark.long
def test_committed_digests_do_not_undo_a_later_promotion(ada):
    ada.set("prod", imagesFrom="test", imageDigests={"notes_web": read_digest(ada, 1)})
    ada.commit()
    ada.must("up -s prod --yes")
    runner = ada.clone("runner")
    # The workflow of an older project does this.
    runner.set("prod", imageDigests=None)
    runner.must(f"{PROMOTE} --yes")

    result = ada.must("up -s prod --yes")

    assert ada.lab.running("prod") == {"web": "v2"}
    assert "imageDigests.notes_web is ignored" in result.text


@pytest.mark.long
def test_a_digest_that_is_set_after_a_promotion_is_deployed(ada):
    ada.set("prod", imageDigests={"notes_web": read_digest(ada, 2)})

    ada.must("up -s prod --yes")

    assert ada.lab.running("prod") == {"web": "v2"}


def test_a_rollback_holds_until_another_image_is_promoted(ada):
    ada.must(f"{PROMOTE} --yes")
    ada.must("rollback -s prod --yes")

    plan = ada.must(f"{PROMOTE} --json").json
    repeated = ada.must(PROMOTE, answer="yes")
    held = ada.lab.running("prod")
    ada.release("v3", "test")
    ada.must(f"{PROMOTE} --yes")

    assert plan["images"]["notes_web"]["wanted"] == read_digest(ada, 1)
    (question,) = repeated.asked
    assert "stays rolled back to release 1" in question
    assert "stays rolled back to release 1" in " ".join(plan["warnings"])
    assert [held, ada.lab.running("prod")] == [{"web": "v1"}, {"web": "v3"}]


@pytest.mark.long
def test_promoting_the_digest_of_a_rolled_back_tag_keeps_the_rollback(fast_lab):
    ada = fast_lab.start({"web": {"image": "nginx:1"}}, stacks=STACKS)
    ada.must("up -s prod --yes")
    ada.compose({"web": {"image": "nginx:2"}})
    ada.must("up -s test --yes")
    ada.must("up -s prod --yes")
    ada.must("rollback -s prod --yes")

    ada.must(f"{PROMOTE} --yes")

    assert fast_lab.running("prod") == {"web": "nginx:1=first"}


@pytest.mark.long
def test_a_stack_that_follows_another_stays_rolled_back(fast_lab):
    ada = fast_lab.start({"web": WEB}, stacks=STACKS)
    ada.set("prod", imagesFrom="test")
    for version in ("v1", "v2"):
        ada.release(version, "test")
        ada.must("up -s prod --yes")

    ada.must("rollback -s prod --yes")
    ada.must("up -s prod --yes")

    assert fast_lab.running("prod") == {"web": "v1"}


@pytest.mark.long
def test_the_release_that_the_source_has_returned_to_is_promoted(ada):
    ada.release("v3", "test")
    ada.must("rollback -s test --yes")
    ada.code("typo")
    ada.run("up -s test --yes")

    result = ada.must(f"{PROMOTE} --yes")

    assert ada.lab.running("prod") == {"web": "v2"}
    assert "The last 'up' of stack test failed." in result.text


@pytest.mark.long
def test_a_failed_promotion_is_not_retried_by_an_unrelated_up(ada):
    lab = ada.lab
    lab.fails = lambda container: lab.describe(container["Image"]) == "v2"
    assert ada.run(f"{PROMOTE} --yes").code
    tasks = lab.tasks("notes_web", "prod")

    result = ada.must("up -s prod --yes")

    assert lab.tasks("notes_web", "prod") == tasks
    assert "promote --from test --release 2 -s prod" in result.text
    lab.fails = lambda _container: False
    ada.must(f"{PROMOTE} --yes")
    assert lab.running("prod") == {"web": "v2"}


@pytest.mark.long
def test_promotions_from_before_any_release_list_can_be_rolled_back(
    fast_lab, monkeypatch
):
    ada = fast_lab.start({"web": WEB}, stacks=STACKS)
    for number in (1, 2, 3):
        ada.release(f"v{number}", "test")
        digests = {"notes_web": read_digest(ada, number)}
        ada.set("prod", imagesFrom="test", imageDigests=digests)
        with monkeypatch.context() as older:
            older.setattr(release_record.ReleaseRecord, "_write", mock.AsyncMock())
            assert ada.pulumi("up -s prod --yes --skip-preview").code == 0

    ada.must("rollback -s prod --yes")
    ada.must("up -s prod --yes")

    assert fast_lab.running("prod") == {"web": "v2"}
    assert notes.list_numbers(ada, "prod") == [3, "2 runs", 1]


@pytest.mark.long
def test_the_plan_shows_a_tag_that_the_release_did_not_run(fast_lab):
    ada = fast_lab.start({"cache": {"image": "nginx:1"}}, stacks=STACKS)
    ada.must("up -s test --yes")
    ada.compose({"cache": {"image": "nginx:2"}})

    plan = ada.must(f"{PROMOTE} --use-checkout --json").json

    assert plan["images"]["notes_cache"]["wanted"] == "nginx:2"
    assert "These files of notes have changed" in plan["warnings"][0]
    assert "did not run that image" in plan["warnings"][1]


@pytest.mark.long
def test_a_checkout_without_the_deployed_settings_gets_a_warning(ada):
    bob = ada.clone("bob")
    ada.set("prod", tags={"team": "notes"})
    commit = ada.commit()
    ada.must("up -s prod --yes")

    assert f"does not contain commit {commit[:10]}" in bob.must("preview -s prod").text


@pytest.mark.long
def test_a_failed_build_does_not_end_the_promotion(ada):
    ada.code("typo")
    assert ada.run("up -s prod --yes --build").code

    ada.release("v3", "prod")

    assert ada.lab.running("prod") == {"web": "v1"}


@pytest.mark.long
def test_a_build_ends_the_promotion(ada):
    ada.must("up -s prod --yes --build")
    ada.release("v3", "prod")

    assert ada.lab.running("prod") == {"web": "v3"}


def test_a_plan_that_is_shown_declined_or_invalid_changes_nothing(ada):
    plan = ada.must(f"{PROMOTE} --json").json
    declined = ada.run(PROMOTE, answer="no")
    ada.set("prod", managers=2)
    invalid = ada.run(f"{PROMOTE} --yes")
    ada.set("prod", managers=1)
    later = ada.must("up -s prod --yes")

    web = plan["images"]["notes_web"]
    assert (web["now"], web["wanted"]) == (read_digest(ada, 1), read_digest(ada, 2))
    assert any(step["resource"].endswith("::notes_web") for step in plan["changes"])
    assert declined.code
    assert invalid.code
    assert "promotion" not in later.text
    assert ada.lab.running("prod") == {"web": "v1"}


@pytest.mark.long
def test_a_service_that_is_deployed_while_the_question_is_open_stays(ada):
    bob = ada.clone("bob")
    bob.compose({"web": WEB, "cache": {"image": "nginx:1"}})

    result = ada.run(
        PROMOTE, answer=lambda: bob.must("up -s prod --use-checkout --yes") and "yes"
    )

    assert "Another run has just changed" in result.last
    assert ada.lab.running("prod") == {"web": "v1", "cache": "nginx:1=first"}


@pytest.mark.long
def test_a_missing_env_file_is_explained(ada):
    ada.compose({"web": {**WEB, "env_file": "web.env"}})

    result = ada.run(f"{PROMOTE} --yes")

    assert result.code == 1
    assert "azure-swarm env import web.env -s prod" in result.last


@pytest.mark.long
def test_a_source_without_the_images_is_refused(ada):
    ada.code("v1", "api")
    ada.compose({"web": WEB, "api": {**notes.API, "scale": "${COUNT:?}"}})
    ada.set("prod", variables={"COUNT": 2})

    refused = ada.run(f"{PROMOTE} --use-checkout")
    assert "stack test has no image of notes_api" in refused.last
    assert "must be one of 1, 2; got '9'" in ada.run(f"{PROMOTE} --release 9").last
    assert "a stack other than prod" in ada.run("promote --from prod -s prod").last
    assert "take its images from test" in ada.run("promote --from dev -s prod").last
    ada.set("prod", imagesFrom="dev")
    assert "is not deployed" in ada.run("promote --from dev -s prod").text


def test_only_a_promotion_reads_a_stack_with_another_passphrase(ada):
    ada.variables["AZURE_SWARM_PASSPHRASE_TEST"] = "another"
    ada.must(f"{PROMOTE} --yes")
    del ada.variables["AZURE_SWARM_PASSPHRASE_TEST"]
    ada.must("up -s prod --yes")
    state = ada.pulumi("stack export -s prod").text
    ada.compose({"web": WEB, "api": WEB})

    unpromoted = ada.run("up -s prod --use-checkout --yes")

    assert ada.lab.running("prod") == {"web": "v2"}
    assert "swarm:index:ImageCopy" in state
    assert "StackReference" not in state
    assert unpromoted.code
    assert (
        "'notes_api' has no image in the promoted release 2 of stack test"
        in unpromoted.text
    )


@pytest.mark.long
def test_images_from_cannot_name_a_stack_with_another_passphrase(ada):
    ada.variables["AZURE_SWARM_PASSPHRASE_TEST"] = "another"
    ada.set("prod", imagesFrom="test")

    refused = ada.run(f"{PROMOTE} --yes")
    ada.set("prod", imagesFrom=None)
    ada.must(f"{PROMOTE} --yes")

    assert "imagesFrom must be empty" in refused.last
    assert ada.lab.running("prod") == {"web": "v2"}


@pytest.mark.long
def test_the_hosts_of_a_stack_with_another_passphrase_cannot_choose_the_release(
    ada, monkeypatch
):
    async def read_planted_list(_client):
        images = {"notes_web": f"example.org/web@sha256:{'0' * 64}"}
        planted = {"number": 1, "time": "2020-01-01T00:00:00Z", "images": images}
        return {"releases": [planted], "current": 1, "fallback": 0}

    ada.variables["AZURE_SWARM_PASSPHRASE_TEST"] = "another"
    monkeypatch.setattr(swarm_list, "read", read_planted_list)

    ada.must(f"{PROMOTE} --release 2 --yes")

    assert ada.lab.running("prod") == {"web": "v2"}
