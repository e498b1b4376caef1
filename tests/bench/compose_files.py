"""Times the conversion and the deployment of compose files, by us and by Docker's own client."""

import dataclasses
import datetime
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable

from azure_swarm.providers.swarm.membership import successors
from tests import waiting
from tests.bench import commands
from tests.e2e import environment
from tests.sandbox import pulumi_project
from tests.sandbox.compose import real_engine, swarm_project

CONVERTED = 200
DEPLOYED = 30
_STACK = "shop"
_SECONDS = 300
_MONITOR = datetime.timedelta(seconds=5)
_NOTHING = "services: {}\n"
# A typical service of a real stack: about 30 lines and 20 keys.
_SERVICE = """
  service-{index}:
    image: registry.example.com/team/service-{index}:1.4.{index}
    command: ["serve", "--listen=:8080", "--log-level=info"]
    environment:
      DATABASE_URL: "postgres://db-{index}:5432/app"
      LOG_FORMAT: json
      REGION: ${{REGION:-westeurope}}
    ports:
      - "{port}:8080"
    networks: [front, back]
    volumes:
      - data-{index}:/var/lib/service
      - /etc/localtime:/etc/localtime:ro
    healthcheck:
      test: ["CMD", "wget", "-q", "-O-", "http://localhost:8080/health"]
      interval: 10s
      timeout: 3s
      retries: 3
    logging:
      driver: json-file
      options: {{max-size: 10m, max-file: "3"}}
    labels:
      tier: backend
    deploy:
      replicas: 2
      labels: {{traefik.enable: "true", traefik.port: "8080"}}
      update_config: {{parallelism: 1, order: start-first, failure_action: rollback}}
      restart_policy: {{condition: on-failure, delay: 5s, max_attempts: 3}}
      resources:
        limits: {{cpus: "0.50", memory: 256M}}
        reservations: {{memory: 64M}}
      placement:
        constraints: [node.role == worker]
"""
_SMALL_SERVICE = """
  service-{index}: {{image: "box:1", stop_grace_period: 1s}}"""


def time_conversion(
    folder: pathlib.Path, runs: int, dialect: str
) -> tuple[list[float], list[float]]:
    """Time `compose convert` and `docker stack config` alternately on the same file."""
    file = folder / "many.yaml"
    file.write_text(_make_large_file())
    # Python keeps compiled modules, as on every machine that does not forbid it.
    variables = {
        name: value
        for name, value in os.environ.items()
        if name != "PYTHONDONTWRITEBYTECODE"
    }
    ours = [
        sys.executable,
        "-m",
        "azure_swarm.compose",
        "convert",
        str(file),
        "--stack",
        "many",
        "--dialect",
        dialect,
    ]
    docker = [str(real_engine.CLIENT), "stack", "config", "--compose-file", str(file)]
    first = list[float]()
    second = list[float]()
    for _ in range(runs):
        first.append(commands.time_command(ours, environment.CHECKOUT, variables))
        second.append(commands.time_command(docker, folder, variables))
    return first, second


def _make_large_file() -> str:
    services = "".join(
        _SERVICE.format(index=index, port=20000 + index) for index in range(CONVERTED)
    )
    volumes = "".join(f"  data-{index}: {{}}\n" for index in range(CONVERTED))
    return (
        f'version: "3.8"\nservices:{services}networks: {{front: {{}}, back: {{}}}}\n'
        f"volumes:\n{volumes}"
    )


@dataclasses.dataclass(frozen=True)
class DeploymentTimes:
    """Seconds of each run: `pulumi up` with new services, `pulumi up` without changes,
    `docker stack deploy`.
    """

    ups: list[float]
    unchanged: list[float]
    deploys: list[float]


def time_deployment(folder: pathlib.Path, runs: int) -> DeploymentTimes:
    """Time `docker stack deploy` and `pulumi up` over SSH alternately on the same engine."""
    ups = list[float]()
    unchanged = list[float]()
    deploys = list[float]()
    with real_engine.RealEngine(_get_image()) as engine:
        engine.activate()
        project = swarm_project.create(engine, folder)
        project.write("compose.yaml", _NOTHING)
        # Create the swarm first: neither figure includes it.
        project.up()
        for _ in range(runs):
            project.write("compose.yaml", _make_small_file())
            deploys.append(_time(lambda: _deploy(engine, project.folder)))
            _clear(engine)
            ups.append(_time(project.up))
            unchanged.append(_time(project.up))
            project.write("compose.yaml", _NOTHING)
            project.up()
            _clear(engine)
    return DeploymentTimes(ups, unchanged, deploys)


def _get_image() -> str:
    image = real_engine.find_image()
    if image is None or pulumi_project.PULUMI is None:
        raise commands.BenchError(
            "This needs pulumi and the image of the sandbox's nodes: run 'make setup'."
        )
    return image


def _make_small_file() -> str:
    return (
        'version: "3.8"\nservices:'
        + "".join(_SMALL_SERVICE.format(index=index) for index in range(DEPLOYED))
        + "\n"
    )


def _deploy(engine: real_engine.RealEngine, folder: pathlib.Path) -> None:
    command = [
        str(real_engine.CLIENT),
        "stack",
        "deploy",
        "--detach=true",
        "--resolve-image",
        "never",
        "-c",
    ]
    variables = {
        "HOME": "/home/somebody",
        "PATH": os.defpath,
        "DOCKER_HOST": engine.address,
    }
    subprocess.run(
        [*command, str(folder / "compose.yaml"), _STACK],
        env=variables,
        capture_output=True,
        check=True,
    )
    waiting.wait_for(
        lambda: _count_stable(engine) == DEPLOYED, _SECONDS, "every task stays up"
    )


def _count_stable(engine: real_engine.RealEngine) -> int:
    """Count the tasks that have been running for swarm's monitor period, which `pulumi
    up` waits for.
    """
    latest = successors.read_time(engine.get("/info")["SystemTime"]) - _MONITOR
    states = [
        task["Status"]
        for task in engine.get("/tasks")
        if task["DesiredState"] == "running"
    ]
    return sum(
        state["State"] == "running"
        and successors.read_time(state["Timestamp"]) <= latest
        for state in states
    )


def _clear(engine: real_engine.RealEngine) -> None:
    engine.remove_stack(_STACK)
    waiting.wait_for(lambda: not engine.get("/tasks"), _SECONDS, "no task is left")
    # The engine removes containers after their tasks, which would slow down what is timed next.
    waiting.wait_for(
        lambda: not engine.get("/containers/json?all=true"),
        _SECONDS,
        "no container is left",
    )


def _time(action: Callable[[], object]) -> float:
    started = time.monotonic()
    action()
    seconds = time.monotonic() - started
    commands.log(f"  {seconds:.2f} s")
    return seconds
