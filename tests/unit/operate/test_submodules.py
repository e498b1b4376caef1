"""`ci fetch-submodules`, in fresh clones of real repositories."""

import base64
import contextlib
import http.server
import json
import os
import subprocess
import threading
from unittest import mock

import pytest
import yaml

from azure_swarm.cli import main as cli
from azure_swarm.scaffold import workflow
from tests import manual

pytestmark = pytest.mark.slow

TOKEN = "sesame"
PROJECT = {
    "name": "notes",
    "config": {
        "applications": {"default": ["notes=../compose.yaml"]},
        "composeAllowOutside": {"default": True},
    },
}
COPY = "FROM scratch\nCOPY {} /\n"
MOUNT = {"image": "a", "volumes": ["./vendor:/site:ro"]}
LIBRARY = {
    "Dockerfile": COPY.format("page"),
    "page": "",
    "app/Dockerfile": "FROM scratch\n",
    "site.conf": "text",
    "web.env": "A=1\n",
    "compose.yaml": "services: {other: {image: a}}",
}


def git(folder, *arguments):
    user = ["-c", "user.name=ada", "-c", "user.email=a@example.org"]
    command = ["git", "-C", folder, *user, *arguments]
    return subprocess.check_output(command, text=True).strip()


def create_repository(folder, files, submodules):
    """Commit files, and submodules by their path. Each is a pair of a URL and a commit."""
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    for path, (url, _) in submodules.items():
        with (folder / ".gitmodules").open("a") as file:
            file.write(f'[submodule "{path}"]\npath = {path}\nurl = {url}\n')
    git(folder, "init", "--quiet")
    git(folder, "add", ".")
    for path, (_, commit) in submodules.items():
        git(folder, "update-index", "--add", "--cacheinfo", f"160000,{commit},{path}")
    git(folder, "commit", "--quiet", "--message=Add")
    return folder.as_uri(), git(folder, "rev-parse", "HEAD")


@pytest.fixture(scope="module")
def library(tmp_path_factory):
    """A repository with a nested submodule. Its branch is ahead of the returned commit."""
    nested = create_repository(tmp_path_factory.mktemp("nested"), {"file": ""}, {})
    folder = tmp_path_factory.mktemp("library")
    pinned = create_repository(folder, LIBRARY, {"nested": nested})
    git(folder, "commit", "--quiet", "--allow-empty", "--message=Later")
    return pinned


@pytest.fixture
def clone(tmp_path, library, monkeypatch):
    """Returns a function that enters a new clone. Nobody can fetch its submodule `private`."""
    for name, value in {
        "GITHUB_SERVER_URL": "https://example.org",
        "GIT_ALLOW_PROTOCOL": "file:http",
        "GIT_CONFIG_GLOBAL": str(tmp_path / "gitconfig"),
        "SUBMODULES_TOKEN": "",
    }.items():
        monkeypatch.setenv(name, value)

    def enter(service, files=(), url=library[0], **sections):
        compose = json.dumps({"services": {"web": service}, **sections})
        content = {"compose.yaml": compose, "deploy/Pulumi.yaml": json.dumps(PROJECT)}
        submodules = {
            "vendor/lib": (url, library[1]),
            "private": ((tmp_path / "absent").as_uri(), "1" * 40),
        }
        create_repository(tmp_path / "origin", content | dict(files), submodules)
        git(tmp_path, "clone", "--quiet", "origin", "clone")
        monkeypatch.chdir(tmp_path / "clone/deploy")

    return enter


def fetch():
    # The command sets environment variables, which must not reach later tests.
    with mock.patch.dict(os.environ):
        return cli.main(["ci", "fetch-submodules"])


def list_fetched():
    lines = git("..", "submodule", "status", "--recursive").splitlines()
    return [line.split()[1] for line in lines if not line.startswith("-")]


def build(**keys):
    return {"build": {"context": ".", **keys}}


