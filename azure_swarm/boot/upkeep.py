"""A script that brings the files of a running host up to date, for root.

No task restarts, and no host.

Hosts boot with the same files, so a new one has nothing to change.
"""

import hashlib
import shlex
from collections.abc import Iterable

from azure_swarm.boot import cloud_config, ignition, software
from azure_swarm.boot.software import Software

_START = """\
set -eu
changed=
# put PATH PERMISSIONS TEXT
put() {
    [ "$(cat "$1" 2>/dev/null; echo x)" != "$3x" ] || return 0
    mkdir -p "${1%/*}"
    printf %s "$3" >"$1.new"
    chmod "$2" "$1.new"
    mv "$1.new" "$1"
    changed="$changed $1"
}
"""
# What reads the files whose path contains a word. The engine reads its own settings
# when it starts again.
_READERS = {
    "container-firewall": "systemctl restart container-firewall.service",
    # systemd refuses to restart the socket of a running service.
    "ready.socket": "systemctl stop swarm-ready.service; systemctl restart swarm-ready.socket",
    "readiness.py": "systemctl try-restart swarm-ready.service",
    "sshd": "sshd -t; systemctl reload sshd.service",
    "metrics": f"systemctl try-restart {software.METRICS}",
}
_UPGRADES = "/etc/apt/apt.conf.d/52-azure-swarm"


def make_script(wanted: Software, *, flatcar: bool = False) -> str:
    """Return the script. It prints the files that it has changed."""
    files = _list_flatcar_files(wanted) if flatcar else cloud_config.list_files(wanted)
    lines = [
        shlex.join(["put", path, software.get_permissions(path), text])
        for path, text in files.items()
        if path not in software.ONLY_AT_BOOT
    ]
    return (
        "\n".join([_START, *lines, *_list_commands(wanted, flatcar), "echo $changed"])
        + "\n"
    )


def hash_script(wanted: Software, *, flatcar: bool = False) -> str:
    """Return a short hash of the script, which tells whether a host needs it."""
    return hashlib.sha256(make_script(wanted, flatcar=flatcar).encode()).hexdigest()[
        :12
    ]


def _list_flatcar_files(wanted: Software) -> dict[str, str]:
    units = {
        f"/etc/systemd/system/{name}": text
        for name, text in ignition.list_units(wanted).items()
    }
    return {
        **ignition.list_files(wanted),
        ignition.READINESS: software.read_file("readiness.sh"),
        **software.MODULES,
        **units,
    }


def _list_commands(wanted: Software, flatcar: bool) -> Iterable[str]:
    """List what follows when files have changed."""
    yield '[ -z "$changed" ] || systemctl daemon-reload'
    for word, command in _READERS.items():
        yield f"case $changed in *{word}*) {command} ;; esac"
    if wanted.monitoring:
        yield f"systemctl enable --now --quiet {software.METRICS}"
    else:
        yield f"systemctl disable --now --quiet {software.METRICS} 2>/dev/null || true"
    if flatcar:
        verb = "unmask" if wanted.unattended_upgrades else "mask --now"
        yield f"systemctl {verb} --quiet update-engine.service"
        yield "case $changed in *sysctl*) sysctl --quiet --system ;; esac"
        return
    if not wanted.unattended_upgrades:
        # Debian's own file turns them on once the package is there.
        off = shlex.quote('APT::Periodic::Unattended-Upgrade "0";\n')
        yield f"[ ! -e {_UPGRADES} ] || put {_UPGRADES} 0644 {off}"
    yield f'[ -z "$changed" ] || {shlex.join(wanted.make_harden_command())}'
