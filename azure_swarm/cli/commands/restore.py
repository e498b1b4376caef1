"""Restore volumes from a backup."""

import asyncio
import contextlib
import dataclasses
import re
from collections.abc import AsyncIterator, Mapping, Sequence
from typing import Any

from azure_swarm import operate
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    accounts,
    automation,
    disk,
    nested_volumes,
    rollout_status,
)
from azure_swarm.operate import terminal
from azure_swarm.operate.azure import backups
from azure_swarm.operate.deployment import outcomes
from azure_swarm.operate.health import deployed
from azure_swarm.operate.hosts import data_guard
from azure_swarm.operate.stack import release_state, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import convergence, passwords
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import (
    copies,
    database_files,
    disk_services,
    snapshots,
)
from azure_swarm.providers.swarm.volumes.host_disk import COPY_LUN, HostDisk
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk

_START_SECONDS = 180
_CONTEXT = kit.Context("restore", "", 0, terminal.log, terminal.log, terminal.log)
_FOREIGN = (
    "The snapshot is from another stack, and a restored database keeps that stack's "
    "passwords. This stack's workers will run that stack's queued jobs, which may send "
    "e-mails to real users. See docs/backups.md#copy-another-stacks-data."
)


class _FailedStart(operate.ToolError):
    """The volumes were restored, but a service does not start with them."""


@dataclasses.dataclass(frozen=True)
class _Origin:
    """The source of the restored files."""

    title: str
    time: str
    """When the files were current, in UTC."""
    backup: snapshots.Snapshot | None = None
    is_foreign: bool = False
    """True for a snapshot of another stack."""
    folders: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """Without a backup, the folders that an earlier restore has kept, by volume."""


def run(
    stack: Stack,
    names: Sequence[str] | None,
    source: str,
    from_volume: str = "",
    overwrite_protected: bool = False,
) -> int:
    """Copy volumes from one backup, and restart their services with the restored data."""
    place = backups.require_disk(stack)
    full_names = [_require_volume(stack, place, name, source) for name in names or [""]]
    volumes = list(dict.fromkeys(full_names))
    users = [name for name, used in place["services"].items() if {*used} & {*volumes}]
    if not re.fullmatch(r"(\w[\w.-]*)?", from_volume):
        raise operate.OptionError("FROM_VOLUME", "a volume's full name", from_volume)
    if from_volume and len(volumes) > 1:
        expected = "omitted unless you restore exactly one volume"
        raise operate.OptionError("FROM_VOLUME", expected, from_volume)
    backups.refuse_deleted_disk(stack)

    async def restore(hosts: Hosts) -> int:
        client = data_guard.make_client(stack, hosts)
        host = HostDisk(client, place["host"])
        azure = stack.cloud.make_manager()
        origin = await _find_origin(stack, azure, place, volumes, source, from_volume)
        if not overwrite_protected:
            _refuse_protected(stack, origin, source)
        await _require_files(stack, azure, host, place, origin)
        services = await _list_services(client, users)
        nested = [
            volume
            for service in services
            for volume in nested_volumes.list_omitted(service["Spec"], volumes)
        ]
        _refuse_omitted_database(stack, nested, [] if from_volume else volumes, source)
        await _refuse_strangers(client, place["host"], volumes, services)
        await disk_services.check_stop(client, services, terminal.log)

        listed = ", ".join(volumes)
        remarks = _describe_nested(nested)
        remarks += await _describe_later_jobs(stack, client, origin)
        if origin.is_foreign:
            remarks = f"\n{_FOREIGN}{remarks}"
        terminal.say(
            f"{listed} will be restored from {origin.title}. "
            f"{', '.join(users)} will stop for a moment.{remarks}"
        )
        if not stack.cloud.confirm("Continue?"):
            return 1

        async with _stage(host, volumes):
            if origin.backup:
                await fetch(azure, host, place, volumes, origin.backup, from_volume)
            for volume, folder in origin.folders.items():
                await host.fetch_kept(volume, folder)
            # A container may have started during the copy.
            await _refuse_strangers(client, place["host"], volumes, services)
            await _check_databases(stack, client, services, volumes, origin)
        known = await passwords.list_lockouts(client, services, stack.hints)
        await _swap(stack, client, host, volumes, users)
        errors, lockouts = await _watch_start(stack, client, services, known)
        if errors:
            subject = (
                "Volumes {} now contain" if volumes[1:] else "Volume {} now contains"
            )
            result = f"{subject.format(listed)} the files of {origin.title}.{remarks}"
            raise _FailedStart("\n".join([*errors, result, *lockouts]))
        terminal.say(f"Restored {listed}.{remarks}")
        for lockout in lockouts:
            terminal.log(lockout)
        return 1 if {*lockouts} - {*known} else 0

    try:
        if code := stack.connect(restore):
            return code
    except _FailedStart as error:
        terminal.report(error, as_json=False)
        deployed.show_verdict(stack)
        return 1
    # A stack whose first update has failed has no URLs yet.
    return outcomes.conclude(stack, "restore") if stack.outputs else 0


