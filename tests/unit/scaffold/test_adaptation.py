"""What the override file does with tools, jobs, names and networks, and what it suggests."""

import subprocess

import pytest

from azure_swarm.components.swarm import compose_stack
from azure_swarm.scaffold import choices, ports
from tests.unit.scaffold.repository import answer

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
        ("composer", {"image": "composer"}),
        ("test-db", {"image": "postgres", "ports": ["5433:5432"]}),
        ("e2e", {"build": "."}),
        ("seed", {"image": "x"}),
    ],
)
def test_tools_tests_and_seeds_are_disabled_if_the_user_agrees(repo, name, service):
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


@pytest.mark.parametrize("kind", ["server", "job", "development"])
def test_the_answer_about_a_service_is_applied_and_stored(repo, kind):
    services = repo.adapt({"web": WEB, "seed": {"image": "x"}}, answer(kind))

    assert ("seed" not in services) == (kind == "development")
    assert any(service.is_job for service in services.values()) == (kind == "job")
    assert repo.adapt_again().changes.open_choices == []


def test_a_name_never_overrules_restart_or_depends_on(repo):
    api = {"build": ".", "restart": "always", "command": "npm run start:migrate"}
    written = {
        "api": api | {"depends_on": ["flows", "selenium", "seeder"]},
        "flows": {"image": "temporalio/auto-setup"},
        "selenium": {"image": "selenium/standalone-chrome"},
        "seeder": {"image": "x", "restart": "on-failure"},
        "tests": {"image": "x", "restart": "unless-stopped"},
    }

    repo.adapt(written, answer())

    assert repo.draft.entries == []


def test_without_a_terminal_a_guess_is_only_a_comment(repo):
    written = {"migrate": {"build": "."}, "seed": {"build": "."}, "web": WEB}

    services = repo.adapt(written, choices.ask_nobody)

    assert [key for key in services if not services[key].is_job] == list(written)
    assert len(repo.draft.changes.open_choices) == 2
    services = repo.enable_suggestions()
    assert {key: services[key].is_job for key in services} == {
        "migrate": True,
        "web": False,
    }


def test_a_tool_with_a_mode_is_deployed(repo):
    tool = {"image": "adminer", "deploy": {"mode": "replicated"}}

    assert "sql" in repo.adapt({"web": WEB, "sql": tool}, answer())


@pytest.mark.parametrize(
    ("name", "service"),
    [
        ("migrate", {"build": "."}),
        (
            "schema",
            {"build": ".", "command": "sh -c 'sleep 5 && alembic upgrade head'"},
        ),
        ("prepare", {"build": ".", "command": "bin/rails db:prepare"}),
    ],
)
def test_a_migration_is_suggested_as_a_job(repo, name, service):
    services = repo.adapt({"web": WEB, "db": {"image": "postgres"}, name: service})

    assert services[name].is_job
    assert services[name].restart_condition == "none"


def test_a_service_is_deployed_after_the_confirmed_job_that_it_depends_on(repo):
    written = {"app": WEB | {"depends_on": ["migrate"]}, "migrate": {"build": "."}}

    services = repo.adapt(written, answer("job"))

    assert services["migrate"].is_job
    assert compose_stack.order_services("app", repo.model)["app"] == ["migrate"]


def test_a_development_setup_is_adapted(repo):
    services = repo.adapt(DEVELOPMENT, **SECTIONS)

    assert list(services) == ["db", "migrate", "proxy", "web"]
    assert "shop-db" in services["db"].networks[0]["Aliases"]
    assert "edge" not in repo.model.networks
    assert repo.draft.changes.warnings == [
        "Service 'mail' is disabled, so connections to it fail, and an nginx that names it does not start. Check these users of it: SMTP_HOST of web, web.",
        "Service 'web' is down during each of its updates, because it writes to /app/uploads. To prevent that, give it a health check, unless its image has one, and the deploy label azure-swarm.overlap: \"true\", with which its old and its new version use those files at the same time. That is safe for uploads, but can corrupt SQLite or a search index.",
        "Development settings can expose secrets, or keep a service from starting. Change them in the override file before you deploy to Azure: web (DEBUG, runserver).",
    ]


