"""The workflow of `init --ci github`, and its steps that need no stack."""

import json
import os
import re
import shutil
import subprocess
import sys

import pytest
import yaml

from azure_swarm import operate
from azure_swarm.scaffold import project, workflow
from tests import checkout, manual
from tests.installed.workflow import FILE, SHA, Runner
from tests.unit.scaffold.test_project import PIN, git, read, write

pytestmark = pytest.mark.slow

COMPOSE = "{services: {web: {image: a, secrets: [key]}}, secrets: {key: {file: key}}}"


@pytest.fixture
def runner(tmp_path):
    """A runner that installs nothing. Other commands than `ci` print the file `output`."""
    repository = tmp_path / "notes"
    (repository / "deploy/.venv/bin").mkdir(parents=True)
    git(repository, "init", "--quiet")
    write(repository, {FILE: workflow.plan("github", repository / "deploy")[1]})
    write(repository, {"deploy/Pulumi.yaml": "name: notes"})
    variables = {**os.environ, "PYTHONPATH": str(checkout.ROOT)}
    runner = Runner(repository, tmp_path / "runner", variables)
    runner.add_tool("python3", "#!/bin/sh\nln -sf /bin/true .venv/bin/pip\n")
    replace_commands(runner, 'cat "$RUNNER_TEMP/output"')
    return runner


def replace_commands(runner, replacement):
    """Let only the steps that talk to GitHub run the real azure-swarm."""
    real = f'exec {sys.executable} -m azure_swarm "$@"'
    cases = f'"ci allow-previews") ;; ci*) {real} ;; *) {replacement} ;;'
    runner.add_tool("azure-swarm", f'#!/bin/sh\ncase "$*" in {cases} esac\n')


def read_comments(runner):
    return runner.world.read()["comments"]


def test_a_project_in_a_subfolder_gets_the_workflow_once(tmp_path, monkeypatch):
    # Running the program of each stack takes seconds.
    monkeypatch.setattr(project._Writer, "_preview_draft", lambda *_: {})
    monkeypatch.setattr(project._Writer, "_review_stack", lambda *_: None)
    folder = tmp_path / "apps/my: notes"
    write(folder, {"compose.yaml": COMPOSE, "key": "secret"})
    git(tmp_path, "init", "--quiet")
    git(tmp_path, "symbolic-ref", "refs/remotes/origin/HEAD", "refs/remotes/origin/on")
    project.create(folder, location="westeurope", pin=PIN)

    first = project.create(folder, ci="github")
    written = yaml.safe_load((tmp_path / FILE).read_text())
    (tmp_path / FILE).write_text("mine")
    second = project.create(folder, ci="github")

    assert first.created == [f"../../{FILE}"]
    assert written["defaults"]["run"]["working-directory"] == "apps/my: notes/deploy"
    assert written[True]["push"] == {"branches": ["on"]}
    assert any(text.startswith("Only the sandbox reads key,") for text in first.missing)
    assert (second.created, (tmp_path / FILE).read_text()) == ([], "mine")


@pytest.mark.parametrize(
    ("system", "expected"),
    [("gitlab", "must be github; got 'gitlab'"), ("github", "run 'git init' first")],
)
def test_a_refusal_writes_nothing(system, expected, tmp_path):
    write(tmp_path, {"compose.yaml": COMPOSE})

    with pytest.raises(operate.ToolError, match=expected):
        project.create(tmp_path, location="westeurope", pin=PIN, ci=system)

    assert list(read(tmp_path)) == ["compose.yaml"]


def test_actions_are_pinned_and_no_text_of_the_event_reaches_a_shell(runner):
    jobs = yaml.safe_load((runner.repository / FILE).read_text())["jobs"]
    steps = [step for job in jobs.values() for step in job["steps"]]

    actions = {step["uses"] for step in steps if "uses" in step}
    assert all(re.fullmatch(r"[\w/-]+@[0-9a-f]{40}", action) for action in actions)
    assert not [step for step in steps if "${{" in step.get("run", "")]


def test_every_job_has_the_timeout_that_the_changelog_lists(runner):
    jobs = yaml.safe_load((runner.repository / FILE).read_text())["jobs"]
    guide = manual.read_code("CHANGELOG.md#add-timeouts-to-the-workflow", "yaml")

    assert yaml.safe_load(guide)["jobs"] == {
        name: {"timeout-minutes": job["timeout-minutes"]} for name, job in jobs.items()
    }


def test_the_job_that_builds_has_the_cache_as_the_manual_describes_it(runner):
    jobs = yaml.safe_load((runner.repository / FILE).read_text())["jobs"]
    guide = yaml.safe_load(manual.read_code("CHANGELOG.md#cache-builds", "yaml"))
    steps = jobs["test"]["steps"]
    up = [step.get("id") for step in steps].index("up")

    assert jobs["test"]["env"] == {"AZURE_SWARM_BUILD_CACHE": "gha"}
    assert guide["test"] == {"env": jobs["test"]["env"], "steps": steps[up - 2 : up]}


