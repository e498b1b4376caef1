"""An environment, as a rule in its own sandbox: a copy of the checkout that tests may
edit, and users' commands.
"""

import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import re
import signal
import subprocess
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from azure_swarm.sandbox import home
from tests import certificates, checkout, engines, load, waiting

CHECKOUT = checkout.ROOT
COMMAND = "./azure-swarm"
# Until a command counts as hung. Beside other tests, a first `up` has taken ten minutes.
SECONDS = 1200.0
AZURE_SECONDS = 3600.0


@dataclasses.dataclass
class Environment:
    """One stack of one sandbox, or one on Azure. `folder` is the copy of the checkout."""

    folder: pathlib.Path
    state: pathlib.Path
    prefix: str
    stack: str = "dev"
    image_version: int = 0
    cloud: str = "sandbox"

    @property
    def variables(self) -> dict[str, str]:
        """Return the variables for its commands."""
        if self.cloud == "azure":
            return {**os.environ, "PULUMI_SKIP_CONFIRMATIONS": "true"}
        sandbox = {"SANDBOX_HOME": str(self.state), "SANDBOX_PREFIX": self.prefix}
        return {**os.environ, **sandbox}

    def run(self, *words: str, check: bool = True) -> str:
        """Run `./azure-swarm …` on this stack, and return its output."""
        return self._run(self.spell(*words), check)

    def run_json(self, name: str) -> Any:
        """Run a command with `--json`, and return its result without the progress."""
        return self._read(self.spell(name, "--json"))

    def spell(self, name: str, *words: str) -> list[str]:
        """Return the command line of `./azure-swarm …` for this stack."""
        return [COMMAND, name, f"--stack={self.stack}", f"--cloud={self.cloud}", *words]

    def make(self, target: str, check: bool = True) -> str:
        """Run `make up` or `make down`, and return its output."""
        return self._run(self._call_make(target), check)

    def _call_make(self, *words: str) -> list[str]:
        where = [f"STACK={self.stack}", f"CLOUD={self.cloud}"]
        return ["make", "--no-print-directory", *words, *where]

    def pulumi(self, *arguments: str, check: bool = True) -> str:
        """Run plain `pulumi … --stack …` and return its output."""
        return self._run(self._make_command(arguments), check)

    def _make_command(self, arguments: Iterable[str]) -> list[str]:
        run = self._sandbox if self.cloud == "sandbox" else []
        return [*run, "pulumi", *arguments, "--stack", self.stack, "--non-interactive"]

    @property
    def _sandbox(self) -> list[str]:
        return [COMMAND, "sandbox"]

    @property
    def _seconds(self) -> float:
        return SECONDS if self.cloud == "sandbox" else AZURE_SECONDS

    def up(self, *arguments: str, check: bool = True) -> str:
        """Run `pulumi up` without questions."""
        return self.pulumi("up", "--yes", "--skip-preview", *arguments, check=check)

    def shell(self, command: str) -> str:
        """Run a command line as in a shell of the sandbox, and return its output.

        Nobody answers questions.
        """
        variables = [
            f"STACK={self.stack}",
            "PULUMI_SKIP_CONFIRMATIONS=true",
            "GIT_EDITOR=true",
        ]
        return self._run(
            [
                "env",
                *variables,
                *self._sandbox,
                "bash",
                "-eo",
                "pipefail",
                "-c",
                command,
            ],
            check=True,
        )

    def _as_user(self, command: list[str]) -> list[str]:
        return command

    def _execute(self, command: list[str]) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            self._as_user(command),
            cwd=self.folder,
            env=self.variables,
            capture_output=True,
            text=True,
            timeout=self._seconds,
        )

    def _run(self, command: list[str], check: bool) -> str:
        done = self._execute(command)
        output = done.stdout + done.stderr
        assert done.returncode == 0 or not check, (
            f"{' '.join(command)} ended with {done.returncode}:\n{output}"
        )
        return output

    def read(self, *arguments: str) -> Any:
        """Run pulumi and return the JSON that it prints."""
        return self._read(self._make_command(arguments))

    def _read(self, command: list[str]) -> Any:
        done = self._execute(command)
        done.check_returncode()
        return json.loads(done.stdout)

    @property
    def outputs(self) -> dict[str, Any]:
        """Return the stack's outputs."""
        outputs: dict[str, Any] = self.read("stack", "output", "--json")
        return outputs

    def read_token(self, name: str) -> str:
        """Return the value of a random token from the state."""
        resources = self.read("stack", "export", "--show-secrets")["deployment"][
            "resources"
        ]
        (value,) = (
            found["outputs"]["value"]
            for found in resources
            if found["urn"].endswith(f"::{name}")
        )
        return str(json.loads(value["plaintext"]))

    @property
    def address(self) -> str:
        """Return the host name in the first published URL."""
        return str(
            urllib.parse.urlparse(next(iter(self.outputs["ingress"].values()))).hostname
        )

    def configure(self, **settings: object) -> None:
        """Change the stack's settings as users do."""
        for key, value in settings.items():
            self.pulumi(
                "config",
                "set",
                key,
                value if isinstance(value, str) else json.dumps(value),
            )

    def clear(self, key: str) -> None:
        """Remove a setting if it exists."""
        self.pulumi("config", "rm", key)

    def changes(self) -> dict[str, dict[str, Any]]:
        """Run a preview, and return the operation and the changed paths by resource name."""
        steps = self.read("preview", "--json", "--diff")["steps"]
        return {
            step["urn"].rpartition("::")[2]: {
                "op": step["op"],
                "paths": sorted(step.get("detailedDiff") or {}),
            }
            for step in steps
            if step["op"] != "same"
            and "azure-swarm:components" not in _own_type(step["urn"])
        }

    def containers(self) -> list[str]:
        """List the containers of this sandbox, including dead ones."""
        return self._list("ps", "--all", "--format", "{{.Names}}")

    def list_node_containers(self) -> list[str]:
        """List the containers of the managers and workers."""
        return sorted(
            name
            for name in self.containers()
            if "-manager-" in name or "-worker-" in name
        )

    def _list(self, *arguments: str) -> list[str]:
        return docker(
            *arguments, "--filter", f"label={home.LABEL}={self.prefix}"
        ).split()

    def leftovers(self) -> list[str]:
        """List everything in Docker that has this sandbox's label."""
        networks = self._list("network", "ls", "--format", "{{.Name}}")
        return [
            *self.containers(),
            *networks,
            *self._list("volume", "ls", "--format", "{{.Name}}"),
        ]

    def find(self, host: str) -> str:
        """Return the container of the host with this logical name."""
        return next(
            name
            for name in self.containers()
            if name.startswith(f"{self.prefix}-{host}-")
        )

    def swarm(self, *arguments: str) -> list[dict[str, Any]]:
        """Run a docker command on the first manager that answers, and return its rows.

        New and leaving ones may not.
        """
        *others, last = [name for name in self.containers() if "-manager-" in name]
        for name in others:
            with contextlib.suppress(CommandFailed):
                return _list_rows(name, arguments)
        return _list_rows(last, arguments)

    def swarm_id(self) -> str:
        """Return the swarm's id."""
        return docker(
            "exec",
            self.find("manager-0"),
            "docker",
            "info",
            "--format",
            "{{.Swarm.Cluster.ID}}",
        ).strip()

    def swarm_do(self, *arguments: str) -> None:
        """Run a docker command on the first manager, as someone might do by hand."""
        docker("exec", self.find("manager-0"), "docker", *arguments)

    def expire_certificates(self) -> None:
        """Let the certificates of all nodes expire, as after a sleep of months.

        Engines notice when they restart.
        """
        nodes = self.list_node_containers()
        certificates.expire(nodes, functools.partial(docker, "exec"))

    def tasks(self, service: str) -> list[dict[str, Any]]:
        """List the running tasks of a service."""
        return self.swarm(
            "service", "ps", service, "--no-trunc", "--filter", "desired-state=running"
        )

    def read_template(self, service: str) -> dict[str, Any]:
        """Return the TaskTemplate of a service's live spec."""
        (found,) = self.swarm("service", "inspect", service)
        return found["Spec"]["TaskTemplate"]

    @contextlib.contextmanager
    def replacing(self, *services: str) -> Iterator[None]:
        """Check that the enclosed commands replace every task of these services."""
        before = {task["ID"] for service in services for task in self.tasks(service)}
        yield
        for service in services:
            after = {task["ID"] for task in self.tasks(service)}
            assert after, f"{service} has no task"
            assert after.isdisjoint(before), f"{service} still has an old task"

    @contextlib.contextmanager
    def releasing(self, *services: str) -> Iterator[None]:
        """Check that the enclosed commands give every task of these services a new image."""
        before = {task["Image"] for service in services for task in self.tasks(service)}
        yield
        for service in services:
            after = {task["Image"] for task in self.tasks(service)}
            assert len(after) == 1, f"{service} runs {sorted(after)}"
            assert after.isdisjoint(before), f"{service} still has its old image"

    def list_task_ids(self) -> list[str]:
        """List the IDs of the running tasks of all services."""
        return sorted(
            task["ID"]
            for service in self.swarm("service", "ls")
            for task in self.tasks(service["Name"])
        )

    def count_orders(self, method: str = "GET", path: str = "shop/customer") -> int:
        """Send a request to the shop's API, and return how many orders the store has in
        its volume.
        """
        request = urllib.request.Request(
            f"http://{self.address}/api/{path}", method=method
        )
        with urllib.request.urlopen(request, timeout=40) as answer:
            return int(json.load(answer)["orders"])

    @contextlib.contextmanager
    def load(self, pause: float = 0.15) -> Iterator[load.Tally]:
        """Send requests through the load balancer all the time, half of them on new connections.

        Eight clients each pause between two requests. A hundred requests a second take a
        whole core.
        """
        with load.Load(80, fresh=4, kept=4, pause=pause, host=self.address) as running:
            yield running.tally

    @contextlib.contextmanager
    def come_first(self) -> Iterator[None]:
        """Give the hosts the processor before the containers of other tests.

        Beside ten busy ones, a connection to PostgreSQL takes seconds, and an
        application with a timeout of its own would lose requests that `up` did not.
        """
        docker("update", "--cpu-shares=16384", *self.containers())
        try:
            yield
        finally:
            docker("update", "--cpu-shares=1024", *self.containers())

    def kill_up(self, seconds: float) -> bool:
        """Start `up` and kill it with all its processes after some seconds.

        False if it ended before that.
        """
        with self.running_up() as run:
            run.wait_at_most(seconds)
            return run.process.returncode is None

    @contextlib.contextmanager
    def running_up(self) -> Iterator[Run]:
        """Start `up`. If it still runs at the end, kill it with all its processes."""
        log = self.folder.parent / "running-up.log"
        with log.open("w") as output:
            process = subprocess.Popen(
                # Tests wait for progress messages, which the summary shows only rarely.
                self._as_user(self.spell("up", "--verbose")),
                cwd=self.folder,
                env=self.variables,
                stdout=output,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
        try:
            yield Run(process, log)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            waiting.wait_for(
                lambda: not _list_running(process.pid),
                60,
                "the killed processes are gone",
            )

    def edit(self, file: str, change: Callable[[str], str]) -> None:
        """Edit a file in the copy of the checkout."""
        path = self.folder / file
        text = path.read_text()
        changed = change(text)
        assert changed != text, f"the edit of {file} changed nothing"
        path.write_text(changed)


@dataclasses.dataclass(frozen=True)
class Run:
    """An `up` that runs in the background. `log` has its output."""

    process: subprocess.Popen[bytes]
    log: pathlib.Path

    def wait_for_output(self, text: str, seconds: float = 120) -> None:
        """Wait until the output contains a text."""
        waiting.wait_for(
            lambda: text in self.log.read_text(), seconds, f"the up prints {text!r}"
        )

    def wait_at_most(self, seconds: float) -> None:
        """Wait until it ends, or for this time."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(seconds)

    def finish(self) -> tuple[int, str]:
        """Wait for the end, and return the exit code and the output."""
        code = self.process.wait(SECONDS)
        return code, self.log.read_text()


def _list_running(group: int) -> list[str]:
    """List the processes of a group that still run. A killed process needs a moment to end."""
    processes = []
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            state, _parent, its_group = path.read_text().rpartition(") ")[2].split()[:3]
            if its_group == str(group) and state not in ("Z", "X"):
                processes.append(path.parent.name)
    return processes


def _own_type(urn: str) -> str:
    return urn.split("::")[2].rpartition("$")[2]


def _list_rows(container: str, arguments: Sequence[str]) -> list[dict[str, Any]]:
    output = docker("exec", container, "docker", *arguments, "--format", "{{json .}}")
    return [json.loads(line) for line in output.splitlines()]


CommandFailed = subprocess.CalledProcessError


def docker(*arguments: str) -> str:
    """Run docker on this machine. Raises `CommandFailed`."""
    return subprocess.run(
        ["docker", *arguments], capture_output=True, text=True, check=True
    ).stdout


@contextlib.contextmanager
def create(
    folder: pathlib.Path,
    prefix: str,
    settings: Mapping[str, object],
    stack: str = "dev",
    write_files: Callable[[pathlib.Path], None] = checkout.copy,
) -> Iterator[Environment]:
    """Yield an environment in a copy of the checkout, and remove everything at the end."""
    copy = copy_checkout(folder, write_files)
    environment = Environment(copy, folder / "sandbox", prefix, stack)
    # A killed run may have left a sandbox with this prefix.
    sweep(environment)
    try:
        environment.pulumi("stack", "init")
        if engines.choose() != engines.DEFAULT:
            environment.configure(**engines.choose().settings)
        environment.configure(**settings)
        yield environment
    finally:
        environment.run("down", check=False)
        sweep(environment)


def copy_checkout(
    folder: pathlib.Path, write_files: Callable[[pathlib.Path], None] = checkout.copy
) -> pathlib.Path:
    """Copy the checkout into a folder, with its packages, and return where it is."""
    copy = folder / "checkout"
    write_files(copy)
    (copy / ".venv").symlink_to(CHECKOUT / ".venv")
    return copy


def check_health_seldom(application: pathlib.Path) -> None:
    """Let an application's tasks be checked twice a minute once they are healthy.

    Each check starts runc. At the example's pace, three idle environments take half of
    a machine with two cores.
    """
    file = application / "compose.yaml"
    text, count = re.subn(
        r"\n( +)interval: \d+s",
        r"\n\1interval: 30s\n\1start_interval: 1s",
        file.read_text(),
    )
    assert count, f"{file} has no health check"
    file.write_text(re.sub(r"start_period: \d+s", "start_period: 60s", text))


def sweep(environment: Environment) -> None:
    """Remove what a failed `down` left."""
    for name in environment.containers():
        docker("rm", "--force", "--volumes", name)
    for kind in ("network", "volume"):
        for name in environment._list(kind, "ls", "--format", "{{.Name}}"):
            docker(kind, "rm", name)
