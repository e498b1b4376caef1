"""The command `env`. tests/team/test_env_files.py runs it with the real Pulumi."""

import io
import json
import os
import re
import shlex
import subprocess
import sys

import pytest

from azure_swarm import compose, operate
from azure_swarm.cli import parsing
from azure_swarm.cli.commands import env
from azure_swarm.operate import clouds, env_settings, projects, stacks
from tests import checkout

_PROJECT = "name: notes\nconfig: {applications: {default: [notes=../compose.yaml]}}"
_COMPOSE = """
services:
  web:
    image: web:${TAG:?}
    env_file: [web.env, {path: raw.env, format: raw}]
"""


class Config:
    """The commands of Pulumi that read and write the setting."""

    def __init__(self):
        self.files = {}

    def run(self, *_arguments):
        return 0

    def read(self, *_arguments):
        return {"notes:envFiles": {"objectValue": self.files, "secret": True}}

    def write_text(self, text, *arguments):
        assert arguments[:-1] == ("config", "set", "--secret", "--path")
        (path,) = json.loads(arguments[-1].removeprefix("envFiles"))
        self.files[path] = text


@pytest.fixture
def stack(tmp_path, monkeypatch):
    (tmp_path / "deploy").mkdir()
    files = {
        "deploy/Pulumi.yaml": _PROJECT,
        "deploy/Pulumi.prod.yaml": "config: {}",
        "compose.yaml": _COMPOSE,
        ".env": "TAG=1",
        "web.env": "\ufeff# Web\r\nexport A='two\r\nB=lines'\r\nURL=/${A}/",
        "raw.env": "RAW='1",
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    monkeypatch.chdir(tmp_path / "deploy")
    project = projects.find(tmp_path)
    return stacks.Stack(project, "prod", clouds.Azure(project), pulumi=Config())


@pytest.fixture
def run(stack, monkeypatch):
    def run(action, name="", file="", stdin=b""):
        monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(stdin)))
        assert env.run(stack, action, name, file, as_json=action == "list") == 0

    return run


def load_web(stack):
    file = stack.project.start / "compose.yaml"
    stored = env_settings.read(stack)
    return compose.load([file], "notes", environment={}, stored=stored).services["web"]


def test_import_stores_every_file_and_list_shows_the_names(run, capsys):
    run("import")
    run("list")

    assert json.loads(capsys.readouterr().out) == [
        {"file": ".env", "names": ["TAG"]},
        {"file": "raw.env", "names": ["RAW"]},
        {"file": "web.env", "names": ["A", "URL"]},
    ]


def test_another_file_can_take_the_place_of_a_missing_one(run, stack, tmp_path):
    (tmp_path / ".env").unlink()
    (tmp_path / ".env.prod").write_text("TAG=2")

    run("import", ".env.prod", ".env")

    assert load_web(stack)["image"] == "web:2"


