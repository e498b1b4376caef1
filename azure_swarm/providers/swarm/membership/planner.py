"""The rules of membership as pure functions, which plan the actions from the present state to the wanted one.

`membership.py` takes the snapshots and performs the actions.
Every rule has a case in tests/unit/providers/membership/planner/.
"""

import dataclasses
import enum
from collections.abc import Iterable, Mapping, Sequence, Set

from azure_swarm.boot import host_names
from azure_swarm.engine_api.nodes import EngineInfo, LocalState, Node, Role
from azure_swarm.providers.swarm.membership import quorum
from azure_swarm.providers.swarm.membership.quorum import Refused


class Verb(enum.Enum):
    """A kind of action."""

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


# These need SSH to the host; the managers do the others.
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
    """The present state: the swarm's id and nodes, and the host's own engine (None: it cannot be reached)."""

    cluster_id: str
    nodes: Sequence[Node]
    engine: EngineInfo | None
    wanted_managers: Sequence[str] = ()


@dataclasses.dataclass(frozen=True)
class NodeSpec:
    """The wanted state of a node; `availability` is active, pause or drain."""

    host: str
    role: Role
    availability: str
    labels: Mapping[str, str]


def is_settled(wanted: NodeSpec, snapshot: Snapshot) -> bool:
    """True unless the state is about to change by itself: the host or a manager restarts, joins, or has just died."""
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
        # The engine continues a join by itself, and returns to its swarm unless that
        # has forgotten it.
        return engine.node_id != "" and node is None
    return engine.state is not LocalState.ACTIVE or node is None or node.ready


def plan_join(wanted: NodeSpec, snapshot: Snapshot) -> list[Action]:
    """Plan how a host becomes the wanted node, whether or not it is a member."""
    engine = snapshot.engine
    if engine is None:
        raise Refused(f"Host '{wanted.host}' cannot join: it cannot be reached.")
    if engine.state is LocalState.LOCKED:
        raise Refused(
            f"Host '{wanted.host}' is locked; unlock it with 'docker swarm unlock' on "
            "the host, then run again."
        )
    if engine.state is LocalState.ACTIVE and not _is_in_swarm(engine, snapshot):
        raise Refused(
            f"Host '{wanted.host}' is a member of another swarm; "
            "run 'docker swarm leave' on the host, then run again."
        )
    node = _find_by_id(engine.node_id, snapshot.nodes)
    # An engine that has restarted is pending until it hears from a manager; the
    # managers still list it as ready.
    returns = engine.state is LocalState.PENDING and node is not None and node.ready
    if node is not None and (engine.state is LocalState.ACTIVE or returns):
        return _plan_change(wanted, node, snapshot)
    # First end an interrupted join, or a membership that the managers no longer list.
    leave = [] if engine.state is LocalState.INACTIVE else [Action(Verb.LEAVE_BY_FORCE)]
    drains = wanted.availability == "drain"
    return [
        *leave,
        *_remove_stale(wanted, snapshot),
        # Before every node forwards the published ports.
        *([Action(Verb.KEEP_TRAFFIC_AWAY)] if drains else []),
        # A node joins drained, so that no task starts before the node has its labels.
        Action(Verb.JOIN),
        Action(Verb.AWAIT_MEMBER),
        # A manager joins as a worker, too: if it dies meanwhile, it does not count in the quorum.
        *(_with_quorum(Action(Verb.PROMOTE)) if wanted.role is Role.MANAGER else []),
        *([] if drains else [Action(Verb.RESUME_TRAFFIC)]),
        *([Action(Verb.LABEL)] if wanted.labels else []),
        *([] if drains else [Action(Verb.SET_AVAILABILITY, wanted.availability)]),
    ]


def _is_in_swarm(engine: EngineInfo, snapshot: Snapshot) -> bool:
    if engine.cluster_id:
        return engine.cluster_id == snapshot.cluster_id
    managers = {node.manager_address for node in quorum.list_managers(snapshot.nodes)}
    return _find_by_id(engine.node_id, snapshot.nodes) is not None or bool(
        managers.intersection(engine.remote_managers)
    )


def _find_by_id(node_id: str, nodes: Sequence[Node]) -> Node | None:
    return next((node for node in nodes if node.node_id == node_id), None)