def copy(sources):
    return build(dockerfile_inline=COPY.format(sources))


@pytest.mark.parametrize(
    ("service", "sections"),
    [
        pytest.param(copy("vendor/lib/page"), {}, id="a copied file"),
        pytest.param(build(context="vendor/lib"), {}, id="the context"),
        pytest.param(build(context="vendor/lib/app"), {}, id="a context inside"),
        pytest.param(
            build(dockerfile="vendor/lib/app/Dockerfile"), {}, id="the Dockerfile"
        ),
        pytest.param(
            {"image": "a"},
            {"include": ["vendor/lib/compose.yaml"]},
            id="a compose file",
        ),
        pytest.param(
            {"image": "a", "env_file": "vendor/lib/web.env"}, {}, id="an env file"
        ),
        pytest.param(
            {"image": "a", "volumes": ["./vendor/lib/site.conf:/site.conf:ro"]},
            {},
            id="a mounted file",
        ),
        pytest.param(
            {"image": "a", "configs": ["site"]},
            {"configs": {"site": {"file": "vendor/lib/site.conf"}}},
            id="a config",
        ),
    ],
)
def test_only_the_submodule_that_is_read_is_fetched(service, sections, clone, capfd):
    clone(service, **sections)

    assert fetch() == 0

    assert list_fetched() == ["vendor/lib"]
    assert "private" not in capfd.readouterr().err


@pytest.mark.parametrize(
    ("service", "files"),
    [
        pytest.param(copy("vendor"), {}, id="copied"),
        pytest.param(MOUNT, {}, id="mounted"),
        pytest.param(MOUNT, {"vendor/page": "text"}, id="mounted with other files"),
    ],
)
def test_a_folder_gets_its_nested_submodules_at_their_commits(service, files, clone):
    clone(service, files)

    assert fetch() == 0

    assert list_fetched() == ["vendor/lib", "vendor/lib/nested"]
    assert git("..", "status", "--porcelain") == ""


def test_a_submodule_that_only_prod_reads_is_fetched_but_none_for_dev(clone):
    service = {"image": "a", "volumes": ["./${FILE:-compose.yaml}:/file:ro"]}
    settings = 'config: {{"notes:variables": {{FILE: {}}}}}'
    files = {
        "deploy/Pulumi.dev.yaml": settings.format("private/file"),
        "deploy/Pulumi.prod.yaml": settings.format("vendor/lib/site.conf"),
    }
    clone(service, files)

    assert fetch() == 0

    assert list_fetched() == ["vendor/lib"]


def test_a_mount_that_the_override_file_removes_needs_no_submodule(clone):
    applications = ["notes=../compose.yaml", "notes=compose.override.yaml"]
    files = {
        "deploy/Pulumi.yaml": json.dumps(
            {"name": "notes", "config": {"applications": {"default": applications}}}
        ),
        "deploy/compose.override.yaml": "services: {web: {volumes: !reset []}}",
    }
    clone(copy("compose.yaml") | {"volumes": [".:/app"]}, files)

    assert fetch() == 0

    assert list_fetched() == []


def test_an_unavailable_submodule_fails_the_job_until_the_build_ignores_it(
    clone, capfd
):
    clone(copy("."))

    assert fetch() == 1
    error = capfd.readouterr().err
    with open("../.dockerignore", "w") as file:
        file.write("private\n")

    assert "Submodule private cannot be fetched" in error
    assert "exclude it in .dockerignore" in error
    assert fetch() == 0


@pytest.mark.parametrize(
    ("service", "files"),
    [
        pytest.param({"image": "a", "ports": "many"}, {}, id="a refused compose file"),
        pytest.param(
            build(context="vendor/lib/app", dockerfile_inline="FROM scratch"),
            {},
            id="a missing context without a Dockerfile",
        ),
        pytest.param({}, {"deploy/Pulumi.yaml": "name: notes"}, id="an own program"),
    ],
)
def test_in_doubt_every_available_submodule_is_fetched(service, files, clone, capfd):
    clone(service, files)

    assert fetch() == 0

    assert list_fetched() == ["vendor/lib", "vendor/lib/nested"]
    assert "Warning: Submodule private cannot be fetched" in capfd.readouterr().err


