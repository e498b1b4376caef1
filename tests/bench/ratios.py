"""The speed ratios that the project promises.

Both figures of a ratio are measured in the same run.
"""

import contextlib
import dataclasses
import functools
import ipaddress
import json
import os
import pathlib
import statistics
import subprocess
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from tests.bench import by_hand, commands, compose_files, replacement
from tests.bench.figures import Figure, Ratio
from tests.e2e import environment, registry_client
from tests.e2e.environment import Environment

_SPACES = ipaddress.IPv4Network("10.128.0.0/10")
_FEW = 10
_MANY = 100
_APPLICATION = "examples/many/compose.yaml"
_EMPTY_STACK = "empty"
# What Python on a host trusts by itself lacks the sandbox's authority.
_TRUST = "SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt"
_TRANSFERS = pathlib.Path(__file__).with_name("transfers.py")
# Changing the worker size replaces every worker and nothing else, so runs alternate
# between two. A new environment has the first one.
_SIZES = ("Standard_B2als_v2", "Standard_B2s_v2")


@dataclasses.dataclass(frozen=True)
class Bench:
    """The folder and the name prefix of the bench, and how often it runs quick and slow
    measurements.
    """

    folder: pathlib.Path
    prefix: str
    runs: int
    costly_runs: int


def measure_cold_up(bench: Bench) -> Ratio:
    """Compare `pulumi up` of a new environment with by_hand.sh.

    Both use a warm image build cache.
    """
    load = os.getloadavg()[0]
    first = []
    second = []
    with _warm_cache(bench):
        for index in range(bench.costly_runs):
            folder = bench.folder / f"cold-{index}"
            commands.log("Measuring: by_hand.sh")
            with by_hand.prepare(
                _make_folder(folder / "hand"), f"{bench.prefix}-hand", _find_space()
            ) as variables:
                second.append(by_hand.run(variables))
            commands.log("Measuring: pulumi up of a new dev")
            with environment.create(
                _make_folder(folder / "dev"), bench.prefix, _make_settings()
            ) as dev:
                first.append(_up(dev))
    return Ratio(
        "cold-up",
        Figure("pulumi up of dev in a fresh sandbox, image build cache warm", first),
        Figure("by_hand.sh: docker CLI, image build cache warm", second),
        1.3,
        _until_now(load),
    )


def measure_unchanged_up(bench: Bench) -> Ratio:
    """Compare `pulumi up` without changes with `pulumi preview` of an empty program in
    the same sandbox.
    """
    load = os.getloadavg()[0]
    first = []
    second = []
    with environment.create(
        _make_folder(bench.folder / "unchanged"), bench.prefix, _make_settings()
    ) as dev:
        commands.log("Deploying dev")
        _up(dev)
        commands.log(
            "Measuring: pulumi up without changes, pulumi preview of an empty program"
        )
        empty = dataclasses.replace(dev, stack=_EMPTY_STACK)
        empty.pulumi("stack", "init")
        for _ in range(bench.runs):
            first.append(_up(dev, "--expect-no-changes"))
            with _empty_program(dev.folder):
                second.append(_preview(empty))
    return Ratio(
        "unchanged-up",
        Figure("pulumi up of dev without changes", first),
        Figure("pulumi preview of an empty program", second),
        2,
        _until_now(load),
    )


def measure_preview_growth(bench: Bench) -> Ratio:
    """Compare a preview of 100 hosts and 100 services with one of 10 and 10.

    Nothing is deployed.
    """
    load = os.getloadavg()[0]
    seconds = dict[int, list[float]]()
    for count in (_MANY, _FEW):
        commands.log(f"Measuring: previews of {count} hosts and {count} services")
        folder = _make_folder(bench.folder / f"preview-{count}")
        # The default subnet has too few addresses for the tasks, services and nodes.
        settings = {
            **_make_settings(),
            "managers": 1,
            "workers": count - 1,
            "swarmSubnetSize": 19,
        }
        with (
            _environment(SANDBOX_RECORD_ONLY="1"),
            environment.create(folder, f"{bench.prefix}-{count}", settings) as dev,
        ):
            _write_application(dev, count)
            seconds[count] = [_preview(dev) for _ in range(bench.runs)]
    return Ratio(
        "preview-growth",
        Figure(f"pulumi preview of {_MANY} hosts and {_MANY} services", seconds[_MANY]),
        Figure(f"pulumi preview of {_FEW} hosts and {_FEW} services", seconds[_FEW]),
        _MANY / _FEW,
        _until_now(load),
    )


