"""The `pulumi` on PATH, called for one stack, and the locks of its state backend."""

import contextlib
import dataclasses
import fcntl
import itertools
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import urllib.parse
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, Protocol

import tools
from tools.operate.stack import state

__all__ = [
    "Change",
    "Cli",
    "Error",
    "Pulumi",
    "Report",
    "Step",
    "find_event_log",
    "find_lock_folder",
    "is_running",
    "list_stacks",
    "read_history",
    "read_outputs",
    "read_report",
    "remove_stale_locks",
    "run_attached",
]

_PAGE_SIZE = 100
_VERBS = {
    "create": "created",
    "create-replacement": "replaced",
    "update": "updated",
    "delete": "deleted",
}
# Pulumi writes colors as <{%reset%}>.
_COLOR = re.compile(r"<\{%.*?%\}>")


@dataclasses.dataclass(frozen=True)
class Error:
    """An error that a command reported, and the resource it is about."""

    urn: str
    message: str


@dataclasses.dataclass(frozen=True)
class Change:
    """A resource that a command has created, replaced, updated or deleted."""

    verb: str
    urn: str


@dataclasses.dataclass(frozen=True)
class Step:
    """A resource that a command is working on, and the last that the resource said."""

    urn: str
    message: str = ""


@dataclasses.dataclass(frozen=True)
class Report:
    """How a command ended: its exit code, the errors that it reported, and what it changed.

    `steps` are those that it has not finished. The times are seconds since 1970.
    """

    code: int
    errors: Sequence[Error] = ()
    changes: Sequence[Change] = ()
    steps: Sequence[Step] = ()
    started: int = 0
    ended: int = 0


class Pulumi(Protocol):
    """What the commands need from `pulumi`. Every call is about one stack."""

    @property
    def stack(self) -> str:
        """The stack's name."""

    def run(self, *arguments: str) -> int:
        """Run a command on the user's terminal and return its exit code."""

    def run_with_report(self, *arguments: str) -> Report:
        """Run a command that changes the stack as `run` does, and report what it did."""

    def read(self, *arguments: str) -> Any:
        """Return the JSON that a command prints, or None if there is no such stack.

        Raise a `ToolError`.
        """

    def read_plan(self) -> Any:
        """Return the plan of a preview, with its secrets. Raise a `ToolError`."""

    def write(self, data: Any, *arguments: str) -> None:
        """Send JSON to a command. Raise a `ToolError` with Pulumi's message."""


