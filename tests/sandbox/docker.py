"""Docker's command line on this machine, for tests to inspect and break things."""

import json
import os
import pathlib
import subprocess
from typing import Any


def run(
    *arguments: str, data: str | None = None, config: pathlib.Path | None = None
) -> subprocess.CompletedProcess[str]:
    """Run docker. `config` is the folder with its credentials."""
    environment = (
        {**os.environ, "DOCKER_CONFIG": str(config)} if config is not None else None
    )
    return subprocess.run(
        ["docker", *arguments],
        input=data,
        capture_output=True,
        text=True,
        check=False,
        env=environment,
    )


def check_output(
    *arguments: str, data: str | None = None, config: pathlib.Path | None = None
) -> str:
    """Run docker, which must succeed, and return its output."""
    done = run(*arguments, data=data, config=config)
    assert done.returncode == 0, f"docker {arguments[0]} {arguments[-1]}: {done.stderr}"
    return done.stdout.strip()


def list_labelled(label: str) -> list[str]:
    """List the containers, networks and volumes with a label."""
    labelled = ("--filter", f"label={label}")
    lists = (
        ("ps", "-a", "--format", "{{.Names}}"),
        ("network", "ls", "-q"),
        ("volume", "ls", "-q"),
    )
    return [
        line
        for listing in lists
        for line in check_output(*listing, *labelled).splitlines()
    ]


def inspect(*names: str) -> list[dict[str, Any]]:
    """Return the engine's descriptions of containers."""
    containers: list[dict[str, Any]] = json.loads(check_output("inspect", *names))
    return containers


def run_on_this_machine(image: str, *command: str) -> str:
    """Run a command in this machine's network namespace.

    Users of Docker need not be root for it.
    """
    return check_output(
        "run", "--rm", "--network", "host", "--cap-add", "NET_ADMIN", image, *command
    )
