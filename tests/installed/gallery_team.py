"""Deploys the application `gallery`, which has PostgreSQL and uploads, on one real host."""

import pathlib
import shutil
import subprocess

from tests.e2e import environment
from tests.installed import team

TOKEN = "token-of-the-gallery"


def deploy(user):
    """Create the project in a user's empty repository, and deploy the stack dev."""
    source = pathlib.Path(__file__).with_name("gallery")
    shutil.copytree(source, user.repository, dirs_exist_ok=True)
    user.create_repository()
    user.commit()
    (user.repository / "token.txt").write_text(TOKEN)
    user.run("azure-swarm", "init", "--location", "swedencentral")
    user.run("azure-swarm", "setup")
    user.run("azure-swarm", "pulumi", "config", "set", "addressSpace", "10.69.0.0/16")
    setting = ("--secret", "--path", "variables.DB_PASSWORD")
    user.run("azure-swarm", "pulumi", "config", "set", *setting, typed=team.PASSWORD)
    user.run("azure-swarm", "up")


def shell(user, line, stdin=b""):
    """Run a shell command line with binary input and output."""
    return subprocess.run(
        ["bash", "-eo", "pipefail", "-c", line],
        cwd=user.repository,
        env=user.variables,
        input=stdin,
        capture_output=True,
        timeout=environment.SECONDS,
    )


def query(user, statement, service="db"):
    """Run SQL in the database's own container, and return the output."""
    psql = ["psql", "--username=postgres", "-Atc", statement]
    return user.run("azure-swarm", "exec", service, "--", *psql).strip()
