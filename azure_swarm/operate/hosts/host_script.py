"""Reports the state of a host as JSON.

It runs on the host, so it imports nothing else from this project.

python3 host_script.py doctor ADDRESS PORT...
    disks, certificates, restarts, units, and the readiness of these ports
python3 host_script.py audit
    what the rules of docker-bench-security examine; as root
"""

from __future__ import annotations

import glob
import grp
import json
import os
import pathlib
import pwd
import stat
import subprocess
import sys
import time
import urllib.error
import urllib.request

LEAVING = "/run/azure-swarm/leaving"
RESTART_REQUIRED = "/var/run/reboot-required"
# `reboot` leaves this file on a host until the host serves again
# (azure_swarm/operate/hosts/restarts.py).
RESTARTING = "/var/lib/azure-swarm/restarting"
# `reboot` touches that file this often. An older one was left by an interrupted
# run.
BEAT_SECONDS = 5.0
READINESS = "http://{address}:9180/ready/{port}"
READINESS_SECONDS = 3.0
DISKS = ("/", "/var/lib/docker", "/var/lib/azure-swarm/volumes")
AUTOMATION = ("swarm-automation.service", "swarm-use.socket")
CERTIFICATES = {
    "swarm node": "/var/lib/docker/swarm/certificates/swarm-node.crt",
    "swarm root": "/var/lib/docker/swarm/certificates/swarm-root-ca.crt",
    "SSH host": "/etc/ssh/ssh_host_ed25519_key-cert.pub",
}
AUDITED_FILES = (
    "/etc/docker",
    "/etc/docker/daemon.json",
    "/etc/default/docker",
    "/etc/sysconfig/docker",
    "/lib/systemd/system/docker.service",
    "/lib/systemd/system/docker.socket",
    "/var/run/docker.sock",
    "/run/containerd",
    "/run/containerd/containerd.sock",
    "/etc/containerd/config.toml",
    "/var/lib/docker",
    "/usr/bin/docker",
    "/usr/bin/dockerd",
    "/usr/sbin/dockerd",
    "/usr/bin/containerd",
    "/usr/bin/containerd-shim",
    "/usr/bin/containerd-shim-runc-v1",
    "/usr/bin/containerd-shim-runc-v2",
    "/usr/bin/runc",
)


def read_text(path: str) -> str:
    """Return the text of a file, or an empty string if there is none."""
    try:
        return pathlib.Path(path).read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""


def run(*command: str) -> str | None:
    """Return the output of a command, or None if it failed or is missing."""
    try:
        done = subprocess.run(
            command,
            capture_output=True,
            text=True,
            timeout=30,
            check=False,
        )
    except OSError:
        return None
    return done.stdout if done.returncode == 0 else None


def find_restart() -> str:
    """Return whether a restart is pending or was interrupted, or an empty string."""
    if os.path.exists(RESTARTING):
        age = time.time() - os.stat(RESTARTING).st_mtime
        return "interrupted" if age > 2 * BEAT_SECONDS else ""
    return "pending" if os.path.exists(RESTART_REQUIRED) else ""


def measure_pending_restart() -> float:
    """Return for how many seconds a restart has been pending, or 0."""
    # Each further upgrade touches the file. Its time of birth is 0 before Linux 5.18.
    times = (run("stat", "--format=%W %Y", RESTART_REQUIRED) or "").split()
    known = [int(text) for text in times if text.isdecimal() and int(text)]
    return time.time() - min(known) if known else 0


def is_active(unit: str) -> bool:
    """True if a unit of systemd runs."""
    return run("systemctl", "is-active", unit) is not None


def measure_disks() -> dict[str, float]:
    """Return the used share of the disks, each disk once."""
    disks: dict[int, tuple[str, float]] = {}
    for path in DISKS:
        if os.path.isdir(path):
            disk = os.statvfs(path)
            usable = disk.f_blocks - disk.f_bfree + disk.f_bavail
            used = 1 - disk.f_bavail / usable if usable else 0
            disks.setdefault(os.stat(path).st_dev, (path, used))
    return dict(disks.values())


