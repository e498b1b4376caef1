"""Take a snapshot of all volumes (KEEP=14: delete all but the newest 14; JSON=1)."""

import re

import tools
from azure_swarm.providers.swarm.volumes import snapshots
from tools.operate.azure import azure_requests, backups
from tools.operate.cloud import Cloud
from tools.operate.commands import JSON, Command, Option
from tools.operate.stack import pulumi_cli

COMMAND = Command(
    options=[
        Option("--keep", "how many backups to keep; the older ones are deleted"),
        JSON,
    ],
    announces_stack=True,
)


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud, keep: str, as_json: bool) -> int:
    """Take one snapshot of the disk, which has all volumes as of one moment."""
    if keep and not re.fullmatch("[1-9][0-9]{0,2}", keep):
        raise tools.ToolError(f"KEEP must be a number from 1 to 999; got '{keep}'.")
    limit = int(keep) if keep else None
    disk_id = backups.require_disk(pulumi)["diskId"]

    async def back_up() -> snapshots.Snapshot:
        async with azure_requests.open_manager(cloud) as azure:
            return await snapshots.back_up(azure, disk_id, pulumi.stack, limit)

    taken = tools.run(back_up())
    backups.show([taken], as_json)
    return 0
