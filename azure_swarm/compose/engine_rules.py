"""What a swarm's managers or nodes refuse, with the key of the file that is wrong.

The rules are those of swarmkit (manager/controlapi), of the engine's conversion
(daemon/cluster/convert) and of its containers (daemon/container.go, and runc for limits
and sysctls). Without them, a deployment would fail after it has changed other things,
with a message that names no key.
"""

import ipaddress
import re
from collections.abc import Iterator
from typing import Any

from azure_swarm.compose import errors, model
from azure_swarm.compose.short_syntax import PROPAGATIONS
from azure_swarm.engine_api import constraints

Refusals = Iterator[tuple[errors.Path, str]]
_Subnet = ipaddress.IPv4Network | ipaddress.IPv6Network

_SUBNET_EXAMPLE = "a subnet such as 10.1.0.0/24"
_LEAST_CPUS = 10**6
_LEAST_MEMORY = 4 * 1024**2
_LEAST_INTERVAL = 10**6
_CONDITIONS = ("none", "on-failure", "any")
_FAILURE_ACTIONS = ("pause", "continue", "rollback")
_NODE_DRIVERS = ("host", "ipvlan", "macvlan", "none", "null")

_CAPABILITY = re.compile(
    "(CAP_)?(ALL|AUDIT_(CONTROL|READ|WRITE)|BLOCK_SUSPEND|BPF|CHECKPOINT_RESTORE|CHOWN|"
    "DAC_(OVERRIDE|READ_SEARCH)|FOWNER|FSETID|IPC_(LOCK|OWNER)|KILL|LEASE|"
    "LINUX_IMMUTABLE|MAC_(ADMIN|OVERRIDE)|MKNOD|NET_(ADMIN|BIND_SERVICE|BROADCAST|RAW)|"
    "PERFMON|RESET|SETFCAP|SETGID|SETPCAP|SETUID|SYSLOG|"
    "SYS_(ADMIN|BOOT|CHROOT|MODULE|NICE|PACCT|PTRACE|RAWIO|RESOURCE|TIME|TTY_CONFIG)|"
    "WAKE_ALARM)"
)
_SYSCTL = re.compile(
    r"(net|fs\.mqueue)\..+|"
    r"kernel\.(domainname|msgmax|msgmnb|msgmni|sem|shmall|shmmax|shmmni|shm_rmid_forced)"
)
_LARGEST_PORT = 2**16 - 1
# A host in a command: http://web, redis://user@web, -h web, --host=web or web:80.
_HOST = re.compile(
    r"(://([^\s/@]*@)?|\s-h\s+|\s--host[=\s])(?P<after_prefix>[\w.-]+)|"
    r"\s(?P<before_port>[\w.-]+):\d"
)

SHARED_MEMORY = "/dev/shm"

# The parts of a Go template, and the fields that a swarm fills in.
_ACTION = re.compile(r"\{\{(.*?)\}\}", re.DOTALL)
_STRING = re.compile(r'"(?:[^"\\]|\\.)*"|`[^`]*`|/\*.*?\*/', re.DOTALL)
_FIELD = re.compile(r"(?<![\w)$])(?:\.\w+)+")
_FIELDS = re.compile(
    r"\.(Service(\.(ID|Name|Labels(\.\w+)?))?|"
    r"Node(\.(ID|Hostname|Platform(\.(Architecture|OS))?))?|"
    r"Task(\.(ID|Name|Slot))?)"
)


def find_refusals(project: model.Project) -> Refusals:
    """Find what the managers refuse, in the order of the file's sections."""
    # For each port and protocol, the first service that publishes it, and its mode.
    publishers: dict[tuple[int, str], tuple[str, str]] = {}
    for name, service in project.services.items():
        for rule in (_check_deploy, _check_ports, _check_container):
            for path, text in rule(service):
                yield ("services", name, *path), text

        # Two services may publish the same port only if neither has the mode ingress.
        for port in service.get("ports", []):
            number = port.get("published", 0)
            protocol = port.get("protocol") or "tcp"
            mode = port.get("mode") or "ingress"
            other, other_mode = publishers.setdefault((number, protocol), (name, mode))
            if number and other != name and "ingress" in (mode, other_mode):
                text = (
                    f"must not have port {number}/{protocol}, which {other} publishes."
                )
                yield ("services", name, "ports"), text

    for key in project.list_used_networks():
        if project.object_name("networks", key) == "ingress":
            text = (
                "must not be ingress, which is reserved for the swarm's routing mesh. "
                "Published ports use that network automatically."
            )
            yield ("networks", key), text
        declaration = project.networks.get(key, {})
        if not declaration.get("external"):
            for path, text in _check_network(declaration):
                yield ("networks", key, *path), text
    yield from _check_overlaps(project)


