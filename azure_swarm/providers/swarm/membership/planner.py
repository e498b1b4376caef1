"""Pure functions that plan the actions that bring a swarm node to its desired state.

`membership.py` takes the snapshots and performs the actions.
Every rule has a case in tests/unit/providers/membership/planner/.
"""

import dataclasses
import enum
from collections.abc import Mapping, Sequence, Set

from azure_swarm.boot import host_names
from azure_swarm.engine_api.nodes import EngineInfo, LocalState, Node, Role
from azure_swarm.providers.swarm.membership import quorum
from azure_swarm.providers.swarm.membership.quorum import Refused


class Verb(enum.Enum):
    """The kind of an action in a membership plan."""

    JOIN = "join"
    LEAVE = "leave"
    LEAVE_BY_FORCE = "leave by force"
    AWAIT_QUORUM = "await quorum"
    AWAIT_MANAGERS = "await managers"
    AWAIT_MEMBER = "await member"
    AWAIT_GONE = "await gone"
    LABEL = "label"
    PROMOTE = "promote"
    DEMOTE = "demote"
    SET_AVAILABILITY = "set availability"
    CHECK_DATA = "check data"
    CHECK_SHUTDOWN = "check shutdown"
    AWAIT_OTHERS = "await others"
    AWAIT_SERVING = "await serving"
    AWAIT_PROBES = "await probes"
    STOP_TRAFFIC = "stop traffic"
    KEEP_TRAFFIC_AWAY = "keep traffic away"
    AWAIT_REQUESTS = "await last requests"
    RESUME_TRAFFIC = "resume traffic"
    EVACUATE = "evacuate"
    EVACUATE_FOR_NOW = "evacuate for now"
    EVACUATE_GLOBAL = "evacuate global services"
    RELEASE = "release services"
    AWAIT_DRAINED = "await drained"
    END_RESTART = "end restart"
    REMOVE = "remove"


# These actions need SSH access to the host. The other steps of leaving go through the managers.
_ON_HOST = (Verb.STOP_TRAFFIC, Verb.AWAIT_REQUESTS, Verb.LEAVE)


@dataclasses.dataclass(frozen=True)
class Action:
    """One step of a plan; `argument` is a role, an availability or a node id."""

    verb: Verb
    argument: str = ""

    def __str__(self) -> str:
        return f"{self.verb.value} {self.argument}".rstrip()


@dataclasses.dataclass(frozen=True)
class Snapshot:
    """The current state: the swarm's id and nodes, and the status of the host's Docker engine."""

    cluster_id: str
    nodes: Sequence[Node]
    engine: EngineInfo | None
    """None if the host cannot be reached."""
    wanted_managers: Sequence[str] = ()


@dataclasses.dataclass(frozen=True)
class NodeSpec:
    """The desired state of a node; `availability` is active, pause or drain."""

    host: str
    role: Role
    availability: str
    labels: Mapping[str, str]


def is_settled(wanted: NodeSpec, snapshot: Snapshot) -> bool:
    """Return whether the membership state is stable enough to plan from.

    The state is unstable while the host or a manager is restarting, is joining or has just died.
    """
    engine = snapshot.engine
    if wanted.role is Role.MANAGER and quorum.is_changing(snapshot.nodes):
        return False
    if engine is None:
        return not any(
            node.ready and host_names.matches(node.hostname, wanted.host)
            for node in snapshot.nodes
        )
    node = _find_by_id(engine.node_id, snapshot.nodes)
    if engine.state is LocalState.PENDING:
        # Docker finishes a join automatically. It also reconnects to its swarm, unless the swarm no
        # longer lists the node.
        return engine.node_id != "" and node is None
    return engine.state is not LocalState.ACTIVE or node is None or node.ready


