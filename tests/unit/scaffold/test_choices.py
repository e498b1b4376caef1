"""The name, the region, and yes-or-no questions."""

import os

import pytest

from azure_swarm import hints, operate
from azure_swarm.scaffold import choices


@pytest.fixture(autouse=True)
def installed(monkeypatch):
    monkeypatch.setenv(hints.VARIABLE, '{"program": "azure-swarm"}')


@pytest.mark.parametrize(
    ("line", "folder", "name"),
    [
        ("name: blog", "other", "blog"),
        ("name: ${NAME}", "other", "other"),
        ("", "My_Café.v2 (copy)", "my-cafe-v2-copy"),
        ("", "2048", "app-2048"),
        ("", "日本", "app"),
        ("", "docker", "app-docker"),
        ("", "a" * 30 + "-b", "a" * 30),
    ],
)
def test_the_name_is_made_valid(tmp_path, line, folder, name):
    file = tmp_path / "compose.yaml"
    file.write_text(f"{line}\nservices: {{}}")

    assert choices.choose_name("", [file], tmp_path / folder) == name


@pytest.mark.parametrize(
    ("given", "example"), [("My App", "my-app"), ("swarm", "app-swarm")]
)
def test_a_given_name_is_never_changed(tmp_path, given, example):
    with pytest.raises(
        operate.ToolError, match=f"--name must be .* '{example}'; got '{given}'"
    ):
        choices.choose_name(given, [], tmp_path)


@pytest.mark.parametrize(
    "given", ["eastus2", "East US 2", " east-us-2", "(US) East US 2"]
)
def test_a_region_is_read_as_people_type_it(given):
    assert choices.choose_region(given) == "eastus2"


def test_a_misspelt_region_is_refused():
    with pytest.raises(
        operate.ToolError, match="such as northeurope; got 'nortEurope'"
    ):
        choices.choose_region("nortEurope")


def test_without_a_terminal_the_option_is_named(monkeypatch):
    with open(os.devnull) as nothing:
        monkeypatch.setattr("sys.stdin", nothing)

        with pytest.raises(operate.ToolError, match=r"--location must be .*; got none"):
            choices.choose_region("")


def test_a_terminal_is_asked(monkeypatch, capsys):
    keyboard, terminal = os.openpty()
    with open(keyboard, "wb", buffering=0) as typed, open(terminal) as stdin:
        monkeypatch.setattr("sys.stdin", stdin)
        typed.write(b"UK South\n")

        assert choices.choose_region("") == "uksouth"
    assert capsys.readouterr().out == ""


@pytest.mark.parametrize(
    ("typed", "safe", "answer"),
    [(b"\n", True, True), (b"No\n", True, False), (b"maybe\ny\n", False, True)],
)
def test_a_question_is_asked_until_the_answer_is_clear(
    monkeypatch, typed, safe, answer
):
    keyboard, terminal = os.openpty()
    with open(keyboard, "wb", buffering=0) as keys, open(terminal) as stdin:
        monkeypatch.setattr("sys.stdin", stdin)
        keys.write(typed)

        assert choices.confirm(choices.ask_on_terminal, "Disable it?", safe) is answer
