"""docs/azure-role.json is enough for an environment from its creation to its end: the
recorded Azure enforces it.
"""

import json
import shutil

import pytest
import yaml

from tests.upgrade import project


@pytest.mark.long
def test_the_documented_role_deploys_changes_and_destroys_dev(tmp_path):
    program = tmp_path / "program"
    settings = tmp_path / "program/Pulumi.dev.yaml"
    project.lay_out(program, project.ROOT, "dev")
    shutil.copy(project.ROOT / settings.name, settings)

    with project.Project(program, "dev").open() as dev:
        created = dev.up()
        assert not created.error, created.error

        changed_settings = yaml.safe_load(settings.read_text())
        changed_settings["config"] |= {
            "azure-swarm:workers": "3",
            "azure-swarm:registryRotation": "2027",
        }
        settings.write_text(yaml.safe_dump(changed_settings))
        changed = dev.up()
        assert not changed.error, changed.error

        destroyed = dev.destroy()
        assert not destroyed.error, destroyed.error

    left = json.loads((tmp_path / "sandbox/resources.json").read_text())
    assert sorted(one["token"].rpartition(":")[2] for one in left) == [
        "ResourceGroup",
        "Snapshot",
    ]
