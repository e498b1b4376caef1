"""No command takes a state on Azure for the sandbox's, where nothing asks."""

import os

import pytest

from azure_swarm.cli import commands, declarations, schema
from tests import command_line

ALL = [
    name
    for name, command in declarations.COMMANDS.items()
    if command.scope is schema.Scope.STACK
]
TEAM = "azblob://team"


@pytest.fixture
def runs(tmp_path, monkeypatch):
    """The clouds and the variables of the commands that have run.

    The user is logged in to the team's states.
    """
    seen = []

    def run(stack, **_options):
        seen.append((stack.cloud.name, dict(os.environ)))
        return 0

    monkeypatch.setenv("SANDBOX_HOME", str(tmp_path / "sandbox"))
    monkeypatch.setenv("PULUMI_BACKEND_URL", TEAM)
    monkeypatch.delenv("PULUMI_SKIP_CONFIRMATIONS", raising=False)
    for name in ALL:
        monkeypatch.setattr(commands.load(name), "run", run)
    return seen


@pytest.mark.parametrize("name", ALL)
def test_a_command_enters_the_sandbox_unless_azure_is_named(name, runs, tmp_path):
    assert command_line.main([name, "-s", "test"]) == 0

    ((cloud, variables),) = runs
    assert cloud == "sandbox"
    assert variables["PULUMI_BACKEND_URL"].startswith(f"file://{tmp_path}/sandbox/")


@pytest.mark.parametrize(("words", "skips"), [([], None), (["--yes"], "true")])
def test_on_azure_only_yes_answers_the_questions(words, skips, runs, capsys):
    assert command_line.main(["down", "-s", "test", "--cloud", "azure", *words]) == 0

    ((cloud, variables),) = runs
    assert (cloud, variables["PULUMI_BACKEND_URL"]) == ("azure", TEAM)
    assert variables.get("PULUMI_SKIP_CONFIRMATIONS") == skips
    assert capsys.readouterr().err == "azure: test\n"


def test_the_sandbox_does_not_count_as_azure(runs, tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("PULUMI_BACKEND_URL", f"file://{tmp_path}/sandbox/state")

    assert command_line.main(["sleep", "-s", "test", "--cloud", "azure"]) == 1

    assert capsys.readouterr().err == (
        "azure-swarm: Pulumi is using the sandbox's state backend. "
        "To work on Azure, leave the sandbox's shell.\n"
    )
    assert runs == []


def test_a_program_of_its_own_names_its_cloud_until_the_sandbox_has_the_stack(
    runs, tmp_path, capsys
):
    """Its hosts may be real ones, which the sandbox would change without a question."""
    (tmp_path / "Pulumi.yaml").write_text("name: hosts\nruntime: python\n")

    assert command_line.main(["down"], tmp_path) == 1
    assert "say where stack dev runs. Use --cloud sandbox" in capsys.readouterr().err
    assert runs == []

    state = tmp_path / "sandbox/state/.pulumi/stacks/hosts/dev.json"
    state.parent.mkdir(parents=True)
    state.touch()
    assert command_line.main(["down"], tmp_path) == 0