@contextlib.contextmanager
def serve(repository):
    """Serve a repository to the owner of the token. Yield the URL and the passwords received."""
    passwords = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            login = base64.b64decode(self.headers.get("Authorization", "")[6:])
            passwords.append(login.decode().partition(":")[2])
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if passwords[-1] != TOKEN:
                self.wfile.write(b"HTTP/1.0 401 No\r\nWWW-Authenticate: Basic\r\n\r\n")
                return
            path, _, query = self.path.removeprefix("/acme/lib").partition("?")
            request = {
                "GIT_HTTP_EXPORT_ALL": "1",
                "GIT_PROJECT_ROOT": repository.removeprefix("file://"),
                "GIT_PROTOCOL": self.headers["Git-Protocol"],
                "REQUEST_METHOD": self.command,
                "CONTENT_TYPE": self.headers.get("Content-Type", ""),
                "PATH_INFO": path,
                "QUERY_STRING": query,
            }
            response = subprocess.check_output(
                ["git", "http-backend"], input=body, env=os.environ | request
            )
            self.wfile.write(b"HTTP/1.0 200 OK\r\n" + response)

        do_POST = do_GET

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", passwords
        finally:
            server.shutdown()


@pytest.mark.parametrize(
    "url", ["{}/acme/lib", "git@127.0.0.1:acme/lib", "ssh://git@127.0.0.1/acme/lib"]
)
def test_a_private_submodule_needs_the_token_which_is_neither_shown_nor_stored(
    url, clone, library, tmp_path, monkeypatch, capfd
):
    helper = f"store --file {tmp_path}/credentials"
    (tmp_path / "gitconfig").write_text(f"[credential]\nhelper = {helper}\n")
    # The trace has the arguments of every process that git starts.
    monkeypatch.setenv("GIT_TRACE", str(tmp_path / "trace"))
    with serve(library[0]) as (server, _):
        clone(copy("vendor/lib/page"), url=url.format(server))
        monkeypatch.setenv("GITHUB_SERVER_URL", server)

        assert fetch() == 1
        assert "the repository's secret SUBMODULES_TOKEN" in capfd.readouterr().err
        monkeypatch.setenv("SUBMODULES_TOKEN", TOKEN)
        assert fetch() == 0

    files = [file for file in tmp_path.rglob("*") if file.is_file()]
    assert list_fetched() == ["vendor/lib"]
    assert TOKEN not in "".join(capfd.readouterr())
    assert [file for file in files if TOKEN.encode() in file.read_bytes()] == []


def test_another_server_does_not_get_the_token(clone, library, monkeypatch):
    with serve(library[0]) as (server, passwords):
        clone(copy("vendor/lib/page"), url=f"{server}/acme/lib")
        monkeypatch.setenv("SUBMODULES_TOKEN", TOKEN)

        assert fetch() == 1

    assert set(passwords) == {""}


def _find_first_command(job):
    return next(one for one in job["steps"] if "azure-swarm " in one.get("run", ""))


def test_every_job_with_a_checkout_fetches_before_it_reads_the_project(tmp_path):
    git(tmp_path, "init", "--quiet")
    jobs = yaml.safe_load(workflow.plan("github", tmp_path / "deploy")[1])["jobs"]
    del jobs["approve"]
    (step,) = yaml.safe_load(manual.read_code("CHANGELOG.md#fetch-submodules", "yaml"))

    first_commands = list(map(_find_first_command, jobs.values()))

    assert first_commands == [step] * 4
    assert step["if"] == "hashFiles('.gitmodules') != ''"
