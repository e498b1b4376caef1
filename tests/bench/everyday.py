"""What a team does every day: the installed command on `notes`, in the sandbox."""

import contextlib
import dataclasses
import itertools
import json
import os
import re
import shlex
import subprocess
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from unittest import mock

import yaml

from azure_swarm import setup
from azure_swarm.engine_api.disk import FOLDER
from azure_swarm.operate import clouds, projects, stacks
from azure_swarm.operate.stack import state
from azure_swarm.providers.swarm.transport import waiting as deadlines
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk
from tests import waiting
from tests.bench import commands
from tests.bench.bench import Bench, find_space
from tests.bench.figures import Figure, Result

_POLL_SECONDS = 0.05
_ANSWER_SECONDS = 0.5


class Notes:
    """The application on two hosts, and the ways to it that need no azure-swarm."""

    def __init__(self, bench: Bench) -> None:
        self.runs = bench.runs
        self.user = bench.user
        self._home = bench.make_folder("home")
        self._versions = itertools.count()
        # `docker login` must not write into the user's own files.
        self._variables = {**self.user.variables, "DOCKER_CONFIG": str(self._home)}
        self._cache = setup.ask_scripts(os.environ)["cache"]

    def deploy(self) -> None:
        """Deploy without the migration, which every new version would run again."""
        file = self.user.repository / "compose.yaml"
        compose = yaml.safe_load(file.read_text())
        del compose["services"]["migrate"]
        del compose["services"]["web"]["depends_on"]
        file.write_text(yaml.safe_dump(compose))
        self.configure(workers="1", addressSpace=str(find_space()))

        self.run("azure-swarm", "up")
        self.run("azure-swarm", "exec", "web", "--cmd", "python3 notes.py migrate")
        self.run_at_home("ssh-config")
        self.url = self.user.run("azure-swarm", "url").strip().rstrip("/")

    def configure(self, **settings: str) -> None:
        """Change settings of dev."""
        for key, value in settings.items():
            self.user.run("azure-swarm", "pulumi", "config", "set", key, value)

    def run(self, *command: str, typed: str = "") -> commands.Run:
        """Run a command in the repository."""
        return commands.run(command, self.user.repository, self._variables, typed)

    def run_at_home(self, *words: str) -> commands.Run:
        """Run azure-swarm with the bench's own ~/.ssh."""
        variables = (f"HOME={self._home}", f"AZURE_SWARM_CACHE={self._cache}")
        return self.run("env", *variables, "azure-swarm", *words)

    @contextlib.contextmanager
    def add_operator(self) -> Iterator[None]:
        """Install a personal key on the hosts, for the duration of the `with` block."""
        key = self._home / ".ssh/personal"
        if not key.exists():
            self.run("ssh-keygen", "-t", "ed25519", "-N", "", "-f", str(key))
        public = key.with_suffix(".pub").read_text().strip()
        config = ("azure-swarm", "pulumi", "config")
        self.run(*config, "set", "--plaintext", "--path", "operators.ada", public)
        self.run("azure-swarm", "up")
        yield
        self.run(*config, "rm", "operators")
        self.run("azure-swarm", "up")

    def run_on(self, host: str, command: str) -> commands.Run:
        """Run a command on a host with OpenSSH, through the jump host."""
        return self.run(*self.make_ssh(host, command))

    def make_ssh(self, host: str, command: str) -> list[str]:
        """Return the arguments with which OpenSSH runs a command on a host."""
        config = self._home / ".ssh/azure-swarm/notes-dev/config"
        return ["ssh", "-F", str(config), f"{host}.notes-dev", command]

    def export(self) -> dict:
        """Return the state with its secrets."""
        words = ("pulumi", "stack", "export", "--show-secrets")
        return json.loads(self.user.run("azure-swarm", *words))

    def time_release(self, release: Callable[[], object]) -> float:
        """Change one line, and return the seconds until it is released and answers."""
        version = json.dumps(f"version {next(self._versions)}")
        program = self.user.repository / "notes.py"
        text = re.sub(r"(?<=\nVERSION = ).*", version, program.read_text())
        program.write_text(text)

        started = time.monotonic()
        release()
        waiting.wait_for(lambda: waiting.read_page(self.url) == version, 60, version)
        return time.monotonic() - started

    def time_outage(self, change: Callable[[], object]) -> float:
        """Return the longest time without an answer of the database during a change."""
        answers = []
        ended = threading.Event()

        def ask() -> None:
            while not ended.wait(_POLL_SECONDS):
                with contextlib.suppress(OSError):
                    urllib.request.urlopen(f"{self.url}/notes", None, _ANSWER_SECONDS)
                    answers.append(time.monotonic())

        def wait_for_answer() -> None:
            before = len(answers)
            waiting.wait_for(lambda: len(answers) > before, 120, "the database answers")

        threading.Thread(target=ask).start()
        try:
            wait_for_answer()
            change()
            wait_for_answer()
        finally:
            ended.set()
        return max(later - earlier for earlier, later in itertools.pairwise(answers))


