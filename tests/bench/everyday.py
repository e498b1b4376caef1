"""What a team does every day: the installed command on `notes`, in the sandbox."""

import contextlib
import dataclasses
import os
import shlex
import tempfile
from collections.abc import Callable, Iterator
from unittest import mock

import yaml

from azure_swarm.engine_api.disk import FOLDER
from azure_swarm.operate import clouds, connections, projects
from azure_swarm.operate.stack import state
from azure_swarm.providers.swarm.transport import waiting as deadlines
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk
from tests.bench import commands
from tests.bench.bench import Bench
from tests.bench.figures import Figure, Result
from tests.bench.notes import BY_HAND, POLL_SECONDS, Notes


@dataclasses.dataclass(frozen=True)
class Scene:
    """The application on two hosts, and the number of runs of each measurement."""

    notes: Notes
    runs: int


@contextlib.contextmanager
def open_scene(bench: Bench) -> Iterator[Scene]:
    """Yield the deployed application, and remove it at the end.

    It has no migration job, which every new version would run again.
    """
    notes = Notes(bench.user)
    file = notes.user.repository / "compose.yaml"
    compose = yaml.safe_load(file.read_text())
    del compose["services"]["migrate"]
    del compose["services"]["web"]["depends_on"]
    file.write_text(yaml.safe_dump(compose))

    commands.log("Deploying notes")
    try:
        notes.deploy(workers=1)
        notes.run("azure-swarm", "exec", "web", "--cmd", "python3 notes.py migrate")
        yield Scene(notes, bench.runs)
    finally:
        notes.remove()


def measure_one_line(scene: Scene) -> list[Result]:
    """Compare the release of a changed line by `up`, and by three commands of Docker."""
    what = "a changed line of a service with two tasks, until `up` ends and the service responds"
    return _measure_releases(scene, "one-line", what)


def measure_one_line_protected(scene: Scene) -> list[Result]:
    """Measure the same in a protected stack, where `up` runs a preview first."""
    what = "the same in a protected stack such as prod, with its preview"
    with scene.notes.protect():
        return _measure_releases(scene, "one-line-protected", what)


def _measure_releases(scene: Scene, name: str, what: str) -> list[Result]:
    commands.log(f"Measuring: {name}, by hand and with up")
    notes = scene.notes
    ups = []
    by_hand = []
    # The first release builds the base layers, and the hosts pull them.
    notes.time_release(notes.release_by_hand)
    for _ in range(scene.runs):
        by_hand.append(notes.time_release(notes.release_by_hand))
        ups.append(notes.time_release(notes.run_up))

    return [Result(name, Figure(what, ups), Figure(BY_HAND, by_hand), 1.3)]


def measure_unchanged_up(scene: Scene) -> list[Result]:
    """Compare `up` without changes with the preview of an empty program."""
    notes = scene.notes
    folder = notes.user.repository / "deploy"
    (folder / "Pulumi.empty.yaml").write_text("config: {}\n")
    program = (folder / "__main__.py").read_text()

    def preview_nothing() -> float:
        (folder / "__main__.py").write_text("")
        try:
            words = ("preview", "--stack", "empty", "--cloud", "sandbox")
            return notes.run("azure-swarm", *words).seconds
        finally:
            (folder / "__main__.py").write_text(program)

    commands.log("Measuring: up without changes, and the preview of an empty program")
    # The first one creates the stack.
    preview_nothing()
    ups = []
    previews = []
    for _ in range(scene.runs):
        done = notes.run_up()
        assert "Nothing changed." in done.output
        ups.append(done.seconds)
        previews.append(preview_nothing())

    unchanged = Figure("`up` without changes", ups)
    empty = Figure("`preview` of an empty program", previews)
    return [Result("unchanged-up", unchanged, empty, 2.5)]


def measure_status(scene: Scene) -> list[Result]:
    """Compare `status` with Docker's list of services."""
    return _compare_with_docker(scene, ["status"], "docker service ls")


def measure_logs(scene: Scene) -> list[Result]:
    """Compare `logs` with Docker's. They are so short that the first line is the end."""
    return _compare_with_docker(scene, ["logs", "web"], "docker service logs notes_web")


