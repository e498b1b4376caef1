"""What `make doctor` advises when a swarm has no majority of managers. Pure."""

from collections.abc import Sequence

from azure_swarm.providers.swarm.transport.absence import make_recovery_command
from tools.operate import messages
from tools.operate.health.observations import Host, Observation
from tools.operate.hosts.recovery import make_renewal_command

__all__ = ["explain_lost_quorum"]

_LOST = "The swarm has lost its quorum."
# https://github.com/moby/moby/issues/36852
_ANEW = (
    "give this swarm up, since no manager with autolock can continue alone. "
    "An up starts a new one with the same "
    "services and volumes, but without what was created by hand."
)


def explain_lost_quorum(
    observation: Observation, alive: Sequence[Host], expired: Sequence[Host]
) -> messages.Finding:
    """Return how a swarm continues without a majority.

    Some managers are alive, others have expired certificates.
    """
    commands = observation.commands
    managers = observation.desired.managers
    if expired and len(managers) == 1 and not observation.autolock:
        why = "Its host was stopped for too long to return by itself. This renews the certificate."
        return messages.Finding(
            f"The swarm certificate of {managers[0]} has expired.",
            why,
            commands.make("wake"),
        )
    present = [*alive, *expired]
    names = [host.name for host in present]
    lost = [name for name in managers if name not in names]
    why = _explain_absence(observation, alive, expired)
    steps = "refresh and up"
    if lost or not expired:
        why += f" Bring {' or '.join(lost) or 'the others'} back. If they are lost for good,"
    else:
        why += " To go on,"
        steps = "up"
    if observation.autolock:
        leaves = [commands.on(name, "docker swarm leave --force") for name in names]
        command = " && ".join(
            [*leaves, commands.make("refresh", FORCE="1"), commands.make("up")]
        )
        return messages.Finding(_LOST, f"{why} {_ANEW}", command)
    make_command = make_recovery_command if alive else make_renewal_command
    command = commands.on(
        names[0], make_command(str(present[0].membership.get("NodeAddr", "")))
    )
    return messages.Finding(
        _LOST, f"{why} let {names[0]} continue alone, then {steps}.", command
    )


def _explain_absence(
    observation: Observation, alive: Sequence[Host], expired: Sequence[Host]
) -> str:
    if expired:
        names = ", ".join(host.name for host in expired)
        return (
            f"The certificates of {names} expired while they were stopped, "
            "so they cannot return by themselves."
        )
    total = max(
        len(observation.desired.managers),
        len(alive[0].membership.get("RemoteManagers") or ()),
    )
    return (
        f"{len(alive)} of {messages.count(total, 'manager')} can be reached "
        f"({observation.swarm_error}). Without a "
        "majority nothing can be changed, but tasks keep running."
    )
