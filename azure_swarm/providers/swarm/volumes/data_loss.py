"""Pure functions that decide which changes would lose data, based on `copies.Facts`.

A task never starts on an empty or outdated copy of its data while a newer copy exists. A
host is removed only after its data is stored elsewhere. Data listed in `allowDataLoss` is
exempt from both rules.

Host-local data of global services is ignored, because it is specific to each node: log
positions, metrics or an agent's state. If such data blocked a node's removal, no host could
be replaced. A global service whose constraints select one host is guarded like any other.
"""

import dataclasses
import posixpath
import re
import shlex
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence

from azure_swarm import hints, wording
from azure_swarm.boot import host_names
from azure_swarm.engine_api import ApiObject, Service, constraints, disk, homes, mounts
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.volumes.copies import Facts, list_suitable

Specs = Mapping[str, ApiObject]
"""The role and labels of nodes by host (Engine API: NodeSpec)."""
DISK = "the data disk"
"""The name that represents the data disk in messages and in lists of host names."""
RUN_ON_DISK = (
    "give the service 'mode: replicated' with one task that can run on the storageHost"
)


@dataclasses.dataclass(frozen=True)
class Loss:
    """A volume or bind mount whose data a service would lose, with an explanation for the user."""

    data: str
    text: str
    place: str = ""
    """The host, or `DISK`, where the data would be left behind."""


def is_allowed(data: str, allowed: Sequence[str]) -> bool:
    """True if `allowDataLoss` lists this volume name or bind mount path."""
    return data in map(posixpath.normpath, allowed)


def ignore(_text: str) -> None:
    """Discard a warning that an earlier check has already shown."""


def refuse(
    losses: Sequence[Loss],
    allowed: Sequence[str],
    warn: Callable[[str], None],
) -> None:
    """Raise a `ResourceError` for data loss that `allowDataLoss` does not permit.

    Permitted losses cause only a warning.
    """
    refused: dict[str, Loss] = {}
    for loss in losses:
        if is_allowed(loss.data, allowed):
            warn(f"{loss.text}.")
        else:
            refused.setdefault(loss.data, loss)

    lines = []
    for index, loss in enumerate(refused.values(), start=len(allowed)):
        advice = _advise_on_consent(loss.data, index)
        lines.append(f"{loss.text}. To accept this data loss, {advice}.")
    if lines:
        raise kit.ResourceError("\n".join(lines))


def _advise_on_consent(data: str, index: int) -> str:
    """Say how to add an entry to `allowDataLoss`, at this index if it is a setting."""
    if wording.find_own_runtime():
        return (
            f'add "{data}" to the input {wording.spell("allowDataLoss")} in your program, '
            "deploy it, and remove the entry afterwards"
        )
    setting = f"'allowDataLoss[{index}]' {shlex.quote(data)}"
    command = hints.make_pulumi(f"config set --path {setting}")
    return f'run "{command}", and remove the setting afterwards'


def is_tied_global(spec: ApiObject, nodes: Sequence[ApiObject]) -> bool:
    """True for a global service whose constraints select exactly one host."""
    service = Service(spec)
    selects = any("node.platform." not in text for text in service.constraints)
    if not service.is_on_every_node or not selects:
        return False
    # A host and its replacement count as one.
    hosts = map(host_names.strip_generation, list_suitable(service.source, nodes))
    return len(set(hosts)) == 1


def has_node_data(spec: ApiObject, nodes: Sequence[ApiObject]) -> bool:
    """True for a global service whose files are specific to each node."""
    return Service(spec).is_on_every_node and not is_tied_global(spec, nodes)


