"""How lines of Pulumi's output become rows and errors."""

import json
import time

import pytest

from azure_swarm.components.registry import build_logs
from azure_swarm.operate.display import screen, tokens, transcript
from azure_swarm.operate.stack import events

IMAGE = f"urn:pulumi:dev::notes::{tokens.IMAGE}"


def say(severity, message, **fields):
    event = {"severity": severity, "message": message, **fields}
    return json.dumps({"diagnosticEvent": event})


def play(*lines, output=screen.PlainScreen):
    listener = transcript.Transcript(output(), {}, {})
    listener(list(filter(None, (events.parse(line.encode()) for line in lines))))
    return listener


def test_a_slow_build_reports_its_output_in_a_pipe(capsys, monkeypatch):
    build = {"op": "create", "urn": f"{IMAGE}${tokens.BUILD}::web-build"}
    started = {"resourcePreEvent": {"metadata": build | {"new": {"custom": True}}}}
    monkeypatch.setattr(time, "monotonic", lambda: 0)
    line = say("info", "#5 Unpacking", urn=f"{IMAGE}::web", ephemeral=True)
    listener = play(json.dumps(started), line)

    monkeypatch.setattr(time, "monotonic", lambda: 30)
    listener([])

    assert capsys.readouterr().out.splitlines() == [
        "Build     web: started",
        "Build     web: #5 Unpacking (30 s)",
    ]


def test_debug_messages_are_never_shown_even_if_they_are_cut_off(capsys):
    line = say("debug", "password hunter2")

    assert play(line, line[:-3]).errors == []
    assert capsys.readouterr().out == ""


@pytest.mark.parametrize("output", [screen.PlainScreen, screen.LiveScreen])
def test_a_message_is_neither_markup_nor_a_terminal_command(output, capsys):
    play(say("warning", "[red]a[/b] :smile: \x1b[2Jb\x07"), output=output)

    assert capsys.readouterr().out == "Warning   [red]a[/b] :smile: b\n"


def test_a_terminal_wraps_sentences_but_not_commands(capsys, monkeypatch):
    monkeypatch.setenv("COLUMNS", "30")
    message = (
        "This sentence needs two rows.\nRun 'azure-swarm up -s prod --cloud azure'."
    )

    play(say("info", message), output=screen.LiveScreen)

    assert capsys.readouterr().out.splitlines() == [
        "Note      This sentence needs",
        "          two rows.",
        "          Run",
        "          'azure-swarm up -s prod --cloud azure'.",
    ]


def test_an_error_before_the_engine_starts_keeps_all_its_lines():
    listener = play("error: the stack is currently locked", "  by ada at 10:00")

    assert listener.errors == ["the stack is currently locked", "by ada at 10:00"]


@pytest.mark.parametrize(
    ("log", "line"),
    [
        ("#1 a\n#1 b\n\n", "#1 b"),
        ("#1 a\n#1 half a secr", "#1 a"),
        ("a" * 5000 + "\n", ""),
    ],
    ids=["blank", "unfinished", "long"],
)
def test_only_complete_lines_of_a_build_log_are_shown(log, line, tmp_path):
    (tmp_path / "log").write_text(log)

    assert build_logs.read_last_line(tmp_path / "log") == line
