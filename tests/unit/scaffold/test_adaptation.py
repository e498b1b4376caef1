"""What the override file does with tools, jobs, names and networks, and what it suggests."""

import subprocess

import pytest

from azure_swarm.components.swarm import update_order
from azure_swarm.engine_api import homes

WEB = {"build": ".", "ports": ["8000:8000"]}
CHECKED = WEB | {"healthcheck": {"test": "true"}}
DEVELOPMENT = {
    "web": {
        **WEB,
        "container_name": "shop-web",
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
        ("assets", {"image": "node:22"}),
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
        "Development settings can expose secrets, or keep a service from starting. Change them in the override file before you deploy to Azure: web (DEBUG, runserver).",
        "A release causes downtime of web (no health check) and of web (one task "
        "writes to a volume). To avoid it, review and uncomment the suggestions in the "
        "override file.",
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
    repo.adapt({"web": CHECKED | {"command": "sh -c './manage db:seed && gunicorn'"}})

    (warning,) = repo.draft.warnings
    assert warning.endswith("web (db:seed).")


def test_the_laptops_env_file_causes_no_warning_about_development(repo):
    repo.write({".env": "DEBUG=1"})

    repo.adapt({"web": CHECKED | {"env_file": ".env"}})

    assert repo.draft.warnings == []


@pytest.mark.parametrize(
    ("keys", "expected"),
    [
        ({"command": "bundle exec rails s"}, "RAILS_ENV=production"),
        (
            {"environment": {"ASPNETCORE_URLS": "https://+:443;http://+:80"}},
            "ASPNETCORE_URLS=http://+:80",
        ),
        (
            {"build": {"dockerfile_inline": "FROM x\nENV NODE_ENV=development"}},
            "NODE_ENV=production",
        ),
    ],
)
def test_a_suggestion_ends_the_development_mode(repo, keys, expected):
    repo.adapt({"web": CHECKED | keys})

    assert len(repo.draft.warnings) == 1
    assert repo.enable_suggestions()["web"].environment == [expected]
    assert repo.adapt_again().warnings == []


def test_a_proxy_that_names_a_disabled_tool_gets_a_warning(repo):
    lines = [
        "upstream app {",
        "  server web:8000;",
        "}",
        "proxy_pass http://app;",
        "proxy_pass http://adminer:8080/;",
        "# proxy_pass http://old;",
        "proxy_pass https://example.org;",
    ]
    repo.write({"site.conf": "\n".join(lines)})
    proxy = {"image": "nginx", "volumes": ["./site.conf:/etc/nginx/site.conf:ro"]}

    repo.adapt({"web": CHECKED, "proxy": proxy, "adminer": {"image": "adminer"}})

    (warning,) = repo.draft.warnings
    assert warning.startswith("An nginx configuration names adminer, which")


def test_a_production_stage_is_suggested(repo):
    repo.write(
        {"Dockerfile": 'FROM x AS production\nFROM x\nCMD ["npm", "run", "dev"]'}
    )
    repo.adapt({"web": CHECKED})

    repo.enable_suggestions()

    assert repo.model.builds["web"].target == "production"
    assert repo.adapt_again().warnings == []


def test_an_image_that_only_fills_a_volume_becomes_a_job_with_a_warning(repo):
    repo.write({"Dockerfile": "FROM node:22\nCOPY . /app"})
    assets = {"build": ".", "volumes": ["site:/app/dist"]}
    proxy = {"image": "nginx", "volumes": ["site:/www:ro"], "depends_on": ["assets"]}

    services = repo.adapt({"assets": assets, "proxy": proxy}, volumes={"site": None})

    assert services["assets"].is_job
    assert "later releases serve the first version" in repo.draft.warnings[0]


@pytest.mark.parametrize(
    ("files", "keys", "text"),
    [
        (
            {"Dockerfile": "FROM x\nCOPY target/*.jar lock* /"},
            {},
            "copies target/*.jar, which",
        ),
        (
            {
                "Dockerfile": "FROM x\nRUN npm run build",
                ".env-template": "export VITE_API=/",
            },
            {},
            "does not get VITE_API",
        ),
        ({"settings.py": "django.db.backends.sqlite3"}, {}, "SQLite"),
        ({}, {"environment": {"DATABASE_URL": "sqlite:///db.sqlite3"}}, "SQLite"),
    ],
)
def test_a_risk_of_the_build_is_named(repo, files, keys, text):
    repo.write(files)
    subprocess.run(["git", "add", "."], cwd=repo.folder, check=True)

    repo.adapt({"web": CHECKED | keys})

    (warning,) = repo.draft.warnings
    assert text in warning