def _describe_move(name: str, data: str, home: str, places: Sequence[str]) -> Loss:
    """Describe the data loss when a service can no longer run on the host that stores its data.

    `home` is that host, and `places` are the hosts where the service could start after the
    change.
    """
    described = homes.describe_data(data)
    text = f"Service '{name}' has {described} on node '{home}', "
    if others := [place for place in places if place != home]:
        kind = described.partition(" ")[0]
        text += (
            f"but can only start on other nodes after this change, such as '{others[0]}', "
            f"where the {kind} is empty"
        )
    else:
        text += "where it cannot run after this change"
    if data.startswith("/"):
        # Suggest a volume: unlike a bind mount, it is stored on the data disk, which
        # outlives hosts.
        volume = re.sub(r"[^\w.-]", "-", posixpath.basename(data))
        text += f" (to keep the files, mount a named volume '{volume}' instead)"
    return Loss(data, text, home)


def _describe_copies(volume: str, holders: Sequence[str]) -> Loss:
    """Describe the data loss when a volume has several copies and only the first would be used."""
    first, *others = holders
    return Loss(
        volume,
        f"Volume '{volume}' has separate files on {' and on '.join(holders)}. "
        f"Only the copy on {first} would be used (to use the copy on {others[0]}, stop the "
        f"volume's services and run 'docker volume rm {volume}' on the other hosts)",
    )


def judge_swarm(name: str, spec: ApiObject) -> Iterator[Loss]:
    """Yield the volumes and bind mounts that a service would lose by starting in another swarm."""
    if Service(spec).is_on_every_node:
        return
    for data in homes.list_data(spec, homes.Kind.HOST, homes.Kind.DISK):
        described = homes.describe_data(data)
        kind = described.partition(" ")[0]
        yield Loss(
            data,
            f"Service '{name}' has {described} in its current swarm. "
            "After this change it would start in a different swarm, "
            f"where the {kind} is empty",
        )


def list_new_homes(facts: Facts, name: str, spec: ApiObject) -> list[homes.Home]:
    """List the storage locations outside the data disk that a new spec adds to a service.

    For a new or paused service, all such locations count as added.
    """
    service = facts.find_service(name)
    present = set()
    if service is not None and not disk.is_paused(service["Spec"]):
        present = {(home.data, home.kind) for home in homes.list_homes(service["Spec"])}
    return [
        home
        for home in homes.list_off_disk(spec)
        if (home.data, home.kind) not in present
    ]


def judge_service(
    facts: Facts,
    name: str,
    spec: ApiObject,
    sharers: Collection[str] = (),
) -> Iterator[Loss]:
    """Yield the data losses that deploying a new spec would cause for a service.

    `sharers` names other services that continue to use the same volumes on their own hosts,
    so the copies on those hosts are not abandoned.
    """
    service = facts.find_service(name)
    new_homes = list_new_homes(facts, name, spec)
    for home in new_homes:
        if home.is_volume and _is_newest_on_disk(facts, home.data):
            advice = f" (to keep the files, {home.advice})" if home.advice else ""
            yield Loss(
                home.data,
                f"Service '{name}' leaves the files of volume '{home.data}' behind on "
                f"{DISK}, since after this change {home.reason}{advice}",
                DISK,
            )
    had_node_data = service is None or has_node_data(service, facts.nodes)
    if has_node_data(spec, facts.nodes) or (
        Service(spec).is_on_every_node and had_node_data
    ):
        return

    places = list_suitable(spec, facts.nodes)
    staying = [host for host in places if host not in facts.leaving]
    sharing = filter(None, map(facts.find_service, sharers))
    shared = [host for other in sharing for host in facts.list_used(other)]
    for data in homes.list_data(spec, homes.Kind.HOST):
        is_new = any(home.data == data for home in new_homes)
        if service is not None and (
            not is_new or _is_alias(service["Spec"], spec, data)
        ):
            before = list_suitable(service["Spec"], facts.nodes)
            used = [host for host in facts.list_used(service) if host in before]
            left = [host for host in used if host not in places]
        else:
            holders = list_candidates(facts, data)
            found = [host for host in holders if host in staying]
            if len(found) > 1 and Service(spec).tasks.high == 1:
                yield _describe_copies(data, found)
            left = [] if found else [host for host in holders if host not in shared]
        for host in left:
            yield _describe_move(name, data, host, staying)