class Cli:
    """`pulumi` as a child process."""

    def __init__(self, stack: str) -> None:
        self.stack = stack

    def run(self, *arguments: str) -> int:
        """Run a command on the user's terminal and return its exit code.

        Ctrl-C reaches Pulumi directly, which then finishes the running steps. This
        process waits for that.
        """
        # Pulumi says on stdout that it has created a stack, where the JSON of `make
        # promote` may follow.
        output = sys.stderr.fileno() if arguments[0] == "stack" else None
        return run_attached(self._command(arguments), os.environ, output)

    def run_with_report(self, *arguments: str) -> Report:
        """Run a command that changes the stack as `run` does, and report what it did."""
        path = find_event_log(os.environ, self.stack)
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        # Empty it only once it is ours.
        with path.open("a") as log:
            try:
                # The lock says that the run is alive. It ends with this process, however that ends.
                fcntl.flock(log, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError as error:
                raise tools.ToolError(
                    f"Another run is changing stack {self.stack}: wait for it or end it."
                ) from error
            os.fchmod(log.fileno(), 0o600)
            log.truncate(0)
            # Pulumi hides --event-log behind this variable, although its automation API
            # relies on it.
            environment = {**os.environ, "PULUMI_DEBUG_COMMANDS": "true"}
            code = run_attached(
                self._command((*arguments, "--event-log", str(path))), environment
            )
            _drop_debug_lines(path)
            return read_report(path, code)

    def read(self, *arguments: str) -> Any:
        """Return the JSON that a command prints, or None if there is no such stack.

        Raise a `ToolError`.
        """
        done = self._capture(arguments, "")
        if "no stack named" in done.stderr:
            return None
        return json.loads(self._require_success(done, arguments) or "null")

    def read_plan(self) -> Any:
        """Return the plan of a preview, with its secrets. Raise a `ToolError`."""
        # It ends with this process. macOS has no files in memory.
        in_memory = hasattr(os, "memfd_create")
        with (
            open(os.memfd_create("plan"), "w+")
            if in_memory
            else tempfile.TemporaryFile("w+") as plan
        ):
            arguments = (
                "preview",
                "--show-secrets",
                "--save-plan",
                f"/dev/fd/{plan.fileno()}",
            )
            self._require_success(
                self._capture(arguments, "", [plan.fileno()]), arguments
            )
            # On macOS, Pulumi and this process share the position in the file.
            plan.seek(0)
            return json.load(plan)

    def write(self, data: Any, *arguments: str) -> None:
        """Send JSON to a command. Raise a `ToolError` with Pulumi's message."""
        # A state must not be cut off.
        with _postpone(signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            self._require_success(self._capture(arguments, json.dumps(data)), arguments)

    def _capture(
        self, arguments: tuple[str, ...], data: str, files: Sequence[int] = ()
    ) -> subprocess.CompletedProcess[str]:
        """Run a command, which inherits `files`."""
        pipe = subprocess.PIPE
        # In a session of its own, it gets no signal of the terminal, but the one below.
        with subprocess.Popen(
            self._command(arguments),
            stdin=pipe,
            stdout=pipe,
            stderr=pipe,
            encoding="utf-8",
            start_new_session=True,
            pass_fds=files,
        ) as process:
            try:
                output, errors = process.communicate(data)
            except BaseException:
                process.terminate()
                raise
        return subprocess.CompletedProcess(
            process.args, process.returncode, output, errors
        )

    def _require_success(
        self, done: subprocess.CompletedProcess[str], arguments: tuple[str, ...]
    ) -> str:
        if done.returncode == 0:
            return done.stdout
        message = " ".join(
            (done.stderr or _read_errors(done.stdout)).split()
        ).removeprefix("error: ")
        message = message or f"exit code {done.returncode}"
        raise tools.ToolError(
            f"'pulumi {' '.join(arguments[:2])}' of stack {self.stack} failed: {message}"
        )

    def _command(self, arguments: tuple[str, ...]) -> list[str]:
        return ["pulumi", *arguments, "--stack", self.stack]


def _read_errors(output: str) -> str:
    """Return the errors of a preview, which prints them as JSON, too."""
    try:
        found = json.loads(output)["diagnostics"]
    except (ValueError, KeyError, TypeError):
        return ""
    return " ".join(entry["message"] for entry in found if entry["severity"] == "error")


def read_history(pulumi: Pulumi) -> Iterator[dict[str, Any]]:
    """Yield the runs that changed a stack, with their settings, the last one first."""
    for page in itertools.count(1):
        options = ["--page-size", str(_PAGE_SIZE), "--page", str(page)]
        runs = pulumi.read("stack", "history", "--json", *options) or []
        yield from runs
        if len(runs) < _PAGE_SIZE:
            return


def list_stacks() -> list[str]:
    """List the stacks of the project. Raise a `ToolError` with Pulumi's message."""
    done = subprocess.run(
        ["pulumi", "stack", "ls", "--json"], capture_output=True, encoding="utf-8"
    )
    if done.returncode != 0:
        raise tools.ToolError(
            f"'pulumi stack ls' failed: {' '.join(done.stderr.split()).removeprefix('error: ')}"
        )
    return [stack["name"] for stack in json.loads(done.stdout)]


def find_event_log(environment: Mapping[str, str], stack: str) -> pathlib.Path:
    """Return the file with the events of the last run that changed a stack from here.

    Pulumi masks secrets in it.
    """
    home = pathlib.Path(environment.get("PULUMI_HOME") or "~/.pulumi").expanduser()
    return home / "azure-swarm" / f"{stack}.events"


def is_running(path: pathlib.Path) -> bool:
    """True while the run that writes this event log is alive."""
    with path.open() as log:
        try:
            fcntl.flock(log, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def _drop_debug_lines(path: pathlib.Path) -> None:
    """Leave out what providers say for their authors: the one of Docker logs the account that it pushes with."""
    lines = path.read_text(encoding="utf-8", errors="replace").splitlines(keepends=True)
    path.write_text(
        "".join(line for line in lines if '"severity":"debug"' not in line),
        encoding="utf-8",
    )


def read_report(path: pathlib.Path, code: int = 0) -> Report:
    """Read an event log, also while it is written."""
    errors = list[Error]()
    changes = list[Change]()
    steps = dict[str, str]()
    times = [0]
    for line in path.read_text(encoding="utf-8", errors="replace").splitlines():
        # A killed Pulumi leaves half a line.
        with contextlib.suppress(json.JSONDecodeError):
            event = json.loads(line)
            times.append(event.get("timestamp", 0))
            message = event.get("diagnosticEvent") or {}
            step = event.get("resOutputsEvent") or {}
            if message.get("severity") == "error":
                errors.append(Error(message.get("urn", ""), message["message"]))
            # A preview reports the same steps. Pulumi's own summary does not count the stack.
            if (
                step
                and not step.get("planning")
                and step["metadata"]["type"] != "pulumi:pulumi:Stack"
            ):
                verb = _VERBS.get(step["metadata"]["op"])
                urn = step["metadata"]["urn"]
                changes += [Change(verb, urn)] if verb else []
            _follow(event, steps)
    started = next(filter(None, times), 0)
    return Report(
        code,
        errors,
        changes,
        tuple(Step(*step) for step in steps.items()),
        started,
        times[-1],
    )


def _follow(event: Mapping[str, Any], steps: dict[str, str]) -> None:
    """Keep in `steps` what the resources that are being changed said last, by URN."""
    begun = event.get("resourcePreEvent") or {}
    said = event.get("diagnosticEvent") or {}
    ended = event.get("resOutputsEvent") or event.get("resOpFailedEvent") or {}
    if (
        begun
        and not begun.get("planning")
        and not begun["metadata"]["type"].startswith(state.VIRTUAL_TYPES)
    ):
        steps[begun["metadata"]["urn"]] = ""
    elif ended:
        steps.pop(ended["metadata"]["urn"], None)
    elif said.get("urn") in steps:
        steps[said["urn"]] = _COLOR.sub("", said["message"]).strip()


def run_attached(
    command: Sequence[str], environment: Mapping[str, str], output: int | None = None
) -> int:
    """Run a command on the user's terminal and return its exit code.

    `output` takes the place of its stdout.

    Ctrl-C reaches the command directly. Other signals that end this process end the command first.
    """
    started = list[subprocess.Popen[bytes]]()

    def end() -> None:
        for process in started:
            process.terminate()

    # Ignore Ctrl-C before the child starts, so that it never ends this process alone. A
    # handler, not SIG_IGN, which the child would inherit.
    handler = signal.signal(signal.SIGINT, lambda *_: None)
    try:
        with _postpone(signal.SIGTERM, signal.SIGHUP, pass_on=end) as received:
            started.append(subprocess.Popen(command, env=environment, stdout=output))
            if received:
                end()
            return started[0].wait()
    finally:
        signal.signal(signal.SIGINT, handler)


@contextlib.contextmanager
def _postpone(
    *numbers: signal.Signals, pass_on: Callable[[], None] = lambda: None
) -> Iterator[list[int]]:
    """Let signals wait until the end of the block.

    Call `pass_on` at the first one, and yield the list of them.

    A closed terminal and `timeout` may send several at once. Pulumi would not finish
    its steps after the second.
    """
    received = list[int]()

    def receive(number: int, _frame: object) -> None:
        received.append(number)
        if len(received) == 1:
            pass_on()

    # With `nohup`, the command goes on without a terminal.
    heeded = [
        number for number in numbers if signal.getsignal(number) is not signal.SIG_IGN
    ]
    handlers = [(number, signal.signal(number, receive)) for number in heeded]
    try:
        yield received
    finally:
        for number, handler in handlers:
            signal.signal(number, handler)
    if received:
        signal.raise_signal(received[0])


def find_lock_folder(environment: Mapping[str, str], stack: str) -> pathlib.Path | None:
    """Return the folder of the stack's locks, or None if the backend is not on this machine."""
    url = environment.get("PULUMI_BACKEND_URL", "")
    if not url.startswith("file://"):
        return None
    backend = pathlib.Path(
        urllib.parse.unquote(url.removeprefix("file://").partition("?")[0])
    ).expanduser()
    return next(
        iter(sorted((backend / ".pulumi/locks/organization").glob(f"*/{stack}"))), None
    )


def remove_stale_locks(
    folder: pathlib.Path | None, processes: pathlib.Path = pathlib.Path("/proc")
) -> int:
    """Remove the locks that killed runs left, and return their number.

    Raise a `ToolError` if a run is still active.
    """
    stale = []
    for lock in folder.glob("*.json") if folder else ():
        try:
            process = int(json.loads(lock.read_text())["pid"])
            name, _, state = (
                (processes / str(process) / "stat")
                .read_text()
                .partition("(")[2]
                .rpartition(") ")
            )
        except (OSError, ValueError, KeyError, TypeError):
            # The process is gone, or was killed while it wrote the lock.
            name = state = ""
        # Another program may have the process id by now. A killed process stays listed
        # (Z) until its parent reaps it.
        if name.startswith("pulumi") and not state.startswith(("Z", "X")):
            raise tools.ToolError(
                f"Another pulumi (process {process}) is working on stack "
                f"{lock.parent.name}: wait for it or end it."
            )
        stale.append(lock)
    for lock in stale:
        lock.unlink(missing_ok=True)
    return len(stale)


def read_outputs(pulumi: Pulumi) -> dict[str, Any]:
    """Return the stack's outputs, the operator's private key among them.

    It must not leave this process.
    """
    return pulumi.read("stack", "output", "--json", "--show-secrets") or {}
