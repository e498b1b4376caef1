"""What the command line refuses, prints first, and answers with."""

import inspect
import json
import os
import subprocess
import sys

import pytest

from azure_swarm import operate
from azure_swarm.cli import commands
from azure_swarm.cli import main as command_line
from azure_swarm.operate import settings_files
from azure_swarm.operate.stack import pulumi_cli
from azure_swarm.providers.swarm.transport import absence
from tests.doubles.fake_pulumi import FakePulumi
from tests.unit.operate.commands.test_commands import make_pulumi
from tests.unit.operate.hosts import test_power

pytestmark = pytest.mark.usefixtures("sandbox_shell")


def test_up_in_the_sandbox_needs_the_network_of_its_operator(monkeypatch, capsys):
    monkeypatch.setattr(
        settings_files, "read", lambda *_: {"operatorNetworks": ["20.1.2.3/32"]}
    )

    assert command_line.main(["up", "--stack", "dev", "--cloud", "sandbox"]) == 1
    assert (
        "azure-swarm:operatorNetworks must contain 203.0.113.10"
        in capsys.readouterr().err
    )


def test_broken_settings_do_not_prevent_down_and_url(monkeypatch):
    def refuse(*_):
        raise operate.ToolError("Broken.")

    monkeypatch.setattr(settings_files, "read", refuse)
    monkeypatch.setattr(pulumi_cli, "Cli", lambda *_: make_pulumi())

    assert [
        command_line.main([command, "--stack", "dev"])
        for command in ("preview", "down", "url")
    ] == [1, 0, 0]


def test_an_error_is_json_if_json_was_requested(monkeypatch, capsys):
    monkeypatch.setattr(pulumi_cli, "Cli", lambda *_: make_pulumi(outputs={}))

    assert command_line.main(["status", "--stack", "dev", "--json"]) == 1
    printed = capsys.readouterr()
    assert f"azure-swarm: {json.loads(printed.out)['error']}\n" == printed.err


@pytest.mark.parametrize(("command", "log"), [("preview", "azure: dev\n"), ("url", "")])
def test_commands_that_change_a_stack_name_it_first(command, log, monkeypatch, capsys):
    monkeypatch.setenv("PULUMI_BACKEND_URL", "azblob://team")
    outputs = {"nodes": [], "ingress": {"shop_edge:80": "http://a"}}
    monkeypatch.setattr(pulumi_cli, "Cli", lambda *_: make_pulumi(outputs=outputs))

    assert command_line.main([command, "--stack", "dev", "--cloud", "azure"]) == 0
    assert capsys.readouterr().err == log


@pytest.mark.parametrize("name", commands.list_names())
def test_a_command_takes_the_options_that_it_declares(name, monkeypatch):
    module = commands.load(name)
    signature = inspect.signature(module.run)

    def run(*arguments, **options):
        signature.bind(*arguments, **options)
        return 0

    monkeypatch.setattr(module, "run", run)

    assert command_line.main([name, "--stack", "dev"]) == 0


def test_a_command_refuses_the_options_of_others(capsys):
    with pytest.raises(SystemExit, match="2"):
        command_line.main(["up", "--stack", "dev", "--host", "worker-0"])

    assert "unrecognized arguments: --host worker-0" in capsys.readouterr().err


def test_the_value_of_a_variable_may_begin_with_a_dash(monkeypatch, capsys):
    monkeypatch.setenv("SINCE", "-5m")

    assert command_line.main(["logs", "--stack", "dev", "--make-variables"]) == 1
    assert capsys.readouterr().err.endswith("; got '-5m'.\n")


@pytest.mark.parametrize(
    ("stopped", "sentence"),
    [
        ("manager-0", "manager-0 is stopped: 'make wake' starts it."),
        ("worker-0", "No manager answers."),
    ],
)
def test_a_swarm_that_sleeps_is_no_lost_one(stopped, sentence, monkeypatch, capsys):
    def run(*_arguments, **_options):
        raise absence.NoManager("No manager answers.")

    monkeypatch.setattr(commands.load("logs"), "run", run)
    monkeypatch.setattr(pulumi_cli, "Cli", lambda *_: test_power.make_stack())
    test_power.replace_switch(monkeypatch).stopped = {stopped}

    assert command_line.main(["logs", "--stack", "dev"]) == 1
    assert capsys.readouterr().err == f"azure-swarm: {sentence}\n"


def test_a_command_ends_at_ctrl_c_without_a_traceback(monkeypatch):
    class Interrupted(FakePulumi):
        def read(self, *arguments):
            raise KeyboardInterrupt

    monkeypatch.setattr(pulumi_cli, "Cli", lambda *_: Interrupted())

    assert command_line.main(["status", "--stack", "dev"]) == 130


@pytest.mark.parametrize(
    ("error", "sentence"),
    [
        (
            FileNotFoundError(2, "No such file or directory", "/x"),
            "/x: No such file or directory.",
        ),
        (
            EOFError("EOF when reading a line"),
            "This needs an answer: run it in a terminal.",
        ),
    ],
)
def test_an_error_of_the_system_is_a_sentence(error, sentence, monkeypatch, capsys):
    class Broken(FakePulumi):
        def read(self, *arguments):
            raise error

    monkeypatch.setattr(pulumi_cli, "Cli", lambda *_: Broken())

    assert command_line.main(["status", "--stack", "dev"]) == 1
    assert capsys.readouterr().err == f"azure-swarm: {sentence}\n"


def test_a_missing_pulumi_is_named(monkeypatch, capsys):
    monkeypatch.setenv("PATH", "/nowhere")

    assert command_line.main(["status", "--stack", "dev"]) == 1
    assert capsys.readouterr().err.startswith(
        "azure-swarm: The program pulumi is missing: "
    )


def test_a_reader_that_has_seen_enough_is_no_error(tmp_path, monkeypatch):
    pulumi = make_pulumi(outputs={"ingress": {"a": "http://a"}})
    export = json.dumps(pulumi.read("stack", "export"))
    (tmp_path / "pulumi").write_text(f"#!/bin/sh\necho '{export}'\n")
    (tmp_path / "pulumi").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)
    reader, writer = os.pipe()
    os.close(reader)

    command = [sys.executable, "-m", "tools.operate", "url", "--stack", "dev"]
    done = subprocess.run(
        command, cwd=settings_files.ROOT, stdout=writer, stderr=subprocess.PIPE
    )

    assert (done.returncode, done.stderr) == (0, b"")
