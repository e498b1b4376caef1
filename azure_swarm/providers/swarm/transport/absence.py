"""Why no manager of a swarm answers requests, and what to do about it."""

from collections.abc import Mapping

from azure_swarm.providers import kit

UNREACHABLE = "cannot be reached"


class NoManager(kit.NoAnswer):
    """None of the known managers answers as a member of the swarm."""


class QuorumLost(kit.ResourceError):
    """The swarm exists but cannot be changed: its managers have no leader or are locked."""


class SwarmLocked(QuorumLost, kit.NoAnswer):
    """All managers that answer are locked. The next `up` unlocks them."""

    may_be_gone = False


def make_no_manager(
    states: Mapping[str, str],
    causes: Mapping[str, str],
) -> NoManager:
    """Return the error for hosts in these states; `causes` say why some do not answer."""
    listed = ", ".join(f"{host}: {state}" for host, state in states.items())
    reasons = dict.fromkeys(
        causes[host] for host, state in states.items() if state == UNREACHABLE
    )
    sentence = f"No manager of the swarm answers ({listed})"
    if reasons:
        sentence += f": {'; '.join(reasons)}"
    return NoManager(f"{sentence}.")


def make_quorum_lost(
    states: Mapping[str, str],
    leaderless: Mapping[str, str],
) -> QuorumLost:
    """Return the error for hosts in these states.

    `leaderless` has the addresses of the managers without a leader, by name.
    """
    listed = ", ".join(
        f"{host}: {'no leader' if host in leaderless else state}"
        for host, state in sorted(states.items())
    )
    survivor = min(leaderless)
    command = make_recovery_command(leaderless[survivor])
    return QuorumLost(
        f"The swarm has lost its quorum ({listed}): tasks keep running, "
        "but nothing can be changed. Bring another manager back; "
        f"if they are gone for good, run '{command}' on {survivor}, "
        "then refresh and up. azure-swarm's docs/troubleshooting.md says what to do with "
        "autolock, which refuses that command."
    )


def make_recovery_command(address: str) -> str:
    """Return the command by which one surviving manager continues alone.

    It keeps all services and secrets that it knows. The output is dropped, since it has
    a join token, which belongs in no log.
    https://docs.docker.com/engine/swarm/admin_guide/#recover-from-losing-the-quorum
    """
    return (
        f"docker swarm init --force-new-cluster --advertise-addr {address} > /dev/null"
    )
