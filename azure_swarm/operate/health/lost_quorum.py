"""Builds `doctor`'s recovery advice for a swarm that has lost its manager quorum, without I/O."""

from collections.abc import Sequence

from azure_swarm.operate import messages
from azure_swarm.operate.health.observations import Host, Observation
from azure_swarm.operate.hosts.recovery import make_renewal_command
from azure_swarm.providers.swarm.transport.manager_errors import make_recovery_command

_LOST = "The swarm has lost its quorum."
# https://github.com/moby/moby/issues/36852
_START_ANEW = (
    "abandon this swarm, because a manager with autolock cannot continue alone. "
    "Running 'up' creates a new swarm with the same services and volumes, but without "
    "any objects that were created manually. Check out the deployed commit first."
)


def explain_lost_quorum(
    observation: Observation,
    alive: Sequence[Host],
    expired: Sequence[Host],
) -> messages.Finding:
    """Return a finding that explains how to recover a swarm that has lost its quorum.

    `alive` lists the managers that are still running. `expired` lists the managers whose
    certificates have expired.
    """
    commands = observation.commands
    managers = observation.desired.managers
    if expired and len(managers) == 1 and not observation.autolock:
        what = f"The swarm certificate of {managers[0]} has expired."
        why = (
            "Its host was stopped for too long to rejoin the swarm automatically. "
            "This command renews the certificate."
        )
        return messages.Finding(what, why, commands.make("wake"))

    if expired:
        expired_names = ", ".join(host.name for host in expired)
        why = (
            f"The certificates of {expired_names} expired while they were stopped, so "
            "they cannot rejoin the swarm automatically."
        )
    else:
        known = alive[0].membership.get("RemoteManagers") or ()
        total = messages.count(max(len(managers), len(known)), "manager")
        why = (
            f"{len(alive)} of {total} can be reached ({observation.swarm_error}). "
            "Without a majority nothing can be changed, but tasks keep running."
        )

    present = [*alive, *expired]
    names = [host.name for host in present]
    lost = [name for name in managers if name not in names]
    if lost or not expired:
        others = " or ".join(lost) or "the others"
        why += f" Bring {others} back. If they are permanently lost,"
        steps = f"run '{commands.recreate}'"
    else:
        why += " To recover,"
        steps = f"run '{commands.repair}'"

    if observation.autolock:
        command = make_restart_command(observation)
        return messages.Finding(_LOST, f"{why} {_START_ANEW}", command)

    survivor = present[0]
    address = str(survivor.membership.get("NodeAddr", ""))
    recovery = (
        make_recovery_command(address) if alive else make_renewal_command(address)
    )
    why += f" let {survivor.name} continue alone, then {steps}."
    return messages.Finding(_LOST, why, commands.on(survivor.name, recovery))


def make_restart_command(observation: Observation) -> str:
    """Return the commands that abandon the swarm, and start its services on a new swarm."""
    commands = observation.commands
    # Even a worker that stays in the old swarm would prevent the start of a new swarm.
    members = [
        host.name
        for host in observation.hosts
        if host.info and host.membership.get("LocalNodeState") != "inactive"
    ]
    chain = [commands.on(name, "docker swarm leave --force") for name in members]
    chain += [commands.make("refresh", FORCE=True), commands.repair]
    return " && ".join(chain)
