"""The rules of docker-bench-security 1.6 (sections 1, 2, 3, 5 and 7), applied to a host's report.

Pure.

Each function checks one part of a host, and yields the number, the title and the
outcome of every rule.
"""

import dataclasses
import enum
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

__all__ = ["Host", "Outcome", "Verdict", "check"]

Plain = Mapping[str, Any]
Results = Iterator[tuple[str, str, "Outcome"]]

_TRUSTED_USERS = ("root", "azureuser")
# Parts of the rules that keep containers from the hosts
# (azure_swarm/boot/files/hardening/container-firewall.sh).
_FIREWALL = (
    "-A INPUT -j CONTAINERS",
    "-A DOCKER-USER -j CONTAINERS",
    "-A CONTAINERS -d 169.254.169.254/32 ",
    "-A CONTAINERS -d 168.63.129.16/32 ",
    "--dport 22 ",
    "--dport 2377 ",
    "--dport 7946 ",
    "--dport 9180 ",
)
_AUDITED = {
    "1.1.3": ("/usr/bin/dockerd", "/usr/sbin/dockerd"),
    "1.1.4": ("/run/containerd",),
    "1.1.5": ("/var/lib/docker",),
    "1.1.6": ("/etc/docker",),
    "1.1.7": ("/lib/systemd/system/docker.service",),
    "1.1.8": ("/run/containerd/containerd.sock",),
    "1.1.9": ("/lib/systemd/system/docker.socket",),
    "1.1.10": ("/etc/default/docker",),
    "1.1.11": ("/etc/docker/daemon.json",),
    "1.1.12": ("/etc/containerd/config.toml",),
    "1.1.13": ("/etc/sysconfig/docker",),
    "1.1.14": ("/usr/bin/containerd",),
    "1.1.15": ("/usr/bin/containerd-shim",),
    "1.1.16": ("/usr/bin/containerd-shim-runc-v1",),
    "1.1.17": ("/usr/bin/containerd-shim-runc-v2",),
    "1.1.18": ("/usr/bin/runc",),
}
# The numbers of the rules for owner and mode, the file, its expected owner, and its
# most permissive mode.
_FILES = (
    ("3.1", "3.2", "/lib/systemd/system/docker.service", "root:root", 0o644),
    ("3.3", "3.4", "/lib/systemd/system/docker.socket", "root:root", 0o644),
    ("3.5", "3.6", "/etc/docker", "root:root", 0o755),
    ("3.15", "3.16", "/var/run/docker.sock", "root:docker", 0o660),
    ("3.17", "3.18", "/etc/docker/daemon.json", "root:root", 0o644),
    ("3.19", "3.20", "/etc/default/docker", "root:root", 0o644),
    ("3.22", "3.21", "/etc/sysconfig/docker", "root:root", 0o644),
    ("3.23", "3.24", "/run/containerd/containerd.sock", "root:root", 0o660),
)
_TLS = {
    "3.9": "The TLS CA certificate is owned by root",
    "3.10": "The TLS CA certificate has mode 444 at most",
    "3.11": "The TLS server certificate is owned by root",
    "3.12": "The TLS server certificate has mode 444 at most",
    "3.13": "The TLS server key is owned by root",
    "3.14": "The TLS server key has mode 400",
}
# Rules that every container must keep; `_find_problems` has the conditions.
_CONTAINERS = {
    "5.2": "AppArmor confines containers",
    "5.4": "No capability is added",
    "5.5": "No container is privileged",
    "5.6": "No system folder is mounted",
    "5.7": "No container runs sshd",
    "5.8": "No privileged port is published",
    "5.10": "The host's network is not shared",
    "5.11": "Memory is limited",
    "5.12": "CPU is limited",
    "5.13": "Root file systems are read-only",
    "5.14": "Ports are bound to one address",
    "5.16": "The host's processes are not shared",
    "5.17": "The host's IPC is not shared",
    "5.18": "No device is passed through",
    "5.20": "No mount is shared",
    "5.21": "The host's UTS is not shared",
    "5.22": "The seccomp profile is on",
    "5.25": "The default cgroup is used",
    "5.26": "Containers gain no privileges",
    "5.27": "Health is checked",
    "5.28": "Images are pinned",
    "5.29": "Processes are limited",
    "5.30": "The default bridge is not used",
    "5.31": "The host's users are not shared",
    "5.32": "Docker's socket is not mounted",
}
_SYSTEM_FOLDERS = ("/", "/boot", "/dev", "/etc", "/lib", "/proc", "/sys", "/usr")


