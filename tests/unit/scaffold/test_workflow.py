"""The workflow of `init --ci github`, and its steps that need no stack."""

import json
import os
import re
import subprocess

import pytest
import yaml

from azure_swarm import operate
from azure_swarm.operate.deployment import repairs
from azure_swarm.scaffold import project, workflow
from tests.installed.workflow import FILE, SHA, Runner
from tests.unit.scaffold.test_project import PIN, git, read, write

COMPOSE = "{services: {web: {image: a, secrets: [key]}}, secrets: {key: {file: key}}}"


@pytest.fixture
def runner(tmp_path):
    """A runner that installs nothing. Its azure-swarm prints the file `output`."""
    repository = tmp_path / "notes"
    (repository / "deploy/.venv/bin").mkdir(parents=True)
    git(repository, "init", "--quiet")
    write(repository, {FILE: workflow.plan("github", repository / "deploy")[1]})
    runner = Runner(repository, tmp_path / "runner", os.environ)
    runner.add_tool("python3", "#!/bin/sh\nln -sf /bin/true .venv/bin/pip\n")
    runner.add_tool("azure-swarm", '#!/bin/sh\ncat "$RUNNER_TEMP/output"\n')
    return runner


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
    assert all(re.fullmatch(r"[\w/]+@[0-9a-f]{40}", action) for action in actions)
    assert not [step for step in steps if "${{" in step.get("run", "")]


def test_the_second_preview_updates_the_comment_and_leaves_others_alone(runner):
    quoted = {"id": 0, "user": {"login": "ada"}, "body": "<!-- azure-swarm preview -->"}
    runner.github["comments"].append(quoted)
    for text in ("first", "second"):
        (runner.folder / "output").write_text(text)
        assert runner.run("preview"), runner.log

    theirs, ours = runner.github["comments"]
    assert theirs == quoted
    assert ours["body"].endswith("\n\n    second")


def test_a_long_preview_keeps_its_end_and_stays_text(runner):
    lines = "```\n# größer\r@everybody\n" * 9000
    (runner.folder / "output").write_text(f"{lines}3 changes\n")

    assert runner.run("preview"), runner.log

    *_, shown = runner.github["comments"][0]["body"].split("\n\n")
    assert shown.endswith("3 changes\n")
    assert all(line.startswith("    ") for line in shown.splitlines())


def test_a_failed_preview_fails_the_job_and_says_so(runner):
    assert not runner.run("preview")

    assert "Preview of test: failure." in runner.github["comments"][0]["body"]


def test_only_a_run_that_a_person_starts_reaches_prod(runner):
    jobs = yaml.safe_load((runner.repository / FILE).read_text())["jobs"]

    assert jobs["approve"]["if"] == "github.event_name == 'workflow_dispatch'"
    assert "needs" not in jobs["approve"]
    assert jobs["prod"]["needs"] == "approve"
    assert "if" not in jobs["prod"]


def test_the_command_in_the_summary_promotes_the_release_that_it_shows(runner):
    plan = {"changes": [], "release": 12, "warnings": ["The quota is too low."]}
    (runner.folder / "output").write_text(json.dumps(plan))
    assert runner.run("test"), runner.log
    summary = (runner.folder / "summary").read_text()
    runner.add_tool("azure-swarm", '#!/bin/sh\necho "$@"\n')

    runner.approve()

    assert runner.run("prod"), runner.log
    assert runner.log.startswith("promote --from test --release 12 -s prod ")
    assert summary.index("The quota is too low.") < summary.index("changes")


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
    runner.inputs = {"commit": approved}
    runner.github["newest"] = newest
    (runner.folder / "output").write_text("deployed")

    assert not runner.run("prod")

    assert runner.log == (
        "::error::Only the newest commit of main can go to prod: "
        f"use the command in the summary of {newest}.\n"
    )


def test_the_nightly_check_leaves_builds_out_as_refresh_does(runner):
    runner.add_tool("azure-swarm", '#!/bin/sh\necho "$@"\n')

    assert runner.run("nightly")

    checks = [line for line in runner.log.splitlines() if "--exclude" in line]
    assert [repairs.EXCLUDE_BUILDS in line.split() for line in checks] == [True, True]


def test_the_printed_commands_give_no_program_the_passphrase_as_an_argument(runner):
    for tool in ("az", "gh", "azure-swarm"):
        runner.add_tool(tool, '#!/bin/sh\necho "$@" >&2; echo answer\n')
    script = "\n".join(workflow.list_commands("notes", "westeurope"))

    done = subprocess.run(
        ["bash", "-euc", script],
        env={"PATH": f"{runner.tools}:{os.defpath}"},
        input="open sesame\n",
        capture_output=True,
        text=True,
        check=True,
    )

    jobs = yaml.safe_load((runner.repository / FILE).read_text())["jobs"].values()
    logging_in = {job["environment"] for job in jobs if "permissions" in job}
    assert (
        set(re.findall(r"--subject answer:environment:(\w+)", done.stderr))
        == logging_in
    )
    assert "sesame" not in done.stderr
