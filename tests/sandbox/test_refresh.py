"""A refresh finds what Azure added since, and the next preview shows no change."""

import pytest

from azure_swarm.cli.commands import refresh
from azure_swarm.operate.stack import pulumi_cli
from tests.doubles.fake_pulumi import open_stack
from tests.sandbox import pulumi_project


@pytest.mark.long
def test_the_first_preview_after_a_refresh_is_clean(tmp_path, monkeypatch):
    project = pulumi_project.deploy_on_paper(tmp_path)
    monkeypatch.chdir(tmp_path)
    for key, value in project.make_environment().items():
        monkeypatch.setenv(key, value)

    assert project.run("refresh", "--yes", "--skip-preview").returncode == 0
    assert project.run("preview", "--expect-no-changes").returncode != 0, (
        "Pulumi's own refresh is enough"
    )
    # The command sets it for this process, and so for later tests.
    monkeypatch.setenv("AZURE_SWARM_FORCE", "")

    assert refresh.run(open_stack(pulumi_cli.Cli("test")), force=True) == 0

    project.preview("--expect-no-changes")
    assert (
        project.run("refresh", "--preview-only", "--expect-no-changes").returncode == 0
    )