def measure_rolling(count: int, bench: Bench) -> Ratio:
    """Compare an `up` that replaces all workers with the slowest boot plus the slowest
    leave among them.
    """
    load = os.getloadavg()[0]
    first = []
    second = []
    beside = []
    notes = list[str]()
    settings = {**_make_settings(), "workers": count, "workerSize": _SIZES[0]}
    with environment.create(
        _make_folder(bench.folder / f"rolling-{count}"), bench.prefix, settings
    ) as dev:
        commands.log(f"Deploying dev with {count} workers")
        _up(dev)
        for _ in range(bench.costly_runs):
            commands.log(
                f"Measuring: {count} workers replaced, all at once and one by one"
            )
            seconds, result = _replace_workers(dev, _SIZES[1], count)
            first.append(seconds)
            second.append(result.slowest_host)
            notes.append(result.describe())
            beside.append(_replace_workers(dev, _SIZES[0], 1)[0])
    return Ratio(
        f"rolling-{count}",
        Figure(
            f"pulumi up of dev that replaces {count} workers, maxUnavailable {count}",
            first,
        ),
        Figure(
            f"slowest boot plus slowest leave, from the event log: {'; '.join(notes)}",
            second,
        ),
        1.5,
        _until_now(load),
        [
            Figure(
                "the same up with maxUnavailable 1: all boot at once and leave one by one",
                beside,
            )
        ],
    )


def _replace_workers(
    dev: Environment, size: str, max_unavailable: int
) -> tuple[float, replacement.Replacement]:
    dev.configure(workerSize=size, maxUnavailable=max_unavailable)
    log = dev.folder / f"events-{size}.json"
    with _environment(PULUMI_DEBUG_COMMANDS="true"):
        seconds = _up(dev, "--event-log", str(log))
    result = replacement.read(log.read_text().splitlines())
    log.unlink()
    return seconds, result


def measure_conversion(dialect: str, bench: Bench) -> Ratio:
    """Compare `compose convert` with `docker stack config` on the same file.

    Both figures include the process start.
    """
    load = os.getloadavg()[0]
    commands.log(
        f"Measuring: conversion of {compose_files.CONVERTED} services in the dialect {dialect}"
    )
    # Each run takes only a tenth of a second, so do ten times as many.
    first, second = compose_files.time_conversion(
        _make_folder(bench.folder / dialect), bench.runs * 10, dialect
    )
    file = f"a file of {compose_files.CONVERTED} services with 30 lines each"
    return Ratio(
        f"compose-convert-{dialect}",
        Figure(f"python -m azure_swarm.compose convert of {file}", first),
        Figure(f"docker stack config of {file}", second),
        1,
        _until_now(load),
    )


def measure_deployment(bench: Bench) -> Ratio:
    """Compare `pulumi up` that adds services to a swarm with `docker stack deploy` and
    a wait for the same tasks.
    """
    load = os.getloadavg()[0]
    services = f"{compose_files.DEPLOYED} services"
    commands.log(
        f"Measuring: {services}, deployed by docker stack deploy and by pulumi up, "
        "and an up without changes"
    )
    times = compose_files.time_deployment(
        _make_folder(bench.folder / "deployment"), bench.runs
    )
    idle = statistics.median(times.unchanged)
    return Ratio(
        "compose-deploy",
        Figure(
            f"pulumi up that adds {services}; without changes it takes {idle:.2f} s",
            times.ups,
        ),
        Figure(
            f"docker stack deploy of {services} and a wait until every task has stayed up for 5 s",
            times.deploys,
        ),
        1.1,
        _until_now(load),
    )


@functools.cache
def _time_transfers(bench: Bench) -> Mapping[str, list[float]]:
    """Time pushes and pulls on the host of a registry of blobs."""
    folder = _make_folder(bench.folder / "transfers")
    settings = {**_make_settings(), "registryKind": "blob", "workers": 0}
    with environment.create(folder, bench.prefix, settings) as dev:
        dev.pulumi(
            "config",
            "set",
            "--path",
            "applications[0]",
            "site=examples/smallest/compose.yaml",
        )
        commands.log(
            "Deploying dev with a registry of blobs, and measuring pushes and pulls"
        )
        _up(dev)
        host = dev.find("registry")
        for script in (registry_client.__file__, _TRANSFERS):
            environment.docker("cp", str(script), f"{host}:/")
        passwords = [
            dev.read_token(f"registry-{account}") for account in ("push", "pull")
        ]
        arguments = [*passwords, str(bench.runs)]
        seconds: dict[str, list[float]] = json.loads(
            environment.docker(
                "exec",
                "--env",
                _TRUST,
                host,
                "python3",
                f"/{_TRANSFERS.name}",
                *arguments,
            )
        )
    return seconds


def measure_push(bench: Bench) -> Ratio:
    """Compare a push to a registry of blobs with an upload to the same storage account."""
    load = os.getloadavg()[0]
    seconds = _time_transfers(bench)
    return Ratio(
        "registry-push",
        Figure("push of a layer of 200 MB to a registry of blobs", seconds["push"]),
        Figure("upload of the same bytes to the same Azurite", seconds["upload"]),
        1,
        _until_now(load),
    )


