"""What an update does after a resource has failed, with Pulumi's engine."""

import json

import pytest

from tests.sandbox import pulumi_project


def test_an_update_continues_after_a_failure_and_deletes_nothing_until_all_succeeds(
    tmp_path,
):
    project = pulumi_project.Project(tmp_path, "failing_program.py", {})
    project.run("config", "set", "name", "old")
    project.up()
    project.run("config", "set", "name", "new")
    project.run("config", "set", "fails", "true")

    failed = project.run("up", "--yes", "--skip-preview", "--continue-on-error")

    assert failed.returncode != 0
    assert "Nothing is deleted until every resource succeeds" in failed.stdout
    assert "unhandled" not in failed.stdout
    assert {"old", "new"} <= set(project.outputs())
    assert "dependent" not in project.outputs()
    assert json.loads(project.run("stack", "output", "--json").stdout) == {
        "name": "old"
    }

    project.run("config", "rm", "fails")
    project.up("--continue-on-error")

    assert "old" not in project.outputs()


@pytest.mark.parametrize(
    "command",
    [
        pytest.param(("preview",), marks=pytest.mark.long),
        ("up", "--yes", "--skip-preview"),
    ],
)
def test_a_refusal_comes_before_anything_changes(tmp_path, command):
    """Also that of a component which the program declares after others."""
    project = pulumi_project.Project(tmp_path, "failing_program.py", {})
    project.run("config", "set", "name", "old")
    project.up()
    project.run("config", "set", "name", "new")
    project.run("config", "set", "refuses", "true")

    refused = project.run(*command)

    assert "error: The last component refuses its inputs." in refused.stdout
    assert "Traceback" not in refused.stdout
    assert "RandomToken" not in refused.stdout
    assert {"old", "new"} & set(project.outputs()) == {"old"}
    assert json.loads(project.run("stack", "output", "--json").stdout) == {
        "name": "old"
    }


def test_an_update_that_would_delete_a_protected_resource_changes_nothing(tmp_path):
    project = pulumi_project.Project(tmp_path, "failing_program.py", {})
    project.run("config", "set", "name", "old")
    project.run("config", "set", "protect", "true")
    project.up()
    project.run("config", "set", "name", "new")

    # As `up` does with protected resources: without --skip-preview.
    refused = project.run("up", "--yes", "--continue-on-error")

    assert refused.returncode != 0
    assert "cannot be deleted" in refused.stdout
    assert "new" not in project.outputs()

    project.run("config", "set", "name", "old")
    project.up("--expect-no-changes")


def test_an_interrupted_program_fails_without_a_traceback_and_deletes_nothing(tmp_path):
    """Pulumi's language host sends this signal when a provider has refused a resource."""
    project = pulumi_project.Project(tmp_path, "failing_program.py", {})
    project.run("config", "set", "name", "old")
    project.up()
    project.run("config", "set", "name", "new")
    project.run("config", "set", "interrupted", "true")

    interrupted = project.run("up", "--yes", "--skip-preview")

    assert interrupted.returncode != 0
    for noise in ("Traceback", "KeyboardInterrupt", "unhandled", "never awaited"):
        assert noise not in interrupted.stdout + interrupted.stderr
    assert "old" in project.outputs()


def test_a_new_resource_that_is_not_a_target_is_no_failure(tmp_path):
    project = pulumi_project.Project(tmp_path, "failing_program.py", {})
    project.run("config", "set", "name", "old")
    project.up()
    project.run("config", "set", "name", "new")

    project.up("--continue-on-error", "--target", "**::old")

    assert {"old", "new"} & set(project.outputs()) == set()