def _check_deploy(service: dict[str, Any]) -> Refusals:
    deploy = service.get("deploy", {})
    for kind, amounts in deploy.get("resources", {}).items():
        cpus = amounts.get("cpus")
        if cpus and cpus < _LEAST_CPUS:
            yield ("deploy", "resources", kind, "cpus"), "must be at least 0.001."
        memory = amounts.get("memory")
        if memory and memory < _LEAST_MEMORY:
            text = f"must be at least 4M; got {memory} bytes."
            yield ("deploy", "resources", kind, "memory"), text

    restart = deploy.get("restart_policy", {})
    condition = restart.get("condition")
    if condition and condition not in _CONDITIONS:
        refusal = errors.expected_one(_CONDITIONS, condition)
        yield ("deploy", "restart_policy", "condition"), refusal.text
    for key in ("delay", "window"):
        if restart.get(key, 0) < 0:
            yield ("deploy", "restart_policy", key), "must not be negative."

    update = deploy.get("update_config", {})
    for key in ("delay", "monitor"):
        if update.get(key, 0) < 0:
            yield ("deploy", "update_config", key), "must not be negative."
    ratio = update.get("max_failure_ratio", 0)
    if not 0 <= ratio <= 1:
        text = f"must be 0 to 1; got {ratio}."
        yield ("deploy", "update_config", "max_failure_ratio"), text
    for section in ("update_config", "rollback_config"):
        action = deploy.get(section, {}).get("failure_action")
        if action and action not in _FAILURE_ACTIONS:
            refusal = errors.expected_one(_FAILURE_ACTIONS, action)
            yield ("deploy", section, "failure_action"), refusal.text
    is_job = deploy.get("mode", "").endswith("-job")
    if is_job and "update_config" in deploy:
        yield ("deploy", "update_config"), "must not be set for a job."

    endpoint_mode = deploy.get("endpoint_mode", "vip")
    if endpoint_mode.lower() not in ("", "vip", "dnsrr"):
        refusal = errors.expected_one(("vip", "dnsrr"), endpoint_mode)
        yield ("deploy", "endpoint_mode"), refusal.text

    placement = deploy.get("placement", {})
    for index, constraint in enumerate(placement.get("constraints", [])):
        if constraints.parse(constraint) is None:
            refusal = errors.expected("such as node.role == worker", constraint)
            yield ("deploy", "placement", "constraints", index), refusal.text


def _check_ports(service: dict[str, Any]) -> Refusals:
    deploy = service.get("deploy", {})
    endpoint_mode = deploy.get("endpoint_mode", "").lower()
    published = set()
    for port in service.get("ports", []):
        mode = port.get("mode") or "ingress"
        if endpoint_mode == "dnsrr" and mode == "ingress":
            text = (
                "must have the mode host, since endpoint_mode is dnsrr; "
                f"port {port.get('target')} has ingress."
            )
            yield ("ports",), text

        number = port.get("published")
        protocol = port.get("protocol") or "tcp"
        if number and (number, protocol) in published:
            text = f"must publish each port once; {number}/{protocol} is there twice."
            yield ("ports",), text
        published.add((number, protocol))


