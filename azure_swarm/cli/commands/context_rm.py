"""Remove the stack's Docker context, SSH config and local key copy."""

import shutil

from azure_swarm.operate.access import docker_contexts, openssh
from azure_swarm.operate.stacks import Stack


def run(stack: Stack) -> int:
    """Remove the stack's Docker context, generated SSH config and local copy of the SSH key."""
    for domain in openssh.list_installed(stack):
        remove(domain)
    return 0


def remove(domain: str) -> None:
    """Remove the Docker context, SSH config and stored keys for one cluster's domain."""
    if shutil.which("docker"):
        is_ours = docker_contexts.find_engine(domain).endswith(f".{domain}")
        if is_ours:
            docker_contexts.remove(domain)
    openssh.uninstall(domain)
