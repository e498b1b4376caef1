"""The application `notes` in a sandbox, deployed with the installed command."""

import contextlib
import itertools
import json
import os
import re
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator

from azure_swarm import setup
from azure_swarm.operate.stack import state
from tests import waiting
from tests.bench import commands
from tests.bench.bench import find_space
from tests.installed import team

BY_HAND = "`docker build`, `docker push`, and `docker service update` over SSH"
POLL_SECONDS = 0.05
_ANSWER_SECONDS = 0.5


class Notes:
    """The application, and the ways to it that need no azure-swarm."""

    def __init__(self, user: team.User) -> None:
        self.user = user
        self.image = ""
        self._home = user.repository.with_name("home")
        self._home.mkdir(exist_ok=True)
        # `docker login` must not write into the user's own files.
        self._variables = {**self.user.variables, "DOCKER_CONFIG": str(self._home)}
        self._cache = setup.ask_scripts(os.environ)["cache"]

    def deploy(self, workers: int) -> None:
        """Deploy dev with one manager and some workers, and log in to its registry."""
        self.configure(workers=str(workers), addressSpace=str(find_space()))
        self.run_up()
        self.run_at_home("ssh-config")
        self.url = self.user.run("azure-swarm", "url").strip().rstrip("/")

        login = state.find_push_login(self.export())
        server = login["serveraddress"]
        account = ("--username", login["username"], "--password-stdin")
        self.run("docker", "login", *account, server, typed=login["password"])
        self.image = f"{server}/notes/web"

    def remove(self) -> None:
        """Remove the environment, and the image that was built by hand."""
        self.user.start("docker", "image", "rm", self.image)
        self.user.start("azure-swarm", "down")
        self.user.start("azure-swarm", "sweep")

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
        self.run_up()
        yield
        self.run(*config, "rm", "operators")
        self.run_up()

    @contextlib.contextmanager
    def protect(self) -> Iterator[None]:
        """Protect the stack as prod is, for the duration of the `with` block."""
        self.configure(protect="true")
        try:
            self.run_up()
            assert state.list_protected(self.export())
            yield
        finally:
            self.configure(protect="false")
            self.run_up()

    def run_up(self) -> commands.Run:
        """Deploy the repository."""
        return self.run("azure-swarm", "up")

    def release_by_hand(self, *options: str) -> None:
        """Release the web service with three commands of Docker."""
        self.run("docker", "build", "--tag", self.image, ".")
        pushed = self.run("docker", "push", self.image)
        (digest,) = re.findall(r"sha256:\w+", pushed.output)
        update = (
            f"docker service update --no-resolve-image --image {self.image}@{digest}"
        )
        self.run_on("manager-0", " ".join([update, *options, "notes_web"]))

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
        # No other run may have left this version in the build cache.
        version = json.dumps(f"version {time.time_ns()}")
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
            while not ended.wait(POLL_SECONDS):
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
