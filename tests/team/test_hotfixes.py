"""A hotfix while main is ahead, and the advice for a prod that then builds its own images."""

import io
import re
import shlex

import pytest

from tests import manual
from tests.team import ahead, notes
from tests.team.ahead import DATABASE, KEYED, PROMOTE, STACKS, UP
from tests.team.lab import WEB

_RESTORE_SETTINGS = re.search(
    r"`git (checkout main -- .*?)`", ahead.unwrap(manual.read_page("docs/releases.md"))
)[1]


def follow(checkout, text):
    """Run the first `up` that a message names."""
    line = re.search(r"'azure-swarm (up [^']*)'", ahead.unwrap(text))[1]
    return checkout.must(f"{line} --yes", cloud=None)


def branch_from_prod(ada):
    """Follow the manual's first step."""
    commit = re.search(r"(\w+) +ada +runs now", ada.must("releases -s prod").text)[1]
    ada.git("switch", "--create", "hotfix", commit)
    ada.git(*shlex.split(_RESTORE_SETTINGS))
    ada.code("hotfix")
    ada.commit()


def test_a_hotfix_is_promoted_with_the_current_secrets(fast_lab):
    ada = ahead.start(fast_lab, {"web": KEYED})
    ada.release("v2", "test")
    ahead.set_key(ada, "second-key")
    ada.must(UP)

    branch_from_prod(ada)
    ahead.ship(ada)

    assert fast_lab.running("prod") == {"web": "hotfix"}
    assert ahead.read_variables(fast_lab)["API_KEY"] == "second-key"


@pytest.mark.long
def test_a_hotfix_that_test_cannot_run_is_built_in_prod(fast_lab):
    ada = ahead.start(fast_lab, {"web": KEYED, "db": DATABASE})
    newer = {"web": KEYED, "db": DATABASE | {"image": "mysql:8.4"}}
    ada.compose(newer, volumes=notes.VOLUMES)
    ada.release("v2", "test")
    branch_from_prod(ada)
    assert ada.run("up -s test --yes").code == 1

    follow(ada, ada.run("promote --from dev -s prod --yes").text)

    assert fast_lab.running("prod")["web"] == "hotfix"
    ada.git("switch", "main")
    ada.must(PROMOTE)
    assert fast_lab.running("prod") == fast_lab.running("test")


def test_the_advice_of_env_set_releases_nothing(fast_lab, monkeypatch):
    web = WEB | {"env_file": [".env"]}
    ada = fast_lab.start({"web": web}, {".env": "KEY=first\n"}, stacks=STACKS)
    ada.must("env import -s prod")
    ada.release("v1", "prod")
    ada.code("v2")
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(b"second")))

    follow(ada, ada.must("env set KEY -s prod").text)

    assert fast_lab.running("prod") == {"web": "v1"}
    assert ahead.read_variables(fast_lab) == {"KEY": "second"}


@pytest.mark.long
def test_the_advice_after_a_failed_change_of_settings_releases_nothing(fast_lab):
    ada = fast_lab.start({"web": KEYED}, stacks=STACKS)
    ahead.set_key(ada, "first-key")
    ada.must(UP)
    ada.code("v2")
    fast_lab.fails = lambda one: "API_KEY=wrong-key" in one.get("Env", ())
    ahead.set_key(ada, "wrong-key")
    assert ada.run(f"{UP} --keep-images").code == 1

    status = ada.run("status -s prod").text
    option = re.search(r"to change only settings, add (\S+),", ahead.unwrap(status))[1]
    line = re.search(r"> azure-swarm (up .*)", status)[1]
    ahead.set_key(ada, "second-key")
    ada.must(f"{line} {option} --yes", cloud=None)

    assert fast_lab.running("prod") == {"web": "v1"}


@pytest.mark.long
def test_a_checkout_without_a_committed_secret_is_warned(fast_lab):
    ada = ahead.start(fast_lab, {"web": KEYED})
    bob = ada.clone("bob")
    ahead.set_key(ada, "second-key")
    ada.must(UP)

    assert "may undo newer changes" in ahead.unwrap(bob.must("preview -s prod").text)
