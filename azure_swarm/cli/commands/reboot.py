"""Drain and reboot the hosts that need a reboot, one at a time."""

from collections.abc import Sequence

from azure_swarm.boot import host_names
from azure_swarm.operate import terminal
from azure_swarm.operate.deployment import outcomes
from azure_swarm.operate.hosts import data_guard, restarts
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.transport.hosts import Hosts


def run(stack: Stack, host: str = "") -> int:
    """Restart the named host, or all hosts that need it."""
    swarm = stack.require_swarm()
    only = state.require_host(host, swarm.nodes) if host else ""

    async def restart(hosts: Hosts) -> Sequence[str]:
        async def check(names: Sequence[str]) -> None:
            await data_guard.refuse_loss(
                stack,
                hosts,
                "a reboot",
                lambda volume: host_names.matches_any(volume.host, names),
            )

        return await restarts.restart_hosts(hosts, swarm, only, terminal.show, check)

    try:
        restarted = stack.connect(restart)
    except KeyboardInterrupt:
        terminal.log("Interrupted. Run the same command again to continue.")
        return 130

    if not restarted:
        print("No host needs a restart.")
        return 0
    print(f"Restarted {', '.join(restarted)}.")
    # Tasks on different hosts may need another half minute to find each other.
    return outcomes.conclude(stack, "reboot") if stack.outputs else 0