def _is_alias(live: ApiObject, spec: ApiObject, data: str) -> bool:
    """True if a volume or bind mount is a new name for a host folder that the service uses."""
    for path in mounts.index(spec):
        old = mounts.locate(live, path)
        new = mounts.locate(spec, path)
        if (
            old.kind is homes.Kind.HOST
            and old.data != data == new.data
            and old.is_same(new)
        ):
            return True
    return False


def _is_newest_on_disk(facts: Facts, volume: str) -> bool:
    """True if the data disk holds a volume, and no service has switched to a host-local copy."""
    if facts.list_followers(volume):
        return True
    holders = facts.list_holders(volume)
    is_silent = facts.answering.isdisjoint(facts.disk_hosts)
    if is_silent and facts.list_paused(volume) and not holders:
        # A disk move has paused the volume's service and moved the files off their host.
        return True
    in_use = set(facts.list_users(volume)).intersection(holders)
    return bool(facts.list_seen("disk", volume)) and not in_use


def list_candidates(facts: Facts, data: str) -> list[str]:
    """List the hosts with a copy of a volume or bind mount that a service could start from.

    If any copies are in use, only their hosts are listed.
    """
    return facts.list_users(data) or facts.list_holders(data)


def list_leaving(
    nodes: Iterable[ApiObject], before: Collection[str], after: Collection[str]
) -> list[str]:
    """List the hosts that leave the swarm when the planned hosts change from `before` to `after`.

    Includes earlier generations of a host that a failed `up` left behind. Nodes that were
    added outside the program are kept.
    """
    successors = {host_names.strip_generation(host) for host in after}
    leaving = []
    for node in nodes:
        name = read_hostname(node)
        is_replaced = host_names.strip_generation(name) in successors
        is_ours = is_replaced or host_names.matches_any(name, before)
        if is_ours and not host_names.matches_any(name, after):
            leaving.append(name)
    return leaving


def judge_nodes(
    facts: Facts,
    before: Specs,
    after: Specs,
    moving: Collection[str],
) -> Iterator[Loss]:
    """Yield the data losses that removing hosts or changing their roles or labels would cause.

    `moving` lists the volumes that `AttachedDisk` copies to the data disk before any host
    is deleted.
    """
    leaving = facts.leaving
    planned = plan_nodes(facts.nodes, before, after)
    staying = [node for node in planned if read_hostname(node) not in leaving]
    for service in facts.services:
        spec = constraints.pin_copy(service["Spec"], "")
        on_hosts = homes.list_data(spec, homes.Kind.HOST)
        named = facts.list_mounted(service)
        if not named or has_node_data(spec, facts.nodes):
            continue

        places = list_suitable(spec, staying)
        lost = set(list_suitable(spec, facts.nodes)) - set(list_suitable(spec, planned))
        for data in named:
            used = facts.list_used(service) if data in on_hosts else []
            holders = [*used, *facts.list_holders(data)]
            going = [host for host in holders if host in leaving]
            # Even a moving volume can be lost: nodes are updated before the data disk is
            # attached, and files cannot be copied from an unreachable host.
            if data in moving:
                going = [host for host in going if host in facts.silent]
            left = [*(host for host in used if host in lost), *going]
            remark = ""
            if data in moving:
                remark = (
                    " (to have the files moved, first run an 'up' in which that node is "
                    "reachable and unchanged)"
                )
            elif Service(spec).is_on_every_node:
                remark = (
                    f" (to keep the files, first {wording.spell(RUN_ON_DISK)}, "
                    "in a separate update)"
                )
            for host in left:
                loss = _describe_move(spec["Name"], data, host, places)
                yield Loss(data, loss.text + remark, host)


