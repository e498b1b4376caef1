"""Back up the volumes by taking a snapshot of the data disk."""

import contextlib
import re
import sys

from azure_swarm import operate
from azure_swarm.operate import terminal
from azure_swarm.operate.azure import backups
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.volumes import snapshots
from azure_swarm.releases import record


def run(stack: Stack, keep: str, as_json: bool) -> int:
    """Take a point-in-time snapshot of the data disk, and warn about data that it omits."""
    if keep and not re.fullmatch("[1-9][0-9]{0,2}", keep):
        raise operate.OptionError("KEEP", "a number from 1 to 999", keep)
    limit = int(keep) if keep else None
    _report_omissions(stack)
    disk_id = backups.require_disk(stack.public)["diskId"]

    if limit:
        question = f"Take a backup, and delete all but the newest {limit}?"
        # Prompt on stderr, because stdout may be JSON.
        with contextlib.redirect_stdout(sys.stderr):
            if not stack.cloud.confirm(question):
                return 1

    azure = stack.cloud.make_manager()
    taken = operate.run(snapshots.back_up(azure, disk_id, stack.name, limit))
    backups.show(stack, [taken], as_json)
    return 0


def _report_omissions(stack: Stack) -> None:
    """Name the data that is not on the data disk, and the services that may have such data."""
    swarm = stack.public.swarm
    unchecked = []
    for name in swarm.services:
        for home in swarm.list_at_risk(name):
            terminal.log(
                f"Backups do not include {home.title} of {name}, since {home.reason}."
            )
        is_built_in = record.get_application(name) in record.BUILT_IN
        if name not in swarm.image_volumes and not is_built_in:
            unchecked.append(name)
    if unchecked:
        terminal.log(
            f"The images of {', '.join(sorted(unchecked))} were not checked for VOLUME paths. "
            f"'{stack.hints.make('status')}' shows any path that is missing from the backups."
        )
