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

_LEAST_CPUS = 10**6
_LEAST_MEMORY = 4 * 1024**2
_LEAST_INTERVAL = 10**6
_CONDITIONS = ("none", "on-failure", "any")
_ACTIONS = ("pause", "continue", "rollback")
_NODE_DRIVERS = ("bridge", "host", "ipvlan", "macvlan", "none", "null")

_CAPABILITY = re.compile(
    "(CAP_)?(ALL|AUDIT_(CONTROL|READ|WRITE)|BLOCK_SUSPEND|BPF|CHECKPOINT_RESTORE|CHOWN|DAC_(OVERRIDE|READ_SEARCH)|FOWNER|"
    "FSETID|IPC_(LOCK|OWNER)|KILL|LEASE|LINUX_IMMUTABLE|MAC_(ADMIN|OVERRIDE)|MKNOD|NET_(ADMIN|BIND_SERVICE|BROADCAST|RAW)|"
    "PERFMON|RESET|SETFCAP|SETGID|SETPCAP|SETUID|SYSLOG|SYS_(ADMIN|BOOT|CHROOT|MODULE|NICE|PACCT|PTRACE|RAWIO|RESOURCE|"
    "TIME|TTY_CONFIG)|WAKE_ALARM)"
)
_SYSCTL = re.compile(
    r"(net|fs\.mqueue)\..+|kernel\.(domainname|msgmax|msgmnb|msgmni|sem|shmall|shmmax|shmmni|shm_rmid_forced)"
)
_LARGEST_PORT = 2**16 - 1

_ACTION = re.compile(r"\{\{(.*?)\}\}", re.DOTALL)
_STRING = re.compile(r'"(?:[^"\\]|\\.)*"|`[^`]*`|/\*.*?\*/', re.DOTALL)
_FIELD = re.compile(r"(?<![\w)$])(?:\.\w+)+")
_FIELDS = re.compile(
    r"\.(Service(\.(ID|Name|Labels(\.\w+)?))?|Node(\.(ID|Hostname|Platform(\.(Architecture|OS))?))?|Task(\.(ID|Name|Slot))?)"
)


def find_refusals(project: model.Project) -> Refusals:
    """Find what the managers refuse in the order of the file's sections."""
    published: dict[tuple[int, str], tuple[str, str]] = {}
    for name, service in project.services.items():
        rules = (
            _check_deploy,
            _check_ports,
            _check_mounts,
            _check_healthcheck,
            _check_templates,
        )
        for rule in rules:
            yield from (
                (("services", name, *path), text) for path, text in rule(service)
            )
        yield from _check_conflicts(name, service, published)
    for key in project.list_used_networks():
        declaration = project.networks.get(key, {})
        if project.object_name("networks", key) == "ingress":
            yield (
                ("networks", key),
                "must not be ingress, which is the swarm's own; ports are published there anyway.",
            )
        if not declaration.get("external"):
            yield from (
                (("networks", key, *path), text)
                for path, text in _check_network(declaration)
            )


def _check_deploy(service: dict[str, Any]) -> Refusals:
    deploy = service.get("deploy", {})
    for kind, amounts in deploy.get("resources", {}).items():
        path: errors.Path = ("deploy", "resources", kind)
        if amounts.get("cpus") and amounts["cpus"] < _LEAST_CPUS:
            yield (*path, "cpus"), "must be at least 0.001."
        if amounts.get("memory") and amounts["memory"] < _LEAST_MEMORY:
            yield (
                (*path, "memory"),
                f"must be at least 4M; got {amounts['memory']} bytes.",
            )
    restart = deploy.get("restart_policy", {})
    update = deploy.get("update_config", {})
    if restart.get("condition") and restart["condition"] not in _CONDITIONS:
        yield (
            ("deploy", "restart_policy", "condition"),
            errors.expected_one(_CONDITIONS, restart["condition"]).text,
        )
    for section, fields, keys in (
        ("restart_policy", restart, ("delay", "window")),
        ("update_config", update, ("delay", "monitor")),
    ):
        for key in keys:
            if fields.get(key, 0) < 0:
                yield ("deploy", section, key), "must not be negative."
    if not 0 <= update.get("max_failure_ratio", 0) <= 1:
        yield (
            ("deploy", "update_config", "max_failure_ratio"),
            f"must be 0 to 1; got {update['max_failure_ratio']}.",
        )
    for section in ("update_config", "rollback_config"):
        action = deploy.get(section, {}).get("failure_action")
        if action and action not in _ACTIONS:
            yield (
                ("deploy", section, "failure_action"),
                errors.expected_one(_ACTIONS, action).text,
            )
    if "update_config" in deploy and deploy.get("mode", "").endswith("-job"):
        yield ("deploy", "update_config"), "must not be set for a job."
    if deploy.get("endpoint_mode", "vip").lower() not in ("", "vip", "dnsrr"):
        yield (
            ("deploy", "endpoint_mode"),
            errors.expected_one(("vip", "dnsrr"), deploy["endpoint_mode"]).text,
        )
    for index, text in enumerate(deploy.get("placement", {}).get("constraints", [])):
        if constraints.parse(text) is None:
            refusal = errors.expected("such as node.role == worker", text)
            yield ("deploy", "placement", "constraints", index), refusal.text


