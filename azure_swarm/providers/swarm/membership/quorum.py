"""Pure functions that protect the managers' quorum and prevent a second swarm.

Each rule has a case in tests/unit/providers/membership/planner/.

https://docs.docker.com/engine/swarm/admin_guide/
"""

from collections.abc import Mapping, Sequence

from azure_swarm.engine_api.nodes import EngineInfo, LocalState, Node, Role
from azure_swarm.providers import kit


class Refused(kit.ResourceError):
    """A membership change would break a safety rule. The message names the rule and the fix."""


class Locked(Refused):
    """A manager has restarted, and no known key unlocks it."""

    def __init__(self, host: str) -> None:
        super().__init__(
            f"Manager '{host}' is locked and its key is unknown. "
            "Unlock it with 'docker swarm unlock', then run the command again."
        )


def list_managers(nodes: Sequence[Node]) -> list[Node]:
    """List the managers that take part in the Raft consensus."""
    return [
        node for node in nodes if node.role is Role.MANAGER and not is_left_out(node)
    ]


def is_left_out(node: Node) -> bool:
    """Return whether a node that is listed as a manager is outside the Raft consensus.

    Recovering from a lost quorum leaves such nodes behind. They do not count towards the quorum,
    and Docker refuses to demote them.
    """
    return not node.ready and not node.manager_address


def is_last_manager(manager: Node, nodes: Sequence[Node]) -> bool:
    """True if a node is the only manager."""
    manager_ids = [node.node_id for node in list_managers(nodes)]
    return manager_ids == [manager.node_id]


def has_quorum(nodes: Sequence[Node]) -> bool:
    """Return whether one manager can safely join or leave now.

    This requires a leader, and a quorum that does not depend on that manager.
    """
    managers = list_managers(nodes)
    has_leader = sum(node.leader for node in managers) == 1
    return has_leader and not is_changing(nodes) and allows_change(nodes)


def is_changing(nodes: Sequence[Node]) -> bool:
    """Return whether a manager has just joined or left the Raft consensus.

    Such a manager is listed as ready but unreachable. Its machine is running, or the other managers
    still assume so.
    """
    return any(node.ready and not node.reachable for node in list_managers(nodes))


def is_complete(nodes: Sequence[Node]) -> bool:
    """Return whether there is a leader and all managers are reachable, so that one may restart."""
    managers = list_managers(nodes)
    has_leader = sum(node.leader for node in managers) == 1
    return has_leader and all(node.reachable for node in managers)


def allows_change(nodes: Sequence[Node]) -> bool:
    """Return whether enough managers are reachable for one manager to join or leave.

    Either all managers are reachable, or a majority exists without the joining or leaving manager.
    A dead manager that is replaced later therefore does not block changes to other managers.
    """
    managers = list_managers(nodes)
    reachable = sum(node.reachable for node in managers)
    # A joining manager may fail, so it does not count as reachable. The threshold is the same for a
    # leaving manager.
    needed = (len(managers) + 1) // 2 + 1
    return reachable == len(managers) or reachable >= needed


def refuse_lost_quorum(leaving: Node, nodes: Sequence[Node]) -> None:
    """Raise `Refused` unless a majority of the managers other than `leaving` is reachable."""
    others = [node for node in list_managers(nodes) if node.node_id != leaving.node_id]
    reachable = sum(node.reachable for node in others)
    needed = len(others) // 2 + 1
    if reachable < needed:
        raise Refused(
            f"Manager '{leaving.hostname}' cannot leave without breaking the quorum. "
            f"Of the {len(others)} managers that would remain, "
            f"{reachable} can be reached and quorum needs {needed}. "
            "Bring the others back first."
        )


def must_start_swarm(engines: Mapping[str, EngineInfo | None]) -> bool:
    """Return True if a swarm must be created, or False if an existing swarm can be adopted.

    `engines` covers every desired or known manager. Raises `Refused` if creating a swarm could
    result in two swarms.
    """
    active = {
        host: engine
        for host, engine in engines.items()
        if engine and engine.state is LocalState.ACTIVE
    }
    swarms = sorted(
        {engine.cluster_id for engine in active.values() if engine.cluster_id}
    )
    if len(swarms) > 1:
        raise Refused(
            f"The managers are members of different swarms ({', '.join(swarms)}). "
            "Remove the managers that do not belong to this stack's swarm."
        )
    if swarms:
        return False
    if active:
        raise Refused(
            f"Host '{min(active)}' is a worker of a swarm whose managers are unknown. "
            "Run 'docker swarm leave' on the host, then run the command again."
        )

    unreachable = sorted(host for host, engine in engines.items() if engine is None)
    if unreachable:
        raise Refused(
            f"Cannot start a new swarm while {', '.join(unreachable)} cannot be reached, "
            "because a swarm may still run there. "
            "Bring the host back, or remove it from the state with 'pulumi state delete'."
        )

    known = {
        host: engine for host, engine in sorted(engines.items()) if engine is not None
    }
    for host, engine in known.items():
        if engine.state is LocalState.LOCKED:
            raise Locked(host)
    for host, engine in known.items():
        # An engine in the error state reports no node id (moby, daemon/cluster/noderunner.go), so
        # it may have belonged to a swarm. A pending engine without an id never did: its join was
        # interrupted before the managers assigned the id.
        is_returning = engine.state is LocalState.PENDING and engine.node_id != ""
        if engine.state is LocalState.ERROR or is_returning:
            raise Refused(
                f"Cannot start a new swarm while the engine of {host} may still belong to "
                f"one ({engine.state.value}). Restore that swarm, "
                "or run 'docker swarm leave --force' on the host, "
                "then run the command again."
            )
    return True


def refuse_second_swarm(others: Mapping[str, EngineInfo | None]) -> None:
    """Raise `Refused` if a host other than the new swarm's managers is already in a swarm."""
    members = sorted(
        host
        for host, engine in others.items()
        if engine and engine.state is LocalState.ACTIVE
    )
    if members:
        raise Refused(
            f"Cannot start a second swarm: a swarm already runs on {', '.join(members)}, "
            "and none of the configured managers belongs to it. "
            "Keep one of its managers until the next update, "
            "or run 'docker swarm leave --force' on these hosts."
        )
