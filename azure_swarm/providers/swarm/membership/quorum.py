"""The rules about a swarm's managers as a group, as pure functions.

Each has a case in tests/unit/providers/membership/planner/.

https://docs.docker.com/engine/swarm/admin_guide/
"""

from collections.abc import Mapping, Sequence

from azure_swarm.engine_api.nodes import EngineInfo, LocalState, Node, Role
from azure_swarm.providers import kit


class Refused(kit.ResourceError):
    """A change would break a rule. The text names the rule and the remedy."""


class Locked(Refused):
    """A manager has restarted, and no known key unlocks it."""

    def __init__(self, host: str) -> None:
        super().__init__(
            f"Manager '{host}' is locked and its key is unknown; "
            "unlock it with 'docker swarm unlock', then run again."
        )


def list_managers(nodes: Sequence[Node]) -> list[Node]:
    """List the managers that take part in the consensus."""
    return [
        node for node in nodes if node.role is Role.MANAGER and not is_left_out(node)
    ]


def is_left_out(node: Node) -> bool:
    """True if a node is listed as a manager but has no part in the consensus.

    A recovery from a lost quorum leaves such entries. They count in no quorum, and the
    engine refuses to demote them.
    """
    return not node.ready and not node.manager_address


def is_last_manager(manager: Node, nodes: Sequence[Node]) -> bool:
    """True if a node is the only manager."""
    manager_ids = [node.node_id for node in list_managers(nodes)]
    return manager_ids == [manager.node_id]


def has_quorum(nodes: Sequence[Node]) -> bool:
    """True if one manager can join or leave now.

    That needs a leader, and a quorum that does not depend on this manager.
    """
    managers = list_managers(nodes)
    has_leader = sum(node.leader for node in managers) == 1
    return has_leader and not is_changing(nodes) and allows_change(nodes)


def is_changing(nodes: Sequence[Node]) -> bool:
    """True if a manager has just joined the consensus or left it.

    It is not reachable then, although its machine lives or the others think so.
    """
    return any(node.ready and not node.reachable for node in list_managers(nodes))


def is_complete(nodes: Sequence[Node]) -> bool:
    """True if there is a leader and no manager is missing, so that one may restart."""
    managers = list_managers(nodes)
    has_leader = sum(node.leader for node in managers) == 1
    return has_leader and all(node.reachable for node in managers)


def allows_change(nodes: Sequence[Node]) -> bool:
    """True if enough managers are reachable for one to join or leave.

    Either none is missing, or the others have a majority without that one. So a dead
    manager, whose own successor comes later, does not block the change of another one.
    """
    managers = list_managers(nodes)
    reachable = sum(node.reachable for node in managers)
    # The newcomer may fail, so it does not count. The result is the same for a manager that leaves.
    needed = (len(managers) + 1) // 2 + 1
    return reachable == len(managers) or reachable >= needed


def refuse_lost_quorum(leaving: Node, nodes: Sequence[Node]) -> None:
    """Raise `Refused` if the other managers have no majority among themselves."""
    others = [node for node in list_managers(nodes) if node.node_id != leaving.node_id]
    reachable = sum(node.reachable for node in others)
    needed = len(others) // 2 + 1
    if reachable < needed:
        raise Refused(
            f"Manager '{leaving.hostname}' must not leave: "
            f"of the {len(others)} managers that would remain "
            f"{reachable} can be reached and quorum needs {needed}; "
            "bring the others back first."
        )


def must_start_swarm(engines: Mapping[str, EngineInfo | None]) -> bool:
    """True if there is no swarm yet, False if a manager is in one that can be adopted.

    `engines` holds every wanted or known manager. Raises `Refused` if a new swarm could
    be a second one.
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
            f"The managers are members of different swarms ({', '.join(swarms)}); "
            "remove those that do not belong."
        )
    if swarms:
        return False
    if active:
        raise Refused(
            f"Host '{min(active)}' is a worker of a swarm whose managers are unknown; "
            "run 'docker swarm leave' on the host, then run again."
        )

    unreachable = sorted(host for host, engine in engines.items() if engine is None)
    if unreachable:
        raise Refused(
            f"No new swarm is started while {', '.join(unreachable)} cannot be "
            "reached: a swarm may still run there; "
            "bring it back, or remove it from the state with 'pulumi state delete'."
        )

    known = {
        host: engine for host, engine in sorted(engines.items()) if engine is not None
    }
    for host, engine in known.items():
        if engine.state is LocalState.LOCKED:
            raise Locked(host)
    for host, engine in known.items():
        # An engine in error reports no id (moby, daemon/cluster/noderunner.go), so it may
        # have belonged to a swarm. A pending one without an id never did: its join was
        # interrupted before the managers assigned one.
        is_returning = engine.state is LocalState.PENDING and engine.node_id != ""
        if engine.state is LocalState.ERROR or is_returning:
            raise Refused(
                f"No new swarm is started while the engine of {host} may still belong "
                f"to one ({engine.state.value}): restore that swarm, "
                "or run 'docker swarm leave --force' on the host, then run again."
            )
    return True


def refuse_second_swarm(others: Mapping[str, EngineInfo | None]) -> None:
    """Raise `Refused` if hosts other than a new swarm's managers are in one already."""
    members = sorted(
        host
        for host, engine in others.items()
        if engine and engine.state is LocalState.ACTIVE
    )
    if members:
        raise Refused(
            f"No second swarm is started, since {', '.join(members)} has one without "
            "any wanted manager; keep one of its managers until the next update, "
            "or run 'docker swarm leave --force' on these hosts."
        )
