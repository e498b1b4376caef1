"""The checks of `make doctor` on the swarm: its state, nodes, services and tasks. Pure."""

import collections
import functools
import shlex
from collections.abc import Callable

from azure_swarm.engine_api import constraints, names
from azure_swarm.providers.swarm.services import judgement
from tools.operate import messages
from tools.operate.health import lost_quorum
from tools.operate.health.observations import (
    NOTHING,
    Host,
    Observation,
    Plain,
    Swarm,
    list_drift,
)
from tools.operate.messages import Finding

__all__ = [
    "LOST_MACHINE",
    "check_constraints",
    "check_drift",
    "check_expired",
    "check_locked",
    "check_managers",
    "check_nodes",
    "check_pending_tasks",
    "check_quorum",
    "check_restart_loops",
    "check_state",
    "check_updates",
]

LOST_MACHINE = (
    "If the machine is gone, a refresh removes it from the state, "
    "and an up creates a new one."
)
# The states of an engine that belongs to a swarm, or is returning to it.
_MEMBER = ("active", "pending")
_CUT_OFF = (
    "Its engine runs but does not reach the managers; its log has the reason. "
    "It returns by itself once the network "
    "between the hosts works."
)
_READ_LOG = "sudo journalctl --unit docker --lines 20 --no-pager"
_MOST_REASONS = 6


def _needs_swarm(
    check: Callable[[Observation, Swarm], list[Finding]],
) -> Callable[[Observation], list[Finding]]:
    """Skip a check if no manager answers."""

    @functools.wraps(check)
    def run(observation: Observation) -> list[Finding]:
        return check(observation, observation.swarm) if observation.swarm else []

    return run


def check_state(observation: Observation) -> list[Finding]:
    """Find nodes that are in the outputs but not in the state."""
    if not observation.lost_nodes:
        return []
    what = f"The state does not contain {', '.join(observation.lost_nodes)}, but the outputs do."
    why = (
        "A refresh removes nodes that it cannot reach. "
        "An up takes over those that still run, and creates the others."
    )
    return [Finding(what, why, observation.commands.make("up"))]


def check_locked(observation: Observation) -> list[Finding]:
    """Find managers that need the unlock key since their engine has restarted."""
    why = "With autolock, a manager needs a key after each restart."
    return [
        Finding(
            f"Manager {host.name} is locked.", why, observation.commands.make("unlock")
        )
        for host in observation.hosts
        if _get_state(host) == "locked"
    ]


def check_quorum(observation: Observation) -> list[Finding]:
    """Find a lost quorum, or managers that do not answer."""
    commands = observation.commands
    # If no host is reachable at all, check_connections reports it.
    if (
        observation.swarm is not None
        or not observation.desired.nodes
        or observation.is_blocked
        or check_locked(observation)
    ):
        return []
    managers = observation.desired.managers
    alive = [
        host for host in observation.hosts if host.membership.get("ControlAvailable")
    ]
    expired = [
        host
        for host in observation.hosts
        if host.name in managers and host.name in observation.expired
    ]
    if alive or expired:
        return [lost_quorum.explain_lost_quorum(observation, alive, expired)]
    what = f"No manager answers: {observation.swarm_error}."
    if any(name in managers for name in observation.reports):
        why = (
            "A manager answers over SSH, but its engine does not. "
            "It may be looking for the other managers: try again."
        )
        return [Finding(what, why, commands.make("doctor"))]
    why = (
        "No manager is reachable. The swarm may be fine, and its tasks keep running. "
        "If all managers are lost for "
        "good, docs/disasters.md has the steps."
    )
    return [Finding(what, why, commands.make("refresh"))]


@_needs_swarm
def check_expired(observation: Observation, _swarm: Swarm) -> list[Finding]:
    """Find hosts that were stopped until their certificates had expired."""
    why = "It was stopped for too long to return to the swarm by itself. An up lets it join again."
    return [
        Finding(
            f"The swarm certificate of {name} has expired.",
            why,
            observation.commands.make("up"),
        )
        for name in observation.expired
    ]


def _get_state(host: Host | None) -> str:
    """Return the state of a host's own membership; empty if its engine does not answer."""
    return (
        ""
        if host is None or host.error
        else str(host.membership.get("LocalNodeState", ""))
    )


@_needs_swarm
def check_managers(observation: Observation, swarm: Swarm) -> list[Finding]:
    """Find managers that the other managers cannot reach."""
    findings = []
    hosts = {host.name: host for host in observation.hosts}
    for node in filter(_is_unreachable_manager, swarm.nodes):
        name = swarm.name_node(node["ID"])
        state = _get_state(hosts.get(name))
        # check_stopped, check_locked, check_expired and check_nodes report these.
        if state not in ("locked", "inactive") and name not in [
            *observation.stopped,
            *observation.expired,
        ]:
            why = LOST_MACHINE
            command = observation.commands.recreate
            if state in _MEMBER:
                why = _CUT_OFF
                command = observation.commands.on(name, _READ_LOG)
            what = f"The other managers cannot reach {name}."
            findings.append(Finding(what, f"Quorum: {swarm.quorum}. {why}", command))
    return findings