def test_a_second_import_names_the_changes(run, tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("PULUMI_SKIP_CONFIRMATIONS", "true")
    run("import")
    (tmp_path / "web.env").write_text("A=1\nNEW=2")

    run("import", "web.env")

    assert "Added: NEW. Changed: A. Removed: URL." in capsys.readouterr().err


def test_an_import_names_debug_settings_and_the_command_that_changes_them(
    run, stack, tmp_path, capsys
):
    (tmp_path / "web.env").write_text(
        'APP_DEBUG="true" # A\nAPP_ENV=dev-MARKER\nDEBUG=0'
    )

    run("import")
    shown = capsys.readouterr().err
    action, name, _, file = shlex.split(
        re.search("as in '.*env (set .*?) -s", shown)[1]
    )
    run(action, name, file, stdin=b"false")

    assert re.findall(r"(\S+) has debug settings.*?: (.*?)\.", shown) == [
        ("web.env", "APP_DEBUG, APP_ENV")
    ]
    assert "MARKER" not in shown
    assert load_web(stack)["environment"]["APP_DEBUG"] == "false"


@pytest.fixture
def import_again(run, stack, tmp_path, monkeypatch):
    """Return a function that replaces a stored raw.env, with an answer on a terminal."""
    (tmp_path / "raw.env").write_text("WORD=MARKER-prod\nKEY=MARKER")
    run("import")
    monkeypatch.delenv("CI", raising=False)
    monkeypatch.delenv("PULUMI_SKIP_CONFIRMATIONS", raising=False)
    keyboard, terminal = os.openpty()

    def import_again(content, typed):
        (tmp_path / "raw.env").write_text(content)
        os.write(keyboard, typed)
        monkeypatch.setattr("sys.stdin", stdin)
        monkeypatch.setattr("sys.stderr.isatty", lambda: True)
        env.run(stack, "import", "", "", as_json=True)

    with open(terminal) as stdin:
        yield import_again
    os.close(keyboard)


@pytest.mark.parametrize("typed", [b"no\n", b"\n", b"\x04"])
@pytest.mark.parametrize(
    ("content", "change"),
    [("WORD=MARKER\nKEY=MARKER", "Changed: WORD."), ("KEY=MARKER", "Removed: WORD.")],
)
def test_stored_entries_stay_without_a_yes(
    import_again, stack, capsys, content, change, typed
):
    before = dict(stack.pulumi.files)

    with pytest.raises(operate.ToolError, match="Nothing was imported"):
        import_again(content, typed)

    shown = capsys.readouterr().err
    assert f"raw.env: {change}\nOverwrite the values that stack prod stores?" in shown
    assert "MARKER" not in shown
    assert stack.pulumi.files == before


def test_a_yes_overwrites_entries_and_leaves_stdout_to_json(
    import_again, stack, capsys
):
    import_again("WORD=new", b"yes\n")

    assert load_web(stack)["environment"]["WORD"] == "new"
    assert {"file": "raw.env", "names": ["WORD"]} in json.loads(capsys.readouterr().out)


def test_new_entries_and_comments_need_no_answer(import_again, stack):
    import_again("# A\r\nKEY=MARKER\r\nWORD=MARKER-prod\r\nNEW=1", b"no\n")

    assert load_web(stack)["environment"]["NEW"] == "1"


def test_without_a_terminal_a_second_import_keeps_the_stored_values(
    run, stack, tmp_path, monkeypatch
):
    monkeypatch.setenv("CI", "true")
    run("import")
    before = dict(stack.pulumi.files)
    (tmp_path / "web.env").write_text("A=of-the-laptop")

    with pytest.raises(operate.ToolError, match=r"Nothing was imported.* add --yes"):
        run("import")

    assert stack.pulumi.files == before


def test_an_invalid_file_is_refused_before_its_lines_are_named(import_again, capsys):
    with pytest.raises(operate.ToolError, match="must be NAME=value"):
        import_again("KEY=-----BEGIN KEY\nMARKER==\n-----END KEY", b"yes\n")

    assert "MARKER" not in capsys.readouterr().err


def test_one_invalid_file_stops_the_whole_import(run, stack, tmp_path):
    run("import")
    before = dict(stack.pulumi.files)
    (tmp_path / ".env").write_text("TAG=2")
    (tmp_path / "web.env").write_text("A='open")

    with pytest.raises(operate.ToolError, match=r"web\.env:1: a quote must be closed"):
        run("import")

    assert stack.pulumi.files == before


@pytest.mark.parametrize(
    "value",
    ["", "007", "a$b ${C}", " a # b ", "'a\"", "a\nB=c\n", "$\\", ' \\"\\n', "größe"],
)
def test_a_set_value_arrives_exactly_also_in_later_entries(run, stack, value):
    run("import")

    run("set", "A", stdin=f"{value}\r\n".encode())

    expected = {"A": value, "URL": f"/{value}/", "RAW": "'1"}
    assert load_web(stack)["environment"] == expected


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_value_may_come_from_a_file_of_windows(run, stack, encoding):
    run("import")

    run("set", "A", stdin="größe\r\n".encode(encoding))

    assert load_web(stack)["environment"]["A"] == "größe"


def test_a_literal_file_gets_no_quotes(run, stack):
    run("import")

    run("set", "NEW", "raw.env", stdin=b"a$b # c")

    assert load_web(stack)["environment"]["NEW"] == "a$b # c"


def test_remove_deletes_all_lines_of_an_entry(run, stack):
    run("import")

    run("remove", "A")

    assert load_web(stack)["environment"] == {"URL": "//", "RAW": "'1"}


def test_set_does_not_hide_a_file_that_was_never_imported(run):
    with pytest.raises(operate.ToolError, match=r"env import web\.env -s prod --cloud"):
        run("set", "A", "web.env", stdin=b"1")


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["get"], "import, list, set or remove"),
        (["set", "A=MARKER"], "needs only the name"),
        (["set", "NEW"], "with --file: .env, raw.env, web.env"),
        (["set", "A"], "got nothing"),
        (["set", "A", "", b"MARKER\xff"], "got binary data"),
        (["set", "A", "", b"\0MARKER\n"], "got binary data"),
        (["set", "A", "", b"MARKER" * 10_000], "at most 45000 bytes"),
        (["set", "RAW", "", b"MARKER\nb"], "reads this file literally"),
        (["remove", "B", "web.env"], "has no entry B"),
        (["import", "compose.yaml"], "must be an env file of the compose files"),
        (["import", "absent.env", ".env"], "absent.env"),
    ],
)
def test_bad_input_changes_nothing_and_shows_no_value(run, stack, arguments, message):
    run("import")
    before = dict(stack.pulumi.files)

    with pytest.raises(operate.ToolError, match=message) as refused:
        run(*arguments)

    assert stack.pulumi.files == before
    assert "MARKER" not in str(refused.value)


@pytest.mark.parametrize("value", [["MARKER"], ["--", "MARKER"], ["--value=MARKER"]])
def test_a_value_among_the_arguments_is_refused_and_not_repeated(value, capsys):
    with pytest.raises(SystemExit, match="2"):
        parsing.parse("azure-swarm", "env", ["set", "A", *value])

    error = capsys.readouterr().err
    assert "standard input" in error
    assert "MARKER" not in error


def test_the_answer_comes_from_the_terminal_if_stdin_is_the_file():
    program = (
        "from azure_swarm.cli.commands import env;"
        "env._connect_terminal('/dev/fd/0'); print(input())"
    )
    keyboard, terminal = os.openpty()
    os.write(keyboard, b"no\n")

    shown = subprocess.check_output(
        [
            "setsid",
            "--ctty",
            "--wait",
            "sh",
            "-c",
            'echo yes | "$0" -c "$1"',
            sys.executable,
            program,
        ],
        stdin=terminal,
        stderr=terminal,
        env=os.environ | {"CI": "", "PYTHONPATH": str(checkout.ROOT)},
        timeout=60,
    )
    os.close(keyboard)
    os.close(terminal)

    assert shown == b"no\n"
