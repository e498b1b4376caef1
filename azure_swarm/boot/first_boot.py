"""The files and commands that make a host's first-boot setup resumable. Pure.

The last command leaves a mark. Without the mark, a systemd unit can repeat all commands.
On a host without the script, only cloud-init reports on the setup.
"""

from collections.abc import Sequence
from typing import Any

from azure_swarm.boot import software

SCRIPT = "/usr/local/lib/azure-swarm/setup.sh"
UNIT = "azure-swarm-setup.service"
LOG = "/var/log/azure-swarm-setup.log"
"""The output of the latest repetition."""
STATUS = f"{SCRIPT} status"
"""The command that waits for cloud-init, and prints the setup's status as JSON."""
UNFINISHED = "unfinished"
"""The status of a host without the mark."""

_UNIT_PATH = f"/etc/systemd/system/{UNIT}"
# As a unit, the setup survives the loss of an SSH connection and never runs twice at once.
# Daemons that the user's commands start keep running, as they do under cloud-init.
_UNIT = f"""\
[Unit]
Description=Completes an unfinished first-boot setup
After=cloud-final.service
ConditionPathExists=!/var/lib/azure-swarm/configured
[Service]
Type=oneshot
ExecStart={SCRIPT} repeat
KillMode=process
TasksMax=infinity
"""
_RETRIES = """\
Restart=on-failure
RestartSec=30
[Install]
WantedBy=cloud-init.target
"""

ONLY_AT_BOOT = (SCRIPT, _UNIT_PATH)
"""A host that has booted without these files must not get them, since it has no mark."""
START_RETRIES = (
    ["systemctl", "enable", "--quiet", "--no-reload", UNIT],
    ["systemctl", "start", "--no-block", UNIT],
)
"""The commands that make a jump host repeat its setup until it succeeds."""


def list_files() -> dict[str, str]:
    """Return the files of a container host by path. `HostReady` starts the unit."""
    return {
        SCRIPT: software.read_file("setup.sh"),
        software.APT: software.read_file("apt.sh"),
        _UNIT_PATH: _UNIT,
    }


def list_jump_files() -> dict[str, str]:
    """Return the files of a jump host by path.

    Its unit retries by itself, because nobody may run commands on a jump host.
    """
    return {**list_files(), _UNIT_PATH: _UNIT + _RETRIES}


def surround(commands: Sequence[Any], packages: Sequence[str] = ()) -> list[Any]:
    """Return the commands between those that resume the setup and mark it as finished.

    `packages` are those of cloud-init's own module, which may have failed.
    """
    return [[SCRIPT, "begin", *packages], *commands, [SCRIPT, "end"]]
