"""Which nodes may run a task: placement constraints, evaluated as swarmkit does, and the data that does not move.

https://docs.docker.com/reference/compose-file/deploy/#placement
"""

import dataclasses
import ipaddress
import posixpath
import re
from collections.abc import Mapping, Sequence
from typing import Any

_CONSTRAINT = re.compile(
    r"\s*([A-Za-z_][\w.\-]+)\s*(==|!=)\s*([\w:\-\s.*()?+\[\]\\^$|/]+?)\s*", re.ASCII
)
# The prefixes of keys that end with the name of a label.
_NODE_LABEL = "node.labels."
_ENGINE_LABEL = "engine.labels."
EXCLUSION = "node.id!="
"""The constraint that keeps a service off one node, before the id of the node."""
_HOLD = "NODE.ID=="
"""The constraint that holds a service on one node.

Swarm ignores the case of `node.id`, and people write it small.
"""
_NOUNS = {
    "node.id": "id",
    "node.hostname": "host name",
    "node.ip": "address",
    "node.role": "role",
    "node.platform.os": "operating system",
    "node.platform.arch": "architecture",
}

# Every host has these of its own: what lies there belongs to the host, or is gone after
# a restart anyway.
_SYSTEM = (
    *(
        "/bin",
        "/boot",
        "/dev",
        "/lib",
        "/lib64",
        "/proc",
        "/run",
        "/sbin",
        "/sys",
        "/tmp",
        "/var/run",
    ),
    *("/usr/bin", "/usr/lib", "/usr/sbin", "/usr/share", "/usr/src"),
    *(
        "/etc/group",
        "/etc/hostname",
        "/etc/hosts",
        "/etc/localtime",
        "/etc/machine-id",
        "/etc/os-release",
    ),
    *("/etc/passwd", "/etc/resolv.conf", "/etc/ssl/certs", "/etc/timezone"),
)
# The same, but a folder inside may belong to a service.
_SHARED = (
    "/",
    "/etc",
    "/var/lib/docker",
    "/var/lib/docker/containers",
    "/var/lib/docker/volumes",
    "/var/log",
)
_IN_MEMORY = ("tmpfs", "ramfs")


@dataclasses.dataclass(frozen=True)
class Constraint:
    """A constraint: the fact named by `key` must equal `value`, or must not."""

    key: str
    equal: bool
    value: str

    @property
    def lack(self) -> str:
        """Why a node does not satisfy the constraint, such as "label disk is not 'ssd'"."""
        noun = _NOUNS.get(self.key, "")
        for prefix, label in ((_NODE_LABEL, "label"), (_ENGINE_LABEL, "engine label")):
            if self.key.startswith(prefix):
                noun = f"{label} {self.key.removeprefix(prefix)}"
        if not noun:
            return f"swarm knows no {self.key}"
        return (
            f"{noun} is not '{self.value}'"
            if self.equal
            else f"{noun} is '{self.value}'"
        )


def parse(text: str) -> Constraint | None:
    """Return a constraint; None if the text is invalid, in which case the engine refuses the service."""
    match = _CONSTRAINT.fullmatch(text)
    if match is None:
        return None
    key, operator, value = match.groups()
    # Swarm accepts `Node.Role` too, but the names of labels are case-sensitive.
    prefix = next(
        (
            prefix
            for prefix in (_NODE_LABEL, _ENGINE_LABEL)
            if key.lower().startswith(prefix)
        ),
        "",
    )
    key = prefix + key[len(prefix) :] if prefix else key.lower()
    return Constraint(key, operator == "==", value)


def holds(constraint: Constraint, fact: str | None) -> bool:
    """True if a node's fact satisfies the constraint; None is a fact that swarm does not know."""
    if fact is None:
        return False
    if constraint.key != "node.ip":
        return (fact.lower() == constraint.value.lower()) is constraint.equal
    try:
        network = ipaddress.ip_network(constraint.value, strict=False)
        return (ipaddress.ip_address(fact) in network) is constraint.equal
    except ValueError:
        return not constraint.equal


def is_ready(node: Mapping[str, Any]) -> bool:
    """True if the managers hear from a node."""
    return bool(node["Status"]["State"] == "ready")


def takes_tasks(node: Mapping[str, Any]) -> bool:
    """True if new tasks may start on a node."""
    return is_ready(node) and bool(node["Spec"]["Availability"] == "active")


def satisfies(node: Mapping[str, Any], text: str) -> bool:
    """True if a node satisfies a constraint; an invalid one excludes no node."""
    constraint = parse(text)
    return constraint is None or holds(constraint, _find_fact(node, constraint.key))


