"""What the real `pulumi` says of a stack whose settings file is lost."""

import subprocess

import pytest

from azure_swarm import operate
from azure_swarm.operate import settings_files
from tests.sandbox import pulumi_project
from tests.unit.test_settings_files import write


def test_pulumis_defaults_are_no_settings(tmp_path, monkeypatch):
    """An `up` with a lost file would turn the environment into the default one."""
    for name, value in pulumi_project.make_environment(tmp_path).items():
        monkeypatch.setenv(name, value)
    (tmp_path / "state").mkdir()
    write(tmp_path, "")
    subprocess.run(["pulumi", "stack", "init", "dev"], cwd=tmp_path, check=True)
    (tmp_path / "Pulumi.dev.yaml").unlink()

    with pytest.raises(
        operate.ToolError, match="unless Pulumi Cloud has the settings; it has none"
    ):
        settings_files.read("dev", tmp_path)