class Verdict(enum.Enum):
    """The result of a rule on a host; INFO if it does not apply, or if people must judge."""

    PASS = "pass"
    FAIL = "fail"
    INFO = "info"


@dataclasses.dataclass(frozen=True)
class Outcome:
    """A verdict and its reason."""

    verdict: Verdict
    text: str = ""


@dataclasses.dataclass(frozen=True)
class Host:
    """A host, and the report of `tools/operate/hosts/host_script.py` about it."""

    name: str
    report: Plain

    @property
    def info(self) -> Plain:
        """Return the engine's description of itself (`GET /info`)."""
        return self.report["info"] or {}

    @property
    def swarm(self) -> Plain:
        """Return the engine's part in a swarm."""
        return self.info.get("Swarm") or {}


def check(host: Host) -> Results:
    """Apply every rule to a host."""
    for part in (
        _check_host,
        _check_files,
        _check_engine,
        _check_containers,
        _check_swarm,
    ):
        yield from part(host)


def _require(condition: object, failure: str) -> Outcome:
    return Outcome(Verdict.PASS) if condition else Outcome(Verdict.FAIL, failure)


def _forbid(failures: Iterable[str]) -> Outcome:
    text = ", ".join(sorted(set(failures)))
    return _require(not text, text)


def _inform(text: str) -> Outcome:
    return Outcome(Verdict.INFO, text)


def _check_host(host: Host) -> Results:
    strangers = [
        user for user in host.report["docker_users"] if user not in _TRUSTED_USERS
    ]
    partition = "/var/lib/docker" in host.report["mounts"]
    yield (
        "1.1.1",
        "Containers have their own partition",
        _require(partition, "/var/lib/docker is on the system disk"),
    )
    yield (
        "1.1.2",
        "Only trusted users control the engine",
        _forbid(f"{user} controls the engine" for user in strangers),
    )
    for number, paths in _AUDITED.items():
        yield number, f"{paths[-1]} is audited", _judge_auditing(host, paths)
    missing = [
        rule for rule in _FIREWALL if rule not in (host.report["firewall"] or "")
    ]
    yield (
        "1.2.1",
        "The host is closed to containers",
        _forbid(f"iptables has no '{rule.strip()}'" for rule in missing),
    )
    yield (
        "1.2.2",
        "The engine is up to date",
        _inform(str(host.info.get("ServerVersion"))),
    )


def _judge_auditing(host: Host, paths: Sequence[str]) -> Outcome:
    def list_uncovered(rules: str) -> list[str]:
        words = [
            line.replace("=", " ").split()
            for line in rules.splitlines()
            if not line.startswith("#")
        ]
        return [path for path in existing if not any(path in line for line in words)]

    existing = [path for path in paths if path in host.report["files"]]
    if not existing:
        return _inform(f"{paths[-1]} does not exist")
    loaded = host.report["audit_loaded"]
    if loaded is None and not list_uncovered(host.report["audit_written"]):
        return _require(False, "the rule is written, but the kernel has not loaded it")
    return _forbid(f"no rule for {path}" for path in list_uncovered(loaded or ""))


