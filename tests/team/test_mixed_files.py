"""After an unfinished update, new code does not get the files of the last release."""

import json
import os
import signal

import pytest

from azure_swarm.engine_api import Service
from tests.team import ahead, notes
from tests.team.ahead import AFTER_JOB, DATABASE, KEEP, KEYED, PROMOTE, UP, WORKER
from tests.team.lab import FAST, WEB
from tests.team.model import kills

_MIXED = "so no set of its files suits all of them"


def refuse(ada, line=UP):
    """Return the result of an update of settings that lets the user choose the files."""
    result = ada.run(line)
    assert (result.code, _MIXED in ahead.unwrap(result.text)) == (1, True), result.text
    return result


def read_command(lab, name, stack="prod"):
    return Service(lab.specs(stack)[f"notes_{name}"]).container["Args"]


@pytest.mark.long
def test_after_ctrl_c_the_new_code_keeps_its_variables(lab):
    ada = ahead.start(lab, {"web": KEYED})
    variables = {"API_KEY": "${API_KEY}", "DATABASE_HOST": "db"}
    ada.compose({"web": WEB | {"environment": variables}})
    ada.release("v2", "test")

    def interrupt(_container):
        lab.fails = lambda _container: False
        (lock,) = (lab.folder / "state/.pulumi/locks").rglob("*.json")
        os.kill(json.loads(lock.read_text())["pid"], signal.SIGINT)

    lab.fails = interrupt
    assert ada.run(PROMOTE).code
    ahead.set_key(ada, "second-key")

    ahead.use_checkout(ada, refuse(ada))

    assert ahead.read_variables(lab) == {"API_KEY": "second-key", "DATABASE_HOST": "db"}


@pytest.mark.long
def test_after_a_failed_plain_update_the_new_code_keeps_its_command(lab):
    services = {"web": WEB | {"depends_on": ["worker"]}, "worker": WORKER}
    ada = lab.start(services)
    ada.must("up --yes")
    ada.compose(services | {"worker": WEB | {"command": ["consume"]}})
    ada.code("v2")
    ada.commit()
    lab.fails = lambda one: lab.describe(one["Image"]) == "v2" and "Args" not in one
    assert ada.pulumi("up -s dev --yes --skip-preview").code

    refuse(ada, KEEP)

    assert read_command(lab, "worker", "dev") == ["consume"]


def test_after_a_killed_promotion_the_new_code_keeps_its_new_service(fast_lab):
    worker = WORKER | {"depends_on": ["web"]}
    ada = ahead.start(fast_lab, {"web": KEYED, "worker": worker})
    cache = {"image": "memcached:1", "deploy": FAST}
    web = KEYED | {"depends_on": ["cache"]}
    ada.compose({"web": web, "worker": worker, "cache": cache})
    ada.release("v2", "test")
    with kills.Kill(lambda: fast_lab.running("prod")["worker"] == "v2"):
        ada.run(PROMOTE)
    ada.pulumi("cancel --yes -s prod")

    ahead.use_checkout(ada, refuse(ada))

    assert "cache" in fast_lab.running("prod")
    assert _MIXED not in ahead.unwrap(ada.must(UP).text)


def test_a_database_that_was_not_restored_keeps_its_command(fast_lab):
    ada = ahead.start(fast_lab, {"web": KEYED, "db": DATABASE | {"command": ["--old"]}})
    newer = DATABASE | {"image": "mysql:8.4", "command": ["--new"]}
    ada.compose({"web": KEYED, "db": newer}, volumes=notes.VOLUMES)
    ada.commit()
    ada.must("up -s test --yes")
    fast_lab.fails = lambda one: "8.4" in one["Image"]
    assert ada.run(PROMOTE).code

    refuse(ada)

    assert read_command(fast_lab, "db") == ["--new"]


def test_a_failed_migration_with_another_command_is_no_mixture(fast_lab):
    migrate = WEB | {"command": ["migrate"], "restart": "no"}
    web = KEYED | {"depends_on": AFTER_JOB}
    ada = ahead.start(fast_lab, {"web": web, "migrate": migrate})
    ada.compose({"web": web, "migrate": migrate | {"command": ["upgrade"]}})
    ada.release("v2", "test")
    fast_lab.fails = lambda one: one.get("Args") == ["upgrade"]
    assert ada.run(PROMOTE).code
    ahead.set_key(ada, "second-key")

    ada.must(UP)

    assert ahead.read_variables(fast_lab)["API_KEY"] == "second-key"
