"""The model of Pulumi and the real engine reach the same swarm and the same state."""

import os
import signal
import subprocess

import pytest

from tests import waiting
from tests.team.fast_lab import FastLab
from tests.team.lab import WEB, Lab
from tests.team.model import engine, kills, values
from tests.team.simulation import application, scenarios
from tests.team.simulation.team import Event, Team

_UP = "up -s dev --yes --skip-preview"
_MARKS = ("delete", "initErrors", "pendingReplacement", "protect")
_FAILED_RELEASE = scenarios.Scenario(
    application.Application(env_files=(), omitted=("worker",), has_sites=False),
    [
        Event("pulumi_up"),
        Event("edit", subject="notes", value="badsql"),
        Event("up", "ci"),
    ],
)
_EVERY_COMMAND = scenarios.Scenario(
    application.Application(),
    [
        Event("up"),
        Event("edit", subject="config", value="v1"),
        Event("pulumi_up", "bob"),
        Event("edit", subject="notes", value="typo"),
        Event("up", "ci"),
        Event("rollback", "bob"),
        Event("revert", subject="notes"),
        Event("refresh", "ci"),
        Event("up", "ci"),
        Event("import_env", "bob", "prod"),
        Event("promote", "ci", "prod"),
    ],
)
# The job fails while the blog updates. Plain Pulumi finishes that step, and begins no other.
_PLAIN_FAILURE = scenarios.Scenario(
    application.Application(env_files=(), omitted=("worker",)),
    [
        Event("pulumi_up"),
        Event("edit", subject="notes", value="badsql"),
        Event("edit", subject="blog port", value="8001"),
        Event("pulumi_up"),
        Event("fix", value="v1"),
        Event("pulumi_up"),
    ],
)
_ONE_APPLICATION = scenarios.Scenario(
    application.Application(env_files=()),
    [
        Event("up", stack="prod"),
        Event("edit", subject="config", value="v1"),
        Event("edit", subject="blog", value="v1"),
        Event("up_application", "bob", "prod", "notes"),
        Event("edit", subject="notes", value="badsql"),
        Event("up_application", "ci", "prod", "notes"),
        Event("up_application", "ci", "prod", "blog"),
    ],
)
_RANDOM = scenarios.Scenario(
    application.Application(), scenarios.generate(2).events[:10]
)


def _outline(properties):
    """Return whether each property has a secret. Keys and addresses differ between labs."""
    return {key: values.has_secret(value) for key, value in properties.items()}


def _read_state(checkout, stack):
    export = checkout.pulumi(f"stack export -s {stack}").json
    return {
        (entry["urn"], *filter(entry.get, _MARKS)): (
            _outline(entry.get("inputs", {})),
            _outline(entry.get("outputs", {})),
            sorted(engine.list_needed(entry)),
        )
        for entry in export["deployment"].get("resources", [])
        if not entry["type"].startswith(engine.PROVIDER)
    }


def _read_agents(checkout, stack):
    runs = checkout.pulumi(f"stack history --json -s {stack}").json
    updates = [run for run in runs if run["kind"] == "update"]
    return [(one["result"], one["environment"].get("exec.agent")) for one in updates]


def _play(lab, scenario):
    """Return the story, and the services, the state and the history after each command."""
    steps = []
    with lab:
        team = Team(lab, scenario.app)
        for event in scenario.events:
            if team.play(event) and event.kind in scenarios.COMMANDS:
                versions = team.swarms[event.stack].now.specs
                ada = team.repository.laptops["ada"]
                steps.append(versions | _read_state(ada, event.stack))
                steps.append(_read_agents(ada, event.stack))
    return team.story, steps


@pytest.mark.parametrize(
    "scenario",
    [
        pytest.param(_FAILED_RELEASE, id="failed-release"),
        pytest.param(_EVERY_COMMAND, id="every-command", marks=pytest.mark.long),
        pytest.param(_PLAIN_FAILURE, id="plain-failure", marks=pytest.mark.long),
        pytest.param(_ONE_APPLICATION, id="one-application", marks=pytest.mark.long),
        pytest.param(_RANDOM, id="random", marks=pytest.mark.long),
    ],
)
def test_the_model_behaves_as_the_real_engine_does(tmp_path, scenario):
    story, steps = _play(FastLab(tmp_path / "model"), scenario)
    real_story, real_steps = _play(Lab(tmp_path / "real"), scenario)

    assert story == real_story
    assert steps == real_steps


def _kill_model(checkout, condition):
    with kills.Kill(condition):
        checkout.pulumi(_UP)


def _kill_pulumi(checkout, condition):
    lab = checkout.lab
    lab.active = checkout
    del lab.variables["PULUMI_SKIP_CHECKPOINTS"]
    with subprocess.Popen(
        ["pulumi", *_UP.split()],
        cwd=checkout.folder / "deploy",
        env=lab.variables,
        start_new_session=True,
    ) as process:
        try:
            waiting.wait_for(condition, 120, "the rollout")
        finally:
            os.killpg(process.pid, signal.SIGKILL)


def _read_unfinished(checkout):
    """Return the services with pending operations, and the number of recorded updates."""
    deployment = checkout.pulumi("stack export -s dev").json["deployment"]
    pending = {
        (operation["type"], operation["resource"]["urn"].rpartition("::")[2])
        for operation in deployment.get("pending_operations", ())
        if operation["resource"]["type"] == "swarm:index:Service"
    }
    return pending, len(checkout.pulumi("stack history --json -s dev").json)


@pytest.mark.long
@pytest.mark.parametrize(
    ("fixture", "kill"), [("fast_lab", _kill_model), ("lab", _kill_pulumi)]
)
def test_a_killed_update_leaves_its_lock_and_pending_operations(request, fixture, kill):
    lab = request.getfixturevalue(fixture)
    ada = lab.start({"web": WEB})
    ada.release("v1")
    job = {"build": "web", "deploy": {"mode": "replicated-job"}}
    slow_web = WEB | {"deploy": {"update_config": {"monitor": "1h"}}}
    ada.compose({"web": slow_web, "job": job | {"entrypoint": ["sleep 3600"]}})
    ada.code("v2")

    kill(ada, lambda: lab.running() == {"web": "v2", "job": "v2"})

    creation = ("creating", "notes_job")
    assert _read_unfinished(ada) == ({creation, ("updating", "notes_web")}, 1)
    assert "the stack is currently locked" in ada.pulumi(_UP).text

    ada.pulumi("cancel -s dev --yes")
    ada.compose({"web": WEB})
    assert ada.pulumi(_UP).code == 0
    assert _read_unfinished(ada) == ({creation}, 2)
