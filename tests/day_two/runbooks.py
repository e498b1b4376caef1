"""Runs the commands of the manual on the shop: as printed, with values for the placeholders."""

import json
import re

from tests import manual
from tests.e2e import environment

# A checkout does not have the command on PATH.
_AZURE_SWARM = 'azure-swarm() { ./azure-swarm "$1" -s "$STACK" "${@:2}"; }\n'
# The manual's example is another application.
_NAMES = {"notes_db": "shop_store", "notes_data": "shop_data"}


def is_printed(command: str) -> bool:
    """True if a page has this command."""
    return any(command in manual.read_page(page) for page in manual.PAGES)


def run(env: environment.Environment, command: str, **values: str) -> str:
    """Run a command that a page prints, and return its output."""
    assert is_printed(command), f"no page prints {command!r}"
    return env.shell(_AZURE_SWARM + _fill(command, values))


def follow(env: environment.Environment, section: str) -> None:
    """Run the commands of a section."""
    for command in manual.list_commands(section):
        run(env, command, **{name: _NAMES[name] for name in _NAMES if name in command})


def follow_doctor(env: environment.Environment, problem: str, **values: str) -> None:
    """Run the command that `doctor` prints for a problem."""
    output = env.run("doctor", "--json", check=False)
    findings = json.JSONDecoder().raw_decode(output[output.index("{") :])[0]["findings"]
    commands = [
        finding["command"] for finding in findings if problem in finding["what"]
    ]
    assert len(commands) == 1, output
    env.shell(_fill(commands[0], values))


def _fill(command: str, values: dict[str, str]) -> str:
    for placeholder, value in values.items():
        parts = re.split(rf"\b{placeholder}\b", command)
        assert len(parts) > 1, f"{command!r} has no placeholder {placeholder}"
        command = value.join(parts)
    return command
