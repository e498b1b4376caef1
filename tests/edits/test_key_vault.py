"""A vault moves to the API version that outlives February 2027, and nothing is replaced."""

import pytest

from azure_swarm.arm import retirements
from azure_swarm.operate.stack import state
from tests.upgrade import project, releases


def list_vault_steps(result):
    return [step for step in result.steps if ":keyvault:" in step["type"]]


@pytest.mark.long
def test_a_vault_of_a_release_stays_and_goes_on_with_the_new_version(tmp_path):
    recorded = releases.read("f74b921/private")
    program = tmp_path / "program"
    releases.unpack_files("f74b921", tmp_path / "files")
    project.lay_out(program, tmp_path / "files", "private")
    (program / "Pulumi.private.yaml").write_text(recorded.settings)

    with project.Project(program, "private").open() as stack:
        stack.restore(recorded)
        stack.consent()
        update = stack.up()
        resources = state.list_resources(stack.export())
        refreshed = stack.refresh("--target", "**:keyvault:**")

    assert (update.error, refreshed.error) == ("", "")
    assert [step["op"] for step in list_vault_steps(update)] == ["same"] * 3
    assert {step["type"].partition(":")[0] for step in list_vault_steps(refreshed)} == {
        "azure-native_keyvault_v20260201"
    }
    for resource in resources:
        for end in retirements.list_ends(resource.token, resource.inputs):
            assert "API" not in end.subject
