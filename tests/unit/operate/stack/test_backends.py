"""A project records its backend, and gets no second state by accident."""

import io
import json

import pytest

from azure_swarm import operate
from azure_swarm.cli.commands import pulumi as pulumi_command
from azure_swarm.operate import clouds, projects
from azure_swarm.operate.deployment import runs
from azure_swarm.operate.stack import pulumi_cli
from tests.doubles.fake_pulumi import FakePulumi, open_stack

PROJECT = "name: notes # Ours.\nconfig:\n  applications: {default: []}\n"
URL = "azblob://pulumi?storage_account=team"
RECORDED = f'{PROJECT}backend:\n  url: "{URL}"\n'
SALT = "encryptionsalt: v1:a\n"


@pytest.fixture(autouse=True)
def file(tmp_path, monkeypatch):
    for name in ("CI", "PULUMI_CREDENTIALS_PATH", "PULUMI_SKIP_CONFIRMATIONS"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("PULUMI_HOME", str(tmp_path))
    monkeypatch.setenv("PULUMI_BACKEND_URL", URL)
    monkeypatch.setattr("sys.stdin", io.StringIO())
    (tmp_path / "Pulumi.yaml").write_text(PROJECT)
    return tmp_path / "Pulumi.yaml"


def make_stack(file, cloud=clouds.Azure, salt=""):
    settings = f"{salt}config: {{}}\n"
    file.with_name("Pulumi.dev.yaml").write_text(settings)
    project = projects.Project(file.parent)
    return open_stack(FakePulumi(), cloud(project), project=project)


@pytest.mark.parametrize(("code", "expected"), [(0, RECORDED), (1, PROJECT)])
def test_a_successful_stack_init_records_the_backend(file, monkeypatch, code, expected):
    monkeypatch.setattr(pulumi_cli, "run_attached", lambda *_: code)

    pulumi_command.run(make_stack(file), ["stack", "init", "dev"])

    assert file.read_text() == expected


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_file_from_windows_keeps_its_form(file, encoding):
    file.write_text(PROJECT, encoding, newline="\r\n")

    runs.record_backend(make_stack(file))

    assert file.read_bytes() == RECORDED.replace("\n", "\r\n").encode(encoding)


def test_a_login_is_recorded_with_the_account_of_this_shell(file, monkeypatch):
    monkeypatch.delenv("PULUMI_BACKEND_URL")
    monkeypatch.setenv("AZURE_STORAGE_ACCOUNT", "team")
    login = json.dumps({"current": "azblob://pulumi"})
    file.with_name("credentials.json").write_text(login)

    runs.record_backend(make_stack(file))

    assert file.read_text() == RECORDED


@pytest.mark.parametrize(
    "url",
    [
        "file://~",
        "file:///home/ada/state",
        "https://localhost:8080",
        "https://ada:sesame@example.org",
        "postgres://example.org/state?password=sesame",
        "s3://state?endpoint=localhost:9000",
        f"{URL}&sig=sesame",
    ],
)
def test_a_private_url_is_not_recorded_and_no_credential_shown(file, monkeypatch, url):
    monkeypatch.setenv("PULUMI_BACKEND_URL", url)
    stack = make_stack(file)

    runs.record_backend(stack)

    assert file.read_text() == PROJECT
    assert "sesame" not in stack.explain_absence()


@pytest.mark.parametrize(
    ("cloud", "ci"), [(clouds.Sandbox, ""), (clouds.Azure, "true")]
)
def test_the_sandbox_and_ci_record_nothing(file, monkeypatch, cloud, ci):
    monkeypatch.setenv("CI", ci)

    runs.record_backend(make_stack(file, cloud))

    assert file.read_text() == PROJECT


def test_a_variable_that_overrides_the_record_is_named(file, monkeypatch):
    file.write_text(RECORDED)
    monkeypatch.setenv("PULUMI_BACKEND_URL", "s3://mine")
    stack = make_stack(file)

    runs.record_backend(stack)

    assert file.read_text() == RECORDED
    assert stack.explain_absence().startswith(
        "Stack dev is not deployed in the backend s3://mine "
        f"(from PULUMI_BACKEND_URL, which overrides {URL} in Pulumi.yaml): "
    )


def answer(monkeypatch, consent):
    if consent == "--yes":
        monkeypatch.setenv("PULUMI_SKIP_CONFIRMATIONS", "true")
    elif consent:
        monkeypatch.setattr("sys.stdin", io.StringIO(consent))
        monkeypatch.setattr("sys.stdin.isatty", lambda: True)


@pytest.mark.parametrize("consent", ["yes", "--yes"])
def test_a_stack_is_created_with_consent(file, monkeypatch, capsys, consent):
    answer(monkeypatch, consent)
    stack = make_stack(file)

    assert runs.prepare_stack(stack) == 0

    assert stack.pulumi.commands == ["stack init --no-select"]
    printed = capsys.readouterr()
    assert printed.out == ""
    assert URL in printed.err


@pytest.mark.parametrize(("consent", "salt"), [("no", ""), ("", ""), ("--yes", SALT)])
def test_no_stack_is_created_without_consent_or_twice(file, monkeypatch, consent, salt):
    answer(monkeypatch, consent)
    stack = make_stack(file, salt=salt)

    with pytest.raises(operate.ToolError, match="pulumi stack init"):
        runs.prepare_stack(stack)

    assert stack.pulumi.commands == []


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_stack_file_from_windows_prevents_a_second_state(file, monkeypatch, encoding):
    answer(monkeypatch, "--yes")
    stack = make_stack(file, salt=SALT)
    settings = file.with_name("Pulumi.dev.yaml")
    settings.write_text(settings.read_text(), encoding, newline="\r\n")

    with pytest.raises(operate.ToolError, match="pulumi stack init"):
        runs.prepare_stack(stack)

    assert stack.pulumi.commands == []
