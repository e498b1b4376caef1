"""An environment leaves a region that Azure has refused."""

import pytest

from azure_swarm import hints
from azure_swarm.operate.azure import shortages
from azure_swarm.operate.stack import pulumi_cli
from tests.edits.small_stack import SmallStack


@pytest.mark.long
def test_a_closed_region_is_explained_and_may_be_changed(tmp_path):
    with SmallStack(tmp_path).open() as stack:
        stack.project._azure["SANDBOX_CLOSED_REGIONS"] = "westeurope"
        refused = stack.project.up("--continue-on-error")
        errors = pulumi_cli.read_report(tmp_path / "events").errors
        stack.configure(location="swedencentral")
        moved = stack.project.up()
        records = stack.project.save().azure

    assert "RequestDisallowedByAzure" in refused.error
    assert "config set location swedencentral" in shortages.suggest_region(
        hints.Hints("small", "azure"), errors
    )
    assert moved.error == ""
    assert [
        record["token"]
        for record in records
        if record["inputs"].get("location") == "westeurope"
    ] == ["azure-native:resources:ResourceGroup"]