def measure_pull(bench: Bench) -> Ratio:
    """Compare a pull from a registry of blobs with one from the same program with a folder."""
    load = os.getloadavg()[0]
    seconds = _time_transfers(bench)
    return Ratio(
        "registry-pull",
        Figure(
            "docker pull of an image of 200 MB from a registry of blobs",
            seconds["pull"],
        ),
        Figure(
            "docker pull of such an image from the same program with a folder",
            seconds["pull from files"],
        ),
        1.5,
        _until_now(load),
        [Figure("download of 200 MB from the same Azurite", seconds["download"])],
    )


MEASURES: Mapping[str, Callable[[Bench], Ratio]] = {
    "cold-up": measure_cold_up,
    "unchanged-up": measure_unchanged_up,
    "preview-growth": measure_preview_growth,
    "rolling-2": functools.partial(measure_rolling, 2),
    "rolling-4": functools.partial(measure_rolling, 4),
    "compose-convert-stack": functools.partial(measure_conversion, "stack"),
    "compose-convert-spec": functools.partial(measure_conversion, "spec"),
    "compose-deploy": measure_deployment,
    "registry-push": measure_push,
    "registry-pull": measure_pull,
}


def _make_settings() -> dict[str, object]:
    space = _find_space()
    return {"addressSpace": str(space)}


def _find_space() -> ipaddress.IPv4Network:
    """Return a free address range: other sandboxes may run on this machine at the same time."""
    names = environment.docker("network", "ls", "--quiet").split()
    # If a network disappears in the meantime, docker reports an error but still prints the others.
    inspection = subprocess.run(
        ["docker", "network", "inspect", *names],
        capture_output=True,
        text=True,
        check=False,
    )
    parts = [
        part
        for network in json.loads(inspection.stdout)
        for part in network["IPAM"]["Config"] or ()
    ]
    taken = [ipaddress.ip_network(part["Subnet"]) for part in parts]
    taken = [other for other in taken if other.version == 4]
    spaces = _SPACES.subnets(new_prefix=16)
    return next(space for space in spaces if not any(map(space.overlaps, taken)))


def _up(dev: Environment, *arguments: str) -> float:
    return _time_pulumi(dev, "up", "--yes", "--skip-preview", *arguments)


def _preview(dev: Environment) -> float:
    return _time_pulumi(dev, "preview")


def _time_pulumi(dev: Environment, *arguments: str) -> float:
    command = [
        "sandbox/run",
        "pulumi",
        *arguments,
        "--stack",
        dev.stack,
        "--non-interactive",
    ]
    return commands.time_command(command, dev.folder, dev.variables)


def _until_now(load: float) -> tuple[float, float]:
    return (load, os.getloadavg()[0])


def _make_folder(folder: pathlib.Path) -> pathlib.Path:
    folder.mkdir(parents=True)
    return folder


@contextlib.contextmanager
def _warm_cache(bench: Bench) -> Iterator[None]:
    """Build the images of the shop.

    Their layers stay in the cache until the images are removed at the end.
    """
    images = []
    commands.log("Warming the image build cache")
    try:
        for context in sorted(
            path.parent
            for path in environment.CHECKOUT.glob("examples/shop/*/Dockerfile")
        ):
            images.append(f"{bench.prefix}/{context.name}")
            command = ["docker", "build", "--quiet", "--tag", images[-1], str(context)]
            commands.time_command(
                command, environment.CHECKOUT, {**os.environ, "DOCKER_BUILDKIT": "0"}
            )
        yield
    finally:
        subprocess.run(
            ["docker", "image", "rm", *images], capture_output=True, check=False
        )


@contextlib.contextmanager
def _empty_program(checkout: pathlib.Path) -> Iterator[None]:
    """Replace the program of a copied checkout with an empty one."""
    program = checkout / "__main__.py"
    text = program.read_text()
    program.write_text("")
    try:
        yield
    finally:
        program.write_text(text)


@contextlib.contextmanager
def _environment(**variables: str) -> Iterator[None]:
    """Set environment variables for the commands that run inside this context."""
    os.environ.update(variables)
    try:
        yield
    finally:
        for name in variables:
            del os.environ[name]


def _write_application(dev: Environment, count: int) -> None:
    file = dev.folder / _APPLICATION
    file.parent.mkdir(parents=True)
    file.write_text(
        "\n".join(["services:", *(_make_service(index) for index in range(count)), ""])
    )
    dev.pulumi("config", "set", "--path", "applications[0]", f"many={_APPLICATION}")


def _make_service(index: int) -> str:
    container: dict[str, Any] = {
        "command": ["sleep", "infinity"],
        "environment": {"NUMBER": str(index)},
    }
    lines = [f"    {key}: {value!r}" for key, value in container.items()]
    return "\n".join(
        [
            f"  service-{index}:",
            "    image: debian:trixie-slim",
            *lines,
            "    deploy: {replicas: 2}",
        ]
    )
