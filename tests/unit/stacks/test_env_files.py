"""Env files in a stack: stored, untracked, missing, and overridden by `variables`."""

import json
import subprocess

import pytest

from azure_swarm import arm, testing
from azure_swarm.components import inputs, last_update, stack_hints
from azure_swarm.components.swarm.variables import missing_files
from azure_swarm.compose import env_sources
from azure_swarm.engine_api import Service
from tests import variations
from tests.unit.stacks import environments

pytestmark = pytest.mark.slow

_STACK = "azure-swarm:components:ComposeStack"
_TYPES = (":Service", ":Config", ":Secret", ":Network", ":RemoteImage")
_OPTIONAL = {"path": "web.env", "required": False}
_WEB = {
    "image": "web:${TAG}",
    "ports": ["${PORT:?}:80"],
    "env_file": ["web.env"],
    "environment": {"PASSWORD": "${PASSWORD}"},
    "volumes": ["./.env:/app/.env:ro"],
}
_FILES = {".env": "TAG=2\nPORT=8080\nPASSWORD='a$b'\n", "web.env": 'QUOTED="c"\n'}


class Application:
    """The service `web`, and the state that its last deployment has left."""

    def __init__(self, folder, monkeypatch):
        self.folder = folder
        self.state = []
        self._record = {}
        make_record = missing_files.make_record

        async def keep_record(*arguments):
            self._record = await make_record(*arguments)
            return self._record

        monkeypatch.setattr(missing_files, "make_record", keep_record)
        monkeypatch.setattr(last_update, "read_resources", lambda: self.state)

    def write(self, web, files=(), **sections):
        services = {"web": {"image": "web", **web}, **sections.pop("services", {})}
        content = json.dumps({"services": services, **sections})
        for name, text in {"compose.yaml": content, **dict(files)}.items():
            (self.folder / name).write_text(text)

    def store(self, *names):
        """Move local files into a value of the setting."""
        setting = {}
        for name in names:
            file = self.folder / name
            setting[str(file)] = env_sources.encode(file.read_bytes())
            file.unlink()
        return setting

    def track(self, *names):
        subprocess.run(["git", "init", "--quiet"], cwd=self.folder, check=True)
        subprocess.run(["git", "add", "--force", *names], cwd=self.folder, check=True)

    def forget_record(self):
        """Leave the state as releases without the record did."""
        self.state = [entry for entry in self.state if entry[0] != _STACK]

    def deploy(self, **settings):
        settings.setdefault("publicPorts", ["auto", 8080])
        applications = [f"app={self.folder}/compose.yaml"]
        self.deployed = environments.deploy_changed(
            "dev", applications=applications, **settings
        )
        self.state = [
            (resource.token, {**resource.outputs, **resource.inputs})
            for resource in arm.sort(self.deployed.resources)
            if resource.token.endswith(_TYPES)
        ]
        self.state.append((_STACK, {missing_files.OUTPUT: self._record}))
        return self.deployed.one("swarm:index:Service", "app_web").inputs["spec"]


def get_variables(spec):
    return spec["TaskTemplate"]["ContainerSpec"].get("Env", [])


@pytest.fixture
def app(tmp_path, monkeypatch):
    return Application(tmp_path, monkeypatch)


@pytest.fixture
def _on_azure(monkeypatch):
    monkeypatch.setattr(stack_hints, "is_deploying_to_azure", lambda: True)


@pytest.fixture(params=["recorded", "earlier release"])
def deploy_first(app, request):
    def deploy(**settings):
        spec = app.deploy(**settings)
        if request.param == "earlier release":
            app.forget_record()
        return spec

    return deploy


