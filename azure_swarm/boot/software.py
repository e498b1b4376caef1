"""The SSH identity, the software and the hardening of hosts. Pure.

Both cloud-init and Ignition get them from here.

The engine comes from the distribution, or in a pinned version from Docker's own
repository. Unattended upgrades come from the distribution's security archive. They
include the engine on Debian only, whose packages leave containers running. They never
restart the machine: `reboot` restarts hosts one at a time (docs/adr/restarts.md).

Each hardening rule has its number in the CIS Docker Benchmark 1.6, if there is one.
docs/adr/hosts.md has the table, and `audit` checks a running stack. Left out:

- live-restore (2.15): the engine refuses it in a swarm.
- userns-remap (2.9): it breaks services with volumes of the host and `--network host`.
- immutable audit rules (`-e 2`): Docker's paths appear after the audit daemon has started.
"""

import dataclasses
import functools
import importlib.resources
import json

from azure_swarm.boot import host_config

BOOT_REASONS: tuple[str, ...] = ()
"""Why a host of an older release must be replaced.

Files change in place (`upkeep.py`), so add a reason, such as "another user", only for
what a running host cannot get. A preview names it, and replaces the hosts that lack it.
"""
READINESS_PORT = 9180
READY_PATHS = "/etc/azure-swarm/ready-paths"
"""The file with the readiness paths of published ports; files/readiness.py explains it."""
# Swarm balances with IPVS. The engine loads the module after it has created the ingress
# network's namespace, too late for its settings in that namespace: connections to tasks
# that have ended would hang.
MODULES = {"/etc/modules-load.d/azure-swarm.conf": "ip_vs\n"}
_UPGRADES = "/etc/apt/apt.conf.d/52-azure-swarm"
# The images of Debian and Ubuntu upgrade themselves unless they are told otherwise.
NO_UPGRADES = {_UPGRADES: 'APT::Periodic::Unattended-Upgrade "0";\n'}
_FOLDER = "/usr/local/lib/azure-swarm"
ALLOW_ENGINE_UPGRADES = f"{_FOLDER}/allow-engine-upgrades.sh"
APT = f"{_FOLDER}/apt.sh"
_INSTALL_DOCKER = f"{_FOLDER}/install-docker.sh"
_INSTALL_PINNED = f"{_FOLDER}/install-pinned-docker.sh"
_HARDEN = f"{_FOLDER}/harden.sh"
# Not for running hosts, whose containers forward their DNS queries to the stub resolver.
_RESOLVED = "/etc/systemd/resolved.conf.d/50-azure-swarm.conf"
# A manager older than Docker 28 stops offering ALPN when it is promoted or renews its
# certificate, and newer engines would then refuse to join it (docs/adr/hosts.md).
_OLDER_MANAGERS = "/etc/systemd/system/docker.service.d/50-azure-swarm-join.conf"
_WITHOUT_ALPN = "[Service]\nEnvironment=GRPC_ENFORCE_ALPN_ENABLED=false\n"
# The audit rules load before containerd starts, and a rule needs its file's folder.
AUDITED_FOLDERS = {"/etc/tmpfiles.d/azure-swarm-audit.conf": "d /run/containerd 0711\n"}
FIREWALL = "container-firewall.service"
METRICS = "swarm-metrics.service"
# Not in `_FOLDER`, which is read-only on Flatcar.
_FIREWALL_SCRIPT = "/etc/azure-swarm/container-firewall.sh"
_METRICS_SCRIPT = "/etc/azure-swarm/metrics.sh"
# For the engine's AppArmor profile (5.2), the audit rules, and Azure's clock.
_HOST_PACKAGES = ("apparmor", "auditd", "chrony")
_JUMP_PACKAGES = ("chrony",)
_DAEMON = {
    # 2.2: containers on the default bridge do not reach each other; networks of your
    # own are not affected.
    "icc": False,
    # 2.3
    "log-level": "info",
    # 2.8, 5.19
    "default-ulimits": {"nofile": {"Name": "nofile", "Soft": 16_384, "Hard": 16_384}},
    # 2.13: `docker service logs` reads these, and they are rotated. An application may
    # send its logs elsewhere.
    "log-driver": "json-file",
    "log-opts": {"max-size": "10m", "max-file": "5"},
    # 2.14, 5.26
    "no-new-privileges": True,
    # 2.15: the engine refuses it in a swarm.
    "live-restore": False,
    # 2.16
    "userland-proxy": False,
}
_METRICS_FOLDER = "/var/lib/azure-swarm/metrics"
# Only programs on the host can reach this address.
_METRICS_SETTING = {"metrics-addr": "127.0.0.1:9323"}
_METRICS_UNIT = f"""\
[Unit]
Description=Metrics of the engine and the swarm
[Service]
ExecStart=/bin/sh {_METRICS_SCRIPT}
StateDirectory=azure-swarm/metrics
WorkingDirectory={_METRICS_FOLDER}
Restart=always
MemoryMax=128M
[Install]
WantedBy=multi-user.target
"""


@dataclasses.dataclass(frozen=True)
class HostKeys:
    """A host's name and SSH identity, and the key of the operator, who may log in.

    The identity is an ed25519 key pair in OpenSSH form and the certificate of the
    cluster's authority. `operator` is a public key.
    """

    name: str
    private: str = dataclasses.field(repr=False)
    public: str
    certificate: str
    operator: str


