"""Runs the Pulumi CLI for one stack, and removes stale locks from a local state backend."""

import contextlib
import dataclasses
import fcntl
import itertools
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import IO, Any

from azure_swarm import operate
from azure_swarm.operate import terminal
from azure_swarm.operate.stack import events, passphrase, state
from azure_swarm.sandbox import home

_OURS = "azure-swarm"
_PAGE_SIZE = 100
AGENT = _OURS
"""The name by which Pulumi's history tells our updates from a plain `pulumi up`."""
VERBS = {
    "create": "created",
    "create-replacement": "replaced",
    "update": "updated",
    "delete": "deleted",
}
# With this, `--json` prints the events of a preview, as it does for an update.
_STREAMING = {"PULUMI_ENABLE_STREAMING_JSON_PREVIEW": "true"}
# CI systems often turn these on, and Pulumi refuses each together with `--preview-only`.
_WITHOUT_APPROVAL = {
    "PULUMI_SKIP_CONFIRMATIONS": "false",
    "PULUMI_OPTION_YES": "false",
    "PULUMI_OPTION_SKIP_PREVIEW": "false",
}


@dataclasses.dataclass(frozen=True)
class Error:
    """An error reported by a Pulumi command, with the URN of the affected resource."""

    urn: str
    message: str

    @property
    def lines(self) -> list[str]:
        """The lines of the message, without bullets and empty lines."""
        lines = [line.strip(" \t*") for line in self.message.splitlines()]
        return [line for line in lines if line]


@dataclasses.dataclass(frozen=True)
class Change:
    """A resource that a command has created, replaced, updated or deleted."""

    verb: str
    urn: str


@dataclasses.dataclass(frozen=True)
class Step:
    """A resource operation that Pulumi has not finished, with its latest status message."""

    urn: str
    message: str = ""


@dataclasses.dataclass(frozen=True)
class Report:
    """The result of a Pulumi command: its exit code, errors and resource changes.

    `steps` lists the unfinished operations. `started` and `ended` are Unix timestamps.
    """

    code: int
    errors: Sequence[Error] = ()
    changes: Sequence[Change] = ()
    steps: Sequence[Step] = ()
    started: int = 0
    ended: int = 0
    is_interrupted: bool = False
    is_complete: bool = True
    """False if the log does not have the end of the run, so that `changes` may be missing some."""


