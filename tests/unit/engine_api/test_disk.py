"""How a spec says that its service follows the disk with the volumes."""

import copy

import pytest

from azure_swarm.engine_api import disk

_OPTIONS = {"type": "none", "o": "bind", "device": f"{disk.FOLDER}/shop_data"}


def make_spec(**more):
    mounts = [
        {"Type": "volume", "Source": "shop_data", "Target": "/data"},
        {"Type": "bind", "Source": "/etc/x"},
    ]
    placement = {"Constraints": ["node.role == worker"]}
    template = {
        "ContainerSpec": {"Mounts": mounts},
        "Placement": placement,
        **more.pop("TaskTemplate", {}),
    }
    return {
        "Mode": {"Replicated": {"Replicas": 2}},
        "Labels": {},
        "TaskTemplate": template,
        **more,
    }


def test_a_service_follows_the_disk_waits_for_it_and_follows_again():
    spec = make_spec()
    disk.follow(spec)
    followed = copy.deepcopy(spec)
    assert disk.follows(spec)
    assert disk.list_volumes(spec) == ["shop_data"]
    assert (
        spec["TaskTemplate"]["ContainerSpec"]["Mounts"][0]["VolumeOptions"][
            "DriverConfig"
        ]["Options"]
        == _OPTIONS
    )
    assert spec["TaskTemplate"]["Placement"]["Constraints"][0] == "node.role == worker"

    disk.pause(spec)
    assert disk.is_paused(spec)
    assert spec["Mode"] == {"Replicated": {"Replicas": 0}}
    disk.pause(spec)
    disk.resume(spec)

    assert not disk.is_paused(spec)
    assert spec == followed


@pytest.mark.parametrize(
    "mount",
    [
        {"Type": "volume", "Source": "", "Target": "/data"},
        {"Type": "volume", "Source": "data-{{.Task.Slot}}"},
        {
            "Type": "volume",
            "Source": "nfs",
            "VolumeOptions": {"DriverConfig": {"Options": {"type": "nfs"}}},
        },
        {
            "Type": "volume",
            "Source": "plugin",
            "VolumeOptions": {"DriverConfig": {"Name": "azurefile"}},
        },
        {"Type": "bind", "Source": "/srv/pg"},
        {"Type": "tmpfs", "Target": "/tmp"},
    ],
    ids=["anonymous", "template", "remote", "plugin", "folder", "memory"],
)
def test_other_mounts_stay_as_they_are(mount):
    assert (
        disk.list_volumes(
            make_spec(TaskTemplate={"ContainerSpec": {"Mounts": [mount]}})
        )
        == []
    )
