"""When `init` asks, and when Enter is no answer."""

import pytest

from azure_swarm.scaffold import choices, ports
from tests.unit.scaffold.repository import answer

WEB = {"build": ".", "ports": ["8000:8000"]}
BUCKET = {"image": "minio/mc", "entrypoint": "sh -c 'mc mb store/files; exit 0'"}
HELPER = {"build": {"dockerfile_inline": "FROM example/cloud-cli:1"}}


@pytest.mark.parametrize(
    ("name", "service", "needs"),
    [
        ("mc", BUCKET, []),
        ("mc", BUCKET, ["mc"]),
        ("uploader", HELPER, []),
        ("uploader", HELPER, ["uploader"]),
        ("assets", {"image": "oven/bun"}, []),
        ("queues", {"image": "amazon/aws-cli", "command": "sqs create-queue"}, []),
        ("schema", {"image": "postgres:17", "command": "psql -f /schema.sql"}, []),
        ("report", {"build": "."}, []),
    ],
)
def test_a_service_that_may_exit_can_become_a_job(repo, name, service, needs):
    written = {"web": WEB | {"depends_on": needs}, name: service}

    services = repo.adapt(written, answer("job"))

    assert services[name].is_job


@pytest.mark.parametrize(
    "service",
    [
        BUCKET | {"restart": "on-failure"},
        BUCKET | {"ports": ["9000:9000"]},
        HELPER | {"restart": "always"},
        {"image": "redis:7", "command": "redis-server --appendonly yes"},
        {"image": "postgres:17"},
        {"build": ".", "command": "celery -A app worker"},
        {"build": {"dockerfile_inline": "FROM x\nCMD gunicorn app"}},
    ],
)
def test_a_service_whose_keys_show_its_kind_causes_no_question(repo, service):
    repo.adapt({"web": WEB, "other": service}, answer())

    assert repo.draft.entries == []


def test_an_unknown_pulled_command_has_no_suggestion(repo):
    services = repo.adapt({"web": WEB, "mc": BUCKET}, choices.ask_nobody)

    (choice,) = repo.draft.changes.open_choices
    assert "There is no safe suggestion" in choice
    assert not services["mc"].is_job


@pytest.mark.parametrize(
    "services",
    [
        {"support-bot": {"build": ".", "ports": ["8080:8080"]}},
        {"login": {"image": "keycloak/keycloak", "ports": ["8080:8080"]}},
        {"web": {"build": ".", "ports": ["127.0.0.1:8080:80"]}},
        {"web": {"build": "."}, "edge": {"image": "x", "ports": ["8080:80"]}},
    ],
)
@pytest.mark.parametrize(("line", "public"), [("yes", [8080]), ("", [])])
def test_the_user_is_asked_if_no_port_would_open(repo, services, line, public):
    repo.adapt(services, choices.ask_nobody)

    chosen = ports.choose_public(repo.model, {}, answer(line))

    assert [port.published for port in chosen] == public


def test_the_port_of_a_database_or_a_debugger_causes_no_question(repo):
    db = {"image": "postgres:17", "ports": ["15432:5432"]}
    repo.adapt({"db": db, "bot": {"build": ".", "ports": ["5678:5678"]}})

    assert ports.choose_public(repo.model, {}, answer()) == []


@pytest.mark.parametrize(
    "files",
    [
        {".gitignore": "/public/system/"},
        {"static/avatars/default.png": "x"},
        {"media/logo.png": "x"},
    ],
)
def test_enter_does_not_answer_the_question_about_data_folders(repo, files):
    repo.write(files)
    web = WEB | {"volumes": [".:/app"]}

    services = repo.adapt({"web": web}, answer("", "public/system", "yes"))

    assert [mount["Target"] for mount in services["web"].volumes] == [
        "/app/public/system"
    ]
