"""The variables with which Pulumi works on Azure, for a project anywhere."""

import json
import os
import subprocess
import sys

import pytest

from azure_swarm import hints, plugins, setup
from azure_swarm.sandbox import certificates
from tests import checkout

LOCAL = "unix:///var/run/docker.sock"


@pytest.fixture
def user(tmp_path):
    """The variables of a user whose home is empty."""
    return {
        "HOME": str(tmp_path),
        "PATH": os.environ["PATH"],
        "PULUMI_HOME": str(tmp_path / "pulumi"),
    }


@pytest.mark.parametrize(
    ("runtime", "folder"),
    [
        ("\n  name: python\n  options:\n    virtualenv: env # ours", "deploy/env"),
        ("{name: python, options: {virtualenv: '../my env'}}", "my env"),
        ("\n  # virtualenv: old\n  options: {virtualenv: .venv}", "deploy/.venv"),
    ],
)
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_the_projects_python_comes_first(user, tmp_path, runtime, folder, encoding):
    (tmp_path / "deploy").mkdir()
    text = f"name: a\nruntime: {runtime}\n"
    (tmp_path / "deploy/Pulumi.yaml").write_text(text, encoding)

    variables = setup.make_environment(user, tmp_path / "deploy")

    assert variables["VIRTUAL_ENV"] == str(tmp_path / folder)
    assert variables["PATH"].startswith(f"{tmp_path / folder}/bin:")
    assert setup.make_environment(variables, tmp_path / "deploy") == variables


def test_a_project_in_another_language_gets_pulumi_and_no_python(tmp_path):
    (tmp_path / "Pulumi.yaml").write_text("name: a\nruntime: yaml\n")

    variables = setup.make_environment(dict(os.environ, VIRTUAL_ENV="mine"), tmp_path)

    assert variables["VIRTUAL_ENV"] == "mine"
    assert variables["PATH"].startswith(
        f"{setup.ask_scripts(os.environ)['toolchain']}:"
    )


@pytest.mark.parametrize(
    ("context", "host", "engine"),
    [
        ("builder", "ssh://builder.example", "ssh://builder.example"),
        (
            "rootless",
            "unix:///run/user/1000/docker.sock",
            "unix:///run/user/1000/docker.sock",
        ),
        ("notes-prod", "ssh://manager-0.notes-prod", LOCAL),
        ("azure-swarm-prod", "ssh://manager-0.azure-swarm-prod", LOCAL),
    ],
)
def test_images_are_built_where_the_user_builds_but_never_on_a_manager(
    user, tmp_path, context, host, engine
):
    for words in (["create", context, "--docker", f"host={host}"], ["use", context]):
        subprocess.run(["docker", "context", *words], env=user, check=True)

    assert setup.make_environment(user, tmp_path).get("DOCKER_HOST") == engine


def test_a_context_in_a_variable_counts_with_its_certificates(user, tmp_path):
    certificates.ensure_bundle(tmp_path)
    engine = f"host=tcp://builder.example:2376,ca={tmp_path}/ca.pem"
    create = ["docker", "context", "create", "builder", "--docker", engine]
    subprocess.run(create, env=user, check=True)

    variables = setup.make_environment(user | {"DOCKER_CONTEXT": "builder"}, tmp_path)

    assert variables["DOCKER_HOST"] == "tcp://builder.example:2376"
    assert variables["DOCKER_TLS_VERIFY"] == "1"
    assert os.listdir(variables["DOCKER_CERT_PATH"]) == ["ca.pem"]


def test_each_project_runs_its_own_provider(user, tmp_path, monkeypatch):
    monkeypatch.setattr(hints, "IS_CHECKOUT", False)
    first = setup.make_environment(user, tmp_path / "a/deploy")
    monkeypatch.setattr(sys, "executable", "/bin/echo")
    second = setup.make_environment(user, tmp_path / "b/deploy")
    command = [tmp_path / "pulumi" / plugins._PLUGIN, "--schema"]

    ours = subprocess.check_output(command, env=first | {"PYTHONPATH": checkout.ROOT})
    theirs = subprocess.check_output(command, env=second)

    assert json.loads(ours)["name"] == "swarm"
    assert theirs.startswith(b"-P -m azure_swarm")


def test_entering_a_sandbox_again_loads_no_library(user, tmp_path):
    program = (
        "import os, pathlib, sys; from azure_swarm.sandbox import environment;"
        "environment.enter(os.environ, pathlib.Path(sys.argv[1]))"
    )
    arguments = ["-c", program, tmp_path]
    subprocess.run(
        [sys.executable, *arguments], cwd=checkout.ROOT, env=user, check=True
    )

    # Without site-packages.
    again = subprocess.run(
        [sys.executable, "-S", *arguments], cwd=checkout.ROOT, env=user
    )

    assert again.returncode == 0
