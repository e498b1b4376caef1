"""The lines for .gitignore and .dockerignore."""

import subprocess

import pytest

from azure_swarm import compose, operate, user_files
from azure_swarm.scaffold import ignores, review, trial

FILE = """\
services:
  web: {build: ., env_file: [{path: web/prod.env, required: false}]}
  api: {build: api}
  job: {build: {context: ., dockerfile: job.Dockerfile}}
secrets:
  key: {file: "api/key[1].txt"}
  generated: {file: token.example}
"""


@pytest.fixture
def loaded(tmp_path):
    (tmp_path / "api").mkdir()
    (tmp_path / "compose.yaml").write_text(FILE)
    return compose.load([tmp_path / "compose.yaml"], "app", environment={})


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (b"", b"new\n"),
        (b"old", b"old\nnew\n"),
        (b"\xef\xbb\xbfone\r\ntwo", b"\xef\xbb\xbfone\r\ntwo\r\nnew\r\n"),
    ],
)
def test_lines_are_appended_as_the_file_has_them(tmp_path, before, after):
    file = tmp_path / ".gitignore"
    file.write_bytes(before)

    user_files.append_lines(file, ["new"])

    assert file.read_bytes() == after


def test_each_build_loses_the_private_files_that_it_holds(loaded, tmp_path):
    (tmp_path / "job.Dockerfile.dockerignore").write_text("*\n!web\n")

    lines = ignores.plan_images(loaded, ignores.list_private(loaded))

    assert lines == {
        tmp_path / ".dockerignore": [".env", r"api/key\[1].txt", "web/prod.env"],
        tmp_path / "api/.dockerignore": [r"key\[1].txt"],
        tmp_path / "job.Dockerfile.dockerignore": ["web/prod.env"],
    }


@pytest.mark.parametrize(
    "files",
    [
        {"Dockerfile": "FROM node AS build\nCOPY --chown=1 .env ./\nFROM nginx"},
        {"Dockerfile": "FROM node\nCOPY .env* ./"},
        {".dockerignore": "*\n!.env\n"},
    ],
)
def test_a_file_that_the_build_asks_for_is_not_excluded(loaded, tmp_path, files):
    for name, text in files.items():
        (tmp_path / name).write_text(text)

    lines = ignores.plan_images(loaded, [tmp_path / ".env"])

    assert lines[tmp_path / ".dockerignore"] == []


def test_a_committed_dotenv_is_not_excluded(loaded, tmp_path):
    (tmp_path / ".env").write_text("APP_ENV=prod")
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    subprocess.run(["git", "add", ".env"], cwd=tmp_path, check=True)

    lines = ignores.plan_images(loaded, [tmp_path / ".env"])

    assert lines[tmp_path / ".dockerignore"] == [".git"]


@pytest.mark.parametrize(
    ("text", "named"), [("PORT=80", []), ("DB_PASSWORD=x", [".env"])]
)
def test_a_committed_env_file_is_named_if_it_has_passwords(repo, text, named):
    repo.write({".env": text, "compose.yaml": "services: {web: {image: a}}"})
    subprocess.run(["git", "add", "."], cwd=repo.folder, check=True)
    project = compose.load([repo.folder / "compose.yaml"], "app", environment={})

    assert ignores.list_tracked(project, repo.folder) == named


def test_the_preview_does_not_advise_an_exclusion_that_breaks_the_build(repo):
    repo.write(
        {".env": "A=1", ".dockerignore": ".git", "Dockerfile": "FROM x\nCOPY .env /"}
    )

    repo.adapt({"web": {"build": "."}})

    (notice,) = repo.model.warnings
    assert (
        "remove it from the Dockerfile's COPY, and then add the line '.env'"
        in notice.reason
    )


def test_git_then_ignores_all_private_files(loaded, tmp_path):
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / ".gitignore").write_text("*.env\n")
    (tmp_path / "api/key[1].txt").touch()

    ((file, lines),) = ignores.plan_git(tmp_path, ignores.list_private(loaded)).items()
    user_files.append_lines(file, lines)

    assert len(lines) == 1
    assert (
        ignores.ask_git(tmp_path, "status", "--short")
        == "?? .gitignore\n?? compose.yaml"
    )


def test_a_file_that_git_cannot_read_is_refused(tmp_path):
    (tmp_path / ".gitignore").write_text("old\n", encoding="utf-16")

    with pytest.raises(operate.ToolError, match="must be saved as UTF-8"):
        ignores.plan_git(tmp_path, [])


def test_an_untracked_env_file_comes_with_its_import_command(tmp_path):
    file = tmp_path / "compose.yaml"
    file.write_text("services: {web: {image: a, env_file: [shared.env, .env]}}")
    (tmp_path / "shared.env").write_text("A=1")
    (tmp_path / ".env").write_text("B=2")
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    subprocess.run(["git", "add", "shared.env"], cwd=tmp_path, check=True)
    (tmp_path / "Pulumi.yaml").write_text("name: app")
    application = trial.read("app", file, {})

    (warning,) = review.MissingValues(application, tmp_path, tmp_path).list_advice()

    assert warning.startswith("Only the sandbox reads .env,")
    assert warning.endswith("env import .env -s prod --cloud azure")
