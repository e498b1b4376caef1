"""What `make doctor` says of the disk with the volumes, and of its backups."""

import dataclasses
import datetime

import pytest

from azure_swarm.engine_api import disk
from tests.unit.operate import samples
from tools.operate.health import doctor
from tools.operate.health.observations import HostReport, LastBackup
from tools.operate.hosts import host_script

_DAY = datetime.timedelta(days=1)


def examine(**changes):
    return [
        (finding.what, finding.command)
        for finding in doctor.examine(samples.make_observation(**changes))
    ]


def test_a_full_disk_is_to_grow():
    hosts = [
        samples.make_host("manager-0", report=HostReport(disks={disk.FOLDER: 0.9})),
        samples.make_host("worker-0"),
    ]
    desired = dataclasses.replace(
        samples.make_observation().desired, disk={"sizeGib": 64}
    )

    assert disk.FOLDER in host_script.DISKS
    assert examine(hosts=hosts, desired=desired) == [
        (
            "The disk with the volumes is 90% full.",
            "sandbox/run pulumi config set storageDiskGib 128 -s dev && make up",
        )
    ]


def test_a_service_that_a_killed_move_has_left_is_one_finding():
    spec = samples.make_spec()
    spec["TaskTemplate"]["ContainerSpec"]["Mounts"] = [
        {"Type": "volume", "Source": "data", "Target": "/data"}
    ]
    disk.pause(spec)
    task = samples.make_task(
        "pending", NodeID="", Status={"State": "pending", "Err": "no suitable node"}
    )

    assert examine(
        swarm=samples.make_swarm(services=[samples.make_service(spec)], tasks=[task])
    ) == [("Service shop_web waits for the disk with the volumes.", "make up")]


@pytest.mark.parametrize(
    ("last", "findings"),
    [
        (LastBackup("prod-1", 2 * _DAY), []),
        (
            LastBackup("prod-1", 3 * _DAY),
            [("The newest backup is prod-1, 3 days old.", "make backup")],
        ),
        (LastBackup("", _DAY), []),
        (LastBackup("", 3 * _DAY), [("The volumes have no backup.", "make backup")]),
        (LastBackup(error="no login"), []),
    ],
    ids=["recent", "old", "new disk", "none", "unknown"],
)
def test_data_of_days_must_have_a_backup(last, findings):
    assert examine(last_backup=last) == findings


SMALL = {"type": "tmpfs", "o": "size=10m"}
OURS = {"Labels": {"com.docker.stack.namespace": "shop"}}


@pytest.mark.parametrize(
    ("options", "found", "differs"),
    [
        ({"DriverConfig": {"Options": SMALL}}, SMALL, False),
        ({"DriverConfig": {"Options": SMALL}}, {**SMALL, "o": "size=20m"}, True),
        ({"DriverConfig": {"Options": SMALL}}, None, True),
        (OURS, SMALL, True),
        (OURS, None, False),
        (OURS, {"device": f"{disk.FOLDER}/data"}, False),
        (None, SMALL, False),
    ],
    ids=["same", "changed", "added", "removed", "none", "on the disk", "external"],
)
def test_a_volume_keeps_its_options(options, found, differs):
    mount = {"Type": "volume", "Source": "data", "VolumeOptions": options}
    task = samples.make_task(Spec={"ContainerSpec": {"Mounts": [mount]}})

    findings = examine(
        swarm=samples.make_swarm(tasks=[task]),
        volumes={"worker-0": [{"Name": "data", "Options": found}]},
    )

    what = "Volume data on worker-0 has other options than service shop_web asks for."
    assert findings == [(what, "make up")] * differs
