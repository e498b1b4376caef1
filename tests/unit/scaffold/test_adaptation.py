"""What the override file does with tools, jobs, names and networks, and what it suggests."""

import pytest

from azure_swarm.components.swarm import update_order
from azure_swarm.engine_api import homes

WEB = {"build": ".", "ports": ["8000:8000"]}
CHECKED = WEB | {"healthcheck": {"test": "true"}}
DEVELOPMENT = {
    "web": {
        **WEB,
        "command": "python manage.py runserver 0.0.0.0:8000",
        "volumes": [".:/app", "/app/node_modules", "uploads:/app/uploads"],
        "environment": {
            "DEBUG": "1",
            "SMTP_HOST": "mail",
            "DB": "postgres://shop-db/x",
        },
        "depends_on": ["db", "mail"],
    },
    "proxy": {"image": "nginx", "volumes": [".:/www"], "networks": ["default", "edge"]},
    "migrate": {"build": ".", "command": "python manage.py migrate"},
    "db": {"image": "postgres:17", "container_name": "shop-db"},
    "mail": {"image": "axllent/mailpit"},
}
SECTIONS = {"volumes": {"uploads": None}, "networks": {"edge": {"external": True}}}


@pytest.mark.parametrize(
    ("name", "service"),
    [
        ("mail", {"image": "axllent/mailpit:v1", "ports": ["8025:8025"]}),
        ("sql", {"image": "adminer", "restart": "always"}),
        ("topics", {"image": "provectuslabs/kafka-ui"}),
        ("studio", {"build": ".", "command": "npx prisma studio"}),
        ("composer", {"image": "composer"}),
        ("test-db", {"image": "postgres", "ports": ["5433:5432"]}),
        ("e2e", {"build": "."}),
        ("seed", {"image": "x"}),
        ("demo", {"build": ".", "command": "python manage.py loaddata first.json"}),
    ],
)
def test_tools_tests_and_seeds_are_disabled(repo, name, service):
    services = repo.adapt({"web": WEB, name: service})

    assert list(services) == ["web"]


@pytest.mark.parametrize(
    ("name", "service"),
    [
        ("speed-test", WEB),
        ("console", WEB),
        ("api", WEB | {"command": "sh -c 'gunicorn app & ./migrate'"}),
        ("app", {"build": ".", "command": "sh -c './migrate && ./serve'"}),
        ("migration-worker", {"build": "."}),
        ("init", {"image": "x", "restart": "always"}),
    ],
)
def test_a_service_with_a_misleading_name_or_command_keeps_running(repo, name, service):
    services = repo.adapt({"db": {"image": "postgres"}, name: service})

    assert not services[name].is_job


def test_the_users_answer_overrides_a_guess(repo):
    questions = []

    def decline(question, _safe):
        questions.append(question)
        return False

    services = repo.adapt({"web": WEB, "seed": {"image": "x"}}, decline)

    assert questions == ["Service 'seed' looks like a seed script. Disable it?"]
    assert "seed" in services


@pytest.mark.parametrize(
    ("name", "service"),
    [
        ("migrate", {"build": ".", "restart": "always"}),
        (
            "schema",
            {"build": ".", "command": "sh -c 'sleep 5 && alembic upgrade head'"},
        ),
        ("prepare", {"build": ".", "command": "bin/rails db:prepare"}),
    ],
)
def test_a_migration_becomes_a_job_that_its_application_waits_for(repo, name, service):
    services = repo.adapt({"web": WEB, "db": {"image": "postgres"}, name: service})

    assert services[name].is_job
    assert services[name].restart_condition == "none"
    assert repo.model.depends_on == {"web": {name: "service_completed_successfully"}}


def test_a_migration_that_waits_for_its_application_creates_no_cycle(repo):
    services = repo.adapt(
        {"web": WEB, "migrate": {"build": ".", "depends_on": ["web"]}}
    )

    assert services["migrate"].is_job
    assert list(repo.model.depends_on) == ["migrate"]


def test_a_development_setup_is_adapted(repo):
    services = repo.adapt(DEVELOPMENT, **SECTIONS)

    assert list(services) == ["db", "migrate", "proxy", "web"]
    assert "shop-db" in services["db"].networks[0]["Aliases"]
    assert "edge" in repo.model.networks
    assert repo.draft.warnings == [
        "Service 'mail' is disabled, so connections to it fail. Set another host in the override file for: SMTP_HOST of web.",
        "Development settings can expose source code and secrets. Change them in the override file before you deploy to Azure: web (DEBUG, runserver).",
        "A release causes downtime of web (no health check) and of web (one task writes to a volume). The override file has lines to enable.",
    ]


def test_an_adapted_application_needs_no_more_changes(repo):
    repo.adapt(DEVELOPMENT, **SECTIONS)

    assert [entry for entry in repo.adapt_again().entries if entry.is_active] == []


def test_the_suggestions_remove_downtime_and_debug_mode(repo):
    repo.adapt(DEVELOPMENT, **SECTIONS)

    web = repo.enable_suggestions()["web"]

    assert "DEBUG=0" in web.environment
    assert update_order.has_health_check(repo.model, "web")
    assert (web.replicas, web.starts_first) == (2, True)
    assert homes.is_tied_to_storage(web.source)
    assert repo.adapt_again().entries == []


def test_suggestions_alone_do_not_tie_the_override_file_to_a_service(repo):
    repo.adapt({"web": WEB})
    repo.write({"compose.yaml": "services: {renamed: {image: nginx}}"})

    assert list(repo.adapt_again().application.model.services) == ["renamed"]


def test_an_object_store_is_not_advised_to_share_its_volume(repo):
    store = {"image": "minio/minio", "ports": ["9000:9000"], "volumes": ["data:/data"]}

    repo.adapt({"web": CHECKED, "files": store}, volumes={"data": None})

    assert (repo.draft.entries, repo.draft.warnings) == ([], [])


def test_a_command_that_may_exit_is_named_and_can_become_a_job(repo):
    report = {"build": ".", "command": "python report.py"}
    worker = {"build": ".", "command": "celery -A app worker"}
    repo.adapt({"web": CHECKED, "report": report, "tasks": worker})

    (warning,) = repo.draft.warnings
    services = repo.enable_suggestions()

    assert warning.startswith("Swarm restarts report after every exit")
    assert [key for key in services if services[key].is_job] == ["report"]


def test_a_command_that_seeds_in_each_release_gets_a_warning(repo):
    repo.adapt({"web": CHECKED | {"command": "sh -c 'rails db:seed && rails server'"}})

    (warning,) = repo.draft.warnings
    assert warning.endswith("web (db:seed).")


def test_the_laptops_env_file_causes_no_warning_about_development(repo):
    repo.write({".env": "DEBUG=1"})

    repo.adapt({"web": CHECKED | {"env_file": ".env"}})

    assert repo.draft.warnings == []