def plan_join(wanted: NodeSpec, snapshot: Snapshot) -> list[Action]:
    """Plan the actions that join a host to the swarm, or update its node if it is a member."""
    engine = snapshot.engine
    if engine is None:
        raise Refused(f"Host '{wanted.host}' cannot join: it cannot be reached.")
    if engine.state is LocalState.LOCKED:
        raise Refused(
            f"Host '{wanted.host}' is locked. "
            "Unlock it with 'docker swarm unlock' on the host, then run the command again."
        )
    if engine.state is LocalState.ACTIVE and not _is_in_swarm(engine, snapshot):
        raise Refused(
            f"Host '{wanted.host}' is a member of another swarm. "
            "Run 'docker swarm leave' on the host, then run the command again."
        )

    node = _find_by_id(engine.node_id, snapshot.nodes)
    # An engine that has restarted is pending until it hears from a manager; the
    # managers still list it as ready.
    returns = engine.state is LocalState.PENDING and node is not None and node.ready
    if node is not None and (engine.state is LocalState.ACTIVE or returns):
        return _plan_change(wanted, node, snapshot)

    actions = []
    if engine.state is not LocalState.INACTIVE:
        # End an interrupted join, or a membership that the managers no longer list.
        actions.append(Action(Verb.LEAVE_BY_FORCE))

    # Remove the nodes of dead machines: nodes with this hostname and, before a manager joins,
    # obsolete managers. An obsolete manager is removed if it has a replacement, or if the quorum
    # would otherwise depend on the new manager.
    managers = snapshot.wanted_managers
    quorum_is_tight = not quorum.allows_change(snapshot.nodes)
    for other in snapshot.nodes:
        is_namesake = host_names.matches(other.hostname, wanted.host)
        is_obsolete = wanted.role is Role.MANAGER and _is_obsolete(other, managers)
        must_go = is_obsolete and (quorum_is_tight or _has_successor(other, managers))
        if is_namesake or must_go:
            actions += _remove_dead(other, snapshot)

    drains = wanted.availability == "drain"
    if drains:
        # This comes before the join, since every node forwards the published ports.
        actions.append(Action(Verb.KEEP_TRAFFIC_AWAY))
    # A node joins drained, so that no task starts before the node has its labels.
    actions += [Action(Verb.JOIN), Action(Verb.AWAIT_MEMBER)]
    if wanted.role is Role.MANAGER:
        # It has joined as a worker: if it dies meanwhile, it does not count in the quorum.
        actions += _with_quorum(Action(Verb.PROMOTE))
    if not drains:
        actions.append(Action(Verb.RESUME_TRAFFIC))
    if wanted.labels:
        actions.append(Action(Verb.LABEL))
    if not drains:
        actions.append(Action(Verb.SET_AVAILABILITY, wanted.availability))
    return actions


def _is_in_swarm(engine: EngineInfo, snapshot: Snapshot) -> bool:
    if engine.cluster_id:
        return engine.cluster_id == snapshot.cluster_id
    if _find_by_id(engine.node_id, snapshot.nodes) is not None:
        return True
    managers = {node.manager_address for node in quorum.list_managers(snapshot.nodes)}
    return not managers.isdisjoint(engine.remote_managers)


def _find_by_id(node_id: str, nodes: Sequence[Node]) -> Node | None:
    for node in nodes:
        if node.node_id == node_id:
            return node
    return None


def _is_obsolete(node: Node, wanted_managers: Sequence[str]) -> bool:
    """Return whether a node is a dead manager that is no longer among the desired managers.

    Until it is removed, it still counts towards the size of the quorum.
    """
    if node.role is not Role.MANAGER or node.ready or node.reachable:
        return False
    return not host_names.matches_any(node.hostname, wanted_managers)


def _has_successor(node: Node, wanted: Sequence[str]) -> bool:
    """Return whether `wanted` contains the node's host, ignoring generations in host names."""
    successors = [host_names.strip_generation(name) for name in wanted]
    host = host_names.strip_generation(node.hostname)
    return host_names.matches_any(host, successors)


