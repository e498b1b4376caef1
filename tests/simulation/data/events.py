"""What happens to an environment with data: edits, and mishaps of hosts, disk and tasks."""

import dataclasses
import random
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from azure_swarm.sandbox.types import disks
from tests.simulation import events
from tests.simulation.data import program, site
from tests.simulation.data.environment import Environment

_Happening = Callable[[Environment, random.Random], None]
_Change = Callable[[program.Service, random.Random], dict[str, Any]]
_NOTICE_SECONDS = 20
_SOURCES = ("", *program.VOLUMES, *program.FOLDERS)


class Event(events.Event):
    """One event."""

    def happen(self, environment: Environment) -> None:
        """Let the event happen now, or during the next command."""
        KINDS[self.kind](environment, random.Random(self.seed))


def _choose_other(pick: random.Random, values: Sequence[Any], present: Any) -> Any:
    return pick.choice([value for value in values if value != present])


def _edit(environment: Environment, **changes: Any) -> None:
    environment.plan = dataclasses.replace(environment.plan, **changes)


def _of_service(change: _Change) -> _Happening:
    """Return an edit of one service, mostly of one with a mount."""

    def edit(environment: Environment, pick: random.Random) -> None:
        services = {"db": environment.plan.db, "web": environment.plan.web}
        weights = [3 if service.sources else 1 for service in services.values()]
        (role,) = pick.choices(list(services), weights)
        changed = dataclasses.replace(services[role], **change(services[role], pick))
        _edit(environment, **{role: changed})

    return edit


def _set(field: str, *values: Any) -> _Happening:
    """Return an edit that gives a field of a service another value."""
    return _of_service(
        lambda service, pick: {
            field: _choose_other(pick, values, getattr(service, field))
        }
    )


def _replace_mount(
    service: program.Service, target: str, *added: program.Mount
) -> dict[str, Any]:
    mounts = service.declared
    mounts.pop(target, None)
    mounts |= {mount.target: mount for mount in added}
    return {"mounts": tuple(map(str, mounts.values()))}


def _choose_mount(service: program.Service, pick: random.Random) -> program.Mount:
    """Return a mount of the service or its image, or else a new anonymous volume."""
    target = pick.choice(list(service.sources) or program.TARGETS)
    return service.declared.get(target, program.Mount("", target))


def _mount(service: program.Service, pick: random.Random) -> dict[str, Any]:
    """Add a mount, remove it, or change whether it is read-only."""
    target = pick.choice(("/data", "/data", *program.TARGETS))
    mount = service.declared.get(target)
    if mount is None:
        source = pick.choice(("data", "data", "data", *_SOURCES))
        mount = program.Mount(source, target, writes=pick.random() < 0.7)
    elif mount.source and pick.random() < 0.4:
        mount = dataclasses.replace(mount, writes=not mount.writes)
    else:
        return _replace_mount(service, target)
    return _replace_mount(service, target, mount)


def _change_source(service: program.Service, pick: random.Random) -> dict[str, Any]:
    mount = _choose_mount(service, pick)
    source = _choose_other(pick, _SOURCES, mount.source)
    changed = dataclasses.replace(mount, source=source)
    return _replace_mount(service, mount.target, changed)


def _change_target(service: program.Service, pick: random.Random) -> dict[str, Any]:
    mount = _choose_mount(service, pick)
    target = _choose_other(pick, program.TARGETS, mount.target)
    changed = dataclasses.replace(mount, target=target)
    return _replace_mount(service, mount.target, changed)


def _replace_source(environment: Environment, pick: random.Random) -> None:
    """Replace a source of the database with an unused volume, in both services."""
    plan = environment.plan
    old = _choose_mount(plan.db, pick)
    unused = sorted(set(program.VOLUMES) - plan.sources)
    volume = pick.choice(unused or program.VOLUMES)

    def replace(service: program.Service, *others: program.Mount) -> program.Service:
        changed = [
            dataclasses.replace(mount, source=volume)
            for mount in (*service.declared.values(), *others)
            if mount is old or mount.source == old.source != ""
        ]
        return dataclasses.replace(service, **_replace_mount(service, "", *changed))

    _edit(environment, db=replace(plan.db, old), web=replace(plan.web))


def _toggle_registry(environment: Environment, _pick: random.Random) -> None:
    _edit(environment, reads_images=not environment.plan.reads_images)


def _rename(service: program.Service, _pick: random.Random) -> dict[str, Any]:
    is_renamed = service.name.endswith("2")
    return {"name": service.name[:-1] if is_renamed else f"{service.name}2"}


def _bind(environment: Environment, pick: random.Random) -> None:
    volume = pick.choice(("data", "data", "logs", "new"))
    _edit(environment, bound=tuple(sorted({volume} ^ set(environment.plan.bound))))


def _resize(environment: Environment, pick: random.Random) -> None:
    plan = environment.plan
    environment.plan = plan.resize(pick.choice([plan.storage_host, *plan.hosts]))
    environment.replace_hung()


def _count_workers(environment: Environment, _pick: random.Random) -> None:
    storage_host = environment.plan.storage_host.replace("worker-1", "worker-0")
    _edit(environment, workers=3 - environment.plan.workers, storage_host=storage_host)
    environment.replace_hung()