def _remove_stale(wanted: NodeSpec, snapshot: Snapshot) -> list[Action]:
    """Remove the entries of dead machines: those of the same name and, before a manager joins, unwanted managers."""
    managers = snapshot.wanted_managers
    # Then the quorum would depend on the new manager.
    must_remove = not quorum.allows_change(snapshot.nodes)
    actions: list[Action] = []
    for node in snapshot.nodes:
        same_name = host_names.matches(node.hostname, wanted.host)
        obsolete = _is_obsolete(node, managers) and (
            must_remove or _has_successor(node, managers)
        )
        if same_name or (wanted.role is Role.MANAGER and obsolete):
            actions += _remove_dead(node, snapshot)
    return actions


def _is_obsolete(node: Node, wanted_managers: Sequence[str]) -> bool:
    """True for a dead manager that is not wanted. Until removed, it counts in every quorum."""
    is_dead = node.role is Role.MANAGER and not node.ready and not node.reachable
    return is_dead and not host_names.matches_any(node.hostname, wanted_managers)


def _has_successor(node: Node, wanted: Sequence[str]) -> bool:
    """True if another generation of a host is wanted, or the same one."""
    successors = [host_names.strip_generation(name) for name in wanted]
    return host_names.matches_any(
        host_names.strip_generation(node.hostname), successors
    )


def list_leftovers(
    nodes: Sequence[Node],
    wanted_managers: Sequence[str],
    former_managers: Sequence[str] = (),
    known_hosts: Sequence[str] = (),
) -> list[Node]:
    """List dead nodes that the program does not want any more, and nodes that never finished joining.

    The latter have no hostname. A manager that somebody else has added may only be
    restarting. The known hosts, wanted ones and those of the state, leave by
    themselves; a worker that is none of them joined in an interrupted `up`.
    """

    def is_leftover(node: Node) -> bool:
        if not node.hostname:
            return True
        if node.role is Role.WORKER:
            is_known = host_names.matches_any(node.hostname, known_hosts)
            return not node.ready and not is_known and _has_successor(node, known_hosts)
        was_ours = _has_successor(node, wanted_managers) or host_names.matches_any(
            node.hostname, former_managers
        )
        return was_ours and _is_obsolete(node, wanted_managers)

    return [node for node in nodes if is_leftover(node)]


def list_replaced(nodes: Sequence[Node], hosts: Iterable[str]) -> list[Node]:
    """List living nodes whose later generations are among these hosts: an `up` that failed has not deleted them yet."""
    names = list(hosts)
    replaced = [node for node in nodes if node.ready and _has_successor(node, names)]
    return [
        node for node in replaced if not host_names.matches_any(node.hostname, names)
    ]


def _remove_dead(node: Node, snapshot: Snapshot) -> list[Action]:
    """Plan the removal of a dead node, but only once it is down: a running machine must leave by itself."""
    demote: list[Action] = []
    if node.role is Role.MANAGER and not quorum.is_left_out(node):
        quorum.refuse_lost_quorum(node, snapshot.nodes)
        demote = [Action(Verb.DEMOTE, node.node_id)]
    # It may have died while it was emptied, which leaves constraints.
    end = [Action(Verb.RELEASE, node.node_id), Action(Verb.REMOVE, node.node_id)]
    return [Action(Verb.AWAIT_GONE, node.node_id), *demote, *end]


def _plan_change(wanted: NodeSpec, node: Node, snapshot: Snapshot) -> list[Action]:
    """Plan the changes to a node that is a member already; this also undoes an interrupted leave or restart."""
    actions: list[Action] = [] if node.ready else [Action(Verb.AWAIT_MEMBER)]
    if dict(node.labels) != dict(wanted.labels):
        actions.append(Action(Verb.LABEL))
    if node.role is not wanted.role:
        actions += _change_role(wanted.role, node, snapshot)
    differs = node.availability != wanted.availability
    if wanted.availability == "drain":
        # Drain it like a node that leaves. It gets no traffic until it is active again.
        check = [Action(Verb.CHECK_DATA, node.node_id)] if differs else []
        return [
            *check,
            *actions,
            *(_drain(node) if differs else []),
            Action(Verb.KEEP_TRAFFIC_AWAY),
        ]
    change = [Action(Verb.SET_AVAILABILITY, wanted.availability)] if differs else []
    if wanted.availability != "active":
        return [*actions, *change]
    release = (
        [Action(Verb.RELEASE, node.node_id), Action(Verb.END_RESTART)]
        if differs
        else []
    )
    return [*actions, Action(Verb.RESUME_TRAFFIC), *change, *release]


