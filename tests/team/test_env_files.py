"""A team deploys the same values from every clone, with or without the env files."""

import contextlib
import io
import re
import subprocess
from unittest import mock

import pytest

from azure_swarm import scaffold
from tests.team import released_version
from tests.team.lab import FAST, WEB

_BLOG = {
    "image": "wordpress:${TAG:-latest}",
    "ports": ["${PORT:-8000}:80"],
    "environment": {"PASSWORD": "${PASSWORD:-changeme}"},
    "deploy": FAST,
}
_FILES = {".env": "TAG=6\nPORT=80\nPASSWORD=MARKER-1\n", "web.env": "NAME=notes_blog"}
_STRICT_WEB = {**WEB, "env_file": "web.env", "ports": ["${PORT:?}:80"]}


def get_variables(lab, service, stack="dev"):
    return lab.specs(stack)[service]["TaskTemplate"]["ContainerSpec"]["Env"]


@contextlib.contextmanager
def tracking(checkout, file):
    """Let git track a file only in this block, so that no commit and no clone has it."""
    checkout.git("add", "--force", file)
    yield
    checkout.git("rm", "--cached", file)


@pytest.mark.long
def test_a_clone_without_the_file_deploys_only_after_the_import(lab, tmp_path):
    old = released_version.ReleasedVersion("b4495a7", tmp_path / "old")
    ada = lab.start({"blog": _BLOG}, _FILES)
    untracked = ada.pulumi("up -s dev --yes --skip-preview")
    assert untracked.code
    assert "azure-swarm env import .env --cloud azure" in untracked.text
    assert lab.specs() == {}

    # With its oldest defaults, 0.5.0 deploys an untracked file.
    old.must(ada, "up --yes")
    released_version.consent(ada, "dev")
    ada.commit()
    tasks = lab.tasks("notes_blog")
    bob = ada.clone("bob")
    missing = bob.run("up --yes")
    assert missing.code
    assert "would lose their values of PASSWORD, PORT, TAG." in missing.text

    advice = re.search(r"run 'azure-swarm (env .*?)'", missing.text)[1]
    imported = ada.must(advice, cloud=None)
    ada.commit()
    bob.pull(ada)
    deployed = bob.pulumi("up -s dev --yes --skip-preview --diff")
    assert deployed.code == 0
    assert lab.tasks("notes_blog") == tasks
    assert get_variables(lab, "notes_blog") == ["PASSWORD=MARKER-1"]
    public = [imported.text, deployed.text, bob.pulumi("stack export -s dev").text]
    assert "MARKER" not in "".join([*public, bob.git("log", "--patch")])


@pytest.mark.long
def test_entries_change_from_a_clone_and_mask_no_output(lab):
    ada = lab.start({"blog": {**_BLOG, "env_file": "web.env"}}, _FILES)
    ada.must("env import")
    ada.commit()
    ada.must("env import")
    assert ada.git("status", "--short") == ""
    bob = ada.clone("bob")
    bob.must("up --yes")

    with mock.patch("sys.stdin", io.TextIOWrapper(io.BytesIO(b"MARKER $2\n"))):
        bob.must("env set PASSWORD")
    changed = bob.must("up --yes")
    assert "Restart   service notes_blog: variable PASSWORD\n" in changed.text
    assert "MARKER" not in changed.text

    bob.must("env remove NAME")
    bob.must("up --yes")
    assert get_variables(lab, "notes_blog") == ["PASSWORD=MARKER $2"]


@pytest.mark.long
def test_other_commands_work_in_a_clone_without_the_files(lab):
    ada = lab.start({"web": _STRICT_WEB}, _FILES, stacks=("test", "prod"))
    ada.must("env import -s test")
    ada.write("web.env", "NAME=prod")
    ada.must("env import -s prod")
    ada.commit()
    runner = ada.clone("runner")

    runner.must("cost -s prod", cloud=None)
    assert "Rules: " in runner.run("policy -s prod", cloud=None).text
    check = "compose check compose.yaml --variables deploy/Pulumi.prod.yaml"
    runner.must(check, cloud=None)
    runner.must("up -s test --yes")
    runner.must("promote --from test -s prod --yes")

    assert get_variables(lab, "notes_web", "prod") == ["NAME=prod"]
    mocked = scaffold.deploy(runner.folder / "deploy", "prod")
    assert mocked.names("swarm:index:Service") == ["notes_web"]


