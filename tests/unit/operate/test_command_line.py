"""What the command line refuses, prints first, and answers with."""

import inspect
import json
import os
import re
import shlex
import subprocess
import sys

import pytest

from azure_swarm import operate
from azure_swarm.cli import commands, declarations, global_options
from azure_swarm.operate import settings_files
from azure_swarm.operate.stack import pulumi_cli
from azure_swarm.providers.swarm.transport import manager_errors
from tests import checkout, command_line, variations
from tests.doubles.fake_pulumi import FakePulumi
from tests.unit.operate.commands.test_commands import make_pulumi
from tests.unit.operate.hosts import test_power


@pytest.fixture(autouse=True)
def own_sandbox(tmp_path, monkeypatch):
    monkeypatch.setenv("SANDBOX_HOME", str(tmp_path))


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


@pytest.fixture
def calls(monkeypatch):
    """The options with which commands have run. They must fit the real functions."""
    seen = []

    def replace(module):
        signature = inspect.signature(module.run)

        def run(*arguments, **options):
            seen.append(signature.bind(*arguments, **options).arguments)
            return 0

        monkeypatch.setattr(module, "run", run)

    for name in commands.list_names():
        replace(commands.load(name))
    return seen


@pytest.mark.parametrize("name", variations.sample(commands.list_names(), every=3))
def test_the_examples_of_a_command_are_command_lines(name, calls):
    examples = [line.partition(">")[0] for line in declarations.COMMANDS[name].examples]

    codes = [command_line.main(shlex.split(example)) for example in examples]

    assert examples
    assert codes == [0] * len(examples) == [0] * len(calls)


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("logs web", {"names": ["web"]}),
        ("logs --service web", {"names": ["web"]}),
        ("logs -fn 5 web db", {"names": ["web", "db"], "follow": True, "tail": "5"}),
        ("logs --ta 5 -t", {"names": None, "tail": "5", "timestamps": True}),
        ("status -w", {"watch": True}),
        ("up blog -y -v", {"application": "blog", "verbose": True}),
        ("restore a -s test b", {"names": ["a", "b"]}),
        ("restore --volume 'a b' c", {"names": ["a", "b", "c"]}),
        ("url -j", {"as_json": True}),
        ("-y ci setup", {"action": "setup", "yes": True}),
        ("-s prod cost workers=5", {"stack": "prod", "words": ["workers=5"]}),
        ("-s test run web -- ls -s", {"service": "web", "words": ["--", "ls", "-s"]}),
        ("-s test pulumi up -y", {"words": ["up", "-y"]}),
        ("ssh worker-0 -- ls --a", {"cmd": "ls --a"}),
        ("forward db -s test 5432", {"service": "db", "port": "5432"}),
        ("exec web -s test -- ls -s 'a b'", {"service": "web", "cmd": "ls -s 'a b'"}),
        ("ssh worker-0 -- 'ls | wc'", {"host": "worker-0", "cmd": "ls | wc"}),
        ("pulumi up -s test --yes --help", {"words": ["up", "--yes", "--help"]}),
        ("pulumi config set k -- -s", {"words": ["config", "set", "k", "--", "-s"]}),
        ("sandbox ls -s -h /", {"words": ["ls", "-s", "-h", "/"]}),
        ("cost workers=5 -s prod", {"stack": "prod", "words": ["workers=5"]}),
    ],
)
def test_words_become_options(line, expected, calls):
    assert command_line.main(shlex.split(line)) == 0

    assert expected.items() <= calls[0].items()


@pytest.mark.parametrize(
    "line",
    [
        "-s prod --cloud azure --cluster east status",
        "--stack=prod --cluster east status --cloud azure",
        "-s test --cloud=azure status -s prod --cluster east",
    ],
)
def test_global_options_may_precede_the_command(line, calls):
    assert command_line.main(line.split()) == 0

    stack = calls[0]["stack"]
    assert (stack.name, stack.cloud.name, stack.cluster) == ("prod", "azure", "east")


