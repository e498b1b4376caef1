"""Times commands.

If the bench is interrupted, it interrupts the running command and waits until it has
cleaned up.

BenchError   a measured command failed; the message has the end of its output
"""

import contextlib
import dataclasses
import os
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence

_LINES = 30
_GRACE = 90.0


class BenchError(Exception):
    """A measured command failed. The message has the end of its output."""


def log(sentence: str) -> None:
    """Print progress on standard error; standard output is for the figures."""
    print(sentence, file=sys.stderr, flush=True)


@dataclasses.dataclass(frozen=True)
class Run:
    """What a command took and printed."""

    seconds: float
    output: str
    megabytes: float
    """The peak memory of the largest process among it and its descendants."""


def run(
    command: Sequence[str],
    folder: pathlib.Path,
    variables: Mapping[str, str],
    typed: str = "",
) -> Run:
    """Run a command in its own session. Raises `BenchError`."""
    started = time.monotonic()
    with subprocess.Popen(
        command,
        cwd=folder,
        env=dict(variables),
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
    ) as process:
        try:
            with process.stdin:
                process.stdin.write(typed)
            process.stdin = None
            output = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
        except BaseException:
            _end(process)
            raise
    seconds = time.monotonic() - started
    if code := os.waitstatus_to_exitcode(status):
        last = "\n".join(output.splitlines()[-_LINES:])
        raise BenchError(f"{' '.join(command)} ended with {code}:\n{last}")
    log(f"  {seconds:.2f} s")
    return Run(seconds, output, usage.ru_maxrss / 1024)


def _end(process: subprocess.Popen[str]) -> None:
    """Interrupt a command as Ctrl-C does, and kill it if it does not end in time."""
    log("Interrupted: waiting for the running command to end.")
    for sign, seconds in ((signal.SIGINT, _GRACE), (signal.SIGKILL, None)):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, sign)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.communicate(timeout=seconds)
            return


def interrupt_once() -> None:
    """Raise `KeyboardInterrupt` on the first SIGINT or SIGTERM.

    Ignore later ones, so that the clean-up completes.
    """

    def interrupt(*_: object) -> None:
        for sign in (signal.SIGINT, signal.SIGTERM):
            # A handler, not SIG_IGN, which children would inherit.
            signal.signal(sign, lambda *_: None)
        raise KeyboardInterrupt

    for sign in (signal.SIGINT, signal.SIGTERM):
        signal.signal(sign, interrupt)