def list_leftovers(
    nodes: Sequence[Node],
    wanted_managers: Sequence[str],
    former_managers: Sequence[str] = (),
    known_hosts: Sequence[str] = (),
) -> list[Node]:
    """List obsolete dead nodes, and nodes that never finished joining and so have no hostname.

    Managers added by someone else are excluded, because they may only be restarting. Known hosts
    (desired, or in the state) are excluded because they leave through their own resources. A dead
    worker that is another generation of a known host is included: it joined during an interrupted
    `up`.
    """

    def is_leftover(node: Node) -> bool:
        if not node.hostname:
            return True
        if node.role is Role.WORKER:
            is_known = host_names.matches_any(node.hostname, known_hosts)
            return not node.ready and not is_known and _has_successor(node, known_hosts)
        is_former = host_names.matches_any(node.hostname, former_managers)
        was_ours = is_former or _has_successor(node, wanted_managers)
        return was_ours and _is_obsolete(node, wanted_managers)

    return [node for node in nodes if is_leftover(node)]


def _remove_dead(node: Node, snapshot: Snapshot) -> list[Action]:
    """Plan to wait until a node is down, and then remove it from the swarm.

    A running machine is not removed this way. It must leave the swarm itself.
    """
    actions = [Action(Verb.AWAIT_GONE, node.node_id)]
    if node.role is Role.MANAGER and not quorum.is_left_out(node):
        quorum.refuse_lost_quorum(node, snapshot.nodes)
        actions.append(Action(Verb.DEMOTE, node.node_id))
    # If the node died while being drained, services still have evacuation constraints.
    actions.append(Action(Verb.RELEASE, node.node_id))
    actions.append(Action(Verb.REMOVE, node.node_id))
    return actions


def _plan_change(wanted: NodeSpec, node: Node, snapshot: Snapshot) -> list[Action]:
    """Plan the updates to an existing node, including undoing an interrupted leave or restart."""
    actions = []
    differs = node.availability != wanted.availability
    if differs and wanted.availability == "drain":
        actions.append(Action(Verb.CHECK_DATA, node.node_id))
    if not node.ready:
        actions.append(Action(Verb.AWAIT_MEMBER))
    if dict(node.labels) != dict(wanted.labels):
        actions.append(Action(Verb.LABEL))

    if node.role is not wanted.role:
        if wanted.role is Role.MANAGER:
            actions += _with_quorum(Action(Verb.PROMOTE))
        elif quorum.is_last_manager(node, snapshot.nodes):
            raise Refused(
                f"Manager '{node.hostname}' cannot become a worker, "
                "because it is the last manager."
            )
        else:
            actions += _remove_obstacles(node, snapshot)
            actions += _with_quorum(Action(Verb.DEMOTE, node.node_id))

    if wanted.availability == "drain":
        # Drain it like a node that leaves. It gets no traffic until it is active again.
        if differs:
            actions += _drain(node)
        actions.append(Action(Verb.KEEP_TRAFFIC_AWAY))
    elif wanted.availability == "active":
        actions.append(Action(Verb.RESUME_TRAFFIC))
        if differs:
            actions.append(Action(Verb.SET_AVAILABILITY, wanted.availability))
            actions.append(Action(Verb.RELEASE, node.node_id))
            actions.append(Action(Verb.END_RESTART))
    elif differs:
        actions.append(Action(Verb.SET_AVAILABILITY, wanted.availability))
    return actions


def _remove_obstacles(leaving: Node, snapshot: Snapshot) -> list[Action]:
    """Plan the removal of dead managers that would break the quorum when `leaving` is demoted.

    Raises `Refused` if the dead managers are still among the desired managers.
    """
    if quorum.allows_change(snapshot.nodes):
        return []

    # A desired manager leaves only when the whole swarm is destroyed.
    swarm_ends = host_names.matches_any(leaving.hostname, snapshot.wanted_managers)
    wanted = [] if swarm_ends else snapshot.wanted_managers
    managers = quorum.list_managers(snapshot.nodes)
    obstacles = [node for node in managers if _is_obsolete(node, wanted)]
    remaining = [node for node in snapshot.nodes if node not in obstacles]
    quorum.refuse_lost_quorum(leaving, remaining)

    actions = []
    for node in obstacles:
        actions += _remove_dead(node, snapshot)
    return actions