def _check_files(host: Host) -> Results:
    files = host.report["files"]
    for owner_number, mode_number, path, owner, most in _FILES:
        by_owner = by_mode = _inform(f"{path} does not exist")
        if path in files:
            by_owner = _require(
                files[path]["owner"] == owner,
                f"{path} is owned by {files[path]['owner']}",
            )
            by_mode = _require(
                not int(files[path]["mode"], 8) & ~most,
                f"{path} has mode {files[path]['mode']}",
            )
        yield owner_number, f"{path} is owned by {owner}", by_owner
        yield mode_number, f"{path} has mode {most:o} at most", by_mode
    certificates = {
        path: file
        for path, file in files.items()
        if path.startswith("/etc/docker/certs.d/")
    }
    by_owner = by_mode = _inform("there are no registry certificates")
    if certificates:
        by_owner = _forbid(
            path for path, file in certificates.items() if file["owner"] != "root:root"
        )
        by_mode = _forbid(
            path for path, file in certificates.items() if int(file["mode"], 8) & ~0o444
        )
    yield "3.7", "Registry certificates are owned by root", by_owner
    yield "3.8", "Registry certificates have mode 444 at most", by_mode
    tls = [
        key
        for key in ("tlscacert", "tlscert", "tlskey")
        if key in host.report["daemon"]
    ]
    for number, title in _TLS.items():
        yield (
            number,
            title,
            _forbid(tls) if tls else _inform("the engine listens on no TCP port"),
        )


def _check_engine(host: Host) -> Results:
    daemon = host.report["daemon"]
    arguments = host.report["arguments"]
    info = host.info
    options = " ".join(info.get("SecurityOptions") or ())
    driver = info.get("Driver")
    logs = info.get("LoggingDriver")
    level = daemon.get("log-level", "info")
    ports = [
        address
        for address in [*daemon.get("hosts", ()), *arguments]
        if address.startswith("tcp")
    ]
    plugins = (info.get("Plugins") or {}).get("Authorization")
    # Like docker-bench-security, accept that live restore is off in swarm mode, which excludes it.
    restores = (
        info.get("LiveRestoreEnabled") or host.swarm.get("LocalNodeState") == "active"
    )
    logs_leave = logs not in ("json-file", "local", "journald", "none")

    def require(key: str, value: object) -> Outcome:
        return _require(daemon.get(key) == value, f"{key} is {daemon.get(key)!r}")

    def forbid(key: str, argument: str) -> Outcome:
        return _require(
            key not in daemon
            and not any(word.startswith(argument) for word in arguments),
            f"{key} is set",
        )

    yield (
        "2.1",
        "The engine runs without root, if possible",
        _inform("swarm mode needs root"),
    )
    yield "2.2", "Containers on the default bridge are isolated", require("icc", False)
    yield (
        "2.3",
        "The log level is info",
        _require(level == "info", f"log-level is {level}"),
    )
    yield (
        "2.4",
        "The engine may change iptables",
        _require(daemon.get("iptables", True) is True, "iptables is off"),
    )
    yield (
        "2.5",
        "No registry is insecure",
        forbid("insecure-registries", "--insecure-registry"),
    )
    yield (
        "2.6",
        "The storage driver is not aufs",
        _require(driver != "aufs", "the storage driver is aufs"),
    )
    yield "2.7", "No TCP port is open without TLS", _forbid(ports)
    yield (
        "2.8",
        "Default ulimits are set",
        _require(daemon.get("default-ulimits"), "no default-ulimits"),
    )
    yield (
        "2.9",
        "User namespaces are used",
        _require("userns" in options, "root in a container is root on the host"),
    )
    yield (
        "2.10",
        "The default cgroup is used",
        forbid("cgroup-parent", "--cgroup-parent"),
    )
    yield (
        "2.11",
        "The base device size is unchanged",
        forbid("storage-opts", "--storage-opt"),
    )
    yield (
        "2.12",
        "Client commands are authorized",
        _require(plugins, "no authorization plugin"),
    )
    yield (
        "2.13",
        "Logs leave the host",
        _require(logs_leave, f"the log driver is {logs}"),
    )
    yield "2.14", "Containers gain no privileges", require("no-new-privileges", True)
    yield (
        "2.15",
        "Live restore is on, unless swarm mode excludes it",
        _require(restores, "live-restore is off"),
    )
    yield "2.16", "The userland proxy is off", require("userland-proxy", False)
    yield (
        "2.17",
        "A seccomp profile is applied",
        _require("name=seccomp" in options, "no seccomp profile"),
    )
    yield (
        "2.18",
        "Experimental features are off",
        _require(not info.get("ExperimentalBuild"), "they are on"),
    )