def _check_ports(service: dict[str, Any]) -> Refusals:
    is_dnsrr = service.get("deploy", {}).get("endpoint_mode", "").lower() == "dnsrr"
    published = set()
    for port in service.get("ports", []):
        if is_dnsrr and (port.get("mode") or "ingress") == "ingress":
            yield (
                ("ports",),
                "must have the mode host, since endpoint_mode is dnsrr; "
                f"port {port.get('target')} has ingress.",
            )
        key = port.get("published"), port.get("protocol") or "tcp"
        if key[0] and key in published:
            yield (
                ("ports",),
                f"must publish each port once; {key[0]}/{key[1]} is there twice.",
            )
        published.add(key)


def _check_conflicts(
    name: str,
    service: dict[str, Any],
    published: dict[tuple[int, str], tuple[str, str]],
) -> Refusals:
    """Find the ports that another service of the file publishes.

    Only ports of nodes can be shared.
    """
    for port in service.get("ports", []):
        mode = port.get("mode") or "ingress"
        key = (port.get("published", 0), port.get("protocol") or "tcp")
        other, other_mode = published.setdefault(key, (name, mode))
        if key[0] and other != name and "ingress" in (mode, other_mode):
            yield (
                ("services", name, "ports"),
                f"must not have port {key[0]}/{key[1]}, which {other} publishes.",
            )


def _check_mounts(service: dict[str, Any]) -> Refusals:
    targets = set()
    for index, volume in enumerate(service.get("volumes", [])):
        if volume.get("target") in targets:
            text = (
                "must have a target of its own; another volume has "
                f"{errors.show(volume['target'])} too."
            )
            yield ("volumes", index), text
        targets.add(volume.get("target"))
        propagation = volume.get("bind", {}).get("propagation")
        if propagation and propagation not in PROPAGATIONS:
            yield (
                ("volumes", index, "bind", "propagation"),
                errors.expected_one(PROPAGATIONS, propagation).text,
            )


def _check_healthcheck(service: dict[str, Any]) -> Refusals:
    check = service.get("healthcheck", {})
    for key in ("interval", "timeout", "start_period", "start_interval"):
        if not check.get("disable") and check.get(key) and check[key] < _LEAST_INTERVAL:
            yield ("healthcheck", key), "must be at least 1ms."


def _check_templates(service: dict[str, Any]) -> Refusals:
    texts: list[tuple[errors.Path, Any]] = [(("hostname",), service.get("hostname"))]
    texts += [
        (("environment", key), value)
        for key, value in service.get("environment", {}).items()
    ]
    for index, volume in enumerate(service.get("volumes", [])):
        texts += [(("volumes", index), volume.get(key)) for key in ("source", "target")]
    for path, text in texts:
        if text and "{{" in text and (fault := _find_fault(text)):
            yield path, f"is a template of the swarm, and {fault}."


def _find_fault(text: str) -> str:
    """Return what is wrong with a template of Go, if that can be told."""
    if "{{" in _ACTION.sub("", text):
        return "must close each {{ with }}"
    for action in _ACTION.findall(text):
        code = _STRING.sub("", action)
        # Inside of these, a dot stands for something else.
        if re.search(r"\b(range|with|define|template|block)\b", text):
            return ""
        for field in _FIELD.findall(code):
            if not _FIELDS.fullmatch(field):
                return f"has no {field}"
    return ""


