"""Undo `context` and `ssh-config`, and delete the key."""

import shutil

from azure_swarm.cli.commands import Command
from azure_swarm.operate.access import docker_contexts, openssh
from azure_swarm.operate.stacks import Stack

COMMAND = Command()


def run(stack: Stack) -> int:
    """Remove the docker context, OpenSSH's configuration and the key."""
    for domain in openssh.list_installed(stack):
        remove(domain)
    return 0


def remove(domain: str) -> None:
    """Remove them for one domain."""
    if shutil.which("docker"):
        is_ours = docker_contexts.find_engine(domain).endswith(f".{domain}")
        if is_ours:
            docker_contexts.remove(domain)
    openssh.uninstall(domain)