def _require_volume(stack: Stack, place: dict[str, Any], name: str, source: str) -> str:
    """Return the full name of the volume on the data disk that has this full or short name."""
    known = sorted(disk.collect_volumes(place["services"]))
    if name in known:
        return name
    matches = [volume for volume in known if volume.partition("_")[2] == name]
    if len(matches) == 1:
        return matches[0]

    error = operate.OptionError("VOLUME", f"one of {', '.join(known)}", name)
    if matches or not name:
        raise error
    options = {"FROM": source} if source else {}
    command = stack.hints.make(
        "restore", VOLUME="NEW_NAME", FROM_VOLUME="OLD_NAME", **options
    )
    raise operate.ToolError(
        f"{error} If the volume was renamed, run '{command}'. "
        "OLD_NAME must be the full name, as in APPLICATION_VOLUME."
    )


async def _find_origin(
    stack: Stack,
    azure: resource_manager.ResourceManager,
    place: dict[str, Any],
    volumes: Sequence[str],
    source: str,
    old_name: str,
) -> _Origin:
    """Find the kept folders or the snapshot that `source` selects."""
    owner, _, stamp = source.rpartition(".")
    if owner in volumes and stamp.isdecimal():
        folders = {volume: f"{volume}.{stamp}" for volume in volumes}
        return _Origin(", ".join(folders.values()), stamp, folders=folders)

    found = await backups.list_all(azure, place["diskId"])
    # Azure may change the letter case of an ID.
    backup = next((own for own in found if own.id.lower() == source.lower()), None)
    is_foreign = "/" in source and not backup
    if is_foreign:
        backup = await backups.read_foreign(azure, source, place["diskId"])
    backup = backup or _choose(stack, found, source, old_name or volumes[0])

    title = f"{backup.name}, taken at {backup.created[:19]} UTC"
    if old_name:
        title = f"{old_name} in {title}"
    elif not is_foreign:
        for volume in volumes:
            if backups.is_before_volume(stack, backup, volume):
                # The backup may still have the volume, if it was in use earlier.
                terminal.log(backups.advise_old_name(stack, backup, volume))
    return _Origin(title, backup.created, backup, is_foreign)


def _choose(
    stack: Stack, found: Sequence[snapshots.Snapshot], source: str, volume: str
) -> snapshots.Snapshot:
    """Return the snapshot named `source`, or else the newest backup."""
    if not found:
        raise operate.ToolError("There is no backup to restore.")
    chosen = backups.choose(found, source) if source else found[0]
    if source or not chosen.is_of_update:
        return chosen

    newest = next((backup for backup in found if not backup.is_of_update), None)
    risk = (
        f"The newest snapshot, {chosen.name}, was taken automatically before an "
        "update, and may already contain the damage."
    )
    advice = f"To restore that snapshot, add {stack.hints.option('FROM', chosen.name)}."
    if backups.is_before_volume(stack, chosen, volume):
        advice = backups.advise_old_name(stack, chosen, volume)
    if newest is None:
        raise operate.ToolError(f"There is no backup. {risk} {advice}")
    terminal.log(f"{risk} {advice}")
    return newest


def _refuse_protected(stack: Stack, origin: _Origin, source: str) -> None:
    """Refuse to replace a protected stack's data with that of another stack."""
    if origin.is_foreign and stack.swarm.is_protected:
        consent = stack.hints.option("OVERWRITE_PROTECTED", True)
        raise operate.ToolError(
            f"Stack {stack.name} is protected, and {source} is not one of its backups. "
            f"To replace its data nevertheless, add {consent}."
        )


