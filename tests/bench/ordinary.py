"""The release of an application that nobody has tuned: six replicas on three hosts."""

import contextlib
import dataclasses
import functools
import os
import pathlib
import shutil
import urllib.parse
from collections.abc import Callable, Iterator

from tests import load, waiting
from tests.bench import commands
from tests.bench.bench import Bench, initialize
from tests.bench.figures import Figure, Result
from tests.bench.notes import BY_HAND, Notes

_FILES = pathlib.Path(__file__).with_name("ordinary_app")
_HOSTS = 3
_REPLICAS = 6
_LEAST_IMAGE_BYTES = 200_000_000
_CHANGED_BYTES = 20_000_000
# These undo what `up` adds to the compose file. A start interval has no effect without a start period.
_DOCKER_DEFAULTS = ("--health-start-period=0s", "--update-parallelism=1")


@dataclasses.dataclass(frozen=True)
class Scene:
    """The deployed application, and the number of runs of each quick release."""

    notes: Notes
    runs: int


@dataclasses.dataclass(frozen=True)
class _Release:
    """The duration of a release, and the requests that were sent meanwhile."""

    seconds: float
    tally: load.Tally


@contextlib.contextmanager
def open_scene(bench: Bench) -> Iterator[Scene]:
    """Yield the deployed application, and remove it at the end."""
    notes = Notes(bench.create_user("ordinary"))
    shutil.copytree(_FILES, notes.user.repository, dirs_exist_ok=True)
    _change_assets(notes)
    initialize(notes.user)

    commands.log(f"Deploying {_REPLICAS} replicas on {_HOSTS} hosts")
    try:
        notes.deploy(workers=_HOSTS - 1)
        assert len(set(_locate_running_tasks(notes).values())) == _HOSTS
        # `docker build` may not share the cache of `up`, so its first release has only new layers.
        notes.time_release(notes.release_by_hand)
        size = notes.run("docker", "image", "inspect", "-f{{.Size}}", notes.image)
        assert int(size.output) > _LEAST_IMAGE_BYTES
        yield Scene(notes, bench.runs)
    finally:
        notes.remove()


def measure_release(scene: Scene) -> list[Result]:
    """Compare `up` with Docker's commands, first with the options of `up` and then without."""
    notes = scene.notes
    commands.log("Measuring: releases with up, and by hand with the same options")
    ups = []
    tuned = []
    for _ in range(scene.runs):
        ups.append(_release(notes, notes.run_up))
        tuned.append(_release(notes, notes.release_by_hand))
    failures = [failure for release in ups for failure in release.tally.failures]
    assert not failures, f"`up` lost {len(failures)} requests: {failures}"

    commands.log("Measuring: a release by hand with the options of the compose file")
    plain = _release(notes, functools.partial(notes.release_by_hand, *_DOCKER_DEFAULTS))

    requests = sum(release.tally.requests for release in ups)
    what = (
        "`up` of six replicas on three hosts, with Docker's default health interval and a "
        f"changed layer of 20 MB, which lost none of {requests:,} requests"
    )
    ours = Figure(what, [release.seconds for release in ups])
    same_file = Figure(f"{BY_HAND}, with the same compose file", [plain.seconds])
    same_options = Figure(
        "the same commands with the start interval and the parallelism that `up` sets",
        [release.seconds for release in tuned],
    )
    same_up = Figure("the same `up`", ours.values)
    return [
        Result("ordinary-release", ours, same_file, 0.25),
        Result("ordinary-release-same-options", same_up, same_options, None),
    ]


def _change_assets(notes: Notes) -> None:
    """Give the image's last layer new contents, which cannot be compressed."""
    (notes.user.repository / "assets").write_bytes(os.urandom(_CHANGED_BYTES))


def _release(notes: Notes, run_commands: Callable[[], object]) -> _Release:
    """Release a new layer under load, until only new tasks run."""
    old_tasks = _locate_running_tasks(notes)
    _change_assets(notes)

    def is_replaced() -> bool:
        tasks = _locate_running_tasks(notes)
        return len(tasks) == _REPLICAS and tasks.keys().isdisjoint(old_tasks)

    def replace_tasks() -> None:
        run_commands()
        waiting.wait_for(is_replaced, 60, "only new tasks run")

    host = urllib.parse.urlsplit(notes.url).hostname
    requests = [("GET", "/", None)]
    clients = load.Load(80, fresh=2, kept=0, pause=0.2, host=host, requests=requests)
    with clients:
        seconds = notes.time_release(replace_tasks)

    tally = clients.tally
    lost = f"{len(tally.failures)} of {tally.requests} requests"
    commands.log(f"The release took {seconds:.1f} s, and lost {lost}.")
    return _Release(seconds, tally)


def _locate_running_tasks(notes: Notes) -> dict[str, str]:
    """Return the host of each running task by its ID, including tasks that are stopping."""
    tasks = notes.user.sandbox.swarm("service", "ps", "notes_web")
    return {
        task["ID"]: task["Node"]
        for task in tasks
        if task["CurrentState"].startswith("Running")
    }
