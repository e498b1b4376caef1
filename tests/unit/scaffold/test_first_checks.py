"""What `init` reads and refuses before its first question, and what it lists as missing."""

import subprocess

import pytest
import yaml

from azure_swarm import operate
from azure_swarm.engine_api import Service
from azure_swarm.scaffold import choices, project
from tests.unit.scaffold.repository import answer

BUILT = {"build": ".", "ports": ["80:80"]}
WEB = BUILT | {"volumes": [".:/app"]}


def init(repo, monkeypatch, services, *lines):
    repo.write({"compose.yaml": yaml.safe_dump({"services": services})})
    monkeypatch.setattr(choices, "ask_on_terminal", answer(*lines))
    return project.create(repo.folder, pin="https://example.org/azure_swarm.whl")


@pytest.mark.parametrize(
    ("services", "text"),
    [
        ({"laravel.test": WEB}, "Rename it"),
        ({"web": WEB, "api": {"image": "x", "ports": ["80:81"]}}, "80"),
        ({"web": WEB | {"networks": ["undeclared"]}}, "must be declared"),
        ({"web": WEB | {"volumes": [".:/app", "./a.conf:/a.conf"]}}, "does not exist"),
    ],
)
def test_what_a_swarm_cannot_accept_is_refused_first(repo, monkeypatch, services, text):
    with pytest.raises(operate.ToolError, match=text) as refusal:
        init(repo, monkeypatch, services)

    assert str(refusal.value).startswith("compose.yaml:")
    assert not (repo.folder / "deploy").exists()


def test_a_renamed_service_and_a_disabled_service_are_accepted(repo, monkeypatch):
    alias = {"networks": {"default": {"aliases": ["laravel.test"]}}}
    services = {"laravel": WEB | alias, "mail.test": {"image": "axllent/mailpit"}}

    report = init(repo, monkeypatch, services, "swedencentral", "none")

    assert report.entry_points == ["80/tcp of laravel"]


@pytest.mark.parametrize(
    ("dotenv", "name"),
    [("COMPOSE_PROJECT_NAME=My_Shop", "my-shop"), ("A=1", "blog"), ("A='", "blog")],
)
def test_the_project_is_named_as_with_docker_compose(repo, dotenv, name):
    repo.write({".env": dotenv, "compose.yaml": "name: blog\nservices: {}"})

    assert choices.choose_name("", [repo.folder / "compose.yaml"], repo.folder) == name


def test_the_last_file_with_a_name_names_the_project(repo):
    texts = {"a.yaml": "name: dev", "b.yaml": "name: prod", "c.yaml": "services: {}"}
    repo.write(texts)

    files = [repo.folder / name for name in texts]

    assert choices.choose_name("", files, repo.folder) == "prod"


def test_a_missing_folder_is_accepted_with_the_advised_placeholder(repo, monkeypatch):
    web = {"image": "nginx", "ports": ["80:80"], "volumes": ["./acme:/acme:ro"]}
    with pytest.raises(operate.ToolError, match=r"^compose.yaml:.*a file \.gitkeep"):
        init(repo, monkeypatch, {"web": web})

    repo.write({"acme/.gitkeep": ""})

    assert init(repo, monkeypatch, {"web": web}, "swedencentral").entry_points


def test_a_missing_folder_that_another_service_fills_is_accepted(repo, monkeypatch):
    web = {"image": "nginx", "ports": ["80:80"], "volumes": ["./acme:/acme:ro"]}
    bot = {"image": "certbot", "restart": "always", "volumes": ["./acme:/acme"]}

    report = init(repo, monkeypatch, {"web": web, "bot": bot}, "swedencentral")

    assert report.backed_up == ["app_folder.acme"]


def test_ignored_files_of_a_read_only_mount_are_listed_as_missing(repo, monkeypatch):
    files = {"dist/a.html": "x", "tls/a.key": "-----BEGIN X", "conf/a.conf": "x"}
    repo.write({".gitignore": "dist\ntls", **files})
    mounts = [f"./{name}:/{name}:ro" for name in ("dist", "tls", "conf")]
    web = {"image": "nginx", "ports": ["80:80"], "volumes": mounts}

    report = init(repo, monkeypatch, {"web": web}, "swedencentral")

    key, page = report.missing
    assert key.endswith("""'secrets["app_a-key"]' -s prod --cloud azure < tls/a.key""")
    assert page.startswith("git ignores dist/a.html")
    assert report.adaptations == [
        "web: Secrets replace the files that git ignores: tls/a.key."
    ]


@pytest.mark.parametrize(("file", "warns"), [("db.py", True), ("tests/db.py", False)])
def test_a_url_of_sqlite_is_reported_outside_tests(repo, monkeypatch, file, warns):
    repo.write({file: 'URL = f"sqlite:///{HOME}/notes.db"'})
    subprocess.run(["git", "add", "."], cwd=repo.folder, check=True)

    report = init(repo, monkeypatch, {"web": BUILT}, "swedencentral")

    assert ("seems to use SQLite" in str(report.warnings)) == warns


def test_the_advice_for_an_excluded_dotenv_keeps_the_values_of_prod(repo, monkeypatch):
    repo.write(
        {".env": "MODE=local\nA=1", "prod.env": "MODE=prod", ".dockerignore": ""}
    )
    web = BUILT | {"env_file": ["prod.env"]}

    report = init(repo, monkeypatch, {"web": web}, "swedencentral")
    repo.adapt({"web": web | {"env_file": [".env", "prod.env"]}})

    assert "make it the first entry of env_file at compose.yaml:4" in str(
        report.warnings
    )
    assert Service(repo.model.services["web"]).environment == ["A=1", "MODE=prod"]


def test_a_dotenv_that_the_dockerfile_excludes_is_not_missed(repo, monkeypatch):
    dockerfile = "FROM php\nCOPY --exclude=.env . /app"
    repo.write({".env": "A=1", "Dockerfile": dockerfile, ".dockerignore": ""})

    report = init(repo, monkeypatch, {"web": BUILT}, "swedencentral")

    assert "no longer contains" not in str(report.warnings)


def test_a_port_opens_after_it_is_published_and_listed_as_advised(repo, monkeypatch):
    closed = init(repo, monkeypatch, {"web": {"build": "."}}, "swedencentral")
    settings = repo.folder / "deploy/Pulumi.yaml"
    content = yaml.safe_load(settings.read_text())
    content["config"]["publicPorts"] = {"value": [80]}
    settings.write_text(yaml.safe_dump(content))

    opened = init(repo, monkeypatch, {"web": BUILT})

    assert "Publish that port with 'ports'" in str(closed.warnings)
    assert opened.entry_points == ["80/tcp of web"]
