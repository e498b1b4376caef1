"""Applies the rules of docker-bench-security 1.6 to a host's report, without I/O.

Each `_check_` function covers one section of the benchmark (1, 2, 3, 5 or 7), and yields the
number, title and outcome of every rule in that section.
"""

import dataclasses
import enum
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import Service

Plain = Mapping[str, Any]
Results = Iterator[tuple[str, str, "Outcome"]]

_TRUSTED_USERS = ("root", "azureuser")
# Fragments of the iptables rules that block containers from reaching the hosts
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
# Each row: ownership rule number, permission rule number, path, expected owner, and the most
# permissive mode allowed.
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
# Rules that every container must pass. `_find_problems` implements the conditions.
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
    """The result of an audit rule on a host.

    INFO means that the rule does not apply or needs manual review.
    """

    PASS = "pass"
    FAIL = "fail"
    INFO = "info"


@dataclasses.dataclass(frozen=True)
class Outcome:
    """An audit rule's verdict on one host, with an explanation."""

    verdict: Verdict
    text: str = ""
    cause: str = ""
    """A name for this kind of failure, which accepted.yaml can refer to."""


@dataclasses.dataclass(frozen=True)
class Host:
    """A host's name and its audit report from `azure_swarm/operate/hosts/host_script.py`."""

    name: str
    report: Plain

    @property
    def info(self) -> Plain:
        """Return the Docker engine's system information (`GET /info`)."""
        return self.report["info"] or {}

    @property
    def swarm(self) -> Plain:
        """Return the swarm membership section of the Docker engine's system information."""
        return self.info.get("Swarm") or {}


def check(host: Host) -> Results:
    """Apply every rule to a host."""
    yield from _check_host(host)
    yield from _check_files(host)
    yield from _check_engine(host)
    yield from _check_containers(host)
    yield from _check_swarm(host)


def _require(condition: object, failure: str) -> Outcome:
    return Outcome(Verdict.PASS) if condition else Outcome(Verdict.FAIL, failure)


def _forbid(failures: Iterable[str]) -> Outcome:
    text = ", ".join(sorted(set(failures)))
    return _require(not text, text)


def _inform(text: str) -> Outcome:
    return Outcome(Verdict.INFO, text)


def _check_host(host: Host) -> Results:
    """Check section 1 of the benchmark: host configuration."""
    users = host.report["docker_users"]
    strangers = [user for user in users if user not in _TRUSTED_USERS]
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
        title = f"{paths[-1]} is audited"
        yield number, title, _check_auditing(host, paths)

    firewall = host.report["firewall"] or ""
    missing = [rule for rule in _FIREWALL if rule not in firewall]
    yield (
        "1.2.1",
        "The host is closed to containers",
        _forbid(f"iptables has no '{rule.strip()}'" for rule in missing),
    )
    version = str(host.info.get("ServerVersion"))
    yield "1.2.2", "The engine is up to date", _inform(version)


def _check_auditing(host: Host, paths: Sequence[str]) -> Outcome:
    """Check that the kernel has an audit rule for each of these paths that exists on the host."""
    existing = [path for path in paths if path in host.report["files"]]
    if not existing:
        return _inform(f"{paths[-1]} does not exist")

    def list_uncovered(rules: str) -> list[str]:
        words = []
        for line in rules.splitlines():
            if not line.startswith("#"):
                words += line.replace("=", " ").split()
        return [path for path in existing if path not in words]

    loaded = host.report["audit_loaded"]
    if loaded is None and not list_uncovered(host.report["audit_written"]):
        failure = "the rule is written, but the kernel has not loaded it"
        return Outcome(Verdict.FAIL, failure, cause="not-loaded")
    uncovered = list_uncovered(loaded or "")
    return _forbid(f"no rule for {path}" for path in uncovered)


def _check_files(host: Host) -> Results:
    """Check section 3 of the benchmark: ownership and permissions of Docker's files."""
    files = host.report["files"]
    for owner_number, mode_number, path, expected_owner, most in _FILES:
        if path in files:
            owner = files[path]["owner"]
            mode = files[path]["mode"]
            excess = int(mode, 8) & ~most
            by_owner = _require(owner == expected_owner, f"{path} is owned by {owner}")
            by_mode = _require(not excess, f"{path} has mode {mode}")
        else:
            by_owner = by_mode = _inform(f"{path} does not exist")
        yield owner_number, f"{path} is owned by {expected_owner}", by_owner
        yield mode_number, f"{path} has mode {most:o} at most", by_mode

    certificates = [path for path in files if path.startswith("/etc/docker/certs.d/")]
    if certificates:
        wrong_owner = []
        wrong_mode = []
        for path in certificates:
            if files[path]["owner"] != "root:root":
                wrong_owner.append(path)
            if int(files[path]["mode"], 8) & ~0o444:
                wrong_mode.append(path)
        by_owner = _forbid(wrong_owner)
        by_mode = _forbid(wrong_mode)
    else:
        by_owner = by_mode = _inform("there are no registry certificates")
    yield "3.7", "Registry certificates are owned by root", by_owner
    yield "3.8", "Registry certificates have mode 444 at most", by_mode

    daemon = host.report["daemon"]
    tls = [key for key in ("tlscacert", "tlscert", "tlskey") if key in daemon]
    outcome = _forbid(tls) if tls else _inform("the engine listens on no TCP port")
    for number, title in _TLS.items():
        yield number, title, outcome


