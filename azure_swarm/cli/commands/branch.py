"""Manage preview environments for pull requests."""

import contextlib
import json
import re
import sys

from azure_swarm import operate
from azure_swarm.cli.commands import restore
from azure_swarm.operate import messages, terminal
from azure_swarm.operate.azure import backups
from azure_swarm.operate.branches import lifecycle
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk, MissingVolume

# Double hyphens are reserved: they separate a preview environment's name from the name
# of an additional application.
_NAME = re.compile(r"(?=.{1,30}$)[a-z0-9]+(-[a-z0-9]+)*")


def run(stack: Stack, action: str, branch: str, backup: str, as_json: bool) -> int:
    """Deploy or remove a preview environment, or list all preview environments."""
    if action not in ("up", "down", "list"):
        raise operate.OptionError("ACTION", "up, down or list", action)
    if backup and action != "up":
        raise operate.OptionError("BACKUP", f"omitted with '{action}'", backup)
    if action == "list":
        return _list(stack, as_json)

    if not _NAME.fullmatch(branch):
        expected = (
            "at most 30 lowercase letters, digits and single hyphens, such as pr-12"
        )
        raise operate.OptionError("BRANCH", expected, branch)
    if action == "up":
        return _up(stack, branch, backup, as_json)

    if not _confirm_removal(stack, branch):
        return 1
    lifecycle.remove(stack, branch)
    gone = f"Preview environment {branch} is now absent from stack {stack.name}."
    print(json.dumps({"name": branch, "urls": []}) if as_json else gone)
    return 0


def _confirm_removal(stack: Stack, name: str) -> bool:
    """Ask before deleting a preview environment."""
    # The question must not become part of the output of `--json`.
    with contextlib.redirect_stdout(sys.stderr):
        return stack.cloud.confirm(
            f"Delete preview environment {name} and its volumes?"
        )


def _list(stack: Stack, as_json: bool) -> int:
    found = lifecycle.list_urls(stack)
    if as_json:
        print(json.dumps([{"name": name, "urls": found[name]} for name in found]))
    elif found:
        rows = [[name, " ".join(urls) or "-"] for name, urls in found.items()]
        print(messages.make_table(["BRANCH", "ADDRESS"], rows))
    else:
        print(f"Stack {stack.name} has no preview environments.")
    return 0


def _up(stack: Stack, name: str, backup: str, as_json: bool) -> int:
    async def copy_backup(host: HostDisk, prefix: str, volumes: list[str]) -> None:
        place = backups.require_disk(stack)
        azure = stack.cloud.make_manager()
        found = await backups.list_all(azure, place["diskId"])
        known = ["latest", *(each.name for each in found)]
        if not found:
            take = stack.hints.make("backup")
            raise operate.ToolError(
                f"There is no backup yet. Run '{take}' to take one."
            )
        if backup not in known:
            raise operate.OptionError("BACKUP", f"one of {', '.join(known)}", backup)
        chosen = found[max(known.index(backup) - 1, 0)]

        if not volumes:
            terminal.log(
                f"Backup {chosen.name} is not used, because it only fills new "
                "volumes, and there are none."
            )
        for volume in volumes:
            await host.begin_restore()
            try:
                await restore.fetch(azure, host, place, [volume], chosen)
            except MissingVolume:
                terminal.log(f"{prefix}{volume} starts empty: it is not in the backup.")
                continue
            await host.swap(prefix + volume)
            terminal.log(f"Copied {prefix}{volume} from {chosen.name}.")

    update = lifecycle.Update(stack, name)
    update.create_volumes(copy_backup if backup else None)
    update.deploy()
    answers = update.wait_and_describe()
    if as_json:
        print(json.dumps({"name": name, "urls": update.urls}))
    else:
        print("\n".join(update.urls))
    return 0 if answers else 1
