"""Undo `context` and `ssh-config`, and delete the key."""

import shutil

from azure_swarm.cli.commands import Command
from azure_swarm.operate.access import docker_contexts, openssh
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.stack import pulumi_cli

COMMAND = Command()


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud) -> int:
    """Remove the docker context, OpenSSH's configuration and the key."""
    domain = openssh.name_domain(pulumi.stack)
    if not openssh.installed(domain):
        return 0

    if shutil.which("docker"):
        is_ours = docker_contexts.find_engine(domain).endswith(f".{domain}")
        if is_ours:
            docker_contexts.remove(domain)
    openssh.uninstall(domain)
    return 0
