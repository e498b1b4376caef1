"""Add the hosts to your SSH config, for `ssh`, `scp` and editors."""

from azure_swarm.operate.access import openssh
from azure_swarm.operate.stacks import Stack


def run(stack: Stack) -> int:
    """Write OpenSSH's configuration, and print how to reach each host."""
    environment = openssh.read(stack)
    openssh.install(environment)
    print("\n".join(f"ssh {alias}" for alias in environment.aliases))
    return 0


def update(stack: Stack) -> None:
    """Update the generated SSH config with the current hosts and keys, if one is installed."""
    for cluster in stack.list_clusters():
        if openssh.name_domain(cluster) in openssh.list_installed(cluster):
            environment = openssh.read(cluster)
            if not openssh.leads_elsewhere(environment.domain, environment.access):
                openssh.install(environment)
