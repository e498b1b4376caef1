"""What `down`, `doctor` and `up` report about the data disk and its backups."""

import json
import re

import pytest

from azure_swarm.operate import messages
from azure_swarm.operate.health import doctor, inspection, volume_checks
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.volumes import snapshots
from tests.team import notes
from tests.unit.operate import samples


@pytest.fixture
def ada(fast_lab):
    return notes.deploy(fast_lab, {"db": notes.DATABASE}, notes.VOLUMES)


async def refuse(*_arguments):
    raise resource_manager.RequestRefused(403, "AuthorizationFailed")


@pytest.mark.long
def test_unchecked_backups_fail_doctor(ada, monkeypatch):
    ada.set("dev", protect=True)
    ada.must("up --yes")
    monkeypatch.setattr(
        inspection,
        "observe",
        lambda stack: samples.make_observation(desired=stack.swarm),
    )
    monkeypatch.setattr(
        doctor, "CHECKS", {volume_checks.check_backup: messages.Impact.NONE}
    )
    assert ada.must("doctor --json").json["skipped"] == []
    monkeypatch.setattr(snapshots, "list_snapshots", refuse)

    result = ada.run("doctor --json")

    assert result.code == 1
    assert "AuthorizationFailed" in result.json["skipped"][0]


def convert_disk(lab, disk_id, sku):
    """Do what `az disk update` does, which the emulator does not offer."""
    records = json.loads(lab._records.read_text())
    (disk,) = [record for record in records if record["id"] == disk_id]
    disk["inputs"]["sku"] = {"name": sku}
    lab._records.write_text(json.dumps(records))


def test_a_new_disk_type_warns_until_the_data_disk_is_converted(ada, fast_lab):
    rows = list(fast_lab.machines["dev"].volumes.read_disk("notes_data"))
    ada.set("dev", hostDiskType="Premium_LRS")
    text = ada.must("up --yes").text
    volumes = fast_lab.machines["dev"].volumes
    assert "The data disk keeps its type StandardSSD_ZRS" in text
    assert f"/virtualMachines/{volumes.mounted_on} && az disk update" in text

    advice = re.search(r"az disk update --ids (\S+) --sku (Premium_ZRS)", text)
    convert_disk(fast_lab, *advice.groups())
    ada.must("refresh --yes")

    assert "keeps its type" not in ada.must("up --yes").text
    assert rows
    assert volumes.read_disk("notes_data")[: len(rows)] == rows
