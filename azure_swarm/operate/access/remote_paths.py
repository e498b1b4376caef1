"""Finds the host and the folder behind an argument such as `web:/app` or `shop_data:/`."""

import dataclasses
import posixpath
import shlex

from azure_swarm import operate
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    disk,
    homes,
    mounts,
    names,
    rollout_status,
)
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.services import convergence
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
)


@dataclasses.dataclass(frozen=True)
class RemotePath:
    """A path in a container or volume on one host."""

    host: str
    root: str
    """A shell word for the host's folder that `path` starts from."""
    path: str
    service: ApiObject | None = None
    """The container's service, or None for a volume."""


async def find(
    stack: Stack, client: SwarmClient, name: str, path: str, index: int
) -> list[RemotePath]:
    """Locate the path of a `NAME:PATH` argument in each running container of a service.

    If the name is a volume's, or the service has no running task, locate the path in the volume
    instead. An `index` other than 0 selects one replica.
    """
    found = await resolve_name(stack, client, name)
    if not isinstance(found, str) and (
        paths := await _list_tasks(client, found, path, index)
    ):
        return paths
    if index:
        raise operate.OptionError("INDEX", f"a running replica of {name}", str(index))
    volume, path = require_volume(found, path, "the service has no running task")
    host, folder = await _locate_volume(client, volume)
    return [RemotePath(host, shlex.quote(folder), path)]


async def resolve_name(stack: Stack, client: SwarmClient, name: str) -> ApiObject | str:
    """Return the service with this full or short name, or else a volume's full name."""
    known: dict[str, ApiObject | str] = {}
    own: set[str] = set()
    for service in await client.list_services():
        known[Service(service).name] = service
        for volume in homes.list_volumes(service):
            known.setdefault(volume, volume)
        if names.BRANCH_LABEL not in Service(service).labels:
            own.update([Service(service).name, *homes.list_volumes(service)])

    # A short name never selects a preview environment.
    specs = stack.swarm.services
    volumes = {volume for spec in specs.values() for volume in homes.list_volumes(spec)}
    matches = [other for other in known if other.partition("_")[2] == name]
    candidates = (
        known.keys() & {name}
        or specs.keys() & matches
        or volumes.intersection(matches)
        # After a failed update, the state still has the previous specs.
        or own.intersection(matches)
    )
    if len(candidates) != 1:
        raise operate.ToolError(
            "The name before the colon must identify one service or volume "
            f"({', '.join(sorted(known))}); got '{name}'."
        )
    return known[candidates.pop()]


def require_volume(found: ApiObject | str, path: str, reason: str) -> tuple[str, str]:
    """Return the volume that contains a path of a service or volume, and the path in it."""
    if isinstance(found, str):
        return found, path
    location = mounts.locate(found, posixpath.normpath(path))
    mount = location.mount
    if mount not in Service(found).volumes:
        raise operate.ToolError(
            f"{path} is not in a named volume of {Service(found).name}, and {reason}."
        )
    folder = f"{posixpath.normpath(path)}/"
    for target, inner in mounts.index(found).items():
        if target.startswith(folder) and inner.get("Source"):
            raise operate.ToolError(
                f"{path} contains another mount at {target}, and {reason}. Copy "
                f"{mount['Source']}:PATH and {Service(found).name}:{target} separately."
            )
    slash = "/" if location.subpath and path.endswith(("/", "/.")) else ""
    return location.data, f"/{location.subpath}{slash}"


def get_storage(service: ApiObject, path: str) -> homes.Kind:
    """Return the kind of storage that a path in a service's container is on."""
    return mounts.locate(service, posixpath.normpath(path)).kind


async def _list_tasks(
    client: SwarmClient, service: ApiObject, path: str, index: int
) -> list[RemotePath]:
    _, tasks, nodes = await convergence.read_service(client, service["ID"])
    hosts = {node["ID"]: read_hostname(node) for node in nodes}
    running = rollout_status.list_in(rollout_status.list_alive(tasks, nodes), "running")
    paths = []
    for task in sorted(running, key=lambda task: task.get("Slot", 0)):
        if index in (0, Task(task).slot):
            # If the container has stopped, there is no such folder.
            inspect = f"docker inspect -f {{{{.State.Pid}}}} {Task(task).container_id}"
            root = f'"/proc/$({inspect})/root"'
            paths.append(RemotePath(hosts[task["NodeID"]], root, path, Task(task).spec))
    return paths


async def _locate_volume(client: SwarmClient, volume: str) -> tuple[str, str]:
    """Return the only host that stores a volume, and the volume's folder there."""
    services = await client.list_services()
    is_on_disk = any(
        volume in homes.list_data(service, homes.Kind.DISK) for service in services
    )
    folders = {}
    for node in await client.list_node_objects():
        host = read_hostname(node)
        if not is_on_disk:
            folders[host] = await _find_local_folder(client, host, volume)
        elif disk.is_on(node):
            folders[host] = f"{disk.FOLDER}/{volume}"

    hosts = [host for host, folder in folders.items() if folder]
    if len(hosts) != 1:
        raise operate.ToolError(
            f"Volume {volume} is stored on {' and '.join(hosts) or 'no host'}. "
            "Start a service that mounts it, and copy with SERVICE:PATH."
        )
    return hosts[0], folders[hosts[0]]


async def _find_local_folder(client: SwarmClient, host: str, volume: str) -> str:
    """Return a volume's folder on a host's own disk, or an empty string."""
    engine = await client.hosts.engine(host)
    listing = await engine.request("GET", "/volumes")
    for found in listing["Volumes"] or []:
        if found["Name"] == volume and found["Driver"] == "local":
            if not found["Options"]:
                return str(found["Mountpoint"])
            if homes.binds_folder(found["Options"]):
                return str(found["Options"]["device"])
    return ""