def _refuse_omitted_database(
    stack: Stack,
    nested: Sequence[nested_volumes.Nested],
    others: Sequence[str],
    source: str,
) -> None:
    """Refuse to restore only the volume around a database's files.

    The advice names the database's volumes together with `others`.
    """
    omitted = [volume for volume in nested if volume.has_database]
    if not omitted:
        return
    lines = [
        f"The database {volume.service} keeps its files in volume {volume.inner}, "
        f"which is mounted inside {volume.outer}."
        for volume in omitted
    ]
    names = " ".join([*others, *(volume.inner for volume in omitted)])
    options = {"FROM": source} if source else {}
    command = stack.hints.make("restore", VOLUME=names, **options)
    advice = f"This command would not restore the database. Run '{command}' instead."
    raise operate.ToolError("\n".join([*lines, advice]))


def _describe_nested(nested: Sequence[nested_volumes.Nested]) -> str:
    """Return a paragraph for each volume that keeps its files inside a restored volume."""
    paragraphs = [
        f"\nVolume {volume.inner} is mounted inside {volume.outer}, and keeps its current "
        "files unless you restore it too."
        for volume in nested
    ]
    return "".join(dict.fromkeys(paragraphs))


async def _require_files(
    stack: Stack,
    azure: resource_manager.ResourceManager,
    host: HostDisk,
    place: dict[str, Any],
    origin: _Origin,
) -> None:
    """Refuse a restore unless the data disk is on its host and has the origin's folders."""
    machine_id = await ManagedDisk(azure, place["diskId"]).find_machine()
    if machine_id.lower() != place["machineId"].lower():
        raise operate.ToolError(
            f"The data disk is not attached to {place['host']}: "
            f"run '{stack.hints.repair}' first."
        )
    for folder in origin.folders.values():
        if not await host.list_places([folder]):
            raise operate.ToolError(f"The data disk has no folder '{folder}'.")


async def _check_databases(
    stack: Stack,
    client: SwarmClient,
    services: Sequence[ApiObject],
    volumes: Sequence[str],
    origin: _Origin,
) -> None:
    """Refuse a restore if a database cannot use the staged copies of the volumes."""
    for user in map(Service, services):
        login = state.find_pull_login(stack.export, user.image)
        await database_files.check(
            client,
            user.name,
            user.source,
            login,
            volumes,
            is_snapshot=bool(origin.backup),
        )


async def _refuse_strangers(
    client: SwarmClient,
    host: str,
    volumes: Sequence[str],
    services: Sequence[ApiObject],
) -> None:
    """Refuse a restore while another container mounts one of the volumes.

    Docker would continue to give new containers the old files.
    """
    containers = await HostDisk(client, host).list_users(volumes)
    disk_services.refuse_strangers(containers, services, host)


async def _describe_later_jobs(
    stack: Stack, client: SwarmClient, origin: _Origin
) -> str:
    """Return a paragraph for each one-off job whose work the restored files may be missing."""
    facts = await copies.read_swarm(client)
    stored = release_state.read_record(stack.export)
    text = ""
    # Swarm forgets the tasks of a removed host, so the time in the state counts too.
    for name, modified in state.read_service_times(stack.export).items():
        job = facts.find_service(name)
        if (
            not job
            or not facts.is_finished(job)
            or automation.find_schedule(job["Spec"])
        ):
            continue
        runs = [
            task["CreatedAt"] for task in facts.tasks if task["ServiceID"] == job["ID"]
        ]
        command = stored.suggest_rerun(stack.hints, Service(job))
        is_newer = max(map(_make_stamp, [modified, *runs])) > _make_stamp(origin.time)
        # This stack may be ahead of another stack, however recent that stack's snapshot is.
        if command and (is_newer or origin.is_foreign):
            relation = "is newer than" if is_newer else "has not run on"
            text += (
                f"\nJob {name} {relation} the restored files. "
                f"If it migrates this data, run '{command}' after the restore."
            )
    return text


def _make_stamp(time: str) -> str:
    """Return a time as YYYYMMDDhhmmss, which is its format in the name of a kept folder."""
    return re.sub(r"\D", "", time)[:14]


def _advise_undo(stack: Stack, kept: Mapping[str, str]) -> str:
    """Name the folders with the volumes' previous files, and the command that restores them."""
    folders = list(kept.values())
    paths = ", ".join(f"{disk.FOLDER}/{folder}" for folder in folders)
    undo = stack.hints.make("restore", VOLUME=" ".join(kept), FROM=folders[0])
    return f"The previous files are in {paths}. To return to them, run '{undo}'."


