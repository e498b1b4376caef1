"""List the snapshots of the volumes (JSON=1)."""

from azure_swarm import operate
from azure_swarm.cli.commands import JSON, Command
from azure_swarm.operate import settings_files
from azure_swarm.operate.azure import azure_requests, backups
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.stack import pulumi_cli, state
from azure_swarm.providers.swarm.volumes import snapshots

COMMAND = Command(options=[JSON])


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud, as_json: bool) -> int:
    """List the snapshots, the newest first. This also works if the stack is lost."""
    place = state.find_disk(pulumi.read("stack", "export"))
    if place:
        group_id = snapshots.get_group(place["diskId"])
    else:
        # Derive the id that the stack's resource group had. The import is here because
        # every command would wait for Pulumi's SDK.
        from azure_swarm.components.azure import names

        subscription = azure_requests.find_subscription(pulumi.stack, cloud)
        if subscription is None:
            raise operate.ToolError(
                f"Stack {pulumi.stack} has no disk, and its subscription is unknown: "
                "run 'az login'."
            )
        group = names.derive_group_name(settings_files.PROJECT, pulumi.stack, "net")
        group_id = f"/subscriptions/{subscription}/resourceGroups/{group}"

    async def list_backups() -> list[snapshots.Snapshot]:
        async with azure_requests.open_manager(cloud) as azure:
            return await backups.list_all(azure, group_id)

    found = operate.run(list_backups())
    backups.show(found, as_json)
    if found and place is None and not as_json:
        print(
            "\nA new environment begins with the newest one if it has this setting:\n"
            f"storageSource: {found[0].id}"
        )
    return 0
