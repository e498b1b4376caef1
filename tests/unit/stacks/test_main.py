"""Runs the program as Pulumi does."""

import runpy

import pytest

from azure_swarm import testing
from azure_swarm.stacks import settings
from tests.unit.stacks import environments


def _run(**changes):
    config = environments.make_config("dev", **changes)
    return testing.deploy(
        lambda: runpy.run_path("__main__.py", run_name="__main__"), settings=config
    )


def test_the_program_deploys_the_platform():
    deployed = _run(applications=[])

    assert deployed.names("azure-swarm:components:SwarmCluster") == ["swarm"]


def test_a_wrong_setting_ends_the_program():
    with pytest.raises(
        settings.SettingError,
        match=r"azure-swarm:managers must be 1, 3, 5 or 7; got 2\.$",
    ):
        _run(managers=2)