@pytest.mark.parametrize("sections", [{}, {"version": "3.8"}])
@pytest.mark.parametrize("encoding", variations.first(["utf-8", "utf-8-sig", "utf-16"]))
def test_stored_files_give_the_same_resources_as_local_ones(app, sections, encoding):
    app.write(_WEB, **sections)
    for name, text in _FILES.items():
        (app.folder / name).write_text(text, encoding, newline="\r\n")
    app.deploy()
    before = app.state

    spec = app.deploy(envFiles=app.store(*_FILES))

    assert app.state == before
    assert Service(spec).image == "web:2"
    assert "PASSWORD=a$b" in get_variables(spec)


def test_a_stored_file_replaces_the_whole_local_file(app):
    app.write({"env_file": ".env"}, {".env": "A=prod"})
    stored = app.store(".env")
    (app.folder / ".env").write_text("A=laptop\nDEBUG=1")

    assert get_variables(app.deploy(envFiles=stored)) == ["A=prod"]


def test_an_included_file_reads_its_stored_env_file(app):
    files = {"db.yaml": "services: {db: {image: 'db:${TAG}'}}", "db.env": "TAG=9"}
    app.write({}, files, include=[{"path": "db.yaml", "env_file": "db.env"}])

    app.deploy(envFiles=app.store("db.env"))

    assert app.deployed.outputs["stacks"]["app"]["db"] == "db:9"


@pytest.mark.parametrize("value", ["A=MARKER", "env-v2:MARKER==", "env-v1:MARKER"])
def test_an_unknown_format_is_refused_without_showing_it(app, value):
    with pytest.raises(inputs.InputError, match="env import") as refused:
        app.deploy(envFiles={".env": value})

    assert "MARKER" not in str(refused.value)


def test_mocks_run_without_the_files_and_without_the_key(app, caplog):
    labels = {
        "traefik.http.routers.web.rule": "Host(`${NAME}`)",
        "traefik.http.services.web.loadbalancer.server.port": "80",
    }
    app.write({**_WEB, "deploy": {"labels": labels}})
    encrypted = {str(app.folder / name): {"secure": "x"} for name in _FILES}
    config = testing.make_config({"envFiles": encrypted})

    app.deploy(envFiles=config["envFiles"], sites=True, publicPorts=[80, 443, 8080])

    assert "cannot decrypt the stack's env files" in caplog.text
    assert "not set" not in caplog.text


@pytest.mark.parametrize("sections", [{}, {"version": "3.8"}])
def test_variables_override_an_env_file_but_not_environment(app, sections):
    web = {"env_file": "web.env", "environment": {"B": "own"}}
    app.write(web, {"web.env": "A=file\nB=file"}, **sections)

    spec = app.deploy(variables={"A": "stack", "B": "stack", "C": "stack"})

    assert get_variables(spec) == ["A=stack", "B=own"]


_LOSSES = {
    "empty": ({"environment": {"P": "${A}"}}, ".env"),
    "default": ({"environment": {"P": "${A:-changeme}"}}, ".env"),
    "passed on": ({"environment": ["A"]}, ".env"),
    "image": ({"image": "web:${A:-latest}"}, ".env"),
    "port": ({"ports": ["${A:-80}:80"]}, ".env"),
    "command": ({"command": "serve --key=${A}"}, ".env"),
    "build": ({"build": {"context": ".", "args": ["A"]}}, ".env"),
    "config": ({"configs": ["inline"]}, ".env"),
    "optional": ({"env_file": [_OPTIONAL]}, "web.env"),
    "layered": ({"env_file": ["defaults.env", _OPTIONAL]}, "web.env"),
}


@pytest.mark.parametrize(
    ("web", "file"), variations.sample(_LOSSES.values(), every=4), ids=_LOSSES
)
def test_a_missing_file_is_refused_and_an_empty_one_is_not(
    app, deploy_first, web, file
):
    configs = {"inline": {"content": "key=${A}"}} if "configs" in web else {}
    files = {file: "A=8080", "defaults.env": "A=1", "Dockerfile": "FROM a"}
    app.write(web, files, configs=configs)
    deploy_first()
    (app.folder / file).unlink()

    with pytest.raises(inputs.ComponentError, match=rf"/{file} is missing.* of A\."):
        app.deploy()

    (app.folder / file).touch()
    emptied = app.deploy()
    (app.folder / file).unlink()
    assert app.deploy() == emptied


