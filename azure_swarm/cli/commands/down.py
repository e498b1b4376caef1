"""Destroy the stack."""

from azure_swarm.cli.commands import Command, context_rm
from azure_swarm.operate.access import openssh
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.deployment import repairs, runs
from azure_swarm.operate.stack import pulumi_cli, state

COMMAND = Command(announces_stack=True, needs_full_setup=True)


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud) -> int:
    """Destroy the resources, and in the sandbox the stack itself. Its settings stay."""
    if code := runs.select_stack(pulumi, cloud):
        return code
    export = pulumi.read("stack", "export", "--show-secrets")
    if code := repairs.resolve_interruption(pulumi, cloud, export):
        return code

    options = runs.choose_unattended_options(pulumi) if cloud is Cloud.SANDBOX else []
    # The names that `ssh` knows may belong to another stack of the same name. Find out
    # now: once this one is destroyed, nothing tells the two apart.
    domain = openssh.name_domain(pulumi.stack)
    keep_names = openssh.leads_elsewhere(domain, state.find_access(export or {}))

    if code := pulumi.run("destroy", *options):
        return code
    if cloud is Cloud.SANDBOX:
        # Without --preserve-config, Pulumi would delete the stack's settings file,
        # which belongs to the repository.
        code = pulumi.run("stack", "rm", "--yes", "--preserve-config")
        if code != 0:
            return code

    if keep_names:
        return 0
    return context_rm.run(pulumi, cloud)
