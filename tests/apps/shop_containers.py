"""Runs the shop in plain containers on a temporary network, and does by hand what a
swarm does with tasks.

Network aliases replace the swarm's DNS names, such as `tasks.web`. Everything has one
prefix and is removed at the end, even if a test fails.
"""

import contextlib
import json
import os
import pathlib
import subprocess
import uuid
from collections.abc import Iterator
from typing import Any

import yaml

from tests import waiting

SHOP = pathlib.Path(__file__).parents[2] / "examples" / "shop"
READY_SECONDS = 30.0


def docker(*arguments: str) -> str:
    """Run a docker command and return its output.

    Raises `AssertionError` with its message if it fails.
    """
    environment = {**os.environ, "DOCKER_BUILDKIT": "0"}
    done = subprocess.run(
        ["docker", *arguments],
        capture_output=True,
        text=True,
        env=environment,
        check=False,
    )
    if done.returncode != 0:
        raise AssertionError(f"docker {' '.join(arguments)}: {done.stderr.strip()}")
    return done.stdout.strip()


def has_base_image() -> bool:
    """True if a Docker engine answers and has the base image."""
    with contextlib.suppress(AssertionError, FileNotFoundError):
        return bool(docker("images", "--quiet", "debian:trixie-slim"))
    return False


class ShopContainers:
    """Containers of the shop's services, with the settings of compose.yaml."""

    def __init__(self, name: str, password_file: pathlib.Path) -> None:
        self.name = name
        self._services: dict[str, Any] = yaml.safe_load(
            (SHOP / "compose.yaml").read_text()
        )["services"]
        self._password_file = password_file

    def build(self) -> None:
        """Build the images."""
        for service in self._services:
            docker(
                "build",
                "--quiet",
                "--tag",
                f"{self.name}/{service}",
                str(SHOP / service),
            )

    def start(self, service: str, node: str, **environment: str) -> str:
        """Start a task and connect it to the network once it is healthy, as a swarm does."""
        container = f"{self.name}-{node}"
        docker(
            *("run", "--detach", "--name", container, "--network", "none"),
            *self._options(
                service,
                {
                    "NODE": node,
                    "TASK": "1",
                    "IMAGE_DIGEST": f"sha256:{node}",
                    **environment,
                },
            ),
            f"{self.name}/{service}",
        )
        waiting.wait_for(
            lambda: self._health(container) == "healthy",
            READY_SECONDS,
            f"{container} healthy",
        )
        self.connect(service, container)
        return container

    def connect(self, service: str, container: str) -> None:
        """Connect a task to the network under the names of its service."""
        docker("network", "disconnect", "none", container)
        aliases = [
            option
            for alias in (service, f"tasks.{service}")
            for option in ("--alias", alias)
        ]
        docker("network", "connect", *aliases, self.name, container)

    def start_edge(self, node: str, **environment: str) -> int:
        """Start an edge proxy and return its port on this machine."""
        container = f"{self.name}-{node}"
        docker(
            *(
                "run",
                "--detach",
                "--name",
                container,
                "--network",
                self.name,
                "--publish",
                "127.0.0.1::8080",
            ),
            *self._options(
                "edge",
                {
                    "NODE": node,
                    "IMAGE_DIGEST": f"sha256:{node}",
                    "GRACE": "2s",
                    **environment,
                },
            ),
            f"{self.name}/edge",
        )
        waiting.wait_for(
            lambda: self._health(container) == "healthy",
            READY_SECONDS,
            f"{container} healthy",
        )
        return int(docker("port", container, "8080/tcp").rpartition(":")[2])

    def stop(self, service: str, container: str) -> int:
        """Stop a task within its grace period, as a swarm does, and return its exit status."""
        grace = self._services[service]["stop_grace_period"].removesuffix("s")
        docker("stop", "--time", grace, container)
        return int(docker("inspect", "--format", "{{.State.ExitCode}}", container))

    def _options(self, service: str, environment: dict[str, str]) -> Iterator[str]:
        spec = self._services[service]
        limits = spec["deploy"]["resources"]["limits"]
        yield from (
            "--cap-drop",
            "ALL",
            "--read-only",
            "--memory",
            limits["memory"],
            "--cpus",
            limits["cpus"],
        )
        yield from (
            "--health-cmd",
            spec["healthcheck"]["test"][1],
            "--health-interval",
            "1s",
        )
        if service == "web":
            yield from ("--tmpfs", "/tmp:size=8m")
        if service == "store":
            yield from ("--volume", f"{self.name}:/data")
        if service in ("api", "store"):
            yield from (
                "--volume",
                f"{self._password_file}:/run/secrets/store_password:ro",
            )
        if service == "api":
            yield from (
                "--volume",
                f"{SHOP / 'catalog.json'}:/etc/shop/catalog.json:ro",
            )
        for name, value in environment.items():
            yield from ("--env", f"{name}={value}")

    @staticmethod
    def _health(container: str) -> str:
        state = json.loads(docker("inspect", "--format", "{{json .State}}", container))
        assert state["Running"], f"{container} ended: {docker('logs', container)}"
        return str(state["Health"]["Status"])


@contextlib.contextmanager
def create_containers(folder: pathlib.Path) -> Iterator[ShopContainers]:
    """Build the images, create the network, and yield the shop without containers.

    Remove everything at the end.
    """
    password_file = folder / "store_password"
    password_file.write_text("a-password-of-this-run\n")
    password_file.chmod(0o444)
    shop = ShopContainers(f"shopdev-{uuid.uuid4().hex[:8]}", password_file)
    try:
        shop.build()
        docker("network", "create", shop.name)
        yield shop
    finally:
        _remove(shop.name)


def _remove(name: str) -> None:
    containers = docker("ps", "--all", "--quiet", "--filter", f"name=^{name}-").split()
    if containers:
        docker("rm", "--force", "--volumes", *containers)
    for kind in ("network", "volume"):
        if docker(kind, "ls", "--quiet", "--filter", f"name=^{name}$"):
            docker(kind, "rm", name)
    images = docker(
        "images", "--format", "{{.Repository}}", "--filter", f"reference={name}/*"
    ).split()
    if images:
        docker("rmi", "--force", *images)
