"""Commands for the hosts and services that run: they check, restart and unlock them, and change no setting."""

import getpass
import sys
from collections.abc import Callable, Sequence

import tools
from azure_swarm import ssh
from azure_swarm.providers.swarm.membership import quorum, unlocking
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tools.operate import audit, messages
from tools.operate.access import connections
from tools.operate.hosts import restarts
from tools.operate.stack import pulumi_cli, state

__all__ = ["audit_hosts", "restart_hosts", "restart_service", "unlock_managers"]


def audit_hosts(
    pulumi: pulumi_cli.Pulumi,
    cloud: str,
    as_json: bool,
    connect: connections.Connect = connections.connect,
) -> int:
    """Check every host against the rules of docker-bench-security, and show what fails and why."""
    desired, access, _ = _require_swarm(pulumi)

    async def collect(hosts: Hosts) -> list[audit.Host]:
        return await audit.collect(hosts, desired.nodes)

    hosts: list[audit.Host] = connect(access, collect)
    accepted = audit.read_accepted(cloud)
    rows = audit.examine(hosts, accepted)
    make_text = audit.make_json if as_json else audit.make_text
    print(make_text(hosts, rows, audit.list_outdated(rows, accepted)))
    return 1 if audit.list_findings(rows) else 0


def restart_hosts(
    pulumi: pulumi_cli.Pulumi,
    host: str,
    connect: connections.Connect = connections.connect,
) -> int:
    """Restart the named host, or all hosts that need it, one at a time and drained."""
    desired, access, _ = _require_swarm(pulumi)
    only = state.require_host(host, desired.nodes) if host else ""

    async def restart(hosts: Hosts) -> Sequence[str]:
        return await restarts.restart_hosts(
            hosts, desired, only, lambda line: print(line, flush=True)
        )

    try:
        restarted: Sequence[str] = connect(access, restart)
    except KeyboardInterrupt:
        print("Interrupted: the same command continues from here.", file=sys.stderr)
        return 130
    print(
        f"Restarted {', '.join(restarted)}."
        if restarted
        else "No host needs a restart."
    )
    return 0


def restart_service(
    pulumi: pulumi_cli.Pulumi,
    cloud: str,
    service: str,
    connect: connections.Connect = connections.connect,
) -> int:
    """Replace the tasks of a service by new ones, in the order of its updates."""
    desired, access, _ = _require_swarm(pulumi)
    name = state.require_service(service, desired.services)

    async def plan(hosts: Hosts) -> str:
        return await restarts.plan_service(
            SwarmClient(hosts, desired.managers), desired, name
        )

    async def restart(hosts: Hosts) -> None:
        await restarts.restart_service(
            SwarmClient(hosts, desired.managers),
            name,
            lambda line: print(line, flush=True),
        )

    print(connect(access, plan), flush=True)
    if cloud == "azure" and not messages.confirm(f"Restart {name}?"):
        return 1
    try:
        connect(access, restart)
    except KeyboardInterrupt:
        print(
            "Interrupted: the swarm restarts the other tasks by itself.",
            file=sys.stderr,
        )
        return 130
    print(f"Restarted {name}.")
    return 0


def unlock_managers(
    pulumi: pulumi_cli.Pulumi,
    connect: connections.Connect = connections.connect,
    ask: Callable[[str], str] = getpass.getpass,
) -> int:
    """Unlock the managers that have restarted.

    Ask for the key if neither the state nor another manager has it.
    """
    desired, access, recorded = _require_swarm(pulumi)

    def unlock(key: str) -> list[str]:
        async def send(hosts: Hosts) -> list[str]:
            return await unlocking.unlock_all(
                SwarmClient(hosts, desired.managers), desired.managers, key
            )

        unlocked: list[str] = connect(access, send)
        return unlocked

    try:
        unlocked = unlock(recorded)
    except quorum.Locked:
        unlocked = unlock(ask("Unlock key: ").strip())
    print(f"Unlocked {', '.join(unlocked)}." if unlocked else "No manager is locked.")
    return 0


def _require_swarm(
    pulumi: pulumi_cli.Pulumi,
) -> tuple[state.DesiredSwarm, ssh.SshAccess[str], str]:
    """Return the swarm in the state, how to reach it, and its unlock key.

    Raise a `ToolError` if there is none.
    """
    export = pulumi.read("stack", "export", "--show-secrets")
    outputs = pulumi_cli.read_outputs(pulumi)
    desired = state.read_swarm(export)
    if not desired.nodes or not outputs:
        raise tools.ToolError(state.explain_absence(pulumi.stack, outputs, export))
    return (
        desired,
        state.make_access(outputs, export),
        state.find_unlock_key(outputs, export),
    )
