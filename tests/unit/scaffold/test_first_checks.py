"""What `init` reads and refuses before its first question, and what it lists as missing."""

import pytest
import yaml

from azure_swarm import operate
from azure_swarm.scaffold import choices, project
from tests.unit.scaffold.repository import answer

WEB = {"build": ".", "ports": ["80:80"], "volumes": [".:/app"]}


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

    assert choices.choose_name("", repo.folder / "compose.yaml", repo.folder) == name


def test_ignored_files_of_a_read_only_mount_are_listed_as_missing(repo, monkeypatch):
    files = {"dist/a.html": "x", "tls/a.key": "-----BEGIN X", "conf/a.conf": "x"}
    repo.write({".gitignore": "dist\ntls", **files})
    mounts = [f"./{name}:/{name}:ro" for name in ("dist", "tls", "conf")]
    web = {"image": "nginx", "ports": ["80:80"], "volumes": mounts}

    report = init(repo, monkeypatch, {"web": web}, "swedencentral")

    key, page = report.missing
    assert key.endswith("""'secrets["app_a-key"]' -s prod < tls/a.key""")
    assert page.startswith("git ignores dist/a.html")
    assert report.adaptations == [
        "web: Secrets replace the files that git ignores: tls/a.key."
    ]
