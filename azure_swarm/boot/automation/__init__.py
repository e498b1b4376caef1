"""What hosts get while a service has a schedule or a target for its processor use.

It is no part of the user-data: `upkeep.py` brings it to new and running hosts alike.
The other modules of this package are the program, which runs on the hosts with no more
than the standard library of Python 3.10 (docs/adr/automation.md).
"""

import importlib.resources
from collections.abc import Iterable, Mapping
from typing import Any

from azure_swarm.boot import software
from azure_swarm.boot.automation.jobs import METRICS_FILE
from azure_swarm.boot.automation.use import PORT as USE_PORT
from azure_swarm.engine_api import automation

__all__ = ["REMOVE", "START", "UNITS", "USE_PORT", "is_needed", "list_files"]

_FOLDER = "/usr/local/lib/azure-swarm/automation"
# Hosts get no `__init__.py`, so these import nothing else.
_MODULES = (
    "boot/automation/__main__.py",
    "boot/automation/engine.py",
    "boot/automation/history.py",
    "boot/automation/jobs.py",
    "boot/automation/scaling.py",
    "boot/automation/use.py",
    "engine_api/automation.py",
    "engine_api/cron.py",
)

_SERVICE = f"""\
[Unit]
Description=Starts jobs by the clock and scales services, while this host leads the swarm
After=docker.service
[Service]
ExecStart=/usr/bin/python3 -B -u -m azure_swarm.boot.automation
WorkingDirectory={_FOLDER}
Restart=always
RestartSec=5
NoNewPrivileges=yes
MemoryMax=256M
[Install]
WantedBy=multi-user.target
"""

_USE_SOCKET = f"""\
[Unit]
Description=Processor time of containers, for the swarm's leader
[Socket]
ListenStream=0.0.0.0:{USE_PORT}
Accept=yes
[Install]
WantedBy=sockets.target
"""

# The leader asks every few seconds, which must not fill the journal.
_USE_SERVICE = f"""\
[Unit]
Description=Processor time of containers, for the swarm's leader
CollectMode=inactive-or-failed
[Service]
ExecStart=/bin/sh {_FOLDER}/use.sh /sys/fs/cgroup
StandardOutput=socket
DynamicUser=yes
RuntimeMaxSec=10
LogLevelMax=notice
"""

_FIREWALL_RULE = f"""\
[Service]
ExecStartPost=iptables -w -A HOST-PORTS -p tcp --dport {USE_PORT} -j REJECT
"""

_UNIT_FILES = {
    "/etc/systemd/system/swarm-automation.service": _SERVICE,
    "/etc/systemd/system/swarm-use.socket": _USE_SOCKET,
    "/etc/systemd/system/swarm-use@.service": _USE_SERVICE,
    f"/etc/systemd/system/{software.FIREWALL}.d/use.conf": _FIREWALL_RULE,
}

UNITS = ("swarm-use.socket", "swarm-automation.service")
"""The units that must be active."""

START = f"""\
case $changed in *automation*) systemctl try-restart swarm-automation.service ;; esac
case $changed in *use.socket*) systemctl try-restart swarm-use.socket ;; esac
systemctl enable --now --quiet {" ".join(UNITS)}"""
"""The commands that put the files into effect; `$changed` lists those that have changed."""

REMOVE = f"""\
if [ -e {_FOLDER} ]; then
    systemctl disable --now --quiet {" ".join(UNITS)} || true
    # A request that outlives its unit file would remain as a failed unit.
    systemctl stop 'swarm-use@*'
    rm -f {METRICS_FILE} {" ".join(_UNIT_FILES)}
    systemctl daemon-reload
    systemctl restart {software.FIREWALL}
    rm -r {_FOLDER}
fi"""
"""The commands that take it all from a host that has it."""


def is_needed(specs: Iterable[Mapping[str, Any]]) -> bool:
    """True if the managers are to start or scale one of these services."""
    return any(map(automation.needs_managers, specs))


def list_files() -> dict[str, str]:
    """Return the program and its units, by path."""
    files = {f"{_FOLDER}/use.sh": software.read_file("use.sh")}
    for module in _MODULES:
        source = importlib.resources.files("azure_swarm").joinpath(module)
        files[f"{_FOLDER}/azure_swarm/{module}"] = source.read_text(encoding="utf-8")
    return {**files, **_UNIT_FILES}