@pytest.mark.skipif(not shutil.which("node"), reason="GitHub runs it with Node.js.")
def test_the_cache_token_is_masked_before_it_is_exported_for_version_2(runner):
    job = yaml.safe_load((runner.repository / FILE).read_text())["jobs"]["test"]
    (script,) = filter(
        None, [one.get("with", {}).get("script") for one in job["steps"]]
    )
    core = """const core = {
        setSecret: (value) => console.log(`mask ${value}`),
        exportVariable: (name, value) => console.log(`${name}=${value}`),
    };"""
    # GitHub's runner gives these to actions, but not to the steps with `run`.
    variables = {
        "ACTIONS_RUNTIME_TOKEN": "sesame",
        "ACTIONS_RESULTS_URL": "https://example.org/",
        "ACTIONS_CACHE_SERVICE_V2": "True",
    }

    output = subprocess.check_output(
        [shutil.which("node"), "--eval", core + script], env=variables, text=True
    )

    exports = [f"{name}={value}" for name, value in variables.items()]
    assert output.splitlines() == ["mask sesame", *exports]


def test_the_second_preview_updates_the_comment_and_leaves_others_alone(runner):
    quoted = {"id": 0, "user": {"login": "ada"}, "body": "<!-- azure-swarm preview -->"}
    with runner.world.edit() as data:
        data["comments"].append(quoted)
    for text in ("first", "second"):
        (runner.folder / "output").write_text(text)
        assert runner.run("preview"), runner.log

    theirs, ours = read_comments(runner)
    assert theirs == quoted
    assert ours["body"].endswith("\n\n    second\n")


def test_a_long_preview_keeps_its_end_and_stays_text(runner):
    lines = "```\n# größer\r@everybody\n" * 9000
    (runner.folder / "output").write_text(f"{lines}3 changes\n")

    assert runner.run("preview"), runner.log

    *_, shown = read_comments(runner)[0]["body"].split("\n\n")
    assert shown.endswith("3 changes\n")
    assert all(line.startswith("    ") for line in shown.splitlines())


def test_a_failed_preview_fails_the_job_and_says_so(runner):
    assert not runner.run("preview")

    assert "Preview of test: failure." in read_comments(runner)[0]["body"]


def test_only_a_run_that_a_person_starts_reaches_prod(runner):
    jobs = yaml.safe_load((runner.repository / FILE).read_text())["jobs"]

    assert jobs["approve"]["if"] == "github.event_name == 'workflow_dispatch'"
    assert "needs" not in jobs["approve"]
    assert jobs["prod"]["needs"] == "approve"
    assert "if" not in jobs["prod"]


def test_the_command_in_the_summary_promotes_the_release_that_it_shows(runner):
    plan = {"changes": [], "release": 12, "warnings": ["The quota is too low."]}
    plan["summary"] = ["Restart   service notes_web: image"]
    (runner.folder / "output").write_text(json.dumps(plan))
    assert runner.run("test"), runner.log
    summary = (runner.folder / "summary").read_text()
    replace_commands(runner, 'echo "$@"')

    runner.approve()

    assert runner.run("prod"), runner.log
    assert runner.log.startswith("promote --from test --release 12 -s prod ")
    assert summary.index("The quota is too low.") < summary.index("changes")
    assert summary.index("notes_web: image") < summary.index("changes")


def test_an_approval_without_a_release_deploys_nothing(runner):
    runner.inputs = {"commit": SHA, "release": ""}
    (runner.folder / "output").write_text("deployed")

    assert not runner.run("prod")

    assert "deployed" not in runner.log


@pytest.mark.parametrize(
    ("approved", "newest"),
    [
        pytest.param(SHA, "2" * 40, id="a merge after the start"),
        pytest.param("2" * 40, SHA, id="a merge before the start"),
        pytest.param("2" * 40, "2" * 40, id="a run on another branch"),
    ],
)
def test_the_approval_of_another_commit_deploys_nothing(runner, approved, newest):
    runner.inputs = {"commit": approved, "release": "12"}
    with runner.world.edit() as data:
        data["newest"] = newest
    (runner.folder / "output").write_text("deployed")

    assert not runner.run("prod")

    assert runner.log == (
        "azure-swarm: Only the newest commit of main can go to prod. "
        f"Use the command in the GitHub Actions summary of commit {newest}.\n"
    )


def test_no_other_event_can_promote(runner):
    runner.inputs = {"commit": SHA, "release": "12"}
    runner.variables["GITHUB_EVENT_NAME"] = "push"

    assert not runner.run("prod")

    assert "Only a run that a person starts can change prod" in runner.log


def test_a_failed_plan_offers_no_approval(runner):
    (runner.folder / "output").write_text('{"error": "No."}')

    assert not runner.run("test")

    assert "must be the plan of 'promote --json'" in runner.log
    assert (runner.folder / "summary").read_text() == ""


def test_the_nightly_check_runs_every_check_before_it_fails(runner):
    runner.add_tool(
        "azure-swarm", '#!/bin/sh\necho "$1 $3"; [ "$1 $3" != "doctor test" ]\n'
    )

    assert not runner.run("nightly")

    assert runner.log == "doctor test\ndrift test\ndoctor prod\ndrift prod\n"


def test_jobs_that_log_in_need_no_feature_of_a_paid_plan(runner):
    text = (runner.repository / FILE).read_text()
    jobs = yaml.safe_load(text)["jobs"]

    assert [name for name in jobs if "environment" in jobs[name]] == ["approve"]
    assert "permissions" not in jobs["approve"]
    # Pull requests can read a repository's secrets, so none may lead to prod.
    assert re.findall(r"{{ secrets\.(\w+)", text) == ["SUBMODULES_TOKEN"]