@pytest.mark.parametrize(
    ("line", "is_confirmed"),
    [("backup", False), ("backup -y", True), ("-y backup", True)],
)
def test_only_yes_skips_the_prompt(line, is_confirmed, monkeypatch):
    def run(stack, **_options):
        return 0 if stack.cloud.confirm("Continue?") else 1

    monkeypatch.delenv("PULUMI_SKIP_CONFIRMATIONS", raising=False)
    monkeypatch.setattr("builtins.input", lambda _prompt: "no")
    monkeypatch.setattr(commands.load("backup"), "run", run)

    code = command_line.main([*line.split(), "--cloud", "azure"])

    assert code == (0 if is_confirmed else 1)


def test_the_help_hides_the_flag_of_a_positional_option(capsys):
    with pytest.raises(SystemExit, match="0"):
        command_line.main(["branch", "--help"])

    text = capsys.readouterr().out
    assert "[ACTION]" in text
    assert "--action" not in text


@pytest.mark.parametrize(
    ("line", "code", "sentence"),
    [
        ("staus", 2, "Unknown command 'staus'. Did you mean status?"),
        ("-s prod xyz", 2, "Unknown command 'xyz'. Run 'azure-swarm --help --all' to list the commands."),
        ("--json status", 2, "Expected a command; got '--json'. Only -s STACK, --cloud CLOUD, --cluster CLUSTER, --admit IP and -y may come before the command."),
        ("-s status", 2, "A command must follow '-s status'."),
        ("-s prod sandbox ls", 2, "--stack cannot be used before the command 'sandbox'."),
        ("up --cloud aws", 1, "--cloud must be sandbox or azure; got 'aws'."),
        ("up -s ..", 1, "-s must be a name, such as prod; got '..'."),
        ("up -s acme/prod", 1, "-s must be a name, such as prod; choose its organization with 'pulumi org set-default'; got 'acme/prod'."),
    ],
)  # fmt: skip
def test_a_mistake_gets_one_sentence(line, code, sentence, calls, capsys):
    assert command_line.main(line.split()) == code

    assert capsys.readouterr() == ("", f"azure-swarm: {sentence}\n")
    assert calls == []


@pytest.mark.parametrize("start", ["", "src/app", "deploy"])
def test_the_project_is_found_from_anywhere_in_a_repository(start, calls, tmp_path):
    (tmp_path / "src/app").mkdir(parents=True)
    (tmp_path / "deploy").mkdir()
    (tmp_path / "deploy/Pulumi.yaml").write_text("name: notes")

    assert command_line.main(["cost"], tmp_path / start) == 0

    assert calls[0]["project"].folder == tmp_path / "deploy"


def test_without_a_project_the_way_on_is_init(tmp_path, capsys):
    assert command_line.main(["up"], tmp_path) == 1

    assert capsys.readouterr().err.endswith(
        "Run 'azure-swarm init' beside your compose file.\n"
    )


@pytest.mark.parametrize(
    ("program", "hint"),
    [
        ("azure-swarm", "'azure-swarm up -s prod'"),
        ("python -m azure_swarm", "'python -m azure_swarm up -s prod'"),
        ("./azure-swarm", "'./azure-swarm up -s prod'"),
    ],
)
def test_a_hint_is_spelt_as_the_command_was(program, hint, monkeypatch, capsys):
    monkeypatch.setattr(pulumi_cli, "Cli", lambda *_: FakePulumi())

    command_line.main(["status", "-s", "prod"], program=program)

    assert hint in capsys.readouterr().err


@pytest.mark.parametrize("words", [[], ["--help"], ["up", "--help"], ["help", "logs"]])
def test_the_help_loads_no_command_and_has_no_colour_in_a_pipe(words):
    command = [sys.executable, "-X", "importtime", "-m", "azure_swarm", *words]

    done = subprocess.run(command, cwd=checkout.ROOT, capture_output=True, text=True)

    assert done.stdout.startswith("usage: python -m azure_swarm ")
    assert "\033" not in done.stdout
    assert re.findall(r"\| +(asyncio|pulumi|cryptography)$", done.stderr, re.M) == []


