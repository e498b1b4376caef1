"""A pytest plugin that records each result at once, and deselects cases that have passed.

Cases that share a module-scoped fixture may be steps of one scenario. The earlier steps
therefore run again before a step that has not passed, unless they are marked `independent`.
"""

import pytest

from tests import measurement
from tests.release import results


class Recorder:
    """Selects and records the cases of one suite."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._suite = config.getoption("--release-suite")
        self._commit = measurement.describe_commit()
        self._reports: list[pytest.TestReport] = []
        self._passed: list[str] = []

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        """Keep the cases that have not passed, and the steps that lead to them."""
        stored = results.read(measurement.RESULTS_ROOT)
        needed_fixtures = set()
        for item in reversed(items.copy()):
            result = stored.get((self._suite, item.nodeid), results.Result())
            fixtures = _list_module_fixtures(item)
            if result.outcome != "passed" or fixtures & needed_fixtures:
                needed_fixtures |= fixtures
            else:
                items.remove(item)
                self._config.hook.pytest_deselected(items=[item])

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Record a failure immediately, and any other outcome after the teardown."""
        if report.when == "setup":
            self._reports.clear()
        outcomes = {earlier.outcome for earlier in self._reports}
        self._reports.append(report)
        if report.failed:
            # An interrupted run never reaches pytest's own summary.
            self._config.get_terminal_writer().line(f"\n{report.longreprtext}")
        if report.failed and report.when == "teardown":
            self._reset_file(report.fspath)
        if "failed" in outcomes:
            return
        if report.failed:
            self._record(report.nodeid, "failed")
        elif report.when == "teardown":
            self._record(
                report.nodeid, "skipped" if "skipped" in outcomes else "passed"
            )

    def _record(self, case: str, outcome: str) -> None:
        key = (self._suite, case)
        seconds = round(sum(report.duration for report in self._reports))
        results.record(measurement.RESULTS_ROOT, key, outcome, self._commit, seconds)
        if outcome == "passed":
            self._passed.append(case)

    def _reset_file(self, file: str) -> None:
        """Repeat a file after a failed teardown, which may belong to an earlier case."""
        cases = [case for case in self._passed if case.startswith(f"{file}::")]
        results.reset(measurement.RESULTS_ROOT, self._suite, cases)


def _list_module_fixtures(item: pytest.Item) -> set[tuple[str, str]]:
    if item.get_closest_marker("independent"):
        return set()
    return {
        (str(item.path), name)
        for name, definitions in item._fixtureinfo.name2fixturedefs.items()
        if definitions[-1].scope in ("module", "class")
    }


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option that names the suite."""
    parser.addoption("--release-suite", help="record the results under this name")


def pytest_configure(config: pytest.Config) -> None:
    """Start recording."""
    config.pluginmanager.register(Recorder(config))


@pytest.hookimpl(tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    """After Ctrl-C, tear down the fixtures while their temporary folders still exist.

    pytest would first unlock these folders, and delete them if there are three newer runs.
    """
    session._setupstate.teardown_exact(None)
