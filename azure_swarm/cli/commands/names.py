"""List host and service names for shell completion."""

from azure_swarm.boot import host_names
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack


def run(stack: Stack) -> int:
    """Print the host and service names in the state, for the selected cluster or all clusters."""
    export = stack.public.export if stack.cluster else stack.public.whole_export
    # While a host is being replaced, the state has two generations of it.
    hosts = [host_names.strip_generation(host) for host in state.list_hosts(export)]

    lines = [f"HOST={host}" for host in dict.fromkeys(hosts)]
    lines += [f"SERVICE={name}" for name in state.read_swarm(export).services]
    print("\n".join(lines))
    return 0
