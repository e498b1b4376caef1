"""The model of Pulumi and the real engine reach the same swarm and the same state."""

import pytest

from tests.team.fast_lab import FastLab
from tests.team.lab import Lab
from tests.team.model import engine, values
from tests.team.simulation import application, scenarios
from tests.team.simulation.team import Event, Team

_MARKS = ("delete", "initErrors", "pendingReplacement", "protect")
_FAILED_RELEASE = scenarios.Scenario(
    application.Application(env_files=()),
    [
        Event("pulumi_up"),
        Event("edit", subject="web", value="broken"),
        Event("up", "ci"),
    ],
)
_EVERY_COMMAND = scenarios.Scenario(
    application.Application(),
    [
        Event("up"),
        Event("edit", subject="config", value="v1"),
        Event("pulumi_up", "bob"),
        Event("edit", subject="web", value="typo"),
        Event("up", "ci"),
        Event("rollback", "bob"),
        Event("revert", subject="web"),
        Event("refresh", "ci"),
        Event("up", "ci"),
        Event("import_env", "bob", "prod"),
        Event("promote", "ci", "prod"),
    ],
)
_RANDOM = scenarios.generate(1)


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


def _play(lab, scenario):
    """Return the story, and the services and the state after each command."""
    steps = []
    with lab:
        team = Team(lab, scenario.app)
        for event in scenario.events:
            if team.play(event) and event.kind in (*scenarios.COMMANDS, "refresh"):
                versions = application.observe(lab, event.stack).versions
                steps.append(versions | _read_state(team.laptops["ada"], event.stack))
    return team.story, steps


@pytest.mark.parametrize(
    "scenario",
    [
        pytest.param(_FAILED_RELEASE, id="failed-release"),
        pytest.param(_EVERY_COMMAND, id="every-command", marks=pytest.mark.long),
        pytest.param(
            scenarios.Scenario(_RANDOM.app, _RANDOM.events[:16]),
            id="random",
            marks=pytest.mark.long,
        ),
    ],
)
def test_the_model_behaves_as_the_real_engine_does(tmp_path, scenario):
    story, steps = _play(FastLab(tmp_path / "model"), scenario)
    real_story, real_steps = _play(Lab(tmp_path / "real"), scenario)

    assert story == real_story
    assert steps == real_steps
