"""The program and the commands agree about the region of a new stack with settings."""

import pytest
import yaml

from azure_swarm import testing
from azure_swarm.operate import settings_files
from azure_swarm.stacks import settings
from tests import checkout


@pytest.mark.parametrize(
    ("given", "region"),
    [
        ({}, "westeurope"),
        ({"azure-native:location": "East US 2"}, "eastus2"),
        ({"azure-native:location": "eastus2", "location": "westeurope"}, "westeurope"),
    ],
)
def test_the_region_of_azure_native_replaces_a_missing_one(tmp_path, given, region):
    config = {"applications": [], **given}
    (tmp_path / "Pulumi.yaml").write_text((checkout.ROOT / "Pulumi.yaml").read_text())
    (tmp_path / "Pulumi.dev.yaml").write_text(yaml.safe_dump({"config": config}))
    (tmp_path / "__main__.py").write_text(
        "import pulumi\n"
        f"from {settings.__name__} import load\n"
        "pulumi.export('region', load().network.location)\n"
    )

    assert testing.deploy_stack(tmp_path, "dev").outputs["region"] == region
    assert settings_files.read_all("dev", tmp_path)["location"] == region
