"""Our decryption of a state, compared with that of the real Pulumi."""

import json
import os
import pathlib
import subprocess
from unittest import mock

import pytest

from azure_swarm import operate
from azure_swarm.operate import clouds, projects, stacks
from azure_swarm.operate.stack import passphrase, pulumi_cli, state
from tests.sandbox import pulumi_project

_EXPORT = ("stack", "export")
_DECRYPTING_EXPORT = (*_EXPORT, "--show-secrets")
_NESTED = {"inner": [state.make_secret("<ä>\n"), 1.5], "plain": None}
_OUTPUTS = {
    "text": state.make_secret('"🔑" & \\'),
    "empty": state.make_secret(""),
    "nested": state.make_secret(None) | {"plaintext": json.dumps(_NESTED)},
    "public": "text",
}


@pytest.fixture(scope="module")
def variables(tmp_path_factory):
    """The environment variables of a project whose stack has secret outputs."""
    folder = tmp_path_factory.mktemp("project")
    (folder / "state").mkdir()
    (folder / "Pulumi.yaml").write_text("name: test\nruntime: python\n")
    found = pulumi_project.make_environment(folder) | {passphrase.VARIABLE: " pässword"}

    def run(*words, typed=None):
        command = [pulumi_project.PULUMI, "stack", *words]
        return subprocess.check_output(command, cwd=folder, env=found, input=typed)

    run("init", "dev", "--secrets-provider=passphrase")
    export = json.loads(run("export"))
    urn = "urn:pulumi:dev::test::pulumi:pulumi:Stack::test-dev"
    root = {"urn": urn, "type": "pulumi:pulumi:Stack", "outputs": _OUTPUTS}
    export["deployment"]["resources"] = [root]
    run("import", typed=json.dumps(export).encode())
    return found


@pytest.fixture
def stack(variables, monkeypatch):
    monkeypatch.chdir(variables["HOME"])
    project = projects.find(pathlib.Path.cwd())
    pulumi = mock.Mock(wraps=pulumi_cli.Cli("dev"))
    with mock.patch.dict(os.environ, variables, clear=True):
        yield stacks.Stack(project, "dev", clouds.Azure(project), pulumi=pulumi)


def list_reads(stack):
    return [call.args for call in stack.pulumi.read.call_args_list]


def parse_plaintexts(export):
    """Make two exports comparable, although Go and Python format JSON differently."""

    def parse(entry):
        if "plaintext" in entry:
            entry["plaintext"] = json.loads(entry["plaintext"], object_hook=parse)
        return entry

    return json.loads(json.dumps(export), object_hook=parse)


def test_the_state_equals_pulumis_export_and_can_be_imported_again(stack):
    ours = stack.load()
    assert list_reads(stack) == [_EXPORT]
    pulumis = stack.pulumi.read(*_DECRYPTING_EXPORT)
    assert parse_plaintexts(ours) == parse_plaintexts(pulumis)

    stack.replace_state(ours, ours)

    assert "plaintext" not in json.dumps(stack.public.load())
    (root,) = stack.load()["deployment"]["resources"]
    assert parse_plaintexts(root["outputs"]) == parse_plaintexts(_OUTPUTS)


def test_a_typed_passphrase_does_not_look_like_a_change_of_the_state(
    stack, monkeypatch
):
    typed = os.environ.pop(passphrase.VARIABLE)
    monkeypatch.setattr("getpass.getpass", lambda _prompt: typed)
    monkeypatch.setattr("sys.stderr.isatty", lambda: True)
    before = stack.load()

    assert stack.reload() == before


def test_pulumi_reports_a_wrong_passphrase(stack):
    os.environ[passphrase.VARIABLE] = "a typo"

    with pytest.raises(operate.ToolError, match="incorrect passphrase"):
        stack.load()


def test_pulumi_reports_a_missing_passphrase_file(stack):
    del os.environ[passphrase.VARIABLE]
    os.environ["PULUMI_CONFIG_PASSPHRASE_FILE"] = "missing"

    with pytest.raises(operate.ToolError, match="unable to read"):
        stack.load()


def test_pulumi_cloud_learns_of_each_decryption(stack):
    os.environ["PULUMI_BACKEND_URL"] = "https://api.pulumi.com"
    stack.pulumi.read = mock.Mock()

    stack.load()

    assert list_reads(stack) == [_DECRYPTING_EXPORT]