def _check_containers(host: Host) -> Results:
    containers = host.report["containers"]
    services = host.report["services"] or ()
    problems = [
        (_name(container), _find_problems(container, host)) for container in containers
    ]
    for number, title in _CONTAINERS.items():
        yield (
            number,
            title,
            _forbid(
                f"{name}: {faults[number]}"
                for name, faults in problems
                if faults[number]
            ),
        )
    yield (
        "5.1",
        "Swarm mode is off, if not needed",
        _require(host.swarm.get("LocalNodeState") != "active", "swarm mode is on"),
    )
    selinux = _inform("the host has no SELinux")
    if "selinux" in " ".join(host.info.get("SecurityOptions") or ()):
        selinux = _forbid(
            _name(container)
            for container in containers
            if not container.get("ProcessLabel")
        )
    yield "5.3", "SELinux confines containers", selinux
    ports = sorted(
        {
            f"{_name(container)}:{port['HostPort']}"
            for container in containers
            for port in _list_ports(container)
        }
    )
    yield (
        "5.9",
        "Only needed ports are open",
        _inform(", ".join(ports) or "no port is open"),
    )
    # The engine itself restarts no task of a swarm, so the services count. Only managers list them.
    endless = [
        service["Spec"]["Name"]
        for service in services
        if (service["Spec"]["TaskTemplate"].get("RestartPolicy") or {}).get(
            "MaxAttempts"
        )
        != 5
    ]
    restarts = (
        _forbid(f"{name} restarts forever" for name in endless)
        if services
        else _inform("checked on managers")
    )
    yield "5.15", "Restarts end after five", restarts
    names = sorted(
        {
            _name(container)
            for container in containers
            if container["HostConfig"].get("Ulimits")
        }
    )
    yield (
        "5.19",
        "Ulimits are overridden where needed",
        _inform(f"overridden by: {', '.join(names) or 'none'}"),
    )
    yield (
        "5.23",
        "Nobody uses 'docker exec --privileged'",
        _inform("the audit log of docker shows it"),
    )
    yield (
        "5.24",
        "Nobody uses 'docker exec --user=root'",
        _inform("the audit log of docker shows it"),
    )


def _name(container: Plain) -> str:
    """Return the container's service, because tasks come and go, or its own name."""
    labels = container["Config"].get("Labels") or {}
    return str(
        labels.get("com.docker.swarm.service.name") or container["Name"].lstrip("/")
    )


def _list_ports(container: Plain) -> list[Plain]:
    ports = container["NetworkSettings"].get("Ports") or {}
    return [binding for bindings in ports.values() for binding in bindings or ()]