@contextlib.asynccontextmanager
async def _stage(host: HostDisk, volumes: Sequence[str]) -> AsyncIterator[None]:
    """Begin a restore. If the block fails, free the space of the copies that it has staged."""
    await host.begin_restore()
    try:
        yield
    except kit.ResourceError:
        with contextlib.suppress(kit.ResourceError):
            await host.discard(*volumes)
        raise


async def fetch(
    azure: resource_manager.ResourceManager,
    host: HostDisk,
    place: dict[str, Any],
    volumes: Sequence[str],
    backup: snapshots.Snapshot,
    old_name: str = "",
) -> None:
    """Copy volumes from a backup onto the data disk, next to the current volumes."""
    async with attach(azure, host, place, backup):
        for volume in volumes:
            terminal.log(f"copying {volume}")
            await host.fetch(volume, old_name)


@contextlib.asynccontextmanager
async def attach(
    azure: resource_manager.ResourceManager,
    host: HostDisk,
    place: dict[str, Any],
    backup: snapshots.Snapshot,
) -> AsyncIterator[None]:
    """Attach a backup to the storage host as a temporary managed disk."""
    # A fixed name lets each run find a disk left behind by an interrupted run.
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
        terminal.log("copying the backup to a disk")
        await copy.create_from(backup.id, ManagedDisk(azure, place["diskId"]))
        await copy.attach(place["machineId"], COPY_LUN)
        yield
    finally:
        await discard()


async def _list_services(client: SwarmClient, names: Sequence[str]) -> list[ApiObject]:
    services = await client.list_services()
    return [service for service in services if service["Spec"]["Name"] in names]


async def _swap(
    stack: Stack,
    client: SwarmClient,
    host: HostDisk,
    volumes: Sequence[str],
    users: Sequence[str],
) -> None:
    """Stop the services that use the volumes, swap in the restored copies, and resume them.

    If a swap of several volumes fails, the services stay stopped, because their files may be
    from different moments.
    """
    services = await _list_services(client, users)
    may_be_mixed = False
    kept = None
    try:
        await disk_services.stop(client, _CONTEXT, services)
        may_be_mixed = len(volumes) > 1
        kept = await host.swap(*volumes)
        may_be_mixed = False
        if kept:
            # If a later step is interrupted, a repeated restore keeps other folders.
            terminal.log(_advise_undo(stack, kept))
    finally:
        if may_be_mixed:
            terminal.log(
                f"{', '.join(users)} will stay stopped, because only some volumes may have "
                "been restored. Repeat this command before you run 'up' or 'recover'."
            )
        else:
            try:
                resumed = await disk_services.resume(client, services)
            except BaseException:
                terminal.log(
                    f"{', '.join(users)} may stay stopped. Repeat this command once the "
                    "swarm responds."
                )
                raise
            if kept is None:
                # After a swap, the caller waits for the services.
                await disk_services.wait_until_back(client, _CONTEXT, resumed)


async def _watch_start(
    stack: Stack,
    client: SwarmClient,
    services: Sequence[ApiObject],
    known: Sequence[str],
) -> tuple[list[str], list[str]]:
    """Wait for the services, and return their errors and the passwords that databases reject.

    The databases come first, because their clients may exit until a password is changed. No
    working client can depend on a `known` lockout, which existed before the restore.
    """
    databases = list(filter(accounts.find_directory, services))
    for group in (databases, [item for item in services if item not in databases]):
        await disk_services.wait_until_back(client, _CONTEXT, group)
        errors = await _list_errors(client, group)
        lockouts = await passwords.list_lockouts(client, databases, stack.hints)
        if errors or {*lockouts} - {*known}:
            break
    return errors, lockouts


async def _list_errors(client: SwarmClient, services: Sequence[ApiObject]) -> list[str]:
    """List the errors of the services that do not start and stay up, as after an update."""

    async def find_error(service: ApiObject) -> str:
        name = Service(service).name
        _, tasks, _ = await convergence.read_service(client, service["ID"])
        # Earlier failures may be the reason for this restore.
        failed = rollout_status.make_baseline(tasks).failed
        try:
            await convergence.wait_until_complete(
                client,
                name,
                service["ID"],
                rollout_status.Baseline(failed=failed),
                seconds=_START_SECONDS,
                progress=lambda text: terminal.log(f"{name}: {text}"),
            )
        except kit.ResourceError as error:
            return str(error)
        return ""

    unfinished = await disk_services.list_unfinished(client, services)
    watched = [service for service in unfinished if not Service(service).is_job]
    return list(filter(None, await asyncio.gather(*map(find_error, watched))))
