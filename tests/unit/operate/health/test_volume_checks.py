"""What `doctor` says of the disk with the volumes, and of its backups."""

import dataclasses
import datetime

import pytest

from azure_swarm.engine_api import disk
from azure_swarm.operate.health import doctor, status, volume_checks
from azure_swarm.operate.health.observations import HostReport, LastBackup
from azure_swarm.operate.hosts import host_script
from tests.unit.operate import samples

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
            "The data disk is 90% full.",
            "./azure-swarm pulumi config set storageDiskGib 128 -s dev && ./azure-swarm up --keep-images",
        )
    ]


def test_the_advice_stays_within_what_azure_can_grow():
    hosts = [
        samples.make_host("manager-0", report=HostReport(disks={disk.FOLDER: 0.9}))
    ]
    desired = dataclasses.replace(
        samples.make_observation().desired, disk={"sizeGib": 3_000}
    )

    (finding,) = volume_checks.check_volume_disk(
        samples.make_observation(hosts=hosts, desired=desired)
    )

    assert "storageDiskGib 4095 " in finding.command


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
    ) == [
        (
            "Service shop_web is waiting for the data disk.",
            "./azure-swarm up --keep-images",
        )
    ]


@pytest.mark.parametrize(
    ("last", "findings"),
    [
        (LastBackup("prod-1", 2 * _DAY), []),
        (
            LastBackup("prod-1", 3 * _DAY),
            [("The newest backup is prod-1, 3 days old.", "./azure-swarm backup")],
        ),
        (LastBackup("", _DAY), []),
        (
            LastBackup("", 3 * _DAY),
            [("The volumes have no backup.", "./azure-swarm backup")],
        ),
        (LastBackup(error="no login"), []),
    ],
    ids=["recent", "old", "new disk", "none", "unknown"],
)
def test_data_of_days_must_have_a_backup(last, findings):
    desired = samples.make_observation().desired
    protected = dataclasses.replace(desired, is_protected=True)

    assert examine(last_backup=last, desired=protected) == findings
    assert examine(last_backup=last) == []


def make_swarm(*names):
    """Return a swarm whose service has volumes, the first of them on the disk."""
    spec = samples.make_spec()
    mounts = [
        {"Type": "volume", "Source": name, "Target": f"/{name}"} for name in names
    ]
    spec["TaskTemplate"]["ContainerSpec"]["Mounts"] = mounts[:1]
    disk.follow(spec)
    spec["TaskTemplate"]["ContainerSpec"]["Mounts"] = mounts
    return samples.make_swarm(services=[samples.make_service(spec)])


def test_a_volume_in_no_backup_is_found_unless_it_may_be_lost():
    desired = samples.make_observation().desired
    allowed = dataclasses.replace(desired, allow_data_loss=["rows"])
    swarm = make_swarm("data", "rows")

    found = volume_checks.check_homes(samples.make_observation(swarm=swarm))
    accepted = volume_checks.check_homes(
        samples.make_observation(swarm=swarm, desired=allowed)
    )

    assert volume_checks.check_homes in doctor.CHECKS
    assert [item.what for item in found] == [
        "Backups do not include volume 'rows' of service shop_web."
    ]
    assert accepted == []


def test_the_status_has_the_home_and_the_backup_of_each_mount():
    stack = dataclasses.replace(status.make_status("dev", {}), backup="dev-1")
    seen = samples.make_observation(swarm=make_swarm("data", "rows"))

    report = status.make_report(stack, seen)

    rows = report["swarm"]["mounts"]
    assert [(row["mount"], row["home"], row["backup"]) for row in rows] == [
        ("shop_web:/data", "disk", "dev-1"),
        ("shop_web:/rows", "host", ""),
    ]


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
    spec = samples.make_spec()
    spec["TaskTemplate"]["ContainerSpec"]["Mounts"] = [mount]
    task = samples.make_task(Spec=spec["TaskTemplate"])
    observation = samples.make_observation(
        swarm=samples.make_swarm(services=[samples.make_service(spec)], tasks=[task]),
        volumes={"worker-0": [{"Name": "data", "Options": found}]},
    )

    findings = volume_checks.check_options(observation)

    what = "Volume data on worker-0 has other options than service shop_web asks for."
    assert [(one.what, one.command) for one in findings] == [
        (what, "./azure-swarm up")
    ] * differs


@pytest.mark.parametrize(
    "changes", [{"is_protected": True}, {"backups": {"schedule": "0 3 * * *"}}]
)
def test_backups_that_cannot_be_listed_are_reported_as_not_checked(changes):
    desired = dataclasses.replace(samples.make_observation().desired, **changes)
    last = LastBackup(error="AuthorizationFailed")
    observation = samples.make_observation(last_backup=last, desired=desired)

    text = doctor.make_text(observation, doctor.examine(observation))

    assert "The backups were not checked" in text
    assert "AuthorizationFailed" in text
    assert "Nothing is wrong" not in text