def _is_unreachable_manager(node: Plain) -> bool:
    return bool((node.get("ManagerStatus") or {}).get("Reachability") == "unreachable")


@_needs_swarm
def check_nodes(observation: Observation, swarm: Swarm) -> list[Finding]:
    """Find nodes that are down, and whether their machines still answer."""
    hosts = {host.name: host for host in observation.hosts}
    findings = [
        Finding(
            f"Host {name} has left the swarm.",
            "An up lets it join again.",
            observation.commands.recreate,
        )
        for name in observation.desired.nodes
        if _get_state(hosts.get(name)) == "inactive"
    ]
    for node in swarm.nodes:
        name = swarm.name_node(node["ID"])
        if (
            constraints.is_ready(node)
            or _is_unreachable_manager(node)
            or _get_state(hosts.get(name)) == "inactive"
        ):
            continue
        if name in [*observation.stopped, *observation.expired]:
            continue
        what = f"Node {name} is {node['Status']['State']}: the managers do not hear from it."
        findings.append(
            Finding(what, *_explain_silence(observation, swarm, node, hosts.get(name)))
        )
    return findings


def _explain_silence(
    observation: Observation, swarm: Swarm, node: Plain, host: Host | None
) -> tuple[str, str]:
    """Return why the managers do not hear from a node, and the command that helps."""
    commands = observation.commands
    if host is not None and host.error and host.report is None:
        return f"Its machine is unreachable. {host.error}", commands.recreate
    if node["Status"]["State"] == "unknown":
        if not node.get("Description"):
            return (
                "It is joining, or its machine died while it did. Then an up removes it.",
                commands.make("up"),
            )
        return (
            "A leader has just been elected and has not heard from it yet.",
            commands.make("doctor"),
        )
    if host is None:
        # A recovery removes the other managers from the raft, and the engine refuses to
        # demote those.
        demotion = (
            f"docker node demote {node['ID']} && " if node.get("ManagerStatus") else ""
        )
        removal = commands.on(
            swarm.manager, f"{demotion}docker node rm --force {node['ID']}"
        )
        return (
            "The state does not contain it: its machine is gone and has left it behind.",
            removal,
        )
    if _get_state(host) in _MEMBER:
        return _CUT_OFF, commands.on(host.name, _READ_LOG)
    why = "Its machine answers over SSH. Its engine, or its connection to the managers, has failed."
    return why, commands.on(host.name, "sudo systemctl restart docker")


@_needs_swarm
def check_drift(observation: Observation, swarm: Swarm) -> list[Finding]:
    """Find differences between the swarm and the state that no other check reports."""
    findings = []
    down = [
        f"node {swarm.name_node(node['ID'])}"
        for node in swarm.nodes
        if not constraints.is_ready(node)
    ]
    for drift in list_drift(observation.desired, swarm):
        kind, _, name = drift.what.partition(" ")
        # check_state reports the nodes that the state has lost.
        if (
            drift.what in down
            or name in observation.lost_nodes
            or constraints.EXCLUSION in drift.found
        ):
            continue
        if name.partition(" ")[0] in observation.paused:
            continue
        if drift.recorded != NOTHING or " " in name:
            why = (
                "Someone changed it by hand, or an up was interrupted. "
                "A refresh records it, and an up reverts it."
            )
            findings.append(
                Finding(f"Drift of {drift}.", why, observation.commands.recreate)
            )
        elif file := kind == "service" and observation.compose_files.get(
            _get_stack(swarm, name)
        ):
            why = (
                "It belongs to an application of this environment. "
                f"An up takes it over if {file} has it."
            )
            findings.append(
                Finding(
                    f"The state does not contain {drift.what}.",
                    why,
                    observation.commands.make("up"),
                )
            )
        else:
            why = f"The {kind} was created by hand or left behind. Remove it if nobody needs it."
            removal = (
                "docker service rm"
                if kind == "service"
                else "docker node update --availability drain"
            )
            command = observation.commands.on(swarm.manager, f"{removal} {name}")
            findings.append(
                Finding(f"The state does not contain {drift.what}.", why, command)
            )
    return findings


def _get_stack(swarm: Swarm, name: str) -> str:
    spec = next(
        service["Spec"] for service in swarm.services if service["Spec"]["Name"] == name
    )
    return names.get_stack(spec.get("Labels")) or ""


@_needs_swarm
def check_constraints(observation: Observation, swarm: Swarm) -> list[Finding]:
    """Find constraints that an interrupted leave left on services."""
    findings = []
    leaving = [
        node["ID"] for node in swarm.nodes if node["Spec"]["Availability"] != "active"
    ]
    for service in swarm.services:
        name = service["Spec"]["Name"]
        excluded = constraints.list_excluded_nodes(service["Spec"])
        if leftovers := [node_id for node_id in excluded if node_id not in leaving]:
            nodes = ", ".join(map(swarm.name_node, leftovers))
            why = (
                "A node's leave was interrupted, and the constraint that moved its "
                "tasks away was left behind."
            )
            removals = " ".join(
                f"--constraint-rm '{constraints.EXCLUSION}{node_id}'"
                for node_id in leftovers
            )
            command = observation.commands.on(
                swarm.manager, f"docker service update -d {removals} {name}"
            )
            findings.append(
                Finding(f"Service {name} is kept off {nodes}.", why, command)
            )
    return findings


