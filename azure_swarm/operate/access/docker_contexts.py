"""Manages Docker CLI contexts on the user's machine."""

import os
import shutil
import subprocess

from azure_swarm import operate


def find_engine(context: str) -> str:
    """Return a Docker context's endpoint, or an empty string if the context does not exist."""
    if context not in _docker("ls", "--quiet").split():
        return ""
    return _docker("inspect", context, "--format", "{{.Endpoints.docker.Host}}").strip()


def create(context: str, host: str) -> None:
    """Create a Docker context that connects to a host from the user's SSH config."""
    _docker("create", context, "--docker", f"host=ssh://{host}")


def remove(context: str) -> None:
    """Remove a Docker context, even if it is the active context."""
    _docker("rm", "--force", context)


def _docker(*arguments: str) -> str:
    """Run `docker context` and return its output. Raise a `ToolError` if it fails."""
    if shutil.which("docker") is None:
        raise operate.ToolError(
            "The program docker is missing. Install Docker's command-line client."
        )

    # With these environment variables set, docker would not notice that it is removing
    # the active context, and all later docker commands would fail.
    variables = dict(os.environ)
    variables.pop("DOCKER_HOST", None)
    variables.pop("DOCKER_CONTEXT", None)

    done = subprocess.run(
        ["docker", "context", *arguments],
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        env=variables,
    )
    if done.returncode != 0:
        reason = " ".join(done.stderr.split())
        raise operate.ToolError(f"'docker context {arguments[0]}' failed: {reason}")
    return done.stdout
