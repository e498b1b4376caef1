"""The checks of `make doctor` on the disk with the volumes and its backups. Pure."""

import datetime

from azure_swarm.engine_api import disk
from tools.operate.health.observations import DISK_LIMIT, Observation
from tools.operate.messages import Finding

__all__ = ["check_backup", "check_volume_disk", "check_waiting"]

# One nightly backup may fail.
_OLDEST_BACKUP = datetime.timedelta(days=2)


def check_waiting(observation: Observation) -> list[Finding]:
    """Find services that an interrupted run has stopped for the disk."""
    why = (
        "An up or a restore has stopped it. "
        "If that has ended, an up finishes what it began."
    )
    return [
        Finding(
            f"Service {name} waits for the disk with the volumes.",
            why,
            observation.commands.make("up"),
        )
        for name in observation.paused
    ]


def check_volume_disk(observation: Observation) -> list[Finding]:
    """Find that the disk is nearly full."""
    reports = observation.reports.values()
    shares = [report.disks.get(disk.FOLDER, 0) for report in reports]
    used = max(shares, default=0)
    if used <= DISK_LIMIT or observation.desired.disk is None:
        return []

    what = f"The disk with the volumes is {used:.0%} full."
    why = (
        "Once it is full, no service can write to any volume. "
        "It can grow, but never shrink."
    )
    commands = observation.commands
    doubled = 2 * observation.desired.disk["sizeGib"]
    grow = commands.configure("storageDiskGib", str(doubled))
    return [Finding(what, why, f"{grow} && {commands.make('up')}")]


def check_backup(observation: Observation) -> list[Finding]:
    """Find that a protected environment has gone for days without a backup."""
    last = observation.last_backup
    if last is None or last.age <= _OLDEST_BACKUP:
        return []

    what = "The volumes have no backup."
    if last.name:
        what = f"The newest backup is {last}."
    why = "Take one every night: docs/operations.md has a job for CI."
    return [Finding(what, why, observation.commands.make("backup"))]