@_needs_swarm
def check_updates(observation: Observation, swarm: Swarm) -> list[Finding]:
    """Find updates that were paused or rolled back, so that the desired spec does not run."""
    findings = []
    for service in swarm.services:
        name = service["Spec"]["Name"]
        status = service.get("UpdateStatus") or {}
        if str(status.get("State", "")).startswith(("paused", "rollback")):
            source, command = _find_source(observation, name)
            why = (
                f"The swarm says: {str(status.get('Message', '')).rstrip('.')}. "
                f"Fix the image or the file{source}."
            )
            findings.append(
                Finding(
                    f"The update of service {name} is {status['State']}.", why, command
                )
            )
    return findings


@_needs_swarm
def check_restart_loops(observation: Observation, swarm: Swarm) -> list[Finding]:
    """Find tasks that restart again and again, and quote their last output."""
    findings = []
    names = {service["ID"]: service["Spec"]["Name"] for service in swarm.services}
    for slot, failed in swarm.list_restart_loops(observation.now).items():
        status = failed[0]["Status"]
        error = str(status.get("Err") or status.get("Message") or "").rstrip(".")
        hint = " Its health check failed." if "unhealthy" in error else ""
        if "(137)" in error:
            hint = " It was killed: its memory limit may be too low, or its health check failed."
        source, command = _find_source(observation, names[failed[0]["ServiceID"]])
        why = (
            f"The last one ended with: {error}.{hint} Fix the image, the file{source}, "
            "or what the service depends on."
        )
        lines = next(
            (
                tuple(observation.logs[task["ID"]])
                for task in failed
                if observation.logs.get(task["ID"])
            ),
            (),
        )
        findings.append(
            Finding(
                f"Task {slot} keeps restarting: it has failed {len(failed)} times.",
                why,
                command,
                lines,
            )
        )
    return findings


@_needs_swarm
def check_pending_tasks(observation: Observation, swarm: Swarm) -> list[Finding]:
    """Find tasks that fit on no node, with the reason for every node."""
    names = {service["ID"]: service["Spec"]["Name"] for service in swarm.services}
    pending: dict[str, list[Plain]] = collections.defaultdict(list)
    for task in swarm.tasks:
        if (
            task["ServiceID"] in names
            and task["DesiredState"] == "running"
            and judgement.finds_no_node([task])
        ):
            pending[names[task["ServiceID"]]].append(task)
    findings = []
    for name, tasks in pending.items():
        if name in observation.paused:
            continue
        reasons = [
            f"{swarm.name_node(node['ID'])}: {_explain_refusal(tasks[0], node)}"
            for node in swarm.nodes
        ]
        hidden = len(reasons) - _MOST_REASONS
        explanation = "; ".join(
            [*reasons[:_MOST_REASONS], *([f"and {hidden} more"] if hidden > 0 else [])]
        )
        source, command = _find_source(observation, name)
        what = f"{messages.count(len(tasks), 'task')} of service {name} cannot be scheduled."
        error = tasks[0]["Status"]["Err"]
        why = (
            f"The scheduler says: {error}. {explanation}. "
            f"Change the service's requirements{source}, or add nodes."
        )
        findings.append(Finding(what, why, command))
    return findings


def _explain_refusal(task: Plain, node: Plain) -> str:
    """Return why a node does not take a task.

    Only the scheduler knows what other tasks have reserved.
    """
    if not constraints.takes_tasks(node):
        return f"is {node['Status']['State']} with availability {node['Spec']['Availability']}"
    for text in (task["Spec"].get("Placement") or {}).get("Constraints") or []:
        constraint = constraints.parse(text)
        if constraint is not None and not constraints.satisfies(node, text):
            return constraint.lack
    resources = (node.get("Description") or {}).get("Resources") or {}
    reserved = (task["Spec"].get("Resources") or {}).get("Reservations") or {}
    for key, noun, unit in (
        ("NanoCPUs", "CPUs", 1e9),
        ("MemoryBytes", "MiB of memory", 2**20),
    ):
        if (reserved.get(key) or 0) > (resources.get(key) or 0):
            return (
                f"has {(resources.get(key) or 0) / unit:.4g} {noun}, "
                f"the task reserves {reserved[key] / unit:.4g}"
            )
    return "has no room beside its other tasks"


def _find_source(observation: Observation, name: str) -> tuple[str, str]:
    """Return where a service is defined, in words, and the command that edits and deploys it."""
    stack, _, service = name.partition("_")
    file = observation.compose_files.get(stack)
    up = observation.commands.make("up")
    return (
        (
            f" (services.{service} in {file})",
            f"${{EDITOR:-vi}} {shlex.quote(file)} && {up}",
        )
        if file
        else ("", up)
    )
