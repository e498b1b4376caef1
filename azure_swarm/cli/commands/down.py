"""Destroy the stack."""

from azure_swarm import operate
from azure_swarm.arm import shares
from azure_swarm.cli.commands import context_rm
from azure_swarm.engine_api import disk
from azure_swarm.operate import terminal
from azure_swarm.operate.access import openssh
from azure_swarm.operate.deployment import repairs, runs
from azure_swarm.operate.display import runners
from azure_swarm.operate.health import last_backup
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack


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

    for cluster in stack.list_clusters():
        _warn_of_data_loss(cluster)
    options = [] if stack.cloud.is_real else runs.choose_unattended_options(stack)
    if code := runners.Summary(stack).destroy(options):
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


def _warn_of_data_loss(stack: Stack) -> None:
    """Name the volumes that are deleted with the data disk, and the surviving backup."""
    place = state.find_disk(stack.export)
    if not place or not state.is_owned(
        stack.whole_export, shares.find_holder(place["diskId"])
    ):
        return
    last = last_backup.find(stack.swarm, stack.cloud)
    backup = "There is no backup."
    if last and last.error:
        backup = f"The backups could not be listed. {last.error}"
    elif last and last.name:
        backup = f"The newest backup is {last}, and is not deleted."
    volumes = (
        ", ".join(sorted(disk.collect_volumes(place["services"]))) or "none in use"
    )
    group = (
        "Pulumi only forgets the disk, but Azure deletes it with the resource group."
    )
    if shares.find_suffix(place["diskId"]):
        group = "The existing resource group stays, with any backups and their Backup vault."
    terminal.log(
        f"Destroying the stack deletes the data disk with its volumes ({volumes}) and its "
        f"before-up snapshots. {group}\n{backup} "
        f"To keep the current data, first run '{stack.hints.make('backup')}'."
    )
    last_backup.warn_of_newer_volumes(stack, last)