def _with_quorum(action: Action) -> list[Action]:
    return [Action(Verb.AWAIT_QUORUM), action, Action(Verb.AWAIT_QUORUM)]


def _drain(node: Node) -> list[Action]:
    """Plan the actions that drain a node without dropping requests."""
    return [
        Action(Verb.CHECK_SHUTDOWN, node.node_id),
        *_end_traffic(node),
        Action(Verb.EVACUATE, node.node_id),
        Action(Verb.SET_AVAILABILITY, "drain"),
        Action(Verb.RELEASE, node.node_id),
        Action(Verb.AWAIT_DRAINED, node.node_id),
    ]


def _end_traffic(node: Node) -> list[Action]:
    """Plan the actions that stop traffic to a node once the other nodes are serving."""
    return [
        Action(Verb.AWAIT_OTHERS, node.node_id),
        Action(Verb.STOP_TRAFFIC),
        # A paused node does not receive tasks from other leaving nodes. The pause also tells the
        # next run that the drain has begun, so it precedes the wait, which may fail.
        Action(Verb.SET_AVAILABILITY, "pause"),
        Action(Verb.AWAIT_REQUESTS),
    ]


def plan_leave(host: str, node_id: str, snapshot: Snapshot) -> list[Action]:
    """Plan the actions that remove a node without dropping requests or losing quorum.

    A dead node is removed through the managers.
    """
    nodes = snapshot.nodes
    engine = snapshot.engine
    by_name = (node for node in nodes if host_names.matches(node.hostname, host))
    node = _find_by_id(node_id, nodes) or next(by_name, None)
    if node is None:
        # No manager lists the host, but its engine may still be in the swarm; then it
        # leaves by force.
        if engine is None or engine.state is LocalState.INACTIVE:
            return []
        if engine.state is LocalState.ACTIVE and not _is_in_swarm(engine, snapshot):
            return []
        return [Action(Verb.LEAVE_BY_FORCE)]

    if quorum.is_last_manager(node, nodes):
        others = sorted(
            other.hostname
            for other in nodes
            if other.ready and other.node_id != node.node_id
        )
        if others:
            raise Refused(
                f"Manager '{node.hostname}' cannot leave, because it is the last manager "
                f"and {', '.join(others)} would be left without one. "
                "Remove those nodes first."
            )
        return [Action(Verb.LEAVE_BY_FORCE)] if engine is not None else []

    # The entry may be that of an old machine with the same name.
    is_member = (
        engine is not None
        and engine.node_id == node.node_id
        and engine.state is not LocalState.INACTIVE
    )
    if not node.ready:
        # The host's Docker engine may still be running, disconnected from the managers.
        leave = [Action(Verb.LEAVE_BY_FORCE)] if is_member else []
        return [*leave, *_remove_dead(node, snapshot)]
    # Without SSH, the managers can still drain the node, but only if its id is certain.
    is_silent = engine is None and node.node_id == node_id
    if not is_member and not is_silent:
        return _remove_dead(node, snapshot)

    actions = []
    staying = [
        other
        for other in nodes
        if other.ready and other.availability == "active" and other is not node
    ]
    if node.role is Role.MANAGER:
        actions += _remove_obstacles(node, snapshot)
    elif all(other.role is Role.MANAGER for other in staying):
        # The managers take over traffic from the last worker, and may only just have been added to
        # the load balancer.
        actions.append(Action(Verb.AWAIT_PROBES))
    actions += _drain(node)
    if node.role is Role.MANAGER:
        actions += _with_quorum(Action(Verb.DEMOTE, node.node_id))
    # Its own engine confirms that it left, so there is no need to wait until the
    # managers miss its heartbeats.
    actions += [Action(Verb.LEAVE), Action(Verb.REMOVE, node.node_id)]

    if engine is None:
        return [action for action in actions if action.verb not in _ON_HOST]
    return actions