def _check_container(service: dict[str, Any]) -> Refusals:
    """Check a service's mounts, its health check, and the texts that are templates."""
    volumes = service.get("volumes", [])
    targets = set()
    for index, volume in enumerate(volumes):
        if volume.get("target") in targets:
            text = (
                "must have a unique target; another volume has "
                f"{errors.show(volume['target'])} too."
            )
            yield ("volumes", index), text
        targets.add(volume.get("target"))

        propagation = volume.get("bind", {}).get("propagation")
        if propagation and propagation not in PROPAGATIONS:
            refusal = errors.expected_one(PROPAGATIONS, propagation)
            yield ("volumes", index, "bind", "propagation"), refusal.text

    check = service.get("healthcheck", {})
    if not check.get("disable"):
        for key in ("interval", "timeout", "start_period", "start_interval"):
            if check.get(key) and check[key] < _LEAST_INTERVAL:
                yield ("healthcheck", key), "must be at least 1ms."

    templates: list[tuple[errors.Path, Any]] = []
    templates.append((("hostname",), service.get("hostname")))
    for key, value in service.get("environment", {}).items():
        templates.append((("environment", key), value))
    for index, volume in enumerate(volumes):
        templates.append((("volumes", index), volume.get("source")))
        templates.append((("volumes", index), volume.get("target")))
    for path, template in templates:
        if not template or "{{" not in template:
            continue
        if fault := _find_fault(template):
            advice = 'for literal braces, write {{"{{"}}'
            yield path, f"is read as a Go template by the swarm, and {fault}; {advice}."


def _find_fault(template: str) -> str:
    """Return what is wrong with a Go template, or "" if no fault can be found."""
    if "{{" in _ACTION.sub("", template):
        return "must close each {{ with }}"
    # Inside of these, a dot stands for something else.
    if re.search(r"\b(range|with|define|template|block)\b", template):
        return ""

    for action in _ACTION.findall(template):
        code = _STRING.sub("", action)
        for field in _FIELD.findall(code):
            if not _FIELDS.fullmatch(field):
                return f"has no {field}"
    return ""


def _check_network(declaration: dict[str, Any]) -> Refusals:
    driver = declaration.get("driver")
    if driver in _NODE_DRIVERS:
        text = f"must be overlay, since a service runs on several nodes; got {driver}."
        yield ("driver",), text

    pools = declaration.get("ipam", {}).get("config", [])
    for index, pool in enumerate(pools):
        path = ("ipam", "config", index)
        subnet = _find_subnet(pool.get("subnet", ""))
        if subnet is None:
            refusal = errors.expected(_SUBNET_EXAMPLE, pool.get("subnet"))
            yield (*path, "subnet"), refusal.text
            continue
        if pool.get("ip_range") and _find_subnet(pool["ip_range"]) is None:
            refusal = errors.expected(_SUBNET_EXAMPLE, pool["ip_range"])
            yield (*path, "ip_range"), refusal.text
            continue

        for key in ("ip_range", "gateway"):
            if not pool.get(key):
                continue
            try:
                if key == "ip_range":
                    inside = ipaddress.ip_interface(pool[key]).ip in subnet
                else:
                    inside = ipaddress.ip_address(pool[key]) in subnet
            except ValueError:
                inside = False
            if not inside:
                refusal = errors.expected(f"within the subnet {subnet}", pool[key])
                yield (*path, key), refusal.text


def _check_overlaps(project: model.Project) -> Refusals:
    """Find subnets that overlap: the managers accept them, but give tasks no address."""
    taken: dict[_Subnet, str] = {}
    for key in project.list_used_networks():
        declaration = project.networks.get(key, {})
        ipam = declaration.get("ipam", {})
        if declaration.get("external") or ipam.get("driver") not in (None, "default"):
            continue

        for index, pool in enumerate(ipam.get("config", [])):
            subnet = _find_subnet(pool.get("subnet", ""))
            # Networks may share a subnet if each has a range of it.
            if subnet is None or pool.get("ip_range"):
                continue
            for other, owner in taken.items():
                if subnet.overlaps(other):
                    text = (
                        f"must not overlap {other} of the network {owner}; "
                        f"got {errors.show(pool['subnet'])}."
                    )
                    yield ("networks", key, "ipam", "config", index, "subnet"), text
            taken[subnet] = key


def _find_subnet(text: str) -> _Subnet | None:
    """Return the subnet of an address with a prefix length; Python also takes less."""
    _, _, length = text.partition("/")
    if not length.isdigit():
        return None
    try:
        return ipaddress.ip_network(text, strict=False)
    except ValueError:
        return None


