"""`make backup`, `make backups` and `make restore`, and the newest backup for `make status` and `make doctor`."""

import dataclasses
import datetime
import json
import re
import sys
from collections.abc import Sequence
from typing import Any

import tools
from azure_swarm.engine_api import disk
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import disk_services, snapshots
from azure_swarm.providers.swarm.volumes.host_disk import COPY_LUN, HostDisk
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk
from tools import settings_files
from tools.operate import messages
from tools.operate.access import connections
from tools.operate.azure import azure_requests
from tools.operate.health.observations import LastBackup
from tools.operate.stack import pulumi_cli, state

__all__ = ["back_up", "find_last", "print_backups", "restore"]


def back_up(pulumi: pulumi_cli.Pulumi, cloud: str, keep: str, as_json: bool) -> int:
    """Take a snapshot of all volumes, at one moment. With KEEP=14, delete all but the newest 14."""
    if keep and not re.fullmatch("[1-9][0-9]{0,2}", keep):
        raise tools.ToolError(f"KEEP must be a number from 1 to 999; got '{keep}'.")
    disk_id = _require_disk(pulumi)["diskId"]

    async def run() -> snapshots.Snapshot:
        async with azure_requests.open_manager(cloud) as azure:
            return await snapshots.back_up(
                azure, disk_id, pulumi.stack, int(keep) if keep else None
            )

    _print([tools.run(run())], as_json)
    return 0


def print_backups(pulumi: pulumi_cli.Pulumi, cloud: str, as_json: bool) -> int:
    """List the snapshots of the volumes, the newest first.

    This works after the loss of the stack, too.
    """
    place = state.find_disk(pulumi.read("stack", "export"))
    group_id = (
        snapshots.get_group(place["diskId"])
        if place
        else _derive_group(pulumi.stack, cloud)
    )

    async def run() -> list[snapshots.Snapshot]:
        async with azure_requests.open_manager(cloud) as azure:
            return await _list_all(azure, group_id)

    found = tools.run(run())
    _print(found, as_json)
    if found and place is None and not as_json:
        print(
            "\nA new environment begins with the newest one if it has this setting:\n"
            f"storageSource: {found[0].id}"
        )
    return 0


def find_last(desired: state.DesiredSwarm, cloud: str) -> LastBackup | None:
    """Return the newest backup that would outlive the environment; None unless that is protected and has a disk."""
    if desired.disk is None or not desired.is_protected:
        return None
    disk_id = desired.disk["diskId"]

    async def run() -> LastBackup:
        async with azure_requests.open_manager(cloud) as azure:
            found = await snapshots.list_snapshots(
                azure, snapshots.make_backup_group(snapshots.get_group(disk_id))
            )
            if found:
                return LastBackup(found[0].name, _measure_age(found[0].created))
            created = (await ManagedDisk(azure, disk_id).read())["properties"][
                "timeCreated"
            ]
            return LastBackup("", _measure_age(created))

    try:
        return tools.run(run())
    except kit.ResourceError as error:
        return LastBackup(error=str(error))


def restore(
    pulumi: pulumi_cli.Pulumi,
    cloud: str,
    volume: str,
    source: str,
    connect: connections.Connect = connections.connect,
) -> int:
    """Bring one volume back from a snapshot.

    The present one stays on the disk, under another name.
    """
    place = _require_disk(pulumi)
    users = [
        service for service, volumes in place["services"].items() if volume in volumes
    ]
    if not users:
        known = sorted(disk.collect_volumes(place["services"]))
        raise tools.ToolError(
            f"VOLUME must be one of {', '.join(known)}; got '{volume}'."
        )
    export = pulumi.read("stack", "export", "--show-secrets")

    async def run(hosts: Hosts) -> int:
        async with azure_requests.open_manager(cloud) as azure:
            backup = _choose(
                await _list_all(azure, snapshots.get_group(place["diskId"])), source
            )
            if (
                await ManagedDisk(azure, place["diskId"]).find_machine()
            ).lower() != place["machineId"].lower():
                up = messages.MakeCommands(pulumi.stack, cloud).make("up")
                raise tools.ToolError(
                    f"The disk with the volumes is not on {place['host']}: run '{up}' first."
                )
            print(
                f"{volume} gets the data of {backup.name}. "
                f"{', '.join(users)} will stop for a moment.",
                flush=True,
            )
            if cloud == "azure" and not messages.confirm("Go on?"):
                return 1
            client = SwarmClient(hosts, state.read_swarm(export).managers)
            await _fetch(azure, HostDisk(client, place["host"]), place, volume, backup)
            kept = await _swap(client, place["host"], volume, users)
            print(
                f"Restored {volume}."
                + (f" What it had is in {disk.FOLDER}/{kept}." if kept else "")
            )
            return 0

    code: int = connect(state.make_access(pulumi_cli.read_outputs(pulumi), export), run)
    return code