def _check_engine(host: Host) -> Results:
    """Check section 2 of the benchmark: Docker daemon configuration."""
    daemon = host.report["daemon"]
    arguments = host.report["arguments"]
    info = host.info

    options = " ".join(info.get("SecurityOptions") or ())
    driver = info.get("Driver")
    logs = info.get("LoggingDriver")
    logs_leave = logs not in ("json-file", "local", "journald", "none")
    level = daemon.get("log-level", "info")
    addresses = [*daemon.get("hosts", ()), *arguments]
    ports = [address for address in addresses if address.startswith("tcp")]
    plugins = info.get("Plugins") or {}
    # Live restore is incompatible with swarm mode. Accept that, as docker-bench-security does.
    in_swarm = host.swarm.get("LocalNodeState") == "active"
    restores = info.get("LiveRestoreEnabled") or in_swarm

    def require(key: str, value: object) -> Outcome:
        found = daemon.get(key)
        return _require(found == value, f"{key} is {found!r}")

    def forbid(key: str, argument: str) -> Outcome:
        is_argument = any(word.startswith(argument) for word in arguments)
        is_set = key in daemon or is_argument
        return _require(not is_set, f"{key} is set")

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
        _require(plugins.get("Authorization"), "no authorization plugin"),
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
    """Check section 5 of the benchmark: running containers."""
    containers = host.report["containers"]
    services = host.report["services"] or ()

    failures: dict[str, list[str]] = {number: [] for number in _CONTAINERS}
    for container in containers:
        for number, problem in _find_problems(container, host).items():
            if problem:
                failures[number].append(f"{_name(container)}: {problem}")
    for number, title in _CONTAINERS.items():
        yield number, title, _forbid(failures[number])

    in_swarm = host.swarm.get("LocalNodeState") == "active"
    yield (
        "5.1",
        "Swarm mode is off, if not needed",
        _require(not in_swarm, "swarm mode is on"),
    )

    options = " ".join(host.info.get("SecurityOptions") or ())
    if "selinux" in options:
        unlabelled = [item for item in containers if not item.get("ProcessLabel")]
        selinux = _forbid(map(_name, unlabelled))
    else:
        selinux = _inform("the host has no SELinux")
    yield "5.3", "SELinux confines containers", selinux

    ports = set()
    for container in containers:
        for port in _list_ports(container):
            ports.add(f"{_name(container)}:{port['HostPort']}")
    open_ports = ", ".join(sorted(ports)) or "no port is open"
    yield "5.9", "Only needed ports are open", _inform(open_ports)

    # Tasks are restarted by the swarm rather than the engine, so check the services' restart
    # policies. Only managers can list services.
    endless = []
    for service in map(Service, services):
        if service.restart_policy.get("MaxAttempts") != 5:
            endless.append(f"{service.name} restarts forever")
    restarts = _forbid(endless) if services else _inform("checked on managers")
    yield "5.15", "Restarts end after five", restarts

    overriding = set()
    for container in containers:
        if container["HostConfig"].get("Ulimits"):
            overriding.add(_name(container))
    names = ", ".join(sorted(overriding)) or "none"
    yield (
        "5.19",
        "Ulimits are overridden where needed",
        _inform(f"overridden by: {names}"),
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
    """Return the name of the container's service, or the container's name if it has no service.

    The service name is preferred because tasks are short-lived.
    """
    labels = container["Config"].get("Labels") or {}
    service = labels.get("com.docker.swarm.service.name")
    return str(service or container["Name"].lstrip("/"))


def _list_ports(container: Plain) -> list[Plain]:
    ports = container["NetworkSettings"].get("Ports") or {}
    return [binding for bindings in ports.values() for binding in bindings or ()]


def _find_problems(container: Plain, host: Host) -> dict[str, object]:
    """Return a container's violations by rule number. A falsy value means that the rule passes."""
    settings = container["HostConfig"]
    options = settings.get("SecurityOpt") or ()
    processes = host.report["processes"].get(container["Id"], ())
    networks = container["NetworkSettings"]["Networks"]
    is_pinned = "@sha256:" in container["Config"]["Image"]
    limits_cpu = any(map(settings.get, ("CpuShares", "NanoCpus", "CpuQuota")))
    process_limit = settings.get("PidsLimit") or 0
    runs_sshd = any("sshd" in process for process in processes)

    mounts = container["Mounts"]
    binds = [mount["Source"] for mount in mounts if mount["Type"] == "bind"]
    shared = [mount for mount in mounts if mount.get("Propagation") == "shared"]
    sockets = [mount for mount in mounts if "docker.sock" in mount["Source"]]

    privileged_ports = set()
    unbound_ports = set()
    for port in _list_ports(container):
        if int(port["HostPort"]) < 1024:
            privileged_ports.add(port["HostPort"])
        if port["HostIp"] in ("0.0.0.0", "::", ""):
            unbound_ports.add(port["HostPort"])

    if host.report["daemon"].get("no-new-privileges") is True:
        gains_privileges = "no-new-privileges=false" in options
    else:
        gains_privileges = not any("no-new-privileges" in option for option in options)

    return {
        "5.2": not container.get("AppArmorProfile") and "no AppArmor profile",
        "5.4": " ".join(settings.get("CapAdd") or ()),
        "5.5": settings.get("Privileged") and "privileged",
        "5.6": " ".join(source for source in binds if source in _SYSTEM_FOLDERS),
        "5.7": runs_sshd and "runs sshd",
        "5.8": " ".join(sorted(privileged_ports)),
        "5.10": settings.get("NetworkMode") == "host" and "uses the host's network",
        "5.11": not settings.get("Memory") and "no memory limit",
        "5.12": not limits_cpu and "no CPU limit",
        "5.13": not settings.get("ReadonlyRootfs") and "writable",
        "5.14": " ".join(sorted(unbound_ports)),
        "5.16": settings.get("PidMode") == "host" and "uses the host's processes",
        "5.17": settings.get("IpcMode") == "host" and "uses the host's IPC",
        "5.18": settings.get("Devices") and "has devices",
        "5.20": " ".join(mount["Destination"] for mount in shared),
        "5.21": settings.get("UTSMode") == "host" and "uses the host's UTS",
        "5.22": "seccomp=unconfined" in options and "no seccomp profile",
        "5.25": settings.get("CgroupParent"),
        "5.26": gains_privileges and "may gain privileges",
        "5.27": not container["State"].get("Health") and "no health check",
        "5.28": not is_pinned and "the image has no digest",
        "5.29": process_limit <= 0 and "no process limit",
        "5.30": "bridge" in networks and "uses the default bridge",
        "5.31": settings.get("UsernsMode") == "host" and "uses the host's users",
        "5.32": " ".join(mount["Source"] for mount in sockets),
    }


def _check_swarm(host: Host) -> Results:
    """Check section 7 of the benchmark: swarm configuration."""
    titles = {
        "7.1": "There are no more managers than needed",
        "7.2": "The swarm listens on one address",
        "7.3": "Overlay networks are encrypted",
        "7.4": "The swarm keeps secrets",
        "7.5": "Managers are locked",
        "7.7": "Node certificates are rotated",
    }
    if host.swarm.get("ControlAvailable"):
        managers = int(host.swarm["Managers"])
        is_sensible = managers % 2 == 1 and managers <= 7
        anywhere = ("0.0.0.0:2377", "*:2377", "[::]:2377")
        listening = host.report["listening"]
        spec = host.report["swarm"]["Spec"]
        autolock = spec["EncryptionConfig"]["AutoLockManagers"]
        days = spec["CAConfig"]["NodeCertExpiry"] / 86_400e9

        unencrypted = []
        for network in host.report["networks"] or ():
            is_overlay = network["Driver"] == "overlay"
            if is_overlay and "encrypted" not in (network["Options"] or {}):
                unencrypted.append(network["Name"])

        outcomes = {
            "7.1": _require(is_sensible, f"there are {managers} managers"),
            "7.2": _forbid(address for address in listening if address in anywhere),
            "7.3": _forbid(f"{name} is not encrypted" for name in unencrypted),
            "7.4": _require(host.report["secrets"], "the swarm has no secrets"),
            "7.5": _require(autolock, "managers start without a key"),
            "7.7": _inform(
                f"they are valid for {days:g} days, and renewed before that"
            ),
        }
    else:
        outcomes = dict.fromkeys(titles, _inform("checked on managers"))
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
