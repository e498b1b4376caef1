"""A stack that 0.5.0 deployed with version 1 of the defaults upgrades on a real host.

It has a real PostgreSQL, a finished job that inserts a row, and an active rollback.
"""

import os

import pytest

from tests.e2e import environment, laptops, postgres

# In CI, tests/team/test_older_defaults.py has this story on hosts in memory.
pytestmark = pytest.mark.long

_NAME = f"azsw-consent-{os.getpid()}"
_APPLICATION = "notes=examples/notes/compose.yaml"
_SETTINGS = {
    "workers": 0,
    "addressSpace": "10.184.0.0/16",
    "defaultsVersion": 1,
}
_COMPOSE = f"""
services:
  db:
    build: db
    environment: {{POSTGRES_PASSWORD: unused}}
    volumes: ["data:{postgres.DATA}"]
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1, --username=postgres]
      interval: 2s
      start_period: 60s
  seed:
    build: db
    entrypoint: [psql, --host=db, --username=postgres, --command]
    command: ["CREATE TABLE IF NOT EXISTS notes (id serial); INSERT INTO notes DEFAULT VALUES"]
    environment: {{PGPASSWORD: unused}}
    depends_on: [db]
    deploy: {{mode: replicated-job}}
  web:
    build: web
    command: [sleep, infinity]
    init: true
volumes:
  data:
"""


@pytest.fixture
def laptop(tmp_path_factory):
    """0.5.0 has released v1 and v2 of `web`, and has rolled back to v1."""
    folder = tmp_path_factory.mktemp("consent")
    laptop = laptops.Laptop("b4495a7", folder, _NAME, "dev")
    env = laptop.env
    notes = laptop.examples / "notes"
    for name in ("db", "web"):
        (notes / name).mkdir(parents=True)
    (notes / "compose.yaml").write_text(_COMPOSE)
    (notes / "db/Dockerfile").write_text(f"FROM {_NAME}\n")

    def write_web(version):
        text = f"FROM debian:trixie-slim\nENV VERSION={version}\n"
        (notes / "web/Dockerfile").write_text(text)
        laptop.check_out(release=True)

    with postgres.build_image(_NAME, tmp_path_factory.mktemp("image")):
        try:
            write_web("v1")
            env.pulumi("stack", "init")
            env.configure(**_SETTINGS)
            env.pulumi("config", "set", "--path", "applications[0]", _APPLICATION)
            env.make("up")
            write_web("v2")
            env.make("up")
            env.roll_back()
            yield laptop
        finally:
            environment.sweep(env)


def _run_in(env, service, *words):
    docker = ["exec", env.find("manager-0"), "docker"]
    container = environment.docker(*docker, "ps", "-q", f"--filter=name={service}")
    return environment.docker(*docker, "exec", container.strip(), *words).strip()


def _observe(env):
    """Return what the upgrade must keep."""
    query = ["psql", "--username=postgres", "-Atc", "SELECT count(*) FROM notes"]
    return {
        "hosts": env.containers(),
        "rows": _run_in(env, "notes_db", *query),
        "hostname": _run_in(env, "notes_db", "hostname"),
        "version": _run_in(env, "notes_web", "printenv", "VERSION"),
        "web": [task["ID"] for task in env.tasks("notes_web")],
        "runs": [task["ID"] for task in env.swarm("service", "ps", "notes_seed")],
    }


def test_the_rows_and_the_rollback_stay_and_the_job_does_not_run(laptop):
    env = laptop.env
    before = _observe(env)
    assert (before["rows"], before["version"]) == ("1", "v1")
    tasks = env.list_task_ids()
    laptop.check_out(release=False)
    env.clear("defaultsVersion")

    refusal = " ".join(env.up(check=False).split())
    assert "pulumi config set defaultsVersion 3" in refusal
    assert env.list_task_ids() == tasks

    env.configure(defaultsVersion=3)
    with env.replacing("notes_db"):
        env.run("up")

    assert _observe(env) == before
    assert env.changes() == {}
