"""Let `ssh`, `scp` and editors know the hosts."""

from azure_swarm.cli.commands import Command
from azure_swarm.operate.access import openssh
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.stack import pulumi_cli

COMMAND = Command()


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud) -> int:
    """Write OpenSSH's configuration, and print how to reach each host."""
    environment = openssh.read(pulumi)
    openssh.install(environment)
    print("\n".join(f"ssh {alias}" for alias in environment.aliases))
    return 0


def update(pulumi: pulumi_cli.Pulumi) -> None:
    """After an `up`, let `ssh` know the new hosts if it knew the others."""
    if not openssh.installed(openssh.name_domain(pulumi.stack)):
        return
    environment = openssh.read(pulumi)
    if not openssh.leads_elsewhere(environment.domain, environment.access):
        openssh.install(environment)