def query_readiness(address: str, port: str) -> str:
    """Ask the readiness responder about a port.

    `address` is the one that the load balancer uses.
    """
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    url = READINESS.format(address=address, port=port)
    try:
        with opener.open(url, timeout=READINESS_SECONDS) as answer:
            return str(answer.read().decode().strip())
    except urllib.error.HTTPError as error:
        return error.read().decode().strip()
    except OSError as error:
        return f"no answer: {error}"


def report_health(address: str, *ports: str) -> dict[str, object]:
    """Return what `doctor` checks."""
    leaving_since = os.stat(LEAVING).st_mtime if os.path.exists(LEAVING) else 0
    return {
        "leaving_since": leaving_since,
        "restart": find_restart(),
        "pending_seconds": measure_pending_restart(),
        "inactive": [unit for unit in AUTOMATION if not is_active(unit)],
        "disks": measure_disks(),
        "certificates": {name: read_text(path) for name, path in CERTIFICATES.items()},
        "ports": {port: query_readiness(address, port) for port in ports},
    }


def query_engine(path: str) -> object:
    """Return the engine's answer to a request, or None if it refuses."""
    url = f"http://localhost{path}"
    answer = run("curl", "-fsS", "--unix-socket", "/var/run/docker.sock", url)
    return json.loads(answer) if answer else None


def report_audit() -> dict[str, object]:
    """Return what `audit` checks."""
    summaries = query_engine("/containers/json")
    containers = {}
    if isinstance(summaries, list):
        for summary in summaries:
            details = query_engine(f"/containers/{summary['Id']}/json")
            if details:
                containers[summary["Id"]] = details

    pids = (run("pidof", "dockerd") or "").split()
    command_line = read_text(f"/proc/{pids[0]}/cmdline") if pids else ""
    secrets = query_engine("/secrets")

    # Join tokens stay on the host. Workers have no answer.
    answer = query_engine("/swarm")
    swarm = None
    if isinstance(answer, dict):
        swarm = {key: value for key, value in answer.items() if key != "JoinTokens"}

    certificates = sorted(glob.glob("/etc/docker/certs.d/*/*"))
    audit_rules = sorted(glob.glob("/etc/audit/rules.d/*.rules"))
    return {
        "info": query_engine("/info"),
        "arguments": command_line.split("\0")[:-1],
        "daemon": json.loads(read_text("/etc/docker/daemon.json") or "{}"),
        "firewall": run("iptables", "-w", "-S"),
        "audit_loaded": run("auditctl", "-l"),
        "audit_written": "".join(map(read_text, audit_rules)),
        "files": {
            path: describe_file(path)
            for path in (*AUDITED_FILES, *certificates)
            if os.path.exists(path)
        },
        "mounts": list_mounts(),
        "docker_users": grp.getgrnam("docker").gr_mem,
        "containers": list(containers.values()),
        "processes": {key: list_processes(key) for key in containers},
        "networks": query_engine("/networks"),
        "services": query_engine("/services"),
        "secrets": len(secrets) if isinstance(secrets, list) else None,
        "swarm": swarm,
        "listening": list_listening(),
    }


def list_mounts() -> list[str]:
    """List the mount points."""
    table = read_text("/proc/mounts")
    return [line.split()[1] for line in table.splitlines()]


def list_processes(container: str) -> list[str]:
    """List the processes of a container, each as its id and its command."""
    table = run("docker", "top", container, "-o", "pid,comm") or ""
    # The first line is the heading.
    return table.splitlines()[1:]


def list_listening() -> list[str]:
    """List the TCP addresses on which the host listens."""
    table = run("ss", "-H", "-l", "-n", "-t") or ""
    return [line.split()[3] for line in table.splitlines()]


def describe_file(path: str) -> dict[str, str]:
    """Return the owner, group and mode of a file."""
    status = os.stat(path)
    owner = pwd.getpwuid(status.st_uid).pw_name
    group = grp.getgrgid(status.st_gid).gr_name
    mode = stat.S_IMODE(status.st_mode)
    return {"owner": f"{owner}:{group}", "mode": f"{mode:o}"}


if __name__ == "__main__":
    if sys.argv[1] == "doctor":
        report = report_health(*sys.argv[2:])
    else:
        report = report_audit()
    print(json.dumps(report))