def _find_problems(container: Plain, host: Host) -> dict[str, object]:
    """Return what is wrong with a container by rule; a false value means nothing."""
    settings = container["HostConfig"]
    mounts = container["Mounts"]
    ports = _list_ports(container)
    options = settings.get("SecurityOpt") or ()
    binds = [mount["Source"] for mount in mounts if mount["Type"] == "bind"]
    processes = host.report["processes"].get(container["Id"], ())
    gains_privileges = not any("no-new-privileges" in option for option in options)
    if host.report["daemon"].get("no-new-privileges") is True:
        gains_privileges = "no-new-privileges=false" in options
    return {
        "5.2": not container.get("AppArmorProfile") and "no AppArmor profile",
        "5.4": " ".join(settings.get("CapAdd") or ()),
        "5.5": settings.get("Privileged") and "privileged",
        "5.6": " ".join(source for source in binds if source in _SYSTEM_FOLDERS),
        "5.7": any("sshd" in process for process in processes) and "runs sshd",
        "5.8": " ".join(
            sorted({port["HostPort"] for port in ports if int(port["HostPort"]) < 1024})
        ),
        "5.10": settings.get("NetworkMode") == "host" and "uses the host's network",
        "5.11": not settings.get("Memory") and "no memory limit",
        "5.12": not any(
            settings.get(key) for key in ("CpuShares", "NanoCpus", "CpuQuota")
        )
        and "no CPU limit",
        "5.13": not settings.get("ReadonlyRootfs") and "writable",
        "5.14": " ".join(
            sorted(
                {
                    port["HostPort"]
                    for port in ports
                    if port["HostIp"] in ("0.0.0.0", "::", "")
                }
            )
        ),
        "5.16": settings.get("PidMode") == "host" and "uses the host's processes",
        "5.17": settings.get("IpcMode") == "host" and "uses the host's IPC",
        "5.18": settings.get("Devices") and "has devices",
        "5.20": " ".join(
            mount["Destination"]
            for mount in mounts
            if mount.get("Propagation") == "shared"
        ),
        "5.21": settings.get("UTSMode") == "host" and "uses the host's UTS",
        "5.22": "seccomp=unconfined" in options and "no seccomp profile",
        "5.25": settings.get("CgroupParent"),
        "5.26": gains_privileges and "may gain privileges",
        "5.27": not container["State"].get("Health") and "no health check",
        "5.28": "@sha256:" not in container["Config"]["Image"]
        and "the image has no digest",
        "5.29": (settings.get("PidsLimit") or 0) <= 0 and "no process limit",
        "5.30": "bridge" in container["NetworkSettings"]["Networks"]
        and "uses the default bridge",
        "5.31": settings.get("UsernsMode") == "host" and "uses the host's users",
        "5.32": " ".join(
            mount["Source"] for mount in mounts if "docker.sock" in mount["Source"]
        ),
    }


def _check_swarm(host: Host) -> Results:
    titles = {
        "7.1": "There are no more managers than needed",
        "7.2": "The swarm listens on one address",
        "7.3": "Overlay networks are encrypted",
        "7.4": "The swarm keeps secrets",
        "7.5": "Managers are locked",
        "7.7": "Node certificates are rotated",
    }
    outcomes = dict.fromkeys(titles, _inform("checked on managers"))
    if host.swarm.get("ControlAvailable"):
        managers = int(host.swarm["Managers"])
        spec = host.report["swarm"]["Spec"]
        anywhere = ("0.0.0.0:2377", "*:2377", "[::]:2377")
        overlays = [
            network
            for network in host.report["networks"] or ()
            if network["Driver"] == "overlay"
        ]
        plain = [
            network["Name"]
            for network in overlays
            if "encrypted" not in (network["Options"] or {})
        ]
        days = spec["CAConfig"]["NodeCertExpiry"] / 86_400e9
        outcomes = {
            "7.1": _require(
                managers % 2 == 1 and managers <= 7, f"there are {managers} managers"
            ),
            "7.2": _forbid(
                address for address in host.report["listening"] if address in anywhere
            ),
            "7.3": _forbid(f"{name} is not encrypted" for name in plain),
            "7.4": _require(host.report["secrets"], "the swarm has no secrets"),
            "7.5": _require(
                spec["EncryptionConfig"]["AutoLockManagers"],
                "managers start without a key",
            ),
            "7.7": _inform(
                f"they are valid for {days:g} days, and renewed before that"
            ),
        }
    for number, title in titles.items():
        yield number, title, outcomes[number]
    yield (
        "7.6",
        "The unlock key is rotated",
        _inform("with 'docker swarm unlock-key --rotate'"),
    )
    yield (
        "7.8",
        "CA certificates are rotated",
        _inform("with 'docker swarm ca --rotate'"),
    )
    yield (
        "7.9",
        "Management and data use separate networks",
        _inform("hosts have one interface"),
    )
