"""No command takes a state on Azure for the sandbox's, where nothing asks."""

import os

import pytest

from azure_swarm.cli import commands
from tests import command_line
from tools import operate as older

ALL = [
    name
    for name in commands.list_names()
    if commands.describe(name)[1].scope is commands.Scope.STACK
]
# A new command counts as one that changes the stack, until it is listed here.
LOOKING = {
    *("audit", "backups", "doctor", "fit", "logs", "names", "page", "status", "url"),
    *("cp", "drift", "releases", "run"),
    *("context", "context-rm", "exec", "forward", "ssh", "ssh-config"),
    # Pulumi itself asks on both clouds.
    *("pulumi", "setup"),
}
CHANGING = sorted(set(ALL) - LOOKING)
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


def run_older(*words):
    return command_line.main(words, caller=older.CALLER)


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


@pytest.mark.parametrize("name", CHANGING)
def test_the_older_name_changes_nothing_outside_the_sandbox(name, runs, capsys):
    assert run_older(name, "--stack", "test") == 1

    assert "To work on Azure, use --cloud azure" in capsys.readouterr().err
    assert runs == []


@pytest.mark.parametrize(
    "backend", ["", TEAM, "file://~", "file://{home}", "file://{home}/state-of-prod"]
)
def test_the_older_name_looks_at_azure_for_any_other_backend(
    backend, runs, tmp_path, monkeypatch, capsys
):
    monkeypatch.setenv("PULUMI_BACKEND_URL", backend.format(home=tmp_path / "sandbox"))

    assert run_older("status", "--stack", "test") == 0

    assert capsys.readouterr().err.endswith("so this command reads from Azure.\n")
    assert runs[0][0] == "azure"


def test_the_older_name_needs_no_option_in_the_sandbox(runs, tmp_path, monkeypatch):
    monkeypatch.setenv("PULUMI_BACKEND_URL", f"file://{tmp_path}/sandbox/state")

    assert run_older("down", "--stack", "test") == 0

    assert runs[0][0] == "sandbox"