def plan_nodes(
    nodes: Sequence[ApiObject],
    before: Specs,
    after: Specs,
) -> list[ApiObject]:
    """Predict the node list, with updated roles and labels and with the hosts that will join."""
    planned: list[ApiObject] = []
    joined: set[str] = set()
    for node in nodes:
        name = read_hostname(node)
        host = next((host for host in after if host_names.matches(name, host)), "")
        joined.add(host)
        spec = dict(node["Spec"])
        # Labels that somebody set by hand stay until the program changes the node.
        if host and before.get(host) != after[host]:
            spec.update(after[host])
        labels = spec.get("Labels") or {}
        spec["Labels"] = disk.keep_label(node["Spec"].get("Labels"), labels)
        planned.append({**node, "Spec": spec})

    # Assume that new hosts have the same platform as the existing nodes.
    model = max(nodes, key=constraints.is_ready)
    for host, wanted in after.items():
        if host not in joined:
            description = {**model["Description"], "Hostname": host}
            planned.append(
                {**model, "ID": host, "Spec": wanted, "Description": description}
            )
    return planned


def judge_drain(facts: Facts, node_id: str) -> Iterator[Loss]:
    """Yield the data losses that draining a node would cause by moving services to other nodes.

    A service that cannot start on any other node loses nothing, because it can only restart
    where its data is.
    """
    here = facts.name_node(node_id)
    takers = [node for node in facts.nodes if constraints.takes_tasks(node)]
    others = [node for node in takers if node["ID"] != node_id]
    for service in facts.services:
        spec = constraints.pin_copy(service["Spec"], "")
        on_hosts = homes.list_data(spec, homes.Kind.HOST)
        if Service(spec).is_on_every_node or not on_hosts:
            continue
        places = list_suitable(spec, others)
        if places and here in facts.list_used(service):
            for data in on_hosts:
                yield _describe_move(spec["Name"], data, here, places)


def list_sources(facts: Facts, volume: str) -> list[str]:
    """List the locations that hold files of a volume destined for the data disk.

    Each location is a host name or `DISK`. Hosts whose copy is in use come first. Once
    services use the volume from the data disk, copies on other hosts are ignored as
    leftovers.
    """
    holders = facts.list_holders(volume)
    is_on_disk = bool(facts.list_seen("disk", volume))
    users = facts.list_users(volume)
    if facts.list_followers(volume) and not users:
        # Docker ignores a mount's options if the volume already exists on the host.
        users = facts.disk_hosts
        holders = facts.list_seen("host", volume)
        if is_on_disk or not facts.places.keys() & users:
            holders = [host for host in holders if host in users]

    ordered = [host for host in dict.fromkeys([*users, *holders]) if host in holders]
    return [*ordered, DISK] if is_on_disk else ordered


def judge_disk(
    facts: Facts,
    services: Mapping[str, Sequence[str]],
    host: str,
    released: Collection[str] = (),
    former_host: str = "",
) -> Iterator[Loss]:
    """Yield the data losses from storing these volumes on the data disk and moving it to `host`.

    `released` lists the volumes and bind mounts whose files are copied to a new volume.
    `former_host` is the disk's host in the Pulumi state.
    """
    for volume in sorted(disk.collect_volumes(services)):
        sources = list_sources(facts, volume)
        if silent := [source for source in sources if source in facts.silent]:
            yield Loss(
                volume,
                f"Volume '{volume}' cannot be copied to {DISK}, "
                f"because its host '{silent[0]}' is unreachable. "
                "Unless you bring the host back, services would continue without those "
                "files",
            )
        elif len(sources) > 1:
            yield _describe_copies(volume, sources)

    for service in facts.services:
        spec = service["Spec"]
        if spec["Name"] not in services and not disk.follows(spec):
            continue
        # A plain named volume moves with the disk, unless the program has removed it from
        # the service.
        movable = [*services.get(spec["Name"], ()), *disk.list_volumes(spec), *released]
        used = facts.list_used(service)
        if not used and former_host and disk.follows(spec) and disk.is_paused(spec):
            # Swarm has forgotten where a service ran that an interrupted move has paused.
            used = [former_host]
        left = [place for place in used if place != host]
        for data in homes.list_data(spec, homes.Kind.HOST):
            if left and data not in movable:
                yield _describe_move(spec["Name"], data, left[0], [host])
