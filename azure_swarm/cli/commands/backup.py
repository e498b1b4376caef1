"""Take a snapshot of the disk for volumes (KEEP=14: delete all but the newest 14; JSON=1)."""

import re

from azure_swarm import operate
from azure_swarm.cli.commands import JSON, Command, Option
from azure_swarm.engine_api import homes
from azure_swarm.operate import terminal
from azure_swarm.operate.azure import azure_requests, backups
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.stack import pulumi_cli, state
from azure_swarm.providers.swarm.volumes import snapshots

COMMAND = Command(
    options=[
        Option("--keep", "how many backups to keep; the older ones are deleted"),
        JSON,
    ],
    announces_stack=True,
)


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud, keep: str, as_json: bool) -> int:
    """Take one snapshot of the disk, as of one moment, and name the data that it lacks."""
    if keep and not re.fullmatch("[1-9][0-9]{0,2}", keep):
        raise operate.ToolError(f"KEEP must be a number from 1 to 999; got '{keep}'.")
    limit = int(keep) if keep else None
    export = pulumi.read("stack", "export")
    for name, spec in state.read_swarm(export).services.items():
        for home in homes.list_at_risk(spec):
            terminal.log(f"No backup has {home.title} of {name}, since {home.reason}.")
    disk_id = backups.require_disk(pulumi.stack, export)["diskId"]

    async def back_up() -> snapshots.Snapshot:
        async with azure_requests.open_manager(cloud) as azure:
            return await snapshots.back_up(azure, disk_id, pulumi.stack, limit)

    taken = operate.run(back_up())
    backups.show([taken], as_json)
    return 0
