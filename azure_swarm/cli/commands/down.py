"""Destroy the stack."""

from azure_swarm import operate
from azure_swarm.cli.commands import context_rm
from azure_swarm.operate.access import openssh
from azure_swarm.operate.deployment import disk_deletion, repairs, runs
from azure_swarm.operate.display import runners
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import requests


def run(stack: Stack) -> int:
    """Destroy the stack's resources, keeping its settings file.

    In the sandbox, also remove the Pulumi stack itself.
    """
    if stack.cluster:
        expected = "omitted, since 'down' destroys all clusters"
        raise operate.OptionError("CLUSTER", expected, stack.cluster)
    if code := runs.prepare_stack(stack):
        return code
    if code := repairs.resolve_interruption(stack):
        return code

    # The installed SSH config may belong to another stack with the same name. Check
    # now, because the two cannot be told apart once this stack is destroyed.
    ours = set()
    for cluster in stack.list_clusters():
        access = state.find_access(cluster.export)
        for domain in openssh.list_installed(stack):
            if not openssh.leads_elsewhere(domain, access):
                ours.add(domain)

    deletion = disk_deletion.DiskDeletion(stack)
    deletion.announce()
    options = [] if stack.cloud.is_real else runs.choose_unattended_options(stack)
    with requests.Request(allow_data_loss=deletion.allowed).publish():
        if code := runners.Summary(stack).destroy(options, deletion.prepare):
            return code
    if not stack.cloud.is_real:
        # Without --preserve-config, Pulumi would delete the stack's settings file,
        # which belongs to the repository.
        code = stack.run("stack", "rm", "--yes", "--preserve-config")
        if code != 0:
            return code

    for domain in ours:
        context_rm.remove(domain)
    print(f"Destroyed stack {stack.name}.")
    return 0
