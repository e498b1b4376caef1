"""A real PostgreSQL recovers from a crash on a real host, and needs longer than its check allows.

The tests share one environment, and run in order. A CPU limit makes a small import slow to replay.
"""

import os
import re

import pytest

from tests import waiting
from tests.e2e import environment, postgres

pytestmark = pytest.mark.long

_NAME = f"azsw-recovery-{os.getpid()}"
_ROWS = 4_000_000
_APPLICATION = "notes=notes/compose.yaml"
_SETTINGS = {
    "workers": 0,
    "addressSpace": "10.183.0.0/16",
}
# Only a service with this label keeps its short start period.
_NO_DATABASE = 'labels: {azure-swarm.database: "false"}'
_COMPOSE = f"""
services:
  db:
    build: db
    command: [postgres, -c, max_wal_size=10GB, -c, checkpoint_timeout=1h]
    environment: {{POSTGRES_PASSWORD: unused}}
    volumes: ["data:{postgres.DATA}"]
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1, --username=postgres]
      interval: 2s
      retries: 2
      start_period: 30s
    deploy:
      {_NO_DATABASE}
      resources:
        limits: {{cpus: "0.1"}}
volumes:
  data:
"""


@pytest.fixture(scope="module")
def image(tmp_path_factory):
    with postgres.build_image(_NAME, tmp_path_factory.mktemp("image")) as name:
        yield name


@pytest.fixture(scope="module")
def env(tmp_path_factory, image):
    with environment.create(tmp_path_factory.mktemp("crash"), _NAME, _SETTINGS) as env:
        (env.folder / "notes/db").mkdir(parents=True)
        (env.folder / "notes/db/Dockerfile").write_text(f"FROM {image}\n")
        (env.folder / "notes/compose.yaml").write_text(_COMPOSE)
        env.pulumi("config", "set", "--path", "applications[0]", _APPLICATION)
        env.run("up")
        yield env


def _on_host(env, *words):
    return environment.docker("exec", env.find("manager-0"), "docker", *words).strip()


def _find_container(env):
    return _on_host(env, "ps", "--quiet", "--filter=name=notes_db")


def _query(env, statement):
    psql = ["psql", "--username=postgres", "-Atc", statement]
    return _on_host(env, "exec", _find_container(env), *psql)


def _crash_after_import(env):
    _on_host(env, "update", "--cpus=1", _find_container(env))
    _query(env, "CREATE TABLE t (id int PRIMARY KEY)")
    _query(env, f"INSERT INTO t SELECT generate_series(1, {_ROWS})")
    _on_host(env, "kill", _find_container(env))


def _count_stopped(env):
    states = [task["CurrentState"] for task in env.swarm("service", "ps", "notes_db")]
    return sum(state.startswith("Complete") for state in states)


def test_a_short_start_period_repeats_the_recovery(env):
    _crash_after_import(env)

    waiting.wait_for(lambda: _count_stopped(env) >= 2, 180, "swarm stops two tasks")

    log = env.run("logs", "notes_db", "--tail=1000")
    starts = re.findall(r"redo starts at (\S+)", log)
    assert len(starts) >= 2
    assert len(set(starts)) == 1
    assert "redo done" not in log


def test_a_database_finishes_the_recovery_and_says_what_it_waits_for(env):
    hostname = env.read_template("notes_db")["ContainerSpec"]["Hostname"]
    env.edit("notes/compose.yaml", lambda text: text.replace(_NO_DATABASE, ""))

    output = " ".join(env.run("up").split())

    assert "waiting up to 10 min for its health check: 127.0.0.1:5432 - " in output
    assert _query(env, "SELECT count(*) FROM t") == str(_ROWS)
    assert _on_host(env, "exec", _find_container(env), "hostname") == hostname