def list_local_volumes(spec: Mapping[str, Any]) -> list[str]:
    """List what a ServiceSpec keeps on the disk of the node that runs the task: names of volumes, paths of folders."""
    mounts = (spec["TaskTemplate"].get("ContainerSpec") or {}).get("Mounts") or []
    return [name for mount in mounts if (name := _find_data(mount))]


def describe_data(name: str) -> str:
    """Return the name of a volume, or the path of a folder, with its kind."""
    return f"folder '{name}'" if name.startswith("/") else f"volume '{name}'"


def _find_data(mount: Mapping[str, Any]) -> str:
    """Return the volume or folder in which a mount keeps data on the node's disk, or an empty string."""
    source = str(mount.get("Source") or "")
    if mount.get("Type") == "bind":
        return posixpath.normpath(source) if _is_written(mount, source) else ""
    driver = (mount.get("VolumeOptions") or {}).get("DriverConfig") or {}
    if mount.get("Type") != "volume" or driver.get("Name", "local") != "local":
        return ""
    # With options, the local driver mounts a folder of the host, a disk, memory, or
    # something remote, such as NFS.
    options = driver.get("Options") or {}
    device = str(options.get("device", ""))
    if not {"bind", "rbind"}.isdisjoint(str(options.get("o", "")).split(",")):
        return source if _is_written(mount, device) else ""
    is_local = device == "" or device.startswith("/dev/")
    return source if is_local and options.get("type") not in _IN_MEMORY else ""


def _is_written(mount: Mapping[str, Any], folder: str) -> bool:
    """True if a service may keep data of its own in a folder of the host."""
    path = posixpath.normpath(folder)
    is_system = path in _SHARED or any(
        path == system or path.startswith(f"{system}/") for system in _SYSTEM
    )
    return path.startswith("/") and not is_system and not mount.get("ReadOnly")


def exclude_node(spec: dict[str, Any], node_id: str) -> None:
    """Keep a service off one node by a constraint in its ServiceSpec."""
    _set_constraint(spec, node_id, [f"{EXCLUSION}{node_id}"])


def hold_on_node(spec: dict[str, Any], node_id: str) -> None:
    """Hold a service on one node by a constraint in its ServiceSpec."""
    _set_constraint(spec, node_id, [f"{_HOLD}{node_id}"])


def free_from_node(spec: dict[str, Any], node_id: str) -> None:
    """Neither exclude a node nor hold a service there any more."""
    _set_constraint(spec, node_id, [])


def _set_constraint(spec: dict[str, Any], node_id: str, wanted: Sequence[str]) -> None:
    replace_constraints(spec, (f"{EXCLUSION}{node_id}", f"{_HOLD}{node_id}"), wanted)


def list_constraints(spec: Mapping[str, Any]) -> list[str]:
    """List the placement constraints of a ServiceSpec."""
    return (spec["TaskTemplate"].get("Placement") or {}).get("Constraints") or []


def replace_constraints(
    spec: dict[str, Any], removed: Sequence[str], added: Sequence[str]
) -> None:
    """Remove some constraints of a ServiceSpec, and add others at the end."""
    placement = spec["TaskTemplate"].get("Placement") or {}
    others = [text for text in list_constraints(spec) if text not in removed]
    spec["TaskTemplate"]["Placement"] = {**placement, "Constraints": [*others, *added]}


def is_held(spec: Mapping[str, Any], node_id: str) -> bool:
    """True if `hold_on_node` holds a service on a node."""
    return f"{_HOLD}{node_id}" in list_constraints(spec)


def list_excluded_nodes(spec: Mapping[str, Any]) -> list[str]:
    """List the ids of the nodes that a ServiceSpec excludes one by one."""
    return [
        text.removeprefix(EXCLUSION)
        for text in list_constraints(spec)
        if text.startswith(EXCLUSION)
    ]


def _find_fact(node: Mapping[str, Any], key: str) -> str | None:
    description = node.get("Description") or {}
    if key.startswith(_NODE_LABEL):
        return str(
            (node["Spec"].get("Labels") or {}).get(key.removeprefix(_NODE_LABEL), "")
        )
    if key.startswith(_ENGINE_LABEL):
        labels = (description.get("Engine") or {}).get("Labels") or {}
        return str(labels.get(key.removeprefix(_ENGINE_LABEL), ""))
    platform = description.get("Platform") or {}
    facts = {
        "node.id": node["ID"],
        "node.role": node["Spec"]["Role"],
        "node.hostname": description.get("Hostname", ""),
        "node.ip": (node.get("Status") or {}).get("Addr", ""),
        "node.platform.os": platform.get("OS", ""),
        "node.platform.arch": platform.get("Architecture", ""),
    }
    return facts.get(key)
