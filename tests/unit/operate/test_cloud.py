"""No command takes a state on Azure for the sandbox's, where nothing asks."""

import pytest

from azure_swarm.cli import commands
from azure_swarm.cli import main as command_line

# A new command counts as one that changes the stack, until it is listed here.
LOOKING = {
    *("audit", "backups", "doctor", "fit", "logs", "names", "page", "status", "url"),
    *("context", "context-rm", "exec", "forward", "ssh", "ssh-config"),
}
CHANGING = sorted(set(commands.list_names()) - LOOKING)
OUTSIDE = "azure-swarm: Pulumi's backend is not the sandbox's: use CLOUD=azure to work on Azure.\n"


@pytest.fixture
def clouds(monkeypatch):
    """The clouds on which commands have run."""
    seen = []

    def run(stack, **_options):
        seen.append(stack.cloud.name)
        return 0

    for name in commands.list_names():
        monkeypatch.setattr(commands.load(name), "run", run)
    return seen


@pytest.mark.parametrize("name", CHANGING)
def test_a_change_outside_the_sandbox_must_name_azure(name, clouds, capsys):
    assert command_line.main([name, "--stack", "test"]) == 1
    assert capsys.readouterr().err == OUTSIDE
    assert clouds == []


@pytest.mark.parametrize("name", sorted(LOOKING))
def test_other_commands_say_that_they_are_on_azure(name, clouds, capsys):
    assert command_line.main([name, "--stack", "test"]) == 0
    assert capsys.readouterr().err == "azure: test\n"
    assert clouds == ["azure"]


@pytest.mark.parametrize("name", ["down", "status"])
@pytest.mark.parametrize(
    "backend",
    ["", "azblob://team", "file://~", "file://{home}", "file://{home}/state-of-prod"],
)
def test_no_other_backend_counts_as_the_sandbox(
    name, backend, sandbox_shell, clouds, monkeypatch, capsys
):
    monkeypatch.setenv("PULUMI_BACKEND_URL", backend.format(home=sandbox_shell))

    assert command_line.main([name, "--stack", "test", "--cloud", "sandbox"]) == 1
    assert capsys.readouterr().err == OUTSIDE
    assert clouds == []


@pytest.mark.usefixtures("sandbox_shell")
def test_the_sandbox_needs_no_option(clouds):
    assert command_line.main(["down", "--stack", "test"]) == 0
    assert clouds == ["sandbox"]


@pytest.mark.usefixtures("sandbox_shell")
def test_the_sandbox_does_not_count_as_azure(clouds, capsys):
    assert command_line.main(["sleep", "--stack", "test", "--cloud", "azure"]) == 1
    assert capsys.readouterr().err == (
        "azure-swarm: Pulumi's backend is the sandbox's: "
        "leave the sandbox's shell to work on Azure.\n"
    )
    assert clouds == []
