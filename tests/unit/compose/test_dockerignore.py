"""Private files in a build context are named, with the line that excludes them."""

import re

import pulumi
import pytest

from azure_swarm import compose, testing
from azure_swarm.components import cluster, options
from azure_swarm.compose import __main__ as command_line
from azure_swarm.compose import dockerignore

_SECRET = "secrets: {key: {file: '%s'}}\n"
_WEB = "services: {web: {build: .}}\n"


def write(folder, text, *names):
    for name in ("Dockerfile", *names):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text("A=b\n")
    (folder / "compose.yaml").write_text(text)


def list_advice(folder):
    """List each line to add, with its file."""
    project = compose.load([folder / "compose.yaml"], "st", environment={})
    compose.attach_local_files(project)
    reasons = "\n".join(notice.reason for notice in compose.convert(project).warnings)
    return re.findall(f"add the line '(.+)' to {re.escape(str(folder))}/(.+)", reasons)


@pytest.mark.parametrize(
    ("text", "name", "line"),
    [
        (_WEB + _SECRET % "keys/db", "keys/db", "keys/db"),
        (_WEB + _SECRET % "#a[1]", "#a[1]", r"\#a\[1]"),
        (_WEB, ".env", ".env"),
        (_WEB, ".git/HEAD", ".git"),
        (_WEB, "deploy/.sandbox/passphrase", "deploy/.sandbox"),
        ("services: {a: {build: .}, b: {image: b, env_file: b.env}}", "b.env", "b.env"),
        ("version: '3'\nservices: {a: {build: ., env_file: a.env}}", "a.env", "a.env"),
        ("services: {a: {build: .}, b: {build: .}}", ".env", ".env"),
    ],
)
def test_a_private_file_is_named_until_its_line_is_added(tmp_path, text, name, line):
    write(tmp_path, text, name)

    before = list_advice(tmp_path)
    (tmp_path / ".dockerignore").write_text(f"{line}\n")

    assert before == [(line, ".dockerignore")]
    assert list_advice(tmp_path) == []


def test_a_file_in_utf_16_is_refused_because_docker_would_exclude_nothing(tmp_path):
    (tmp_path / ".dockerignore").write_text(".env\n", "utf-16")

    with pytest.raises(
        compose.FileError, match=r"dockerignore: the file must be UTF-8"
    ):
        dockerignore.Ignored(tmp_path / ".dockerignore")


def test_files_outside_the_context_and_examples_are_not_named(tmp_path):
    text = "services: {web: {build: web}}\n" + _SECRET % "web/key.example"
    write(tmp_path, text, "web/Dockerfile", "web/key.example", ".env", ".git/HEAD")
    (tmp_path / "web/.env").symlink_to("../.env")

    assert list_advice(tmp_path) == []


def test_the_line_is_for_the_file_that_the_build_reads(tmp_path):
    write(tmp_path, _WEB, ".env", "Dockerfile.dockerignore")
    (tmp_path / ".dockerignore").write_text(".env\n")

    assert list_advice(tmp_path) == [(".env", "Dockerfile.dockerignore")]


def test_an_additional_context_counts(tmp_path):
    text = "services: {web: {build: {context: web, additional_contexts: {all: .}}}}"
    write(tmp_path, text, "web/Dockerfile", ".env")

    assert list_advice(tmp_path) == [(".env", ".dockerignore")]


def test_check_names_the_file_of_a_secret(tmp_path, capsys, monkeypatch):
    monkeypatch.setattr("gc.disable", lambda: None)
    write(tmp_path, _WEB + _SECRET % "password.secret", "password.secret")

    code = command_line.main(["check", str(tmp_path / "compose.yaml")])

    assert code == 0
    assert capsys.readouterr().out.endswith(
        "services.web.build can copy password.secret into the image, with the secret "
        f"key; add the line 'password.secret' to {tmp_path}/.dockerignore.\n"
    )


@pytest.mark.parametrize("secrets", [{}, {"key": "from a setting"}])
def test_a_preview_names_the_file_of_a_secret(tmp_path, monkeypatch, secrets):
    write(tmp_path, _WEB + _SECRET % "password.secret", "password.secret")
    warnings = []
    monkeypatch.setattr(pulumi, "warn", lambda text, *_: warnings.append(text))
    args = {
        "access_options": options.AccessOptions(operator_networks=("10.0.0.0/8",)),
        "applications": {"app": str(tmp_path / "compose.yaml")},
        "secrets": secrets,
    }

    testing.deploy(lambda: cluster.Cluster("", args), preview=True)

    assert "add the line 'password.secret' to" in "\n".join(warnings)
