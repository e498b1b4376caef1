"""After a restored update, Pulumi's state describes the swarm and keeps its secrets."""

import json

import pytest

from azure_swarm.engine_api import Service
from azure_swarm.operate.stack import state
from tests.edits.small_stack import SmallStack, track_files


def _write_release(file, image, environment):
    web = {
        "image": image,
        "environment": environment,
        "configs": ["page"],
        "secrets": ["key"],
        "deploy": {"update_config": {"order": "start-first"}},
    }
    file.with_name("key").write_text(f"key of {image}")
    track_files(file.parent, "key")
    document = {
        "services": {"web": web},
        "configs": {"page": {"content": f"page of {image}"}},
        "secrets": {"key": {"file": "key"}},
    }
    file.write_text(json.dumps(document))


def _list_contents(project):
    stored = project.machines.swarm.objects.stored
    return {*stored["configs"], *stored["secrets"]}


@pytest.mark.long
def test_plain_pulumi_restores_retries_and_cleans_up_after_a_revert(tmp_path):
    file = tmp_path / "compose.yaml"
    settings = {"workers": "0", "applications": [f"app={file}"]}
    with SmallStack(tmp_path).open() as stack:
        project = stack.project
        stack.configure(**settings)
        project._run(
            "config", "set", "--secret", "--path", "variables.KEY", data="MARKER"
        )
        _write_release(file, "web@sha256:" + "1" * 64, ["KEY=${KEY}"])
        assert project.up().error == ""
        tasks = project.list_tasks()
        contents = _list_contents(project)

        _write_release(file, "broken:2", [])
        errors = [project.up().error for _ in range(2)]
        export = project.export()
        encrypted = project._run("stack", "export").stdout
        _write_release(file, "web@sha256:" + "1" * 64, ["KEY=${KEY}"])
        reverted = project.up()

        (entry,) = state.list_current(state.reveal(export), "swarm:index:Service")
        assert all("Service 'app_web' was restored" in error for error in errors)
        assert entry["outputs"]["spec"] == entry["inputs"]["spec"]
        assert entry["outputs"]["image"] == "web@sha256:" + "1" * 64
        assert Service(entry["outputs"]["spec"]).environment == ["KEY=MARKER"]
        assert state.read_swarm(export).incomplete == ["app_web"]
        assert "MARKER" not in "".join([encrypted, *errors])
        assert reverted.error == ""
        assert (project.list_tasks(), _list_contents(project)) == (tasks, contents)
