"""Explains VMs that are stopped, unreachable or deleted, and chooses the fix, without I/O."""

from collections.abc import Sequence

from azure_swarm import wording
from azure_swarm.boot import host_names
from azure_swarm.engine_api import constraints
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.operate.health import causes, lost_quorum, swarm_checks
from azure_swarm.operate.health.observations import Host, Observation
from azure_swarm.operate.hosts.outage import Condition, Survey
from azure_swarm.operate.messages import Finding
from azure_swarm.operate.stack import storage_state

_BLOCKED = (
    "A blocked connection is more likely than the loss of every machine, so the swarm "
    "may be fine. Check that operatorNetworks contains this machine's IP address, and "
    "that your VPN and the jump host are up."
)


def make_survey(observation: Observation) -> Survey:
    """Say which hosts are down, and why. `recover` decides its restarts by this."""
    jump = observation.jump_name
    down = dict.fromkeys(observation.stopped, Condition.STOPPED)
    started = [host for host in observation.hosts if host.name not in down]
    suspects = [host.name for host in started if host.error and not host.info]
    if jump and not observation.jump_responds and not observation.is_skipped:
        down.setdefault(jump, Condition.UNREACHABLE)

    # Without a jump host, the fault may be in the operator's own network.
    is_cut_off = jump in down if jump else 0 < len(suspects) == len(started)
    for name in () if jump in down else suspects:
        may_serve = is_cut_off or _is_heard(observation, name)
        down[name] = Condition.UNCERTAIN if may_serve else Condition.UNREACHABLE
    for name in [*down, *suspects]:
        if name in observation.deleted or name not in observation.machines:
            down[name] = Condition.DELETED
    return Survey(dict(sorted(down.items())), is_cut_off)


def _is_heard(observation: Observation, host: str) -> bool:
    """True if the managers still hear from a host. Without a quorum, nobody does."""
    return observation.swarm is not None and any(
        constraints.is_ready(node) and host_names.matches(read_hostname(node), host)
        for node in observation.swarm.nodes
    )


def explain_stopped(observation: Observation) -> Finding:
    """Return one finding for all stopped VMs."""
    names = observation.stopped
    commands = observation.commands
    what = f"{_name_subject('Machine', names)} stopped."
    why = "A stopped machine keeps its disk, its IP addresses and its swarm membership."
    explains = _list_effects(observation, names)
    if observation.is_asleep:
        return Finding(what, why, commands.make("wake"), explains=explains)

    if storage_state.find_abandoned_host(observation.desired) in names:
        why += (
            " This command finishes an incomplete failover, or explains how to undo it."
        )
    else:
        why += f" This command starts it.{_describe_recovery(observation, names)}"
    return Finding(what, why, commands.make("recover"), explains=explains)


def explain_unreachable(observation: Observation, hosts: Sequence[Host]) -> Finding:
    """Return one finding for the unreachable hosts that Azure can restart."""
    names = [host.name for host in hosts]
    why = "This command restarts an unreachable host through Azure."
    command = observation.commands.make("recover")
    if all(_is_heard(observation, name) for name in names):
        why = (
            f"The managers still hear from {names[0]}, so it may still serve. "
            "This command restarts it anyway."
        )
        command = observation.commands.make("recover", HOST=names[0])
    return Finding(
        f"{_name_subject('Host', names)} unreachable.",
        f"{hosts[0].error} {why}{_describe_recovery(observation, names)}",
        command,
        explains=_list_effects(observation, names),
    )


def explain_lost(observation: Observation, host: Host) -> Finding:
    """Explain an unreachable host whose VM azure-swarm does not manage."""
    return Finding(
        f"Host {host.name} is unreachable.",
        f"{host.error} {swarm_checks.LOST_MACHINE}",
        observation.commands.recreate,
        explains=causes.list_host_effects(observation, [host.name]),
    )


def explain_failed_engine(observation: Observation, host: Host) -> Finding:
    """Explain a reachable host whose engine has failed."""
    commands = observation.commands
    return Finding(
        f"The engine of host {host.name} does not respond.",
        host.error,
        commands.on(host.name, "sudo systemctl restart docker"),
        explains=causes.list_host_effects(observation, [host.name]),
    )