def _move_storage(environment: Environment, pick: random.Random) -> None:
    plan = environment.plan
    _edit(environment, storage_host=_choose_other(pick, plan.hosts, plan.storage_host))


def _take_back(environment: Environment, _pick: random.Random) -> None:
    """Take back the edits since the last `up` that ended well, or else those before it."""
    is_deployed = environment.plan == environment.deployed
    environment.take_back((is_deployed and environment.earlier) or environment.deployed)


def _answer(environment: Environment, pick: random.Random) -> None:
    """Answer an `up` that has failed: follow its advice, take the edit back, or go on."""
    if environment.code == 0:
        return
    if pick.random() < 0.6 and environment.follow_advice():
        environment.up()
        if pick.random() < 0.8:
            _edit(environment, allowed=())
    elif pick.random() < 0.8:
        environment.take_back(environment.deployed)


def _schedule(
    environment: Environment, pick: random.Random, method: str, *arguments: Any
) -> None:
    """Let something happen before the next command, or during it."""
    if pick.random() < 0.5:
        environment.world.arm(events.choose_step(pick), method, *arguments)
    else:
        environment.world.after(0, method, *arguments)
        environment.world.pass_time(_NOTICE_SECONDS)


def _restart_storage(environment: Environment, pick: random.Random) -> None:
    _schedule(environment, pick, "restart_storage", pick.choice((20, 60, 90, 900)))


def _hang_storage(environment: Environment, pick: random.Random) -> None:
    _schedule(
        environment,
        pick,
        "hang_storage",
        pick.choice((disks.Fault.NONE, disks.Fault.ZONE)),
    )
    if pick.random() < 0.7:
        environment.replace_hung()


def _damage(method: str) -> _Happening:
    """Return a mishap after which the guides advise `refresh`."""

    def damage(environment: Environment, pick: random.Random) -> None:
        _schedule(environment, pick, method)
        if environment.world.damaged and pick.random() < 0.7:
            environment.refresh()

    return damage


def _fail_copy(environment: Environment, _pick: random.Random) -> None:
    environment.world.volumes.failing_copies += 1


def _release(environment: Environment, pick: random.Random) -> None:
    """Change the site's code. Sometimes, ask to keep the old files instead."""
    current = environment.plan.site
    changed = dataclasses.replace(current, version=current.version + 1)
    if not current.volumes and pick.random() < 0.15:
        changed = dataclasses.replace(changed, volumes=((site.CODE, "site-code"),))
    _edit(environment, site=changed)


def _toggle_writes(environment: Environment, pick: random.Random) -> None:
    """Let the tasks start or stop writing to a path."""
    environment.world.volumes.unwritten ^= {pick.choice(program.TARGETS)}
    environment.world.volumes.write_rows()


def _recover(environment: Environment, pick: random.Random) -> None:
    """Run `recover`, mostly after the storage host has begun to hang."""
    if pick.random() < 0.6:
        environment.world.after(0, "hang_storage", disks.Fault.NONE)
        environment.world.pass_time(_NOTICE_SECONDS)
    environment.recover(pick.choice(["", *environment.deployed.hosts]))
    environment.replace_hung()


def _restore(environment: Environment, pick: random.Random) -> None:
    """Restore a source of the database, which may be missing from the disk or the backup."""
    if pick.random() < 0.5:
        environment.back_up()
    sources = sorted(environment.deployed.db.sources.values())
    environment.restore(pick.choice(sources or ["shop_data"]))


EDITS: Mapping[str, _Happening] = {
    "mount": _of_service(_mount),
    "mount source": _of_service(_change_source),
    "mount target": _of_service(_change_target),
    "source replaced": _replace_source,
    "image": _set("image", *program.IMAGES),
    "images readable": _toggle_registry,
    "driver_opts": _bind,
    "replicas": _set("replicas", 1, 1, 2, 3),
    "update order": _set("start_first", "", "", "update_config", "rollback_config"),
    "failure_action": _set("rolls_back", False, True),
    "constraint": _set("constraint", "", *program.CONSTRAINTS),
    "variable": _set("variable", 0, 1, 2),
    "service renamed": _of_service(_rename),
    "host size": _resize,
    "workers": _count_workers,
    "storage host": _move_storage,
    "edit taken back": _take_back,
}
MISHAPS: Mapping[str, _Happening] = {
    "command killed": events.KINDS["command killed"],
    "storage host restarts": _restart_storage,
    "storage host hangs": _hang_storage,
    "storage host lost": _damage("lose_storage"),
    "disk detached": _damage("detach_by_hand"),
    "copy fails": _fail_copy,
    "attachment fails": lambda environment, _: environment.world.fail_attachment(),
    "task fails": lambda environment, _: environment.world.fail_task(),
}
OPERATIONS: Mapping[str, _Happening] = {
    "release": _release,
    "writes": _toggle_writes,
    "recover": _recover,
    "restore": _restore,
}
ORDINARY: Mapping[str, _Happening] = {"up": events.KINDS["up"], "answer": _answer}
KINDS: Mapping[str, _Happening] = {**EDITS, **MISHAPS, **OPERATIONS, **ORDINARY}
