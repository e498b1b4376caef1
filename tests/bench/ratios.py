"""The goals for speed, and how each is measured.

Both figures of a ratio are measured in the same run.
"""

import contextlib
import dataclasses
import functools
import ipaddress
import itertools
import json
import os
import pathlib
import re
import subprocess
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from tests import checkout
from tests.bench import by_hand, commands, compose_files, replacement
from tests.bench.figures import Figure, Result
from tests.e2e import environment, registry_client
from tests.e2e.environment import Environment

_SPACES = ipaddress.IPv4Network("10.128.0.0/10")
_APPLICATION = "examples/many/compose.yaml"
_EMPTY_STACK = "empty"
# What Python on a host trusts by itself lacks the sandbox's authority.
_TRUST = "SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt"
_TRANSFERS = pathlib.Path(__file__).with_name("transfers.py")
# Changing the worker size replaces every worker and nothing else, so runs alternate
# between two. A new environment has the second one.
_SIZES = ("Standard_B2s_v2", "Standard_B2als_v2")


@dataclasses.dataclass(frozen=True)
class Bench:
    """The folder and the name prefix of the bench, and how often it runs quick and slow
    measurements.
    """

    folder: pathlib.Path
    prefix: str
    runs: int
    costly_runs: int


def measure_first_up(bench: Bench) -> Result:
    """Time `make up` in a new checkout whose Pulumi, Go and pip have empty caches.

    The engine keeps its images, which other sandboxes use.
    """
    commands.log("Measuring: the first make up")
    folder = _make_folder(bench.folder / "first")
    dev = Environment(folder / "checkout", folder / "sandbox", bench.prefix)
    checkout.copy(dev.folder)
    with (dev.folder / "Pulumi.dev.yaml").open("a") as settings:
        settings.write(f"  azure-swarm:addressSpace: {_find_space()}\n")

    caches = ("AZURE_SWARM_CACHE", "GOCACHE", "GOMODCACHE", "PIP_CACHE_DIR")
    with _environment(**{name: str(folder / name) for name in caches}):
        try:
            seconds, output = commands.run(["make", "up"], dev.folder, dev.variables)
        finally:
            if dev.state.exists():
                dev.make("down", check=False)
            environment.sweep(dev)

    source = "is built from Go modules" if "Go modules" in output else "needs no build"
    steps = re.findall(r"^(.*): done in (\d\d+) s$", output, re.MULTILINE)
    return Result(
        "first-up",
        Figure(
            "`make up` of dev in a new checkout with empty caches, on an engine that "
            f"has the sandbox's images; Pulumi {source}",
            [seconds],
        ),
        None,
        300,
        [Figure(f'the step "{step}"', [float(time)]) for step, time in steps],
    )


def measure_cold_up(bench: Bench) -> Result:
    """Compare `pulumi up` of a new environment with by_hand.sh.

    Both use a warm image build cache.
    """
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
    return Result(
        "cold-up",
        Figure("`pulumi up` of dev in a new sandbox, with a warm build cache", first),
        Figure("the same built by `tests/bench/by_hand.sh` with `docker`", second),
        1.3,
    )


def measure_unchanged_up(bench: Bench) -> Result:
    """Compare `pulumi up` without changes with `pulumi preview` of an empty program in
    the same sandbox.
    """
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
        # Each pair takes only seconds, so do three times as many.
        for _ in range(bench.runs * 3):
            first.append(_up(dev, "--expect-no-changes"))
            with _empty_program(dev.folder):
                second.append(_preview(empty))
    return Result(
        "unchanged-up",
        Figure("`pulumi up --skip-preview` of dev without changes", first),
        Figure("`pulumi preview` of an empty program, in turns with A", second),
        2.5,
    )


@dataclasses.dataclass(frozen=True)
class _Previews:
    """The previews of an environment that is not deployed."""

    figure: Figure
    resources: int

    @property
    def per_thousand(self) -> Figure:
        """The seconds for a thousand resources."""
        return Figure(
            f"{self.figure.what}, for 1,000 of these",
            [1000 * seconds / self.resources for seconds in self.figure.seconds],
        )


@functools.cache
def _time_previews(bench: Bench, hosts: int, services: int) -> _Previews:
    size = f"{hosts} hosts and {services:,} services"
    commands.log(f"Measuring: previews of {size}")
    folder = _make_folder(bench.folder / f"preview-{hosts}")
    # The default subnet has too few addresses for the tasks, services and nodes.
    settings = {**_make_settings(), "workers": hosts - 1, "swarmSubnetSize": 19}
    with (
        _environment(SANDBOX_RECORD_ONLY="1"),
        environment.create(folder, f"{bench.prefix}-{hosts}", settings) as dev,
    ):
        _write_application(dev, services)
        # This one also compiles the program's modules.
        resources = int(re.findall(r"(\d+) to create", dev.pulumi("preview"))[-1])
        seconds = [_preview(dev) for _ in range(bench.runs)]
    what = f"`pulumi preview` of {size}: {resources:,} new resources"
    return _Previews(Figure(what, seconds), resources)


def measure_preview_growth(bench: Bench) -> Result:
    """Compare a preview of 100 hosts and 100 services with one of 10 and 10."""
    many = _time_previews(bench, 100, 100)
    few = _time_previews(bench, 10, 10)
    return Result("preview-growth", many.figure, few.figure, 4)


