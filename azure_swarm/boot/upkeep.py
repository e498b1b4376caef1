"""A script that brings the files of a running host up to date.

It runs as root, and restarts neither a task nor the host. Hosts boot with the same
files, so a new one has nothing to change.
"""

import hashlib
import shlex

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
# The command to run when a file has changed, by a word in the file's path. The engine
# reads its own settings when it starts again.
_RELOADS = {
    "container-firewall": "systemctl restart container-firewall.service",
    # systemd refuses to restart the socket of a running service.
    "ready.socket": (
        "systemctl stop swarm-ready.service; systemctl restart swarm-ready.socket"
    ),
    "readiness.py": "systemctl try-restart swarm-ready.service",
    "sshd": "sshd -t; systemctl reload sshd.service",
    "metrics": f"systemctl try-restart {software.METRICS}",
}
_UPGRADES = "/etc/apt/apt.conf.d/52-azure-swarm"


def make_script(wanted: Software, *, flatcar: bool = False) -> str:
    """Return the script. It prints the files that it has changed."""
    if flatcar:
        files = {
            **ignition.list_files(wanted),
            ignition.READINESS: software.read_file("readiness.sh"),
            **software.MODULES,
        }
        for name, text in ignition.list_units(wanted).items():
            files[f"/etc/systemd/system/{name}"] = text
    else:
        files = cloud_config.list_files(wanted)

    lines = [_START]
    for path, text in files.items():
        if path not in software.ONLY_AT_BOOT:
            permissions = software.get_permissions(path)
            lines.append(shlex.join(["put", path, permissions, text]))

    # Put the changed files into effect.
    lines.append('[ -z "$changed" ] || systemctl daemon-reload')
    for word, command in _RELOADS.items():
        lines.append(f"case $changed in *{word}*) {command} ;; esac")

    metrics = software.METRICS
    if wanted.monitoring:
        lines.append(f"systemctl enable --now --quiet {metrics}")
    else:
        lines.append(f"systemctl disable --now --quiet {metrics} 2>/dev/null || true")

    if flatcar:
        verb = "unmask" if wanted.unattended_upgrades else "mask --now"
        lines.append(f"systemctl {verb} --quiet update-engine.service")
        lines.append("case $changed in *sysctl*) sysctl --quiet --system ;; esac")
    else:
        if not wanted.unattended_upgrades:
            # Debian's own file turns upgrades on once their package is installed.
            off = shlex.quote('APT::Periodic::Unattended-Upgrade "0";\n')
            lines.append(f"[ ! -e {_UPGRADES} ] || put {_UPGRADES} 0644 {off}")
        harden = shlex.join(wanted.make_harden_command())
        lines.append(f'[ -z "$changed" ] || {harden}')

    lines.append("echo $changed")
    return "\n".join(lines) + "\n"


def hash_script(wanted: Software, *, flatcar: bool = False) -> str:
    """Return a short hash of the script, which tells whether a host needs it."""
    script = make_script(wanted, flatcar=flatcar)
    digest = hashlib.sha256(script.encode()).hexdigest()
    return digest[:12]
