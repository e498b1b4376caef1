"""Reports where the time of a parallel run goes: `-p tests.progress`.

It prints the duration of each folder at the end. Without `-q`, it also replaces pytest's
dots with a line for each finished file and each failure.
"""

import collections
from collections.abc import Generator, Sequence
from typing import Any

import pytest

_Status = tuple[str, str | tuple[str, Any], str]


class Progress:
    """Counts what is left of each file, and how long its tests took."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._left: collections.Counter[str] = collections.Counter()
        self._seconds: dict[str, float] = collections.defaultdict(float)

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(
        self, node: object, ids: Sequence[str]
    ) -> None:
        """Every worker collects all."""
        self._left = collections.Counter(_file_of(one) for one in ids)

    @pytest.hookimpl(wrapper=True)
    def pytest_report_teststatus(self) -> Generator[None, _Status, _Status]:
        """Leaves the dots out."""
        category, _letter, word = yield
        return category, "", word

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Tells a failure, and the end of a file."""
        file = _file_of(report.nodeid)
        self._seconds[file] += report.duration
        if report.failed:
            self._tell(
                f"FAILED {report.nodeid} ({report.when}); the summary has the details",
                red=True,
            )
        if report.when == "teardown":
            self._left[file] -= 1
            if not self._left[file]:
                del self._left[file]
                self._tell(
                    f"{file} ended after {self._seconds[file]:.0f} s; {len(self._left)} files to go"
                )

    def _tell(self, line: str, **markup: bool) -> None:
        self._config.get_terminal_writer().line(line, **markup)


class FolderDurations:
    """Adds up the durations of the tests in each folder, including their fixtures."""

    def __init__(self) -> None:
        self._seconds: dict[str, float] = collections.defaultdict(float)
        self._cases: collections.Counter[str] = collections.Counter()

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Counts one phase of a test."""
        folder = _folder_of(report.nodeid)
        self._seconds[folder] += report.duration
        self._cases[folder] += report.when == "setup"

    def pytest_terminal_summary(
        self, terminalreporter: pytest.TerminalReporter
    ) -> None:
        """Prints the folders, the slowest first."""
        terminalreporter.section("duration of each folder, summed over all workers")
        terminalreporter.line("seconds  cases  folder")
        for folder in sorted(self._seconds, key=self._seconds.get, reverse=True):
            terminalreporter.line(
                f"{self._seconds[folder]:7.0f}{self._cases[folder]:7}  {folder}"
            )


def _file_of(test: str) -> str:
    return test.partition("::")[0]


def _folder_of(test: str) -> str:
    """Return the first two levels of a test's folder, such as `tests/unit`."""
    return "/".join(_file_of(test).split("/")[:-1][:2])


def pytest_configure(config: pytest.Config) -> None:
    """Begins where the tests are handed out; the workers have no terminal."""
    if hasattr(config, "workerinput"):
        return
    config.pluginmanager.register(FolderDurations())
    if config.get_verbosity() >= 0:
        config.pluginmanager.register(Progress(config))