@pytest.mark.long
def test_a_branch_gets_the_stacks_files(lab):
    labels = {
        "traefik.http.routers.notes.rule": "Host(`notes.acme.com`)",
        "traefik.http.services.notes.loadbalancer.server.port": "80",
    }
    web = {**WEB, "env_file": "web.env", "deploy": {**FAST, "labels": labels}}
    ada = lab.start({"web": web}, _FILES)
    ada.set("dev", sites="true", publicPorts=[80, 443])
    ada.must("env import")
    ada.release("v1")

    ada.clone("runner").must("branch up pr-1")

    assert get_variables(lab, "pr-1_web") == ["NAME=notes_blog"]
    ada.set("dev", envFiles=None)
    assert "web.env, which git does not track" in ada.run("branch up pr-1").last


@pytest.mark.long
def test_a_state_without_the_record_is_compared_with_the_new_services(lab):
    blog = {**_BLOG, "mem_limit": "${MEMORY:-64m}", "command": "serve ${FLAG:--v}"}
    web = {**WEB, "build": {"context": "web", "args": {"A": "${A}", "B": "${B:-1}"}}}
    ada = lab.start({"blog": blog, "web": web}, {".env": _FILES[".env"] + "A=1"})
    with tracking(ada, ".env"):
        ada.must("up --yes")
    state = ada.pulumi("stack export -s dev").text
    assert "envEntries" in state
    ada.write("deploy/state.json", state.replace("envEntries", "unknown"))
    assert ada.pulumi("stack import -s dev --file state.json").code == 0

    refused = ada.clone("bob").run("up --yes")

    assert "would lose their values of A, PASSWORD, PORT, TAG." in refused.text


@pytest.mark.long
def test_a_failed_update_keeps_the_record_of_the_running_values(lab):
    web = {**WEB, "environment": ["PASSWORD"]}
    ada = lab.start({"web": web}, _FILES)
    with tracking(ada, ".env"):
        ada.must("up --yes")
    ada.compose({"web": WEB})
    ada.code("typo")
    assert ada.run("up --yes").code
    assert ada.builds[-1] == "typo"

    assert "values of PASSWORD." in ada.clone("bob").run("up --yes").text


@pytest.mark.long
def test_storing_a_secrets_file_as_advised_restarts_nothing(lab):
    secrets = {"key": {"file": "key.txt"}}
    files = {"key.txt": "MARKER\n"}
    ada = lab.start({"web": {**WEB, "secrets": ["key"]}}, files, secrets=secrets)
    with tracking(ada, "key.txt"):
        ada.must("up --yes")
    refused = ada.run("up --yes")
    tasks = lab.tasks("notes_web")

    advice = re.search(r"azure-swarm (pulumi .*) --cloud azure < key.txt", refused.text)
    command = f"{advice[1]} < ../key.txt"
    subprocess.run(["sh", "-c", command], cwd=ada.folder / "deploy", check=True)
    (ada.folder / "key.txt").unlink()
    ada.must("up --yes")

    assert lab.tasks("notes_web") == tasks


def test_a_mounted_env_file_is_imported_as_advised(fast_lab):
    web = WEB | {"volumes": ["./web.env:/app/.env:ro"]}
    ada = fast_lab.start({"web": web}, {"web.env": "KEY=MARKER"})

    advice = re.search(r"azure-swarm (env import \S+)", ada.run("up --yes").text)
    ada.must(advice[1])
    ada.commit()

    assert "MARKER" not in ada.clone("bob").must("up --yes").text
    assert fast_lab.tasks("notes_web")