def _change_role(role: Role, node: Node, snapshot: Snapshot) -> list[Action]:
    if role is Role.MANAGER:
        return _with_quorum(Action(Verb.PROMOTE))
    if quorum.is_last_manager(node, snapshot.nodes):
        raise Refused(
            f"Manager '{node.hostname}' must not become a worker: it is the last manager."
        )
    return [
        *_remove_obstacles(node, snapshot),
        *_with_quorum(Action(Verb.DEMOTE, node.node_id)),
    ]


def _remove_obstacles(leaving: Node, snapshot: Snapshot) -> list[Action]:
    """Remove dead managers if the others would have no quorum with them.

    Raises `Refused` if they are still wanted.
    """
    if quorum.allows_change(snapshot.nodes):
        return []
    # A wanted manager leaves only if the whole swarm ends.
    ends = host_names.matches_any(leaving.hostname, snapshot.wanted_managers)
    wanted = [] if ends else snapshot.wanted_managers
    obstacles = [
        node
        for node in quorum.list_managers(snapshot.nodes)
        if _is_obsolete(node, wanted)
    ]
    quorum.refuse_lost_quorum(
        leaving, [node for node in snapshot.nodes if node not in obstacles]
    )
    return [action for node in obstacles for action in _remove_dead(node, snapshot)]


def _with_quorum(action: Action) -> list[Action]:
    return [Action(Verb.AWAIT_QUORUM), action, Action(Verb.AWAIT_QUORUM)]


def _drain(node: Node) -> list[Action]:
    """Drain a node without losing a request."""
    return [
        *_end_traffic(node),
        Action(Verb.EVACUATE, node.node_id),
        Action(Verb.SET_AVAILABILITY, "drain"),
        Action(Verb.RELEASE, node.node_id),
        Action(Verb.AWAIT_DRAINED, node.node_id),
    ]


def _end_traffic(node: Node) -> list[Action]:
    """End the traffic to a node: the other nodes must serve before this one stops."""
    return [
        Action(Verb.AWAIT_OTHERS, node.node_id),
        Action(Verb.STOP_TRAFFIC),
        # A paused node gets no tasks from other nodes that leave. It also tells the
        # next run that this one has begun, so it comes before the wait, which may fail.
        Action(Verb.SET_AVAILABILITY, "pause"),
        Action(Verb.AWAIT_REQUESTS),
    ]


def plan_leave(host: str, node_id: str, snapshot: Snapshot) -> list[Action]:
    """Plan how a node leaves without losing a request or the quorum; the managers remove one that is dead."""
    nodes = snapshot.nodes
    engine = snapshot.engine
    by_name = (node for node in nodes if host_names.matches(node.hostname, host))
    node = _find_by_id(node_id, nodes) or next(by_name, None)
    if node is None:
        # No manager lists the host, but its engine may still be in the swarm; then it
        # leaves by force.
        if engine is None or engine.state is LocalState.INACTIVE:
            return []
        foreign = engine.state is LocalState.ACTIVE and not _is_in_swarm(
            engine, snapshot
        )
        return [] if foreign else [Action(Verb.LEAVE_BY_FORCE)]
    if quorum.is_last_manager(node, nodes):
        others = sorted(
            other.hostname
            for other in nodes
            if other.ready and other.node_id != node.node_id
        )
        if others:
            raise Refused(
                f"Manager '{node.hostname}' must not leave: "
                f"it is the last manager and {', '.join(others)} would be "
                "left without one; remove those first."
            )
        return [Action(Verb.LEAVE_BY_FORCE)] if engine is not None else []
    # The entry may be that of an old machine with the same name.
    is_member = (
        engine is not None
        and engine.node_id == node.node_id
        and engine.state is not LocalState.INACTIVE
    )
    if not node.ready:
        # Its engine may run on without the managers.
        leave = [Action(Verb.LEAVE_BY_FORCE)] if is_member else []
        return [*leave, *_remove_dead(node, snapshot)]
    # Without SSH, the managers can still empty the node, but only if it is certain to be this one.
    is_silent = engine is None and node.node_id == node_id
    if not is_member and not is_silent:
        return _remove_dead(node, snapshot)
    obstacles = list[Action]()
    demote = list[Action]()
    if node.role is Role.MANAGER:
        obstacles = _remove_obstacles(node, snapshot)
        demote = _with_quorum(Action(Verb.DEMOTE, node.node_id))
    # The managers take over from the last worker, and the load balancer may have got to
    # know them only now.
    probes = [Action(Verb.AWAIT_PROBES)] if _is_last_worker(node, nodes) else []
    # Its own engine confirms that it left, so there is no need to wait until the
    # managers miss its heartbeats.
    end = [Action(Verb.LEAVE), Action(Verb.REMOVE, node.node_id)]
    steps = [*obstacles, *probes, *_drain(node), *demote, *end]
    return [step for step in steps if engine is not None or step.verb not in _ON_HOST]


