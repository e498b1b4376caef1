"""Nodes, as the managers list them and as each engine sees itself.

The Engine API calls these views Node and Info.Swarm.
"""

import dataclasses
import enum
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, NodeFacts, disk


class LocalState(enum.Enum):
    """The state of an engine's own membership (LocalNodeState)."""

    INACTIVE = "inactive"
    PENDING = "pending"
    ACTIVE = "active"
    ERROR = "error"
    LOCKED = "locked"


class Role(enum.Enum):
    """The role of a node."""

    WORKER = "worker"
    MANAGER = "manager"


@dataclasses.dataclass(frozen=True)
class Node:
    """A node as the managers list it.

    `reachable` and `leader` are about managers only. After an election, a node is
    `unheard` until the new leader hears from it or lists it as down.
    """

    node_id: str
    hostname: str
    role: Role
    ready: bool
    availability: str
    labels: Mapping[str, str]
    """The labels without that of the disk."""
    reachable: bool = False
    leader: bool = False
    address: str = ""
    manager_address: str = ""
    unheard: bool = False


@dataclasses.dataclass(frozen=True)
class EngineInfo:
    """An engine's own membership.

    Only managers know the cluster's id; every member knows the managers' addresses. An
    engine whose certificate has `expired` while it was stopped is in error, and cannot
    return by itself.
    """

    state: LocalState
    node_id: str = ""
    cluster_id: str = ""
    remote_managers: Sequence[str] = ()
    expired: bool = False

    @property
    def summary(self) -> str:
        """The state, or the reason for it."""
        return "certificate expired" if self.expired else self.state.value


def read_hostname(node: ApiObject) -> str:
    """Return the hostname of a node (Engine API: Node); empty while it is joining."""
    return NodeFacts(node).hostname


def read_node(node: ApiObject) -> Node:
    """Read a Node of the Engine API."""
    spec = node["Spec"]
    facts = NodeFacts(node)
    return Node(
        node_id=node["ID"],
        hostname=facts.hostname,
        role=Role(spec["Role"]),
        ready=facts.state == "ready",
        availability=spec["Availability"],
        labels=disk.drop_label(facts.labels),
        reachable=facts.reachability == "reachable",
        leader=facts.is_leader,
        address=facts.address,
        manager_address=facts.manager_address,
        # A node that is joining is unknown, too, but has no hostname yet.
        unheard=facts.state == "unknown" and facts.hostname != "",
    )


def has_expired(info: Mapping[str, Any]) -> bool:
    """True if an engine's certificate expired while the engine was stopped.

    Such an engine cannot return to its swarm.
    """
    in_error = info.get("LocalNodeState") == "error"
    # The words are from swarmkit, ca/certificates.go.
    return in_error and "not valid after" in info.get("Error", "")


def read_info(info: Mapping[str, Any]) -> EngineInfo:
    """Read an Info.Swarm of the Engine API."""
    cluster = info.get("Cluster") or {}
    managers = info.get("RemoteManagers") or ()
    return EngineInfo(
        state=LocalState(info["LocalNodeState"] or "inactive"),
        node_id=info["NodeID"],
        cluster_id=cluster.get("ID", ""),
        remote_managers=tuple(manager["Addr"] for manager in managers),
        expired=has_expired(info),
    )
