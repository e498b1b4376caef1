"""`make test-release`, with real git and pytest, in a small repository."""

import os
import shutil
import subprocess
import sys

import pytest

from tests import checkout, measurement, variations
from tests.release import results

pytestmark = pytest.mark.slow

# Each case logs its name, and then runs the code that a test has planned for it.
CASES = """
import os, pathlib, signal, pytest

def act(name):
    folder = pathlib.Path(os.environ["PLANS"])
    with (folder / "ran").open("a") as log:
        print(name, file=log)
    if (folder / name).exists():
        plan = (folder / name).read_text()
        (folder / name).unlink()
        exec(plan)

@pytest.fixture(scope="module")
def environment(tmp_path_factory):
    lock = tmp_path_factory.getbasetemp() / ".lock"
    yield
    assert lock.exists(), "Another pytest process may have deleted the sandbox's state."
    act("cleanup")

def test_first(): act("first")
def test_second(): act("second")
def test_deploy(environment): act("deploy")
def test_change(environment): act("change")
"""
EVERYTHING = ["first", "second", "deploy", "change", "cleanup"]


class Repository:
    def __init__(self, folder):
        self.plans = folder
        self.root = folder / "repository"
        self.cases = self.root / "tests/test_cases.py"

    def git(self, *arguments):
        user = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
        command = ["git", *user, *arguments]
        return subprocess.check_output(command, cwd=self.root, text=True).strip()

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=Change")
        return self.git("rev-parse", "--short=8", "HEAD")

    def run(self, *arguments, **plans):
        for name, code in {"ran": "", **plans}.items():
            (self.plans / name).write_text(code)
        variables = {
            "PLANS": str(self.plans),
            "TMPDIR": str(self.plans),
            "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        }
        # A background job inherits an ignored SIGINT.
        python = ["env", "--default-signal=INT", sys.executable]
        return subprocess.run(
            [*python, "-m", "tests.release", "--jobs=1", *arguments],
            cwd=self.root,
            env={**os.environ, **variables},
            capture_output=True,
            text=True,
            start_new_session=True,
        )

    @property
    def ran(self):
        return (self.plans / "ran").read_text().split()


@pytest.fixture
def repository(tmp_path):
    repository = Repository(tmp_path)
    root = repository.root
    ignore = shutil.ignore_patterns("__pycache__")
    shutil.copytree(
        checkout.ROOT / "tests/release", root / "tests/release", ignore=ignore
    )
    for name in (".gitignore", "tests/checkout.py", "tests/measurement.py"):
        shutil.copy(checkout.ROOT / name, root / name)
    (root / ".venv").symlink_to(checkout.ROOT / ".venv")
    (root / "tests/engines.py").write_text("ALL = []")
    with (root / "tests/release/suites.py").open("a") as suites:
        suites.write("ALL = [Suite('small', ('tests',), parallel=True)]")
    repository.cases.write_text(CASES)
    repository.git("init", "--quiet")
    repository.first_commit = repository.commit()
    return repository


def test_only_a_failed_case_runs_again_and_each_result_names_its_commit(repository):
    failed = repository.run(second="assert False, 'the cause'")
    (log,) = repository.root.glob("build/release/*.log")
    assert failed.returncode == 1
    assert "failed: tests/test_cases.py::test_second" in failed.stdout
    assert "the cause" in log.read_text()
    assert repository.git("status", "--porcelain") == ""

    fix = repository.commit()
    resumed = repository.run()

    assert (resumed.returncode, repository.ran) == (0, ["second"])
    assert f"3 passed on {repository.first_commit}\n" in resumed.stdout
    assert f"1 passed on {fix}\n" in resumed.stdout
    assert "failed earlier: tests/test_cases.py::test_second" in resumed.stdout


def test_a_killed_run_resumes_at_the_interrupted_case(repository):
    repository.run(second="os.killpg(0, signal.SIGKILL)")

    listed = repository.run("--list")
    assert (listed.returncode, repository.ran) == (1, [])
    assert "3 pending" in listed.stdout

    assert repository.run().returncode == 0
    assert repository.ran == EVERYTHING[1:]


def test_ctrl_c_cleans_up_and_the_scenario_restarts_at_its_first_step(repository):
    interrupted = repository.run(change="os.killpg(0, signal.SIGINT); signal.pause()")
    assert (interrupted.returncode, repository.ran) == (130, EVERYTHING)

    assert repository.run().returncode == 0
    assert repository.ran == ["deploy", "change", "cleanup"]


@pytest.mark.parametrize(
    "crash",
    variations.first(["os._exit(0)", "import atexit; atexit.register(os._exit, 139)"]),
)
def test_a_case_whose_process_crashes_has_not_passed(repository, crash):
    run = repository.run(change=crash)

    assert run.returncode == 1
    assert "3 passed on" in run.stdout


def test_a_case_that_another_runner_has_passed_meanwhile_is_not_a_crash(repository):
    key = ("small", "tests/test_cases.py::test_second")
    other_runner = (
        "from tests import measurement; from tests.release import results;"
        f"results.record(measurement.RESULTS_ROOT, {key}, 'passed', 'fix', 0)"
    )

    repository.run(second="assert False", change=other_runner)

    failures = {
        case: result.failures
        for case, result in results.read(repository.root).items()
        if result.failures
    }
    assert failures == {key: 1}


def test_a_failed_cleanup_is_repeated_even_if_the_last_case_does_not_need_it(
    repository,
):
    repository.cases.write_text(f"{CASES}def test_last(): pass")
    repository.commit()

    assert repository.run(cleanup="1 / 0").returncode == 1
    assert repository.run(cleanup="1 / 0").returncode == 1


def test_pytest_ends_when_only_the_runner_is_killed(repository):
    repository.run(
        first="import fcntl; fcntl.flock(os.open(folder, os.O_RDONLY), fcntl.LOCK_EX)",
        second="os.kill(os.getppid(), signal.SIGKILL); signal.pause()",
    )

    # The lock is released when pytest's process ends.
    assert subprocess.call(["flock", "--wait=60", repository.plans, "true"]) == 0
    assert repository.ran == ["first", "second"]


@pytest.mark.parametrize("path", ["docs", "/tests", "tests/test_cases.py::test_first"])
def test_a_path_must_be_a_file_or_folder_of_the_suite(repository, path):
    run = repository.run("--suite=small", path)

    assert (run.returncode, repository.ran) == (2, [])
    assert f"expected a file or folder in tests; got '{path}'" in run.stderr


@pytest.mark.parametrize("line", ["=======", "small\ta\tpassed\t1234\t0\t0"])
def test_a_badly_merged_line_is_named(repository, line):
    file = repository.root / results.FILE
    file.parent.mkdir(parents=True)
    file.write_text(f"heading\nsmall\ta\tfailed\t1234\t0\t1\n\n{line}\n")

    with pytest.raises(SystemExit, match=r"results\.tsv:4: "):
        results.read(repository.root)


def test_passed_cases_run_again_only_on_request(repository):
    repository.run()

    assert (repository.run().returncode, repository.ran) == (0, [])
    assert (repository.run("--again").returncode, repository.ran) == (0, EVERYTHING)


def test_uncommitted_changes_are_not_tested(repository):
    repository.cases.write_text("not Python")

    run = repository.run()

    assert (run.returncode, repository.ran) == (0, EVERYTHING)
    assert "Uncommitted changes are not tested" in run.stdout


def test_a_file_that_cannot_be_collected_fails_the_run(repository):
    repository.cases.write_text("import missing_module")
    repository.commit()

    run = repository.run()

    assert run.returncode == 1
    assert "No module named 'missing_module'" in run.stderr


def test_a_page_lists_each_machine_once_with_the_commits_in_its_rows(
    tmp_path, monkeypatch
):
    page = tmp_path / "page.md"
    page.write_text(
        "| a | 1 | 1111 |\n| b | 2 | 2222 |\n| c | 3 | 4444 |\n"
        "- Commits 1111, 2222 ran on 2 cores.\n- Commit 4444 ran on 8 cores.\n"
    )
    monkeypatch.setattr(measurement, "describe_machine", lambda: "2 cores")
    monkeypatch.setattr(measurement, "describe_commit", lambda: "3333")

    measurement.write_row(page, "a", ["7"])

    assert page.read_text().splitlines() == [
        "| a | 7 | 3333 |",
        "| b | 2 | 2222 |",
        "| c | 3 | 4444 |",
        "- Commits 2222, 3333 ran on 2 cores.",
        "- Commit 4444 ran on 8 cores.",
    ]