def test_a_missing_file_does_not_remove_the_services_of_a_profile(app, deploy_first):
    services = {"mail": {"image": "mail", "profiles": ["mail"]}}
    app.write({}, {".env": "COMPOSE_PROFILES=mail"}, services=services)
    deploy_first()
    (app.folder / ".env").unlink()

    with pytest.raises(inputs.ComponentError, match="values of COMPOSE_PROFILES"):
        app.deploy()


def test_a_value_may_move_from_the_file_into_variables(app, deploy_first):
    app.write({"environment": ["A"]}, {".env": "A=1\nUNUSED=2"})
    deploy_first()
    (app.folder / ".env").unlink()

    assert get_variables(app.deploy(variables={"A": "2"})) == ["A=2"]


def test_a_project_that_never_had_the_files_may_change(app, deploy_first):
    web = {"image": "web:${TAG:-1}", "ports": ["${P:-80}:80"], "env_file": [_OPTIONAL]}
    app.write({**web, "environment": ["A=1", "B"]})
    deploy_first()
    app.write({**web, "environment": ["A=2", "B", "NEW=${NEW:-3}"]})

    assert {"A=2", "NEW=3"} <= set(get_variables(app.deploy()))


def test_an_unchanged_secret_with_a_default_in_its_name_is_no_loss(app, deploy_first):
    secrets = {"key": {"name": "key-${VERSION:-1}", "file": "absent"}}
    app.write({"secrets": ["key"]}, secrets=secrets)
    before = deploy_first(secrets={"key": "größe"})

    assert app.deploy(secrets={"key": "größe"}) == before


def test_a_default_may_change_if_no_file_has_overridden_it(app):
    app.write({"image": "web:${TAG:-1}"})
    app.deploy()
    app.write({"image": "web:${TAG:-2}"})

    assert Service(app.deploy()).image == "web:2"


_UNTRACKED = {
    ".env": ({"environment": ["A"]}, {}, "env import"),
    "web.env": ({"env_file": "web.env"}, {}, "env import"),
    "key": ({"secrets": ["key"]}, {"secrets": {"key": {"file": "key"}}}, "--raw"),
    "web.ini": ({"volumes": ["./web.ini:/web.ini:ro"]}, {}, "Add it to git"),
    "more.yaml": ({}, {"include": ["more.yaml"]}, "Add it to git"),
}


@pytest.mark.usefixtures("_on_azure")
@pytest.mark.parametrize("file", _UNTRACKED)
def test_azure_refuses_a_file_until_git_tracks_it(app, file):
    web, sections, advice = _UNTRACKED[file]
    app.write(web, {file: "A=1", "more.yaml": "services: {}"}, **sections)
    app.track("compose.yaml")

    with pytest.raises(inputs.ComponentError, match=f"{file}, which git .*{advice}"):
        app.deploy()

    app.track(file)
    app.deploy()


@pytest.mark.usefixtures("_on_azure")
def test_an_untracked_file_without_effect_is_accepted(app):
    app.write({"environment": ["A"]}, {".env": "A=1\nB=2\nC=${B}\nCOMPOSE_FILE=x"})

    assert get_variables(app.deploy(variables={"A": "2"})) == ["A=2"]


@pytest.mark.usefixtures("_on_azure")
def test_outside_git_only_private_files_must_be_in_the_stack(app):
    web = {"environment": ["A"], "volumes": ["./web.ini:/web.ini:ro"]}
    app.write(web, {".env": "A=1", "web.ini": "x"})

    with pytest.raises(inputs.ComponentError, match="env import"):
        app.deploy()

    assert get_variables(app.deploy(envFiles=app.store(".env"))) == ["A=1"]
