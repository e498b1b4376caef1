"""A terminal wraps sentences, and leaves commands and tables whole."""

import pytest

from azure_swarm.operate import terminal


@pytest.mark.parametrize(
    "lines",
    [
        ["Run", "'./azure-swarm up -s prod'", "to fix the stack's", "hosts."],
        [
            "Run",
            "'./azure-swarm run --command 'a b' -s prod'",
            "or",
            "'./azure-swarm up -s prod'.",
        ],
        ["Run", "\"pulumi config set --path 'a[0]' b\"", "first."],
        ["To use it, run:", "cd deploy && pulumi config set a b"],
        ["  > azure-swarm logs --service web"],
        ["  curl --cacert ca.pem https://acme.com"],
        ["notes_web  59ee21c96ad3  10 minutes"],
    ],
)
def test_lines_break_only_outside_commands_and_tables(lines):
    assert terminal.wrap(" ".join(lines), 20).splitlines() == lines


def test_a_pipe_receives_whole_lines(capsys):
    sentence = "word " * 40 + "end."

    terminal.say(sentence)
    terminal.log(sentence)

    assert capsys.readouterr() == (f"{sentence}\n", f"{sentence}\n")


def test_the_sentence_after_a_command_is_wrapped_although_it_has_quotes():
    text = "Run './azure-swarm logs'. Services run until 'branch down'."

    wrapped = terminal.wrap(text, 26)

    assert wrapped == "Run './azure-swarm logs'.\nServices run until 'branch\ndown'."
