"""What happens less often: a new environment, and new hosts."""

import contextlib
import itertools
import os
import subprocess
from collections.abc import Iterator

from tests.bench import by_hand, commands, replacement
from tests.bench.bench import Bench, find_space
from tests.bench.figures import Figure, Result
from tests.e2e import environment
from tests.e2e.environment import Environment

_WORKERS = 4
# Changing the worker size replaces every worker and nothing else, so runs alternate
# between two. A new environment has the second one.
_SIZES = ("Standard_B2s_v2", "Standard_B2als_v2")


def measure_cold_up(bench: Bench) -> list[Result]:
    """Compare `pulumi up` of a new environment with by_hand.sh.

    Both use a warm image build cache.
    """
    first = []
    second = []
    with _warm_cache(bench):
        for index in range(bench.costly_runs):
            commands.log("Measuring: by_hand.sh")
            folder = bench.make_folder(f"hand-{index}")
            prefix = f"{bench.prefix}-hand"
            with by_hand.prepare(folder, prefix, find_space()) as variables:
                second.append(by_hand.run(variables))

            commands.log("Measuring: pulumi up of a new dev")
            with _create(bench, f"cold-{index}") as dev:
                first.append(_up(dev))

    ours = Figure("`pulumi up` of the shop in a new sandbox, with a warm cache", first)
    baseline = Figure(
        "the same built by `tests/bench/by_hand.sh` with `docker`", second
    )
    return [Result("cold-up", ours, baseline, 1.3)]


def measure_rolling(bench: Bench) -> list[Result]:
    """Compare an `up` that replaces all workers with the slowest boot plus the slowest
    leave among them.
    """
    with _create(bench, "rolling", workers=_WORKERS, maxUnavailable=_WORKERS) as dev:
        commands.log(f"Deploying dev with {_WORKERS} workers")
        _up(dev)
        commands.log(f"Measuring: {_WORKERS} workers replaced at once")
        sizes = itertools.islice(itertools.cycle(_SIZES), bench.costly_runs)
        runs = [_replace_workers(dev, size) for size in sizes]

    notes = "; ".join(result.describe() for _, result in runs)
    ours = Figure(
        f"`pulumi up` that replaces {_WORKERS} workers of the shop at once",
        [seconds for seconds, _ in runs],
    )
    baseline = Figure(
        f"the slowest boot plus the slowest leave in its event log: {notes}",
        [result.slowest_host for _, result in runs],
    )
    return [Result(f"rolling-{_WORKERS}", ours, baseline, 1.5)]


def _replace_workers(
    dev: Environment, size: str
) -> tuple[float, replacement.Replacement]:
    dev.configure(workerSize=size)
    log = dev.folder / f"events-{size}.json"
    seconds = _up(dev, "--event-log", str(log))
    result = replacement.read(log.read_text().splitlines())
    log.unlink()
    return seconds, result


def _create(
    bench: Bench,
    name: str,
    **settings: object,
) -> contextlib.AbstractContextManager[Environment]:
    settings["addressSpace"] = str(find_space())
    folder = bench.make_folder(name)
    return environment.create(folder, bench.prefix, settings)


def _up(dev: Environment, *arguments: str) -> float:
    words = ["up", "--yes", "--skip-preview", *arguments, "--stack", dev.stack]
    command = [environment.COMMAND, "sandbox", "pulumi", *words, "--non-interactive"]
    # Without it, there is no --event-log.
    variables = {**dev.variables, "PULUMI_DEBUG_COMMANDS": "true"}
    return commands.run(command, dev.folder, variables).seconds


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
            commands.run(
                command, environment.CHECKOUT, {**os.environ, "DOCKER_BUILDKIT": "0"}
            )
        yield
    finally:
        subprocess.run(
            ["docker", "image", "rm", *images], capture_output=True, check=False
        )