def _check_network(declaration: dict[str, Any]) -> Refusals:
    driver = declaration.get("driver")
    if driver in _NODE_DRIVERS:
        yield (
            ("driver",),
            f"must be overlay, since a service runs on several nodes; got {driver}.",
        )
    for index, pool in enumerate(declaration.get("ipam", {}).get("config", [])):
        path: errors.Path = ("ipam", "config", index)
        try:
            subnet = ipaddress.ip_network(pool.get("subnet", ""), strict=False)
        except ValueError:
            yield (
                (*path, "subnet"),
                f"must be a subnet such as 10.1.0.0/24; got {errors.show(pool.get('subnet'))}.",
            )
            continue
        for key, read in (
            ("ip_range", ipaddress.ip_interface),
            ("gateway", ipaddress.ip_address),
        ):
            try:
                inside = (
                    not pool.get(key)
                    or getattr(read(pool[key]), "ip", read(pool[key])) in subnet
                )
            except ValueError:
                inside = False
            if not inside:
                yield (
                    (*path, key),
                    f"must be within the subnet {subnet}; got {errors.show(pool[key])}.",
                )


def find_hindrances(project: model.Project) -> Refusals:
    """Find what the nodes refuse: the managers accept the service, but none of its tasks starts."""
    for name, service in project.services.items():
        for rule in (_check_targets, _check_process, _check_host_names, _check_limits):
            yield from (
                (("services", name, *path), text) for path, text in rule(service)
            )


def _check_targets(service: dict[str, Any]) -> Refusals:
    for index, volume in enumerate(service.get("volumes", [])):
        target = volume.get("target", "")
        kind = volume.get("type", "volume")
        if not target.startswith(("/", "{{")) and kind != "npipe":
            yield (
                ("volumes", index),
                f"{errors.show(target)} is no absolute path in the container",
            )
        if target == "/":
            yield ("volumes", index), "it would hide all files of the image"
        if kind == "volume" and volume.get("read_only") and not volume.get("source"):
            yield (
                ("volumes", index),
                "a volume without a name is empty, so it cannot be read-only",
            )
    for port in service.get("ports", []):
        if not 0 < port.get("target", 0) <= _LARGEST_PORT:
            yield ("ports",), f"a port needs a target from 1 to {_LARGEST_PORT}"


def _check_process(service: dict[str, Any]) -> Refusals:
    directory = service.get("working_dir")
    if directory and not directory.startswith("/"):
        yield (
            ("working_dir",),
            f"{errors.show(directory)} is no absolute path in the container",
        )
    if service.get("isolation", "").lower() not in ("", "default"):
        yield ("isolation",), "only Windows has it"
    check = service.get("healthcheck", {})
    if (
        check.get("test")
        and not check.get("disable")
        and check["test"][0] not in ("CMD", "CMD-SHELL", "NONE")
    ):
        yield ("healthcheck", "test"), "a list must begin with CMD, CMD-SHELL or NONE"


def _check_host_names(service: dict[str, Any]) -> Refusals:
    for entry in service.get("extra_hosts", []):
        _, colon, address = entry.partition(":")
        try:
            if colon and address != "host-gateway":
                ipaddress.ip_address(address)
        except ValueError:
            yield ("extra_hosts",), f"{errors.show(address)} is no IP address"


def _check_limits(service: dict[str, Any]) -> Refusals:
    for key in ("cap_add", "cap_drop"):
        for name in service.get(key, []):
            if not _CAPABILITY.fullmatch(name.strip().upper()):
                yield (key,), f"Linux has no capability {name}"
    for name in service.get("sysctls", {}):
        if not _SYSCTL.fullmatch(name):
            yield (
                ("sysctls", name),
                "a container cannot have its own value; set it on the hosts",
            )
    for name, limits in service.get("ulimits", {}).items():
        # -1 stands for no limit.
        soft, hard = (limits.get(key, 0) % 2**64 for key in ("soft", "hard"))
        if soft > hard:
            yield ("ulimits", name), "soft must not be more than hard"
