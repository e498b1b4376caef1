"""What the commands advise after an update has copied a mount's files to a new volume."""

import re

import pytest

from azure_swarm import operate
from azure_swarm.operate.access import transfers
from azure_swarm.operate.health import doctor, inspection
from tests.doubles import memory_volumes
from tests.team.data_story import UP, Story, service
from tests.unit.operate import samples

_KEEP_MOUNT = "keep each new mount whose files were copied"
_BROKEN = service("new:/data", entrypoint=["exit 1"])


@pytest.fixture
def story(fast_lab):
    return Story(fast_lab, db=service("old:/data"))


def rename(story):
    """Rename the volume, and return the snapshot, which has only the row -1."""
    output = story.up(db=service("new:/data"))
    story.volumes.read_backup = lambda: {"notes_old": memory_volumes.Folder([-1])}
    return re.search(r"Snapshot (before-up\S+)", output)[1]


def find_restore(text):
    """Return the advised `restore` command, completed with the old volume."""
    command = re.search(r"'azure-swarm (restore .*?)'", text)[1]
    return f"{command.replace('OLD_NAME', 'notes_old')} --yes"


def test_a_renamed_volume_is_restored_from_its_old_name(story):
    snapshot = rename(story)
    rows = story.read()

    plain = story.ada.run("restore notes_new --yes").text
    named = story.ada.run(f"restore notes_new --from {snapshot} --yes").text
    restored = story.ada.must(find_restore(named), cloud=None).text

    assert "To restore that snapshot" not in plain
    assert find_restore(plain) == find_restore(named)
    assert "It has these volumes: notes_old." in named
    assert story.read()[0] == -1
    story.ada.must(find_restore(restored), cloud=None)
    assert story.read()[: len(rows)] == rows


@pytest.mark.long
def test_cp_explains_a_backup_from_before_the_rename(story, monkeypatch):
    async def fail(*_arguments):
        raise operate.ToolError("The copy did not finish.")

    snapshot = rename(story)
    monkeypatch.setattr(transfers.Transfer, "download", fail)

    text = story.ada.run(f"cp --from {snapshot} db:/data/x .").text

    assert "copy from OLD_NAME:/x instead" in text
    story.ada.must(find_restore(text), cloud=None)
    assert story.read()[0] == -1


def test_the_old_name_is_not_a_path(story):
    refusal = story.refuse("restore notes_old --from-volume ../x --yes")

    assert "a volume's full name" in refusal


def test_a_failed_release_is_reverted_except_for_its_copied_mount(story, monkeypatch):
    targets = []
    monkeypatch.setattr(transfers.Transfer, "upload", lambda _, to: targets.append(to))

    with story.keeping():
        story.edit(db=_BROKEN)
        failure = story.ada.run(UP).text
        story.ada.run("cp compose.yaml new:/file")
        rollback = story.ada.run("rollback --yes").text
        refusal = story.refuse(db=service("old:/data"))
        story.up(db=service("new:/data"))

    assert "was restored to its previous version" in failure
    assert _KEEP_MOUNT in failure
    assert "azure-swarm rollback" not in failure
    assert _KEEP_MOUNT in rollback
    assert "outdated or interrupted copy" in refusal
    assert "/var/lib/azure-swarm/volumes/notes_old" in refusal
    assert [target.root for target in targets] == [
        "/var/lib/azure-swarm/volumes/notes_new"
    ]


def test_doctor_names_a_volume_that_the_backup_does_not_have(story, monkeypatch):
    monkeypatch.setattr(doctor, "CHECKS", {})
    monkeypatch.setattr(
        inspection,
        "observe",
        lambda stack: samples.make_observation(desired=stack.swarm),
    )
    warning = "added or renamed after the newest backup: notes_new."
    story.ada.must("backup")
    rename(story)

    assert warning in story.ada.must("doctor").text
    story.ada.must("backup")
    assert "added or renamed" not in story.ada.must("doctor").text


def test_up_reminds_of_allow_data_loss_until_it_is_removed(story):
    story.ada.set("dev", allowDataLoss=["notes_other"])

    text = story.up()
    assert "allowDataLoss still lists notes_other" in text
    advice = re.search(r"'azure-swarm (pulumi config rm .*?)'", text)[1]
    story.ada.must(advice, cloud=None)

    with story.keeping():
        assert "allowDataLoss still lists" not in story.up(db=service("new:/data"))


def test_a_refusal_names_the_mount_that_hides_the_files(story):
    def refuse(*mounts):
        story.ada.compose({"db": service(*mounts)}, volumes={"old": {}})
        return story.ada.run("preview").text

    story.volumes.disk["notes_old"].create("sub").rows.append(-1)
    volume = {"type": "volume", "source": "old", "target": "/data"}

    with story.keeping():
        moved = refuse("old:/other")
        narrowed = refuse(volume | {"volume": {"subpath": "sub"}})
        hidden = refuse(volume, {"type": "tmpfs", "target": "/data/sub"})
        dropped = refuse()
        story.up(db=service("old:/data", "sub:/data/sub"))

    assert "now mounted at /other. To keep them, keep the mount at /data" in moved
    assert "The mount at /data now has the subpath 'sub'" in narrowed
    assert "The new tmpfs mount at /data/sub hides them" in hidden
    assert "keep that mount" in dropped
    assert "VOLUME" not in moved + narrowed + hidden + dropped
    assert story.read("/data/sub")[0] == -1