def test_an_adapted_application_needs_no_more_changes(repo):
    repo.adapt(DEVELOPMENT, **SECTIONS)

    assert [entry for entry in repo.adapt_again().entries if entry.is_active] == []


def test_suggestions_alone_do_not_tie_the_override_file_to_a_service(repo):
    repo.adapt({"web": WEB, "migrate": {"build": "."}}, choices.ask_nobody)
    repo.write({"compose.yaml": "services: {renamed: {image: nginx}}"})

    assert list(repo.adapt_again().application.model.services) == ["renamed"]


def test_no_health_check_and_no_replica_is_guessed(repo):
    api = {"build": ".", "command": "gunicorn --bind :8000 shop.wsgi"}
    links = {"image": "linkding", "ports": ["80:9090"], "volumes": ["data:/data"]}

    repo.adapt({"api": api, "web": links}, volumes={"data": None})

    (warning,) = repo.draft.changes.warnings
    assert repo.draft.entries == []
    assert warning.startswith("Service 'web' is down during each of its updates")


def test_a_command_that_may_exit_can_become_a_job(repo):
    report = {"build": ".", "command": "python report.py"}
    worker = {"build": ".", "command": "celery -A app worker"}

    services = repo.adapt(
        {"web": CHECKED, "report": report, "tasks": worker}, answer("job")
    )

    assert [key for key in services if services[key].is_job] == ["report"]


def test_a_command_that_seeds_in_each_release_gets_a_warning(repo):
    repo.adapt({"web": CHECKED | {"command": "sh -c './manage db:seed && gunicorn'"}})

    (warning,) = repo.draft.changes.warnings
    assert warning.endswith("web (db:seed).")


@pytest.mark.parametrize(
    ("keys", "expected"),
    [
        ({"command": "bundle exec rails s"}, "RAILS_ENV"),
        (
            {"environment": {"ASPNETCORE_URLS": "https://+:443;http://+:80"}},
            "HTTPS in ASPNETCORE_URLS",
        ),
        (
            {"build": {"dockerfile_inline": "FROM x\nENV NODE_ENV=development"}},
            "NODE_ENV",
        ),
    ],
)
def test_a_development_mode_is_named(repo, keys, expected):
    repo.adapt({"web": CHECKED | keys})

    (warning,) = repo.draft.changes.warnings
    assert warning.endswith(f"web ({expected}).")


def test_an_image_that_only_fills_a_volume_becomes_a_job_with_a_warning(repo):
    repo.write({"Dockerfile": "FROM node:22\nCOPY . /app"})
    assets = {"build": ".", "volumes": ["site:/app/dist"]}
    proxy = {"image": "nginx", "volumes": ["site:/www:ro"], "depends_on": ["assets"]}
    written = {"assets": assets, "proxy": proxy}

    services = repo.adapt(written, answer("job", "server"), volumes={"site": None})

    assert services["assets"].is_job
    assert "later releases serve the first version" in repo.draft.changes.warnings[0]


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

    (warning,) = repo.draft.changes.warnings
    assert text in warning


@pytest.mark.parametrize(
    ("web", "tool"), [({}, {"restart": "always"}), ({"depends_on": ["sql"]}, {})]
)
def test_a_tool_that_restarts_or_is_needed_is_an_open_choice(repo, web, tool):
    sql = {"image": "adminer", "ports": ["80:8080"], **tool}

    services = repo.adapt({"web": WEB | web, "sql": sql}, choices.ask_nobody)

    assert "sql" in services
    (public,) = ports.choose_public(repo.model, {}, choices.ask_nobody)
    assert public.service == "web"
    assert list(repo.enable_suggestions()) == ["web"]


def test_any_other_tool_is_disabled_without_a_question(repo):
    sql = {"image": "adminer", "restart": "no", "depends_on": ["web"]}

    assert list(repo.adapt({"web": WEB, "sql": sql}, answer())) == ["web"]