@pytest.mark.parametrize(("variable", "has_colour"), [("", True), ("1", False)])
def test_the_help_has_colour_on_a_terminal(variable, has_colour, monkeypatch, capsys):
    monkeypatch.setenv("NO_COLOR", variable)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)

    command_line.main(["--help"])

    assert ("\033[" in capsys.readouterr().out) is has_colour


def _list_commands(help_text):
    return set(re.findall(r"^    ([a-z-]+)  ", help_text, re.MULTILINE))


def test_the_help_lists_the_everyday_commands_and_says_how_to_list_all(capsys):
    command_line.main(["--help"])

    text = capsys.readouterr().out
    listed = _list_commands(text)
    assert len(listed) == 22
    assert {"init", "up", "rollback", "restore", "recover"} <= listed
    assert f"--help --all       list all {len(commands.list_names())} commands" in text


@pytest.mark.parametrize("words", ["--help --all", "-h --all", "help --all"])
def test_the_complete_help_lists_every_command(words, capsys):
    assert command_line.main(words.split()) == 0

    assert _list_commands(capsys.readouterr().out) == {*commands.list_names()}


@pytest.mark.parametrize("flag", global_options.FLAGS)
def test_the_help_describes_each_global_option(flag, capsys):
    command_line.main(["--help"])

    assert re.search(rf"(?m)^  (-\w, )?{flag}( [A-Z]+)?  +\w", capsys.readouterr().out)


def test_a_command_refuses_the_options_of_others(capsys):
    with pytest.raises(SystemExit, match="2"):
        command_line.main(["down", "--stack", "dev", "--host", "worker-0"])

    assert "unrecognized arguments: --host worker-0" in capsys.readouterr().err


def test_the_value_of_an_option_may_begin_with_a_dash(capsys):
    assert command_line.main(["logs", "--since=-5m"]) == 1
    assert capsys.readouterr().err.endswith("; got '-5m'.\n")


@pytest.mark.parametrize(
    ("stopped", "sentence"),
    [
        ("manager-0", "manager-0 is stopped. Run 'azure-swarm recover' to start it."),
        ("worker-0", "No manager answers."),
    ],
)
def test_a_swarm_that_sleeps_is_no_lost_one(stopped, sentence, monkeypatch, capsys):
    def run(*_arguments, **_options):
        raise manager_errors.NoManager("No manager answers.")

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
            "This command needs interactive input. Run it in a terminal.",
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


@pytest.mark.parametrize(
    ("line", "parts"),
    [
        ("status", ["toolchain"]),
        ("up", ["toolchain", "images"]),
        ("up --cloud azure", ["toolchain", "docker"]),
        ("names", []),
    ],
)
def test_a_command_first_installs_what_it_needs(line, parts, calls):
    provided = []

    code = command_line.main(
        line.split(), provide=lambda some: provided.append(some) or 7
    )

    assert (code, provided, calls) == (7, [parts], [])


def test_a_reader_that_has_seen_enough_is_no_error(tmp_path, monkeypatch):
    pulumi = make_pulumi(outputs={"ingress": {"a": "http://a"}})
    export = json.dumps(pulumi.read("stack", "export"))
    (tmp_path / "bin").mkdir()
    for name in ("pulumi", "pulumi-language-python"):
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\necho '{export}'\n")
        (tmp_path / "bin" / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=":")
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)
    reader, writer = os.pipe()
    os.close(reader)

    command = [sys.executable, "-m", "azure_swarm", "url", "--stack", "dev"]
    done = subprocess.run(
        command, cwd=checkout.ROOT, stdout=writer, stderr=subprocess.PIPE
    )

    assert (done.returncode, done.stderr) == (0, b"")