def may_start_leaving(
    node_id: str,
    nodes: Sequence[Node],
    *,
    leaving: Set[str],
    waiting: Set[str],
    limit: int,
) -> bool:
    """Return whether a worker may start leaving, given the workers `leaving` and `waiting`.

    At most `limit` workers leave at a time, and each needs an active worker to take over its tasks.
    If no such worker remains, they leave one at a time. An inactive worker never waits, because an
    interrupted run has started draining it or it is not serving.
    """
    ready = {node.node_id for node in nodes if node.role is Role.WORKER and node.ready}
    inactive = {
        node.node_id
        for node in nodes
        if node.node_id in ready and node.availability != "active"
    }
    active = ready - inactive
    if node_id not in active:
        return True

    busy = ready & (leaving | (waiting & inactive))
    staying = active - busy - {node_id}
    allowed = min(limit, len(staying))
    return len(busy) < max(1, allowed)


def order_restarts(hosts: Sequence[str], nodes: Sequence[Node]) -> list[str]:
    """Sort hosts into restart order: workers, then managers, and the leader last.

    This order causes at most one leader election.
    """

    def rank(host: str) -> tuple[bool, bool, str]:
        entries = [node for node in nodes if host_names.matches(node.hostname, host)]
        is_manager = any(node.role is Role.MANAGER for node in entries)
        is_leader = any(node.leader for node in entries)
        return is_manager, is_leader, host

    return sorted(hosts, key=rank)


def plan_restart(host: str, snapshot: Snapshot) -> list[Action]:
    """Plan the actions that drain a host before it restarts.

    Services that can run on other nodes move first. Services with local data stop last, because
    they are down until the host is back. The actions can be planned again after an interruption.
    """
    node = _require_member(host, snapshot)
    if node.role is Role.MANAGER and not quorum.is_complete(snapshot.nodes):
        managers = quorum.list_managers(snapshot.nodes)
        missing = sorted(other.hostname for other in managers if not other.reachable)
        raise Refused(
            f"Manager '{node.hostname}' cannot be restarted while "
            f"{', '.join(missing) or 'a leader'} is missing. Bring it back first."
        )

    actions = [
        *_end_traffic(node),
        Action(Verb.EVACUATE_FOR_NOW, node.node_id),
        Action(Verb.EVACUATE_GLOBAL, node.node_id),
        Action(Verb.SET_AVAILABILITY, "drain"),
        Action(Verb.AWAIT_DRAINED, node.node_id),
    ]
    if node.role is Role.MANAGER:
        # All this takes minutes, in which another manager may have died.
        actions.append(Action(Verb.AWAIT_MANAGERS))
    return actions


def plan_return(wanted: NodeSpec, snapshot: Snapshot) -> list[Action]:
    """Plan the actions that return a node to service after its host has restarted."""
    node = _require_member(wanted.host, snapshot)
    # The node returns to service regardless of the state of the other managers.
    actions = [Action(Verb.AWAIT_MEMBER)]
    if wanted.availability == "drain":
        actions.append(Action(Verb.KEEP_TRAFFIC_AWAY))
    elif wanted.availability == "active":
        actions.append(Action(Verb.RESUME_TRAFFIC))
    return [
        *actions,
        Action(Verb.SET_AVAILABILITY, wanted.availability),
        Action(Verb.RELEASE, node.node_id),
        Action(Verb.AWAIT_SERVING),
    ]


def _require_member(host: str, snapshot: Snapshot) -> Node:
    engine = snapshot.engine
    if engine is None:
        state = "cannot be reached"
    else:
        node = _find_by_id(engine.node_id, snapshot.nodes)
        if node is not None and engine.state is LocalState.ACTIVE:
            return node
        state = f"is {engine.state.value}"
    raise Refused(
        f"Host '{host}' must be a member of the swarm to be restarted gracefully, "
        f"but it {state}."
    )