def _compare_with_docker(scene: Scene, words: list[str], command: str) -> list[Result]:
    """Measure a command with a personal key, and in a stack that has only the shared key."""
    notes = scene.notes

    def compare(name: str, key: str) -> Result:
        commands.log(f"Measuring: {name}")
        # The first run compiles modules.
        notes.run_at_home(*words)
        ours = []
        dockers = []
        # Each turn takes only seconds.
        for _ in range(scene.runs * 2):
            ours.append(notes.run_at_home(*words).seconds)
            dockers.append(notes.run_on("manager-0", command).seconds)
        what = f"`{' '.join(words)}` with {key}"
        docker = Figure(f"`{command}` over SSH", dockers)
        return Result(name, Figure(what, ours), docker, 1.5)

    shared = compare(f"{words[0]}-shared-key", "the shared key")
    with notes.add_operator():
        return [compare(words[0], "a personal key"), shared]


def measure_cp(scene: Scene) -> list[Result]:
    """Compare `cp` of 1 GB in both directions with `tar` over the same SSH route."""
    notes = scene.notes
    commands.log("Measuring: cp and tar")
    host = state.find_disk(notes.export())["host"]
    volume = f"{FOLDER}/notes_data"
    receiver = shlex.join(notes.make_ssh(host, f"sudo tar -C {volume} -x"))
    sender = shlex.join(notes.make_ssh(host, f"sudo tar -C {volume} -c large"))
    runs = {"cp": [], "tar": []}

    def shell(line: str) -> commands.Run:
        return notes.run("bash", "-eo", "pipefail", "-c", line)

    with tempfile.TemporaryDirectory() as folder:
        shell(f"mkdir {folder}/back; head -c 1GB /dev/urandom >{folder}/large")
        lines = {
            "cp": [
                f"azure-swarm cp {folder}/large notes_data:/",
                f"azure-swarm cp notes_data:/large {folder}/back",
            ],
            "tar": [
                f"tar -C {folder} -c large | {receiver}",
                f"{sender} | tar -C {folder}/back -x",
            ],
        }
        for tool in list(lines) * scene.runs:
            for line in lines[tool]:
                # One copy's delayed writes must not slow down the next copy.
                os.sync()
                runs[tool].append(shell(line))
            shell(f"cd {folder}; cmp large back/large; rm back/large")
            notes.run_on(host, f"sudo rm {volume}/large")

    results = []
    for first, name, direction in ((0, "cp", "to"), (1, "cp-download", "from")):
        ours = [run.seconds for run in runs["cp"][first::2]]
        plain = [run.seconds for run in runs["tar"][first::2]]
        figure = Figure(f"`cp` of 1 GB {direction} a volume", ours)
        results.append(Result(name, figure, Figure("`tar` over SSH", plain), 1.3))
    peak = max(run.megabytes for run in runs["cp"])
    memory = Figure("the largest local process of any `cp`", [peak], "MB")
    return [*results, Result("cp-memory", memory, Figure("the limit", [200], "MB"), 1)]


def measure_disk_move(scene: Scene) -> list[Result]:
    """Compare the outage of a move with that of the steps which every move needs."""
    commands.log("Measuring: moves of the disk")
    notes = scene.notes
    ours = []
    by_hand = []
    for run in range(scene.runs):
        target = "manager-0" if run % 2 else "worker-0"
        by_hand.append(notes.time_outage(_prepare_reattachment(notes)))
        # As a new host, which lacks the database's image.
        notes.run_on(target, "docker system prune --all --force")
        notes.configure(storageHost=target)
        ours.append(notes.time_outage(notes.run_up))

    what = "the downtime while `up` moves PostgreSQL to a host without its image"
    baseline = (
        "the same while it stops, its disk is detached and attached, and it starts"
    )
    return [Result("disk-move", Figure(what, ours), Figure(baseline, by_hand), 1.2)]


def _prepare_reattachment(notes: Notes) -> Callable[[], None]:
    export = notes.export()
    inputs = state.find_disk(export)
    (manager,) = state.read_swarm(export).managers
    cloud = clouds.Sandbox(projects.find(notes.user.repository))

    async def reattach(hosts) -> None:
        on_host = HostDisk(SwarmClient(hosts, [manager]), inputs["host"])
        azure = cloud.make_manager()
        disk = ManagedDisk(azure, inputs["diskId"])
        machine = await disk.find_machine()

        await hosts.run(manager, "docker service scale --detach notes_db=0")
        waiter = deadlines.Waiter("the database to stop", 60)
        while await on_host.list_users():
            await waiter.pause(most=POLL_SECONDS)
        await on_host.release()
        await disk.detach(machine)
        await disk.attach(machine)
        await on_host.mount(inputs["sizeGib"])
        await hosts.run(manager, "docker service scale --detach notes_db=1")

    def run() -> None:
        with mock.patch.dict(os.environ, notes.user.variables):
            connections.connect_over_ssh(state.find_access(export), reattach)

    return run