@contextlib.contextmanager
def open_scene(bench: Bench) -> Iterator[Notes]:
    """Yield the deployed application, and remove it at the end."""
    notes = Notes(bench)
    commands.log("Deploying notes")
    try:
        notes.deploy()
        yield notes
    finally:
        notes.user.start("azure-swarm", "down")
        notes.user.start("azure-swarm", "sweep")


def measure_one_line(notes: Notes) -> list[Result]:
    """Compare the release of a changed line by `up`, and by three commands of Docker."""
    login = state.find_push_login(notes.export())
    server = login["serveraddress"]
    account = ("--username", login["username"], "--password-stdin")
    notes.run("docker", "login", *account, server, typed=login["password"])
    image = f"{server}/notes/web"

    def release_by_hand() -> None:
        notes.run("docker", "build", "--tag", image, ".")
        (digest,) = re.findall(r"sha256:\w+", notes.run("docker", "push", image).output)
        update = f"docker service update --no-resolve-image --image {image}@{digest}"
        notes.run_on("manager-0", f"{update} notes_web")

    commands.log("Measuring: a changed line, by hand and with up")
    ours = []
    by_hand = []
    try:
        for _ in range(notes.runs):
            by_hand.append(notes.time_release(release_by_hand))
            ours.append(notes.time_release(lambda: notes.run("azure-swarm", "up")))
    finally:
        subprocess.run(["docker", "image", "rm", image], capture_output=True)

    what = "a changed line of a service with two tasks, until `up` ends and the service responds"
    baseline = "`docker build`, `docker push`, and `docker service update` over SSH"
    return [Result("one-line", Figure(what, ours), Figure(baseline, by_hand), 1.3)]


def measure_unchanged_up(notes: Notes) -> list[Result]:
    """Compare `up` without changes with the preview of an empty program."""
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
    for _ in range(notes.runs):
        done = notes.run("azure-swarm", "up")
        assert "Nothing changed." in done.output
        ups.append(done.seconds)
        previews.append(preview_nothing())

    first = Figure("`up` without changes", ups)
    second = Figure("`preview` of an empty program", previews)
    return [Result("unchanged-up", first, second, 2.5)]


def measure_status(notes: Notes) -> list[Result]:
    """Compare `status` with Docker's list of services."""
    personal, shared = _compare_with_docker(notes, ["status"], "docker service ls")
    words = ("azure-swarm", "pulumi", "stack", "export", "--show-secrets")
    seconds = [notes.run(*words).seconds for _ in range(notes.runs)]
    export = Figure("`pulumi stack export --show-secrets` through our command", seconds)
    return [dataclasses.replace(personal, beside=[export]), shared]


def measure_logs(notes: Notes) -> list[Result]:
    """Compare `logs` with Docker's. They are so short that the first line is the end."""
    return _compare_with_docker(notes, ["logs", "web"], "docker service logs notes_web")


def _compare_with_docker(notes: Notes, words: list[str], command: str) -> list[Result]:
    """Measure a command with a personal key, and in a stack that has only the shared key."""

    def compare(name: str, key: str) -> Result:
        commands.log(f"Measuring: {name}")
        # The first run compiles modules, and updates the cached connection details.
        notes.run_at_home(*words)
        ours = []
        dockers = []
        # Each pair takes only seconds.
        for _ in range(notes.runs * 2):
            ours.append(notes.run_at_home(*words).seconds)
            dockers.append(notes.run_on("manager-0", command).seconds)
        first = Figure(f"`{' '.join(words)}` with {key}", ours)
        return Result(name, first, Figure(f"`{command}` over SSH", dockers), 1.5)

    shared = compare(f"{words[0]}-shared-key", "the shared key")
    with notes.add_operator():
        return [compare(words[0], "a personal key"), shared]


def measure_cp(notes: Notes) -> list[Result]:
    """Compare `cp` of 1 GB in both directions with `tar` over the same SSH route."""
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
        for tool in list(lines) * notes.runs:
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


def measure_disk_move(notes: Notes) -> list[Result]:
    """Compare the outage of a move with that of the steps which every move needs."""
    commands.log("Measuring: moves of the disk")
    ours = []
    by_hand = []
    for target in ("worker-0", "manager-0"):
        by_hand.append(notes.time_outage(_prepare_reattachment(notes)))
        # As a new host, which lacks the database's image.
        notes.run_on(target, "docker system prune --all --force")
        notes.configure(storageHost=target)
        ours.append(notes.time_outage(lambda: notes.run("azure-swarm", "up")))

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
            await waiter.pause(most=_POLL_SECONDS)
        await on_host.release()
        await disk.detach(machine)
        await disk.attach(machine)
        await on_host.mount(inputs["sizeGib"])
        await hosts.run(manager, "docker service scale --detach notes_db=1")

    def run() -> None:
        with mock.patch.dict(os.environ, notes.user.variables):
            stacks.connect_over_ssh(state.find_access(export), reattach)

    return run