def measure_large_preview(bench: Bench) -> Result:
    """Time a preview of 300 hosts and 1,000 services."""
    return Result("preview-large", _time_previews(bench, 300, 1000).figure, None, 40)


def measure_preview_per_resource(bench: Bench) -> Result:
    """Compare what a resource costs in the large preview and at 100 hosts and services."""
    large = _time_previews(bench, 300, 1000)
    many = _time_previews(bench, 100, 100)
    return Result("preview-per-resource", large.per_thousand, many.per_thousand, 1)


def measure_rolling(count: int, bench: Bench) -> Result:
    """Compare an `up` that replaces all workers with the slowest boot plus the slowest
    leave among them.
    """
    settings = {**_make_settings(), "workers": count, "maxUnavailable": count}
    with environment.create(
        _make_folder(bench.folder / f"rolling-{count}"), bench.prefix, settings
    ) as dev:
        commands.log(f"Deploying dev with {count} workers")
        _up(dev)
        commands.log(f"Measuring: {count} workers replaced at once")
        sizes = itertools.islice(itertools.cycle(_SIZES), bench.costly_runs)
        runs = [_replace_workers(dev, size) for size in sizes]
    notes = "; ".join(result.describe() for _, result in runs)
    return Result(
        f"rolling-{count}",
        Figure(
            f"`pulumi up` of dev that replaces {count} workers, "
            f"with `maxUnavailable: {count}`",
            [seconds for seconds, _ in runs],
        ),
        Figure(
            f"the slowest boot plus the slowest leave in its event log: {notes}",
            [result.slowest_host for _, result in runs],
        ),
        1.5,
    )


def _replace_workers(
    dev: Environment, size: str
) -> tuple[float, replacement.Replacement]:
    dev.configure(workerSize=size)
    log = dev.folder / f"events-{size}.json"
    with _environment(PULUMI_DEBUG_COMMANDS="true"):
        seconds = _up(dev, "--event-log", str(log))
    result = replacement.read(log.read_text().splitlines())
    log.unlink()
    return seconds, result


def measure_conversion(dialect: str, bench: Bench) -> Result:
    """Compare `compose convert` with `docker stack config` on the same file.

    Both figures include the process start.
    """
    commands.log(
        f"Measuring: conversion of {compose_files.CONVERTED} services in the dialect {dialect}"
    )
    # Each run takes only a tenth of a second, so do ten times as many.
    first, second = compose_files.time_conversion(
        _make_folder(bench.folder / dialect), bench.runs * 10, dialect
    )
    file = f"a file of {compose_files.CONVERTED} services with 30 lines each"
    return Result(
        f"compose-convert-{dialect}",
        Figure(f"`python -m azure_swarm.compose convert` of {file}", first),
        Figure("`docker stack config` of the same file", second),
        1,
    )


def measure_deployment(bench: Bench) -> Result:
    """Compare `pulumi up` that adds services to a swarm with `docker stack deploy` and
    a wait for the same tasks.
    """
    services = f"{compose_files.DEPLOYED} services"
    commands.log(
        f"Measuring: {services}, deployed by docker stack deploy and by pulumi up, "
        "and an up without changes"
    )
    times = compose_files.time_deployment(
        _make_folder(bench.folder / "deployment"), bench.runs
    )
    sums = [sum(pair) for pair in zip(times.deploys, times.unchanged, strict=True)]
    return Result(
        "compose-deploy",
        Figure(f"`pulumi up` that adds {services} to a swarm, over SSH", times.ups),
        Figure("the sum of the two figures beside", sums),
        1.1,
        [
            Figure(
                "`docker stack deploy` of the same file, and a wait until every task "
                "has stayed up for 5 s, as `up` waits",
                times.deploys,
            ),
            Figure("`pulumi up` of these services without changes", times.unchanged),
        ],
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
        runs = json.loads(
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
    seconds = {}
    for what in runs[0]:
        seconds[what] = [run[what] for run in runs]
    return seconds


def measure_push(bench: Bench) -> Result:
    """Compare a push to a registry of blobs with an upload to the same storage account."""
    seconds = _time_transfers(bench)
    return Result(
        "registry-push",
        Figure("push of a layer of 200 MB with `registryKind: blob`", seconds["push"]),
        Figure("upload of the same bytes to the same Azurite", seconds["upload"]),
        1.1,
    )


def measure_pull(bench: Bench) -> Result:
    """Compare a pull from a registry of blobs with a download into `docker load`."""
    seconds = _time_transfers(bench)
    return Result(
        "registry-pull",
        Figure("`docker pull` of 200 MB with `registryKind: blob`", seconds["pull"]),
        Figure(
            "download of the same image from the same Azurite into `docker load`",
            seconds["load"],
        ),
        1.5,
        [Figure("a download of 200 MB that keeps nothing", seconds["download"])],
    )


MEASURES: Mapping[str, Callable[[Bench], Result]] = {
    "first-up": measure_first_up,
    "cold-up": measure_cold_up,
    "unchanged-up": measure_unchanged_up,
    "preview-growth": measure_preview_growth,
    "preview-large": measure_large_preview,
    "preview-per-resource": measure_preview_per_resource,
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
