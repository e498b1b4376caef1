"""What Pulumi makes of a state whose keys are rotated."""

import json

import pytest

from azure_swarm.operate.stack import key_overlap, state
from tests.edits.small_stack import SmallStack
from tests.edits.test_present_hosts import list_machines
from tests.upgrade import project, releases

pytestmark = pytest.mark.long


def begin_rotation(deployed):
    export = deployed.export()
    authority = key_overlap.find_authority(
        export, state.find_access(export).ca_public_key
    )
    begun = key_overlap.begin(export, authority)
    deployed._run("stack", "import", data=json.dumps(begun))


def end_rotation(deployed):
    export = deployed.export()
    ended = key_overlap.end(export, state.find_access(export))
    deployed._run("stack", "import", data=json.dumps(ended))


def list_keys_on_azure(deployed):
    return {
        record["id"].rpartition("/")[2].rpartition("-")[0]: key["keyData"]
        for record in deployed.save().azure
        if "osProfile" in record["inputs"]
        for key in record["inputs"]["osProfile"]["linuxConfiguration"]["ssh"][
            "publicKeys"
        ]
    }


def test_a_rotation_changes_nothing_and_new_hosts_get_the_new_key(tmp_path):
    with SmallStack(tmp_path).open() as stack:
        stack.configure(registryKind="blob")
        assert stack.project.up().error == ""

        begin_rotation(stack.project)
        assert stack.project.preview().changes == []

        stack.configure(registryKind="blob", workers="2", tags={"team": "a"})
        assert stack.project.up().error == ""
        end_rotation(stack.project)

        keys = list_keys_on_azure(stack.project)
        assert keys["worker-0"] != keys["worker-1"]
        assert stack.project.preview().changes == []

        update = stack.project.up("--replace", "**:ServerCertificate::*")
        assert update.error == ""
        assert any(urn.endswith("::registry-certificate") for urn in update.changes)


def test_a_rotation_replaces_the_jump_host_of_an_earlier_release(tmp_path):
    files = tmp_path / "files"
    program = tmp_path / "program"
    recorded = releases.read("f74b921/dev")
    releases.unpack_files("f74b921", files)
    project.lay_out(program, files, "dev")
    (program / "Pulumi.dev.yaml").write_text(recorded.settings)

    with project.Project(program, "dev").open() as deployed:
        deployed.restore(recorded)
        deployed.consent()
        # The default would replace the jump host too.
        deployed._run("config", "set", "unattendedUpgrades", "false")
        assert list_machines(deployed.preview().changes) == []

        begin_rotation(deployed)

        assert set(list_machines(deployed.preview().changes)) == {"net-jump"}
