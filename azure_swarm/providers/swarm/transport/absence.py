"""Why no manager of a swarm answers requests, and what to do about it."""

from collections.abc import Mapping

from azure_swarm.providers import kit

UNREACHABLE = "cannot be reached"


class NoManager(kit.NoAnswer):
    """None of the known managers answers as a member of the swarm."""


class QuorumLost(kit.ResourceError):
    """Managers answer but have no leader or are locked: the swarm exists, but cannot be changed."""


class SwarmLocked(QuorumLost, kit.NoAnswer):
    """All managers that answer are locked. The next `up` unlocks them."""

    may_be_gone = False


def make_no_manager(states: Mapping[str, str], causes: Mapping[str, str]) -> NoManager:
    """Return the error for hosts that say these things, or do not answer for these causes."""
    listed = ", ".join(f"{host}: {state}" for host, state in states.items())
    reasons = dict.fromkeys(
        causes[host] for host, state in states.items() if state == UNREACHABLE
    )
    return NoManager(
        f"No manager of the swarm answers ({listed}){': ' if reasons else ''}{'; '.join(reasons)}."
    )


def make_quorum_lost(
    states: Mapping[str, str], leaderless: Mapping[str, str]
) -> QuorumLost:
    """Return the error for hosts that say these things.

    The leaderless ones come with their addresses.
    """
    listed = ", ".join(
        f"{host}: {'no leader' if host in leaderless else state}"
        for host, state in sorted(states.items())
    )
    survivor = min(leaderless)
    return QuorumLost(
        f"The swarm has lost its quorum ({listed}): tasks keep running, "
        "but nothing can be changed. Bring another "
        "manager back; if they are gone for good, "
        f"run '{make_recovery_command(leaderless[survivor])}' on {survivor}, "
        "then refresh and up. docs/troubleshooting.md says what to do with autolock, "
        "which refuses that command."
    )


def make_recovery_command(address: str) -> str:
    """Return the command by which one surviving manager continues alone, with all services and secrets it knows.

    It would print a join token, which belongs in no log.
    https://docs.docker.com/engine/swarm/admin_guide/#recover-from-losing-the-quorum
    """
    return (
        f"docker swarm init --force-new-cluster --advertise-addr {address} > /dev/null"
    )