@dataclasses.dataclass(frozen=True)
class Software:
    """What operators choose for the software of all hosts."""

    docker_version: str = ""
    """The engine's version; empty for the distribution's."""
    unattended_upgrades: bool = False
    metadata_for_containers: bool = False
    monitoring: bool = False
    automation: bool = False
    """Whether managers start jobs by the clock and scale services. Not in the user-data."""
    config: host_config.HostConfig = dataclasses.field(
        default=host_config.NONE,
        hash=False,
    )
    """The user's own cloud-config."""

    def make_host_files(self) -> dict[str, str]:
        """Return the files of a container host by path, without the engine's installers."""
        daemon = dict(_DAEMON)
        if self.monitoring:
            daemon.update(_METRICS_SETTING)
        audit_rules = read_file("hardening/audit.rules")

        files = {
            **_make_common_files("sshd-host.conf"),
            host_config.DAEMON: json.dumps(daemon, indent=2) + "\n",
            _OLDER_MANAGERS: _WITHOUT_ALPN,
            "/etc/audit/rules.d/50-azure-swarm.rules": audit_rules,
            _FIREWALL_SCRIPT: read_file("hardening/container-firewall.sh"),
            # Every host needs this file: the exporter may start before the host knows
            # that monitoring is on.
            f"{_METRICS_FOLDER}/azure-swarm.prom": "",
        }
        if self.monitoring:
            files[_METRICS_SCRIPT] = read_file("metrics.sh")
        return files

    def make_metrics_units(self) -> dict[str, str]:
        """Return the unit that writes the exporter's metrics, if monitoring is on."""
        return {METRICS: _METRICS_UNIT} if self.monitoring else {}

    def make_firewall_unit(self) -> str:
        """Return the unit that closes the hosts to containers.

        It runs before every start of Docker.
        """
        metadata = "RETURN" if self.metadata_for_containers else "REJECT"
        return f"""\
[Unit]
Description=Closes the hosts to containers
Wants=network-online.target
After=network-online.target
Before=docker.service
PartOf=docker.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh {_FIREWALL_SCRIPT} {metadata}
Restart=on-failure
RestartSec=1
[Install]
WantedBy=docker.service
"""

    def make_jump_files(self) -> dict[str, str]:
        """Return the files of a jump host by path."""
        files = _make_common_files("sshd-jump.conf")
        if self.unattended_upgrades:
            restarts = read_file("upgrades-jump.conf")
            files[_UPGRADES] = read_file("upgrades.conf") + restarts
        return files

    def make_upgrade_files(self) -> dict[str, str]:
        """Return the files that turn a container host's upgrades on or off, by path."""
        if not self.unattended_upgrades:
            return NO_UPGRADES
        return {
            _UPGRADES: read_file("upgrades.conf"),
            ALLOW_ENGINE_UPGRADES: read_file("allow-engine-upgrades.sh"),
            f"{_FOLDER}/restart-policy.sh": read_file("restart-policy.sh"),
            f"{_FOLDER}/upgrades-debian.conf": read_file("upgrades-debian.conf"),
        }

    def make_engine_files(self) -> dict[str, str]:
        """Return the files that install the engine, by path."""
        files = {
            _INSTALL_DOCKER: read_file("install-docker.sh"),
            _RESOLVED: read_file("hardening/resolved.conf"),
        }
        if self.docker_version:
            files[_INSTALL_PINNED] = read_file("install-pinned-docker.sh")
        return files

    def list_host_commands(self, user: str) -> list[list[str]]:
        """List the commands that set up a container host.

        They install the engine, let the user use it, and harden the host.
        """
        commands = []
        if self.docker_version:
            commands.append([_INSTALL_PINNED, self.docker_version])
        commands.append([_INSTALL_DOCKER, user])
        if self.unattended_upgrades:
            commands.append([ALLOW_ENGINE_UPGRADES])
        commands.append(self.make_harden_command())
        for unit in self.make_metrics_units():
            commands.append(["systemctl", "enable", "--now", unit])
        return commands

    def make_harden_command(self) -> list[str]:
        """Return the command that hardens a container host.

        It applies the files that were written after their readers had started.
        """
        return [_HARDEN, *_HOST_PACKAGES, *self._list_packages()]

    def list_jump_commands(self) -> list[list[str]]:
        """List the commands that harden a jump host."""
        return [[_HARDEN, *_JUMP_PACKAGES, *self._list_packages()]]

    def _list_packages(self) -> list[str]:
        return ["unattended-upgrades"] if self.unattended_upgrades else []


PLAIN = Software()
ONLY_AT_BOOT = (
    _INSTALL_DOCKER,
    _INSTALL_PINNED,
    _OLDER_MANAGERS,
    _RESOLVED,
    f"{_METRICS_FOLDER}/azure-swarm.prom",
)
"""The files that a running host does not get again."""


@functools.cache
def read_file(name: str) -> str:
    """Return the text of a file that hosts get."""
    file = importlib.resources.files("azure_swarm.boot").joinpath("files", name)
    return file.read_text(encoding="utf-8")


def get_permissions(path: str) -> str:
    """Return the permissions of a file that hosts get."""
    return "0755" if path.endswith(".sh") else "0644"


def _make_common_files(forwarding: str) -> dict[str, str]:
    """Return the files that container hosts and jump hosts both have, by path.

    `forwarding` names the file with the rules for sshd in which they differ.
    """
    sshd = read_file("hardening/sshd.conf") + read_file(f"hardening/{forwarding}")
    network = read_file("hardening/sysctl-network.conf")
    kernel = read_file("hardening/sysctl-kernel.conf")
    journald = read_file("hardening/journald.conf")
    return {
        "/etc/ssh/sshd_config.d/50-azure-swarm.conf": sshd,
        "/etc/sysctl.d/60-azure-swarm.conf": network,
        # Not in sysctl.d: a container must not set these, since it shares the kernel of
        # its machine.
        "/usr/local/lib/azure-swarm/sysctl-kernel.conf": kernel,
        "/etc/systemd/journald.conf.d/50-azure-swarm.conf": journald,
        _HARDEN: read_file("hardening/harden.sh"),
    }