def explain_deleted(observation: Observation) -> Finding:
    """Return one finding for all VMs that Azure reports as deleted."""
    names = observation.deleted
    commands = observation.commands
    what = f"{_name_subject('Machine', names)} deleted."
    why = "'refresh' removes a deleted machine from the state, and 'up' creates a new one."
    command = commands.recreate
    explains = causes.list_host_effects(observation, names)

    if observation.swarm is None:
        explains.append(causes.QUORUM)
        if set(observation.desired.managers) <= set(names):
            why += (
                " No manager is left, so this deploys the checkout to a new swarm. Check "
                f"out the commit that '{commands.make('releases')}' shows first."
            )
            command = lost_quorum.make_restart_command(observation)
    elif observation.storage_host in names:
        why = (
            f"The data disk was attached to {observation.storage_host}. This command fails "
            f"it over to a healthy host. Afterwards, '{command}' creates a new machine."
        )
        command = commands.make("recover")
    return Finding(what, why, command, explains=explains)


def explain_blocked(observation: Observation) -> Finding:
    """Explain that no host is reachable, although the VMs are neither stopped nor deleted."""
    commands = observation.commands
    error = observation.hosts[0].error
    names = [host.name for host in observation.hosts]
    explains = causes.list_host_effects(observation, names)
    if observation.jump_name in observation.restartable:
        why = (
            f"{error} First check your VPN, and that {wording.spell('operatorNetworks')} "
            f"contains this machine's IP address, or use {commands.option('ADMIT')}. "
            "Otherwise, this command restarts the jump host through Azure."
        )
        what = f"The jump host {observation.jump_name} is unreachable."
        return Finding(what, why, commands.make("recover"), explains=explains)

    why = f"The first error: {error} {wording.spell(_BLOCKED)}"
    # Do not suggest a refresh, which could not reach any host either.
    command = commands.make("status")
    if observation.jump_host:
        command = f"ssh-keyscan -T 5 {observation.jump_host}"
    elif observation.restartable and not _is_serving(observation):
        host = min(observation.restartable)
        why += f" If your connection works, this command restarts {host} through Azure."
        command = commands.make("recover", HOST=host)
    return Finding("No host is reachable.", why, command, explains=explains)


def _is_serving(observation: Observation) -> bool:
    """True if a TCP port or a site responds, which shows that hosts are running."""
    answers = [
        answer
        for name, answer in observation.answers.items()
        if not observation.urls[name].startswith("udp:")
    ]
    if observation.sites:
        answers += observation.sites.answers.values()
    return any(answer.succeeded for answer in answers)


def _list_effects(observation: Observation, names: Sequence[str]) -> list[str]:
    """List the topics that are resolved when these VMs run again."""
    topics = causes.list_host_effects(observation, names)
    if _restores_quorum(observation, names):
        topics.append(causes.QUORUM)
    return topics


def _restores_quorum(observation: Observation, names: Sequence[str]) -> bool:
    """True if no manager responds because of these VMs, and Azure can bring a majority back."""
    managers = observation.desired.managers
    if observation.swarm or {observation.jump_name, *managers}.isdisjoint(names):
        return False
    available = {*observation.stopped, *observation.restartable, *observation.reachable}
    available -= set(observation.expired)
    return 2 * len(available.intersection(managers)) > len(managers)


def _describe_recovery(observation: Observation, names: Sequence[str]) -> str:
    """Return the sentences about the data disk and the quorum, each after a space."""
    text = ""
    if observation.storage_host in names and len(observation.desired.nodes) > 1:
        text += (
            f" {observation.storage_host} has the data disk. If it does not come back, "
            "the command fails the disk over to a healthy host."
        )
    if observation.jump_name not in names and _restores_quorum(observation, names):
        text += (
            " The swarm needs a majority of its managers. If they are permanently "
            "lost, delete their VMs in Azure, and run 'doctor' again for the recovery "
            "command."
        )
    return text


def _name_subject(noun: str, names: Sequence[str]) -> str:
    """Return the start of a sentence, such as "Host a is" or "Hosts a, b are"."""
    if len(names) == 1:
        return f"{noun} {names[0]} is"
    return f"{noun}s {', '.join(names)} are"