class Cli:
    """A wrapper that runs `pulumi` subprocesses against one stack."""

    def __init__(self, stack: str, project: str = _OURS) -> None:
        self.stack = stack
        self._project = project

    def list_stacks(self) -> list[str]:
        """List the project's stacks, or raise a `ToolError` with Pulumi's error message."""
        return [stack["name"] for stack in self.read("stack", "ls", "--json")]

    def open_other(self, stack: str) -> Cli:
        """Return a CLI wrapper for another stack of the same project."""
        return Cli(stack, self._project)

    def run(self, *arguments: str) -> int:
        """Run a command on the user's terminal and return its exit code.

        Ctrl-C reaches Pulumi directly, which then finishes the running steps. This
        process waits for that.
        """
        # Pulumi says on stdout that it has created a stack. Send that to stderr, since
        # the JSON of `promote` may follow on stdout.
        is_redirected = arguments[0] == "stack" or sys.stdout is sys.stderr
        output = sys.stderr.fileno() if is_redirected else None
        environment = passphrase.make_environment(self.stack)
        # A new stack accepts any passphrase, including that of another project.
        if arguments[:2] == ("stack", "init") and (
            source := passphrase.explain_vault(self.stack)
        ):
            terminal.log(source)
        return run_attached(self._command(arguments), environment, output)

    def run_with_report(
        self,
        *arguments: str,
        listener: events.Listener | None = None,
    ) -> Report:
        """Run a Pulumi command that changes the stack, and report its errors and changes.

        Pulumi prints to the user's terminal, unless a listener receives its events.
        """
        path = find_event_log(os.environ, self._project, self.stack)
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        # Open in append mode, because the log must not be truncated before it is locked.
        with path.open("a") as log:
            try:
                # The lock shows that the run is active. It is released however this
                # process exits.
                fcntl.flock(log, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError as error:
                raise operate.ToolError(
                    f"Another run is changing stack {self.stack}. "
                    "Wait for it to finish, or stop it."
                ) from error
            os.fchmod(log.fileno(), 0o600)
            log.truncate(0)

            try:
                if listener:
                    # Open the log again, so that Pulumi does not inherit the lock.
                    with path.open("a+b") as output:
                        code = self._follow(arguments, output, listener)
                else:
                    code = self._run_logged(arguments, path)
            finally:
                _drop_debug_lines(path)
            return read_report(path, code)

    def follow(self, listener: events.Listener, *arguments: str) -> int:
        """Run a command, pass its events to a listener, and return its exit code."""
        with tempfile.TemporaryFile("a+b") as output:
            return self._follow(arguments, output, listener)

    def _follow(
        self,
        arguments: tuple[str, ...],
        output: IO[bytes],
        listener: events.Listener,
    ) -> int:
        command = self._command((*arguments, "--json"))
        environment = passphrase.make_environment(self.stack) | _STREAMING
        if "--preview-only" in arguments:
            environment |= _WITHOUT_APPROVAL
        descriptor = output.fileno()
        with events.follow(descriptor, listener):
            return run_attached(command, environment, descriptor, descriptor)

    def _run_logged(self, arguments: tuple[str, ...], path: pathlib.Path) -> int:
        # Pulumi hides --event-log behind this variable, although its automation API
        # relies on it.
        environment = passphrase.make_environment(self.stack)
        environment["PULUMI_DEBUG_COMMANDS"] = "true"
        command = self._command((*arguments, "--event-log", str(path)))
        return run_attached(command, environment)

    def read(self, *arguments: str) -> Any:
        """Run a Pulumi command and return its JSON output, or None if the stack does not exist.

        Raise a `ToolError` on any other failure.
        """
        done = self._capture(arguments, "")
        if "no stack named" in done.stderr:
            return None
        return json.loads(self._require_success(done, arguments) or "null")

    def read_plan(self) -> Any:
        """Return the plan of `pulumi preview` with secrets decrypted, or raise a `ToolError`."""
        with contextlib.ExitStack() as files:
            # Both kinds of file disappear when this process exits. macOS has no memfd.
            plan: IO[str]
            if hasattr(os, "memfd_create"):
                plan = files.enter_context(open(os.memfd_create("plan"), "w+"))
            else:
                plan = files.enter_context(tempfile.TemporaryFile("w+"))

            path = f"/dev/fd/{plan.fileno()}"
            arguments = ("preview", "--show-secrets", "--save-plan", path)
            done = self._capture(arguments, "", [plan.fileno()])
            self._require_success(done, arguments)

            # On macOS, Pulumi and this process share the position in the file.
            plan.seek(0)
            return json.load(plan)

    def preview_refresh(self, urns: Sequence[str]) -> list[events.Event]:
        """Read resources without changing the state, and return Pulumi's engine events.

        Raise a `ToolError` if Pulumi fails without an event that says why.
        """
        targets = [f"--target={urn}" for urn in urns]
        arguments = ("refresh", "--preview-only", "--json", *targets)
        # Without streaming, Pulumi prints a summary that omits unhealthy resources.
        done = self._capture(arguments, "", variables=_STREAMING | _WITHOUT_APPROVAL)
        lines = done.stdout.encode().splitlines()
        received = [event for event in map(events.parse, lines) if event]
        if not _list_errors(received):
            self._require_success(done, arguments)
        return received

    def write(self, data: Any, *arguments: str) -> None:
        """Run a Pulumi command with JSON on stdin, or raise a `ToolError` with its error."""
        self.write_text(json.dumps(data), *arguments)

    def write_text(self, text: str, *arguments: str) -> None:
        """Run a Pulumi command with text on stdin, or raise a `ToolError` with its error."""
        # Defer signals so that a state is never written partially.
        with _postpone(signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            self._require_success(self._capture(arguments, text), arguments)

    def _capture(
        self,
        arguments: tuple[str, ...],
        data: str,
        files: Sequence[int] = (),
        variables: Mapping[str, str] | None = None,
    ) -> subprocess.CompletedProcess[str]:
        """Run a Pulumi command and capture its output; it inherits the descriptors in `files`."""
        pipe = subprocess.PIPE
        # In its own session, the command gets no signals from the terminal. Only the
        # `terminate` below ends it.
        with subprocess.Popen(
            self._command(arguments),
            stdin=pipe,
            stdout=pipe,
            stderr=pipe,
            encoding="utf-8",
            start_new_session=True,
            pass_fds=files,
            env={**passphrase.make_environment(self.stack), **(variables or {})},
        ) as process:
            try:
                output, errors = process.communicate(data)
            except BaseException:
                process.terminate()
                raise
        if passphrase.MISSING in errors and passphrase.ask(self.stack):
            return self._capture(arguments, data, files, variables)
        if passphrase.INCORRECT in errors and passphrase.ask_for_own(self.stack):
            return self._capture(arguments, data, files, variables)
        return subprocess.CompletedProcess(
            process.args,
            process.returncode,
            output,
            errors,
        )

    def _require_success(
        self,
        done: subprocess.CompletedProcess[str],
        arguments: tuple[str, ...],
    ) -> str:
        if done.returncode == 0:
            return done.stdout

        command = " ".join(arguments[:2])
        message = " ".join(done.stderr.split()).removeprefix("error: ")
        message = message or f"exit code {done.returncode}"
        if passphrase.INCORRECT in message:
            variable = passphrase.make_variable(self.stack)
            advice = f"If this stack has its own passphrase, set {variable}."
            message += f". {passphrase.explain_vault(self.stack) or advice}"
        raise operate.ToolError(
            f"'pulumi {command}' of stack {self.stack} failed: {message}"
        )

    def _command(self, arguments: tuple[str, ...]) -> list[str]:
        return ["pulumi", *arguments, "--stack", self.stack]


def read_history(pulumi: Cli) -> Iterator[dict[str, Any]]:
    """Yield a stack's update history, newest first, including each update's settings."""
    for page in itertools.count(1):
        options = ["--page-size", str(_PAGE_SIZE), "--page", str(page)]
        runs = pulumi.read("stack", "history", "--json", *options) or []
        yield from runs
        if len(runs) < _PAGE_SIZE:
            return


def _drop_debug_lines(path: pathlib.Path) -> None:
    """Remove the debug lines from an event log. The Docker provider logs its credentials."""
    lines = path.read_bytes().splitlines(keepends=True)
    kept = [line for line in lines if b'"severity":"debug"' not in line]
    path.write_bytes(b"".join(kept))


def find_event_log(
    environment: Mapping[str, str],
    project: str,
    stack: str,
) -> pathlib.Path:
    """Return the path of the Pulumi event log for a stack's last update from this machine.

    Pulumi masks secrets in it.
    """
    folder = pathlib.Path(environment.get("PULUMI_HOME") or "~/.pulumi").expanduser()
    subfolder = "" if project == _OURS else project
    return folder / _OURS / subfolder / f"{stack}.events"


def is_running(path: pathlib.Path) -> bool:
    """True while the run that writes this event log is alive."""
    with path.open() as log:
        try:
            fcntl.flock(log, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def read_report(path: pathlib.Path, code: int = 0) -> Report:
    """Parse a Pulumi event log into a report, even while the log is still being written."""
    lines = path.read_bytes().splitlines()
    received = [event for event in map(events.parse, lines) if event]
    changes = []
    running: dict[str, Step] = {}
    for event in received:
        match event:
            case events.Message() if event.urn in running:
                running[event.urn] = Step(event.urn, event.text)
            case events.Step(is_planned=False):
                if _completes_change(event):
                    changes.append(Change(VERBS[event.operation], event.urn))
                if event.phase is not events.Phase.STARTED:
                    running.pop(event.urn, None)
                elif not event.token.startswith(state.VIRTUAL_TYPES):
                    running[event.urn] = Step(event.urn)

    started = events.find_time(lines)
    ended = events.find_time(reversed(lines))
    steps = tuple(running.values())
    errors = _list_errors(received)
    is_interrupted = events.Milestone.INTERRUPTED in received
    is_complete = events.Milestone.ENDED in received
    return Report(
        code, errors, changes, steps, started, ended, is_interrupted, is_complete
    )


def _list_errors(received: Sequence[events.Event]) -> list[Error]:
    return [
        Error(event.urn, event.text)
        for event in received
        if isinstance(event, events.Message) and event.severity is events.Severity.ERROR
    ]


def _completes_change(step: events.Step) -> bool:
    # Like Pulumi's own summary, do not count the stack itself.
    if step.operation not in VERBS or step.token == "pulumi:pulumi:Stack":
        return False
    # A component that registers no outputs never reports its success.
    if step.is_component and step.new_entry:
        return step.phase is events.Phase.STARTED
    return step.phase is events.Phase.SUCCEEDED


def run_attached(
    command: Sequence[str],
    environment: Mapping[str, str],
    output: int | None = None,
    errors: int | None = None,
) -> int:
    """Run a command on the user's terminal and return its exit code.

    `output` and `errors` are file descriptors that replace stdout and stderr. Ctrl-C reaches
    the command directly. SIGTERM and SIGHUP terminate the command first, then this
    process.
    """
    started: list[subprocess.Popen[bytes]] = []

    def end() -> None:
        for process in started:
            process.terminate()

    # Ignore Ctrl-C before the child starts, so that it never ends this process alone.
    # Use a handler, because the child would inherit SIG_IGN.
    handler = signal.signal(signal.SIGINT, lambda *_: None)
    try:
        with _postpone(signal.SIGTERM, signal.SIGHUP, pass_on=end) as received:
            started.append(
                subprocess.Popen(
                    command,
                    env=environment,
                    stdout=output,
                    stderr=errors,
                )
            )
            if received:
                end()
            return started[0].wait()
    finally:
        signal.signal(signal.SIGINT, handler)


@contextlib.contextmanager
def _postpone(
    *numbers: signal.Signals,
    pass_on: Callable[[], None] = lambda: None,
) -> Iterator[list[int]]:
    """Defer the given signals until the `with` block exits.

    Yield the list of the received signals. Call `pass_on` only for the first one: a
    closed terminal and `timeout` may send several at once, and after a second signal
    Pulumi would not finish its steps.
    """
    received: list[int] = []

    def receive(number: int, _frame: object) -> None:
        received.append(number)
        if len(received) == 1:
            pass_on()

    # Leave ignored signals ignored, so that a command under `nohup` survives a hangup.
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


def find_lock_folder(
    environment: Mapping[str, str],
    project: str,
    stack: str,
) -> pathlib.Path | None:
    """Return the folder of the stack's locks; None unless the backend is local."""
    backend = home.find_backend_folder(environment)
    if backend is None:
        return None
    return backend / ".pulumi/locks/organization" / project / stack


def remove_stale_locks(
    folder: pathlib.Path | None,
    processes: pathlib.Path = pathlib.Path("/proc"),
) -> int:
    """Remove the locks that killed runs left, and return their number.

    Raise a `ToolError` if a run is still active.
    """
    if folder is None:
        return 0

    stale = []
    for lock in folder.glob("*.json"):
        try:
            process = int(json.loads(lock.read_text())["pid"])
            stat = (processes / str(process) / "stat").read_text()
        except OSError, ValueError, KeyError, TypeError:
            # The process is gone, or was killed while it wrote the lock.
            stale.append(lock)
            continue

        # The file begins with "PID (NAME) STATUS".
        _pid, _, rest = stat.partition("(")
        name, _, status = rest.rpartition(") ")
        # Another program may have the process id by now. A killed process stays listed
        # (Z) until its parent reaps it.
        if name.startswith("pulumi") and not status.startswith(("Z", "X")):
            raise operate.ToolError(
                f"Another pulumi (process {process}) is working on stack {lock.parent.name}. "
                "Wait for it to finish, or stop it."
            )
        stale.append(lock)

    for lock in stale:
        lock.unlink(missing_ok=True)
    return len(stale)
