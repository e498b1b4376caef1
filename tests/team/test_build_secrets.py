"""Build secrets that are declared with `environment`."""

import os

import pytest

from tests import variations
from tests.team.lab import WEB

UP = "up -s dev --yes"
_TOKEN = "npm_example"


def _start(lab, files=None):
    web = {**WEB, "build": {"context": "web", "secrets": ["npm"]}}
    return lab.start({"web": web}, files, secrets={"npm": {"environment": "NPM_TOKEN"}})


def _list_values(checkout):
    return [(one["id"], one["value"]) for one in checkout.build_inputs[-1]["secrets"]]


def _assert_hidden(checkout, result):
    state = checkout.pulumi("stack export -s dev").text
    assert "RemoteImage" in state
    assert _TOKEN not in result.text + state
    assert not checkout.lab.machines["dev"].swarm.objects.stored["secrets"]


@pytest.mark.long
def test_a_build_gets_a_variable_of_the_shell_as_the_warning_advises(fast_lab):
    ada = _start(fast_lab)
    warning = ada.must("preview -s dev").text
    ada.variables["NPM_TOKEN"] = _TOKEN

    result = ada.must(UP)

    assert "neither your shell nor the stack sets NPM_TOKEN" in " ".join(
        warning.split()
    )
    assert "NPM_TOKEN" not in result.text
    assert _list_values(ada) == [("npm", _TOKEN)]


@pytest.mark.parametrize(
    "command",
    variations.first(
        [
            "env import -s dev",
            f"pulumi config set -s dev --secret --path variables.NPM_TOKEN {_TOKEN}",
            f"pulumi config set -s dev --secret --path secrets.npm {_TOKEN}",
        ]
    ),
    ids=["env file", "variable", "secret"],
)
def test_a_build_gets_a_value_of_the_stack_through_a_temporary_file(fast_lab, command):
    has_file = command.startswith("env")
    ada = _start(fast_lab, {".env": f"NPM_TOKEN={_TOKEN}\n"} if has_file else {})
    ada.must(command)
    ada.commit()
    runner = ada.clone("runner")

    result = runner.must(UP)

    (secret,) = runner.build_inputs[-1]["secrets"]
    assert secret["value"] == _TOKEN
    assert not os.path.exists(secret["src"])
    assert not secret["src"].startswith(str(runner.folder))
    assert _TOKEN not in result.text


@pytest.mark.long
def test_machines_may_supply_a_secret_in_different_ways(lab):
    ada = _start(lab)
    ada.must(f"pulumi config set -s dev --secret --path variables.NPM_TOKEN {_TOKEN}")
    result = ada.release("v1")
    runner = ada.clone("runner")
    runner.variables["NPM_TOKEN"] = "short-lived"

    runner.must(UP)
    assert runner.builds == []

    runner.release("v2")
    assert _list_values(ada) == [("npm", _TOKEN)]
    assert _list_values(runner) == [("npm", "short-lived")]
    _assert_hidden(ada, result)
