"""An environment that was destroyed can be created again, although Azure keeps some of
its names.
"""

import pytest

from tests.sandbox import pulumi_project


@pytest.mark.long
@pytest.mark.parametrize("location", ["westeurope", "northeurope"])
def test_a_destroyed_environment_can_be_created_again(location, tmp_path):
    project = pulumi_project.deploy_on_paper(tmp_path)
    destroyed = project.run("destroy", "--yes", "--skip-preview")
    assert destroyed.returncode == 0, destroyed.stdout

    project.run("config", "set", "location", location)
    project.up()

    assert project.outputs()["logs-workspace"]["inputs"]["location"] == location