def find_hindrances(project: model.Project) -> Refusals:
    """Find what the nodes refuse: managers accept the service, but no task starts."""
    for name, service in project.services.items():
        path = ("services", name)
        for index, volume in enumerate(service.get("volumes", [])):
            target = volume.get("target", "")
            kind = volume.get("type", "volume")
            if not target.startswith(("/", "{{")) and kind != "npipe":
                text = f"{errors.show(target)} is not an absolute path in the container"
                yield (*path, "volumes", index), text
            if target == "/":
                yield (*path, "volumes", index), "it would hide all files of the image"
            is_anonymous = kind == "volume" and not volume.get("source")
            if is_anonymous and volume.get("read_only"):
                text = "an anonymous volume is empty, so it cannot be read-only"
                yield (*path, "volumes", index), text

        for port in service.get("ports", []):
            if not 0 < port.get("target", 0) <= _LARGEST_PORT:
                text = f"a port needs a target from 1 to {_LARGEST_PORT}"
                yield (*path, "ports"), text

        directory = service.get("working_dir")
        if directory and not directory.startswith("/"):
            text = f"{errors.show(directory)} is not an absolute path in the container"
            yield (*path, "working_dir"), text

        if service.get("isolation", "").lower() not in ("", "default"):
            yield (*path, "isolation"), "only Windows supports it"

        check = service.get("healthcheck", {})
        test = None if check.get("disable") else check.get("test")
        if test and test[0] not in ("CMD", "CMD-SHELL", "NONE"):
            text = "a list must begin with CMD, CMD-SHELL or NONE"
            yield (*path, "healthcheck", "test"), text
        command = " ".join(test or ())
        for start, end in list_own_calls(name, service, command)[:1]:
            own = command[start:end]
            text = (
                f"the name {own} resolves only to tasks that are healthy; use localhost"
            )
            yield (*path, "healthcheck", "test"), text

        for entry in service.get("extra_hosts", []):
            _, colon, address = entry.partition(":")
            if not colon or address == "host-gateway":
                continue
            try:
                ipaddress.ip_address(address)
            except ValueError:
                text = f"{errors.show(address)} is not an IP address"
                yield (*path, "extra_hosts"), text

        for key in ("cap_add", "cap_drop"):
            for capability in service.get(key, []):
                if not _CAPABILITY.fullmatch(capability.strip().upper()):
                    yield (*path, key), f"Linux has no capability {capability}"

        for key in service.get("sysctls", {}):
            if not _SYSCTL.fullmatch(key):
                text = "this sysctl cannot be set per container. Set it on the hosts"
                yield (*path, "sysctls", key), text

        for key, limits in service.get("ulimits", {}).items():
            # -1 stands for no limit.
            soft = limits.get("soft", 0) % 2**64
            hard = limits.get("hard", 0) % 2**64
            if soft > hard:
                yield (*path, "ulimits", key), "soft must not be more than hard"


def needs_shared_memory(service: dict[str, Any]) -> bool:
    """True if a service has `shm_size`, but no mount that replaces this ignored key."""
    mounts = [*service.get("volumes", ()), *service.get("tmpfs", ())]
    targets = [mount.get("target", "").rstrip("/") for mount in mounts]
    return "shm_size" in service and SHARED_MEMORY not in targets


def list_own_calls(
    name: str, service: dict[str, Any], command: str
) -> list[tuple[int, int]]:
    """List the start and end of each host in a command that the swarm resolves to the service."""
    names = {name, str(service.get("container_name", name))}
    for attachment in service.get("networks", {}).values():
        names.update((attachment or {}).get("aliases", []))
    # These are in the container's /etc/hosts.
    names.discard(service.get("hostname", ""))
    for entry in service.get("extra_hosts", []):
        names.discard(entry.partition(":")[0])

    hosts = [
        match.span("after_prefix" if match["after_prefix"] else "before_port")
        for match in _HOST.finditer(command)
    ]
    return [(start, end) for start, end in hosts if command[start:end] in names]