def _is_last_worker(node: Node, nodes: Sequence[Node]) -> bool:
    staying = (
        other
        for other in nodes
        if other.ready and other.availability == "active" and other is not node
    )
    return node.role is Role.WORKER and all(
        other.role is Role.MANAGER for other in staying
    )


def may_start_leaving(
    node_id: str,
    nodes: Sequence[Node],
    *,
    leaving: Set[str],
    waiting: Set[str],
    limit: int,
) -> bool:
    """True if a worker may start to leave while others are `leaving` and `waiting`: at most `limit` leave at once.

    Each needs an active worker that takes over its tasks; if there is none, one may
    leave alone. A worker that is no longer active may leave at once: an interrupted run
    has started to drain it, or it does not serve.
    """
    ready = {node.node_id for node in nodes if node.role is Role.WORKER and node.ready}
    inactive = {
        node.node_id
        for node in nodes
        if node.node_id in ready and node.availability != "active"
    }
    if node_id not in ready - inactive:
        return True
    busy = ready & (leaving | (waiting & inactive))
    staying = ready - inactive - busy - {node_id}
    return len(busy) < max(1, min(limit, len(staying)))


def order_restarts(hosts: Sequence[str], nodes: Sequence[Node]) -> list[str]:
    """Order hosts for their restarts: workers, managers, and the leader last, so that there is one election at most."""

    def rank(host: str) -> tuple[bool, bool, str]:
        entries = [node for node in nodes if host_names.matches(node.hostname, host)]
        manager = any(node.role is Role.MANAGER for node in entries)
        return manager, any(node.leader for node in entries), host

    return sorted(hosts, key=rank)


def plan_restart(host: str, snapshot: Snapshot) -> list[Action]:
    """Plan the actions before a restart of a host.

    After an interruption, they can be planned again.

    Services that can run on other nodes leave first. A service with its data here stops
    last, since it is down until the host is back.
    """
    node = _require_member(host, snapshot)
    if node.role is Role.MANAGER:
        missing = sorted(
            other.hostname
            for other in quorum.list_managers(snapshot.nodes)
            if not other.reachable
        )
        if not quorum.is_complete(snapshot.nodes):
            raise Refused(
                f"Manager '{node.hostname}' must not be restarted: "
                f"{', '.join(missing) or 'a leader'} is missing; "
                "bring it back first."
            )
    return [
        *_end_traffic(node),
        Action(Verb.EVACUATE_FOR_NOW, node.node_id),
        Action(Verb.EVACUATE_GLOBAL, node.node_id),
        Action(Verb.SET_AVAILABILITY, "drain"),
        Action(Verb.AWAIT_DRAINED, node.node_id),
        # All this takes minutes, in which another manager may have died.
        *([Action(Verb.AWAIT_MANAGERS)] if node.role is Role.MANAGER else []),
    ]


def plan_return(wanted: NodeSpec, snapshot: Snapshot) -> list[Action]:
    """Plan the actions after a restart, until the node serves again."""
    node = _require_member(wanted.host, snapshot)
    traffic = {
        "drain": [Action(Verb.KEEP_TRAFFIC_AWAY)],
        "active": [Action(Verb.RESUME_TRAFFIC)],
    }
    return [
        # It serves again whatever has become of the other managers meanwhile.
        Action(Verb.AWAIT_MEMBER),
        *traffic.get(wanted.availability, []),
        Action(Verb.SET_AVAILABILITY, wanted.availability),
        Action(Verb.RELEASE, node.node_id),
        Action(Verb.AWAIT_SERVING),
    ]


def _require_member(host: str, snapshot: Snapshot) -> Node:
    engine = snapshot.engine
    node = _find_by_id(engine.node_id, snapshot.nodes) if engine is not None else None
    if engine is None or node is None or engine.state is not LocalState.ACTIVE:
        state = "cannot be reached" if engine is None else f"is {engine.state.value}"
        raise Refused(
            f"Host '{host}' must be a member of the swarm to be restarted in order; it {state}."
        )
    return node
