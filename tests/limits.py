"""Bounds on what a test may use, so that one that would hang or fill the memory fails instead."""

import contextlib
import pathlib
import re
import resource
import signal
from collections.abc import Iterator

_SECONDS = 2.0
_BYTES = 256 * 1024**2
# Enough on a busy machine; only what waits for ever takes so long.
_LONGEST_WAIT = 60


@contextlib.contextmanager
def bounded() -> Iterator[None]:
    """Allow the block 2 s of processor time and 256 MiB of new memory.

    Raise a `TimeoutError` or a `MemoryError`.
    """
    used = re.search(r"VmData:\s*(\d+)", pathlib.Path("/proc/self/status").read_text())
    assert used is not None
    before = resource.getrlimit(resource.RLIMIT_DATA)
    handlers = {
        number: signal.signal(number, _stop)
        for number in (signal.SIGPROF, signal.SIGALRM)
    }
    resource.setrlimit(resource.RLIMIT_DATA, (int(used[1]) * 1024 + _BYTES, before[1]))
    signal.setitimer(signal.ITIMER_PROF, _SECONDS)
    signal.alarm(_LONGEST_WAIT)
    try:
        yield
    finally:
        signal.alarm(0)
        signal.setitimer(signal.ITIMER_PROF, 0)
        resource.setrlimit(resource.RLIMIT_DATA, before)
        for number, handler in handlers.items():
            signal.signal(number, handler)


def _stop(number: int, _frame: object) -> None:
    raise TimeoutError(f"took too long ({signal.Signals(number).name})")
