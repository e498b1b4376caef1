"""The format of the release record keeps this version away from the stack of a later one."""

import pytest

from azure_swarm.cli import declarations
from azure_swarm.releases import storage
from tests.team import notes
from tests.team.lab import WEB

ADVICE = "Install azure-swarm 0.9.0 or later"
# A command that is missing here needs no argument.
LINES = {
    "branch": "branch down pr-1 --yes",
    "cp": "cp compose.yaml data:/",
    "env": "env import compose.yaml --file .env",
    "promote": "promote --from test --yes",
    "restart": "restart web --yes",
    "restore": "restore data --yes",
    "run": "run web -- true",
}


def list_changing_lines():
    return [
        LINES.get(name, f"{name} --yes")
        for name, command in declarations.COMMANDS.items()
        if command.announces_stack or command.changes_data
    ]


@pytest.fixture
def ada(fast_lab, monkeypatch):
    """A checkout at v3, whose stack a later version has deployed at v2."""
    web = WEB | {"volumes": ["data:/data"]}
    ada = fast_lab.start({"web": web}, stacks=("dev", "test"), volumes={"data": None})
    ada.release("v1", "test")
    ada.release("v1")
    with monkeypatch.context() as later:
        later.setattr(storage, "FORMAT", storage.FORMAT + 1)
        later.setattr("azure_swarm.__version__", "0.9.0")
        ada.release("v2")
    ada.code("v3")
    ada.commit()
    return ada


def test_every_command_that_changes_a_stack_names_the_version_to_install(ada):
    state = ada.pulumi("stack export -s dev").text
    tasks = ada.lab.tasks("notes_web")

    results = {line: ada.run(line) for line in list_changing_lines()}
    results["pulumi up"] = ada.pulumi(notes.PLAIN_UP)

    unrefused = {
        line: result.text
        for line, result in results.items()
        if result.code == 0 or ADVICE not in " ".join(result.text.split())
    }
    assert unrefused == {}
    assert ada.pulumi("stack export -s dev").text == state
    assert ada.lab.tasks("notes_web") == tasks
    assert ada.git("status", "--porcelain") == ""


def test_the_stack_can_still_be_inspected_except_for_its_releases(ada):
    assert "notes_web" in ada.run("status").stdout
    assert ADVICE in ada.run("releases").text