async def _fetch(
    azure: resource_manager.ResourceManager,
    host: HostDisk,
    place: dict[str, Any],
    volume: str,
    backup: snapshots.Snapshot,
) -> None:
    """Copy a volume beside the present one, from a disk that is made of a backup."""
    # The same name in each run, so that it finds what an interrupted one has left.
    copy = ManagedDisk(azure, f"{place['diskId']}-restore")

    async def discard() -> None:
        if not await copy.exists():
            return
        await host.wait_until_idle()
        if machine_id := await copy.find_machine():
            await copy.detach(machine_id)
        await copy.delete()

    await discard()
    try:
        _log("copying the backup to a disk")
        await copy.create_from(backup.id, ManagedDisk(azure, place["diskId"]))
        await copy.attach(place["machineId"], COPY_LUN)
        _log(f"copying {volume}")
        await host.fetch(volume)
    finally:
        await discard()


async def _swap(
    client: SwarmClient, host: str, volume: str, users: Sequence[str]
) -> str:
    """Let the services of a volume go on with its copy.

    Return the name under which the volume stays.
    """
    context = kit.Context("restore", "", 0, _log, _log, _log)
    services = [
        service
        for service in await client.request("GET", "/services")
        if service["Spec"]["Name"] in users
    ]
    try:
        await disk_services.stop(client, context, services)
        return await HostDisk(client, host).swap(volume)
    finally:
        await disk_services.start(client, context, services)


def _choose(backups: Sequence[snapshots.Snapshot], source: str) -> snapshots.Snapshot:
    """Return the backup with a name, or the newest one."""
    if not backups:
        raise tools.ToolError("There is no backup to restore.")
    for backup in backups:
        if source in ("", backup.name):
            return backup
    names = ", ".join(backup.name for backup in backups)
    raise tools.ToolError(f"FROM must be one of the backups ({names}); got '{source}'.")


def _require_disk(pulumi: pulumi_cli.Pulumi) -> dict[str, Any]:
    """Return the inputs of the disk's place. Raise a `ToolError` if the stack has no such disk."""
    export = pulumi.read("stack", "export")
    place = state.find_disk(export)
    if place is None:
        if not state.list_hosts(export):
            raise tools.ToolError(state.explain_absence(pulumi.stack, None, export))
        raise tools.ToolError(
            f"Stack {pulumi.stack} has no disk for volumes: no service can have one there."
        )
    return place


def _derive_group(stack: str, cloud: str) -> str:
    """Return the id that the resource group of a stack has, or had."""
    # Imported here because every command would wait for Pulumi's SDK.
    from azure_swarm.components.azure import names

    subscription = azure_requests.find_subscription(stack, cloud)
    if subscription is None:
        raise tools.ToolError(
            f"Stack {stack} has no disk, and its subscription is unknown: run 'az login'."
        )
    group = names.derive_group_name(settings_files.PROJECT, stack, "net")
    return f"/subscriptions/{subscription}/resourceGroups/{group}"


async def _list_all(
    azure: resource_manager.ResourceManager, group_id: str
) -> list[snapshots.Snapshot]:
    """List the backups of an environment, and the snapshots that its updates have taken."""
    return await snapshots.list_snapshots(
        azure, snapshots.make_backup_group(group_id), group_id
    )


def _measure_age(time: str) -> datetime.timedelta:
    return datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(time)


def _print(backups: Sequence[snapshots.Snapshot], as_json: bool) -> None:
    if as_json:
        print(json.dumps([dataclasses.asdict(backup) for backup in backups], indent=2))
        return
    rows = [[backup.name, backup.created[:19].replace("T", " ")] for backup in backups]
    print(
        messages.make_table(["BACKUP", "TAKEN (UTC)"], rows)
        or "There is no backup yet: 'make backup' takes one."
    )


def _log(sentence: str) -> None:
    print(sentence, file=sys.stderr, flush=True)
