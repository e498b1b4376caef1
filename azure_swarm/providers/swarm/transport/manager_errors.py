"""Errors that explain why no swarm manager is available, and how to recover."""

from collections.abc import Mapping

from azure_swarm import hints
from azure_swarm.providers import kit

UNREACHABLE = "cannot be reached"


class NoManager(kit.NoAnswer):
    """None of the known managers responds as a member of the swarm."""


class QuorumLost(kit.ResourceError):
    """The swarm exists but cannot be changed: its managers have no leader or are locked."""


class SwarmLocked(QuorumLost, kit.NoAnswer):
    """The swarm is unavailable because managers are locked. The next `up` unlocks them."""

    may_be_gone = False


def make_no_manager(
    states: Mapping[str, str],
    causes: Mapping[str, str],
) -> NoManager:
    """Build a `NoManager` error that lists each host's state and why any are unreachable."""
    listed = ", ".join(f"{host}: {state}" for host, state in states.items())
    reasons = dict.fromkeys(
        causes[host] for host, state in states.items() if state == UNREACHABLE
    )
    sentence = f"No manager of the swarm responds ({listed})"
    if reasons:
        sentence += f": {'; '.join(reasons)}"
    return NoManager(f"{sentence}.")


def make_quorum_lost(
    states: Mapping[str, str],
    leaderless: Mapping[str, str],
) -> QuorumLost:
    """Build a `QuorumLost` error that lists each host's state and gives recovery instructions.

    `leaderless` maps the names of the managers without a leader to their IP addresses.
    """
    listed = ", ".join(
        f"{host}: {'no leader' if host in leaderless else state}"
        for host, state in sorted(states.items())
    )
    survivor = min(leaderless)
    command = make_recovery_command(leaderless[survivor])
    return QuorumLost(
        f"The swarm has lost its quorum ({listed}). "
        "Tasks keep running, but nothing can be changed. Bring another manager back. "
        f"If the other managers are permanently lost, run '{command}' on {survivor}, "
        f"then run '{hints.current().recreate}'. With autolock, Docker refuses that command, "
        f"and '{hints.current().make('doctor')}' prints the alternative."
    )


def make_recovery_command(address: str) -> str:
    """Return the shell command that recovers a swarm from a single surviving manager.

    The manager keeps all services and secrets in its copy of the state. The output is discarded
    because it contains a join token, which must not be logged.
    https://docs.docker.com/engine/swarm/admin_guide/#recover-from-losing-the-quorum
    """
    return (
        f"docker swarm init --force-new-cluster --advertise-addr {address} > /dev/null"
    )
