"""What the newest Docker engine builds again, and how it uses GitHub's build cache."""

import base64
import json
import pathlib
import time

import pytest

from tests import waiting
from tests.sandbox import docker

pytestmark = [pytest.mark.long, pytest.mark.independent]

_CACHE = {"AZURE_SWARM_BUILD_CACHE": "gha"}


def _make_token():
    """Return a token of a workflow run. BuildKit reads its claims, and not its signature."""
    scopes = json.dumps([{"Scope": "refs/heads/main", "Permission": 3}])
    claims = {"ac": scopes, "nbf": 0, "exp": int(time.time()) + 3600}
    parts = [{"alg": "HS256"}, claims, "signature"]
    encoded = [base64.urlsafe_b64encode(json.dumps(part).encode()) for part in parts]
    return b".".join(encoded).decode().replace("=", "")


def _serve_failures(engine, status):
    """Start a failing cache service beside the engine, and return its URL and its log's path."""
    program = pathlib.Path(__file__).with_name("cache_service.py").read_text()
    log = f"/tmp/cache-{status}.log"
    engine.execute("touch", log)
    command = ("sh", "-c", f'exec python3 -c "$0" {status} >{log}', program)
    docker.check_output("exec", "--detach", engine.container, *command)
    port = waiting.wait_for(
        lambda: engine.execute("cat", log), 30, "the service listens"
    )
    return f"http://127.0.0.1:{port}/", log


def _read_files(folder):
    """Return the contents of all files in a folder, such as build logs and Pulumi's history."""
    return b"".join(path.read_bytes() for path in folder.rglob("*") if path.is_file())


@pytest.mark.parametrize("is_pruned", [False, True], ids=["laptop", "new-runner"])
def test_a_file_that_only_web_copies_leaves_the_database_alone(
    builder, project, is_pruned
):
    for service in ("web", "db"):
        project.write_dockerfile(
            f"COPY {service}/code /result", f"{service}/Dockerfile"
        )
        project.write(f"{service}/code", "one")
    project.write_compose(
        {
            name: {"context": ".", "dockerfile": f"{name}/Dockerfile"}
            for name in ("web", "db")
        }
    )
    project.up()
    first = project.read_references()
    project.write("web/code", "two")
    if is_pruned:
        builder.prune()

    project.up()

    second = project.read_references()
    assert builder.read_file(second["web"]) == "two"
    assert second["db"] == first["db"]


def test_a_rebuild_uses_the_current_context_dockerfile_and_secrets(builder, project):
    """Changes of these inputs are ignored, so a replacement could receive their old values."""
    step = "COPY page /\nRUN --mount=type=secret,id=key cat /page /run/secrets/key >/result"
    for name in ("old", "new"):
        project.write_dockerfile(
            f"{step} && echo {name} >>/result", f"{name}/{name}.in"
        )
        project.write(f"{name}/page", f"{name}-page ")
        project.write(f"{name}.txt", f"{name}-secret ")
    project.build(
        {"context": "old", "dockerfile": "old.in", "secrets": ["key"]},
        secrets={"key": {"file": "old.txt"}},
    )

    image = project.build(
        {"context": "new", "dockerfile": "new.in", "secrets": ["key"]},
        secrets={"key": {"file": "new.txt"}},
    )

    assert builder.read_file(image) == "new-page new-secret new"


def test_a_build_with_githubs_cache_needs_no_token(builder, project):
    project.write_dockerfile("RUN echo built >/result")
    project.environment |= _CACHE

    image = project.build({})

    assert builder.read_file(image) == "built"
    assert "type=gha" in project.read_state()


@pytest.mark.parametrize("status", [401, 500])
def test_a_failing_cache_service_stops_no_build_and_reveals_no_token(
    builder, project, status
):
    url, log = _serve_failures(builder.engine, status)
    token = _make_token()
    project.write_dockerfile(f"RUN echo {status} >/result")
    project.write_compose({"web": "web"})
    project.environment |= _CACHE | {
        "ACTIONS_CACHE_SERVICE_V2": "true",
        "ACTIONS_RESULTS_URL": url,
        "ACTIONS_RUNTIME_TOKEN": token,
    }

    output = project.up("--diff")

    image = project.read_references()["web"]
    assert builder.read_file(image) == str(status)
    assert f"Bearer {token}" in builder.engine.execute("cat", log)
    files = _read_files(project.folder)
    assert b"exporting to GitHub Actions Cache" in files
    assert token not in output
    assert token not in project.read_state()
    assert token.encode() not in files
    assert token not in json.dumps(builder.read_attestations(image))


@pytest.mark.parametrize(
    ("first", "second"),
    [(_CACHE, {}), ({}, _CACHE)],
    ids=["laptop-after-runner", "runner-after-laptop"],
)
def test_githubs_cache_is_not_a_change(project, first, second):
    plain = project.environment
    project.write_dockerfile("")
    project.environment = plain | first
    project.build({})
    project.environment = plain | second

    output = project.preview("--expect-no-changes")

    assert "unchanged" in output
