"""Looks up deployed hosts and related resources in the stack's previous Pulumi state.

A host keeps its name, and therefore its VM, as long as the VM matches the plan. Boot files
differ between azure-swarm releases, but `HostSoftware` updates them in place on running hosts.
"""

import dataclasses
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from azure_swarm import ssh
from azure_swarm.boot import host_names
from azure_swarm.components import last_update
from azure_swarm.engine_api import Service, mounts

_ATTACHMENT = "swarm:index:AttachedDisk"
_AUTHORITY = "swarm:index:SshAuthority"
_BALANCER = "azure-native:network:LoadBalancer"
_DISK = "azure-native:compute:Disk"
_MACHINE = "azure-native:compute:VirtualMachine"
_NETWORK = "azure-swarm:components:ClusterNetwork"
_READY = "swarm:index:HostReady"
_SECURITY_GROUP = "azure-native:network:NetworkSecurityGroup"
_SERVICE = "swarm:index:Service"
_SETTINGS = "swarm:index:MachineSettings"
_SOFTWARE = "swarm:index:HostSoftware"
_TEXT = "swarm:index:HostText"
_OUR_RULE = re.compile(r"(tcp|udp)-([0-9]+)")


@dataclasses.dataclass(frozen=True)
class Host:
    """A deployed VM, as recorded in the Pulumi state."""

    name: str
    """The host's name with its generation suffix, such as manager-0-3fa9c1."""
    machine: Mapping[str, Any]
    """The VM's properties, as Azure last reported them."""
    docker_version: str
    """The Docker Engine version that was requested for the host; empty for any version."""
    boot_version: int
    """The version of the host's boot setup: the number of `BOOT_REASONS` that it already covers."""
    boot_config: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The hashes of the user's cloud-config sections that the host was created with, by section."""
    has_record: bool = True
    """Whether the state records how the host booted. It never does for a jump host."""


def list_hosts(name: str) -> Iterator[Host]:
    """List the deployed hosts with the given logical name, such as worker-0.

    There can be several if a replacement was interrupted.
    """
    ready = {state["host"]: state for state in last_update.list_states(_READY)}
    software = {state["host"]: state for state in last_update.list_states(_SOFTWARE)}
    for machine in last_update.list_states(_MACHINE):
        host = machine.get("name", "")
        if host != name and host_names.strip_generation(host) == name:
            version = int(software.get(host, {}).get("bootVersion", 0))
            engine = ready.get(host, {}).get("dockerVersion", "")
            config = ready.get(host, {}).get("bootConfig") or {}
            yield Host(host, machine, engine, version, config, host in ready)


def list_docker_versions(name: str) -> Iterator[str]:
    """List the Docker versions requested for the deployed hosts with the given logical name.

    Hosts whose VMs no longer exist are included.
    """
    for state in last_update.list_states(_READY):
        if host_names.strip_generation(state["host"]) == name:
            yield state.get("dockerVersion", "")


def find_oldest_engine() -> int | None:
    """Return the lowest major Docker version that the hosts reported, or None without hosts."""
    texts = [
        str(state.get("engineVersion")) for state in last_update.list_states(_READY)
    ]
    majors = [text.partition(".")[0] for text in texts]
    return min((int(major) for major in majors if major.isdecimal()), default=None)


def has_machine(name: str) -> bool:
    """True if the previous state contains a VM with this name."""
    return bool(last_update.find_states(_MACHINE, name))


def find_overrides(name: str) -> Mapping[str, str] | None:
    """Return how a VM differed from its specification when it was new; None if unrecorded."""
    return last_update.find(_SETTINGS, f"{name}-settings").get("overrides")


def has_text(name: str) -> bool:
    """True if any host has a `HostText` whose name is the host's name followed by this name."""
    hosts = [state["host"] for state in last_update.list_states(_READY)]
    return any(last_update.find(_TEXT, f"{host}-{name}") for host in hosts)


def had_operators(network: str) -> bool:
    """True if any earlier update started to install operator SSH keys on the network's hosts."""
    states = last_update.find_states(_NETWORK, network)
    return any(state.get("hadOperators") for state in states)


def is_rotating_keys() -> bool:
    """True if `rotate-keys` has begun, and not finished."""
    states = last_update.list_states(_AUTHORITY)
    return any(ssh.is_rotating(state["caPublicKey"]) for state in states)


def find_disk_gib(name: str) -> int:
    """Return a managed disk's size in GiB from the previous state, or 0 if it is not there."""
    sizes = [disk["diskSizeGB"] for disk in last_update.find_states(_DISK, name)]
    return int(max(sizes, default=0))


def list_specs(name: str) -> list[Mapping[str, Any]]:
    """List the deployed specs of the named service, one for each cluster that runs it."""
    specs = [state.get("spec", {}) for state in last_update.find_states(_SERVICE, name)]
    return [spec for spec in specs if Service(spec).is_readable]


def list_disk_volumes(name: str) -> list[str]:
    """List the named service's volumes on a data disk, even if its swarm has been lost."""
    places = last_update.list_states(_ATTACHMENT)
    return [one for place in places for one in place.get("services", {}).get(name, ())]


def index_mounts(name: str) -> dict[str, Mapping[str, Any]]:
    """Return the deployed mounts of the named service, by container path."""
    by_path: dict[str, Mapping[str, Any]] = {}
    for spec in list_specs(name):
        by_path |= mounts.index(spec)
    return by_path


def list_balancing_rules(name: str) -> list[str]:
    """List the names of a load balancer's rules; none if it does not exist."""
    for balancer in last_update.find_states(_BALANCER, name):
        return [rule["name"] for rule in balancer.get("loadBalancingRules") or ()]
    return []


def index_probe_paths(name: str) -> dict[str, str]:
    """Return the path that a load balancer probes for each rule; empty for a TCP probe."""
    by_rule = {}
    for balancer in last_update.find_states(_BALANCER, name):
        probes = balancer.get("probes") or ()
        paths = {probe["name"]: probe.get("requestPath") for probe in probes}
        for rule in balancer.get("loadBalancingRules") or ():
            probe_name = rule.get("probe", {}).get("id", "").rpartition("/")[2]
            by_rule[rule["name"]] = paths.get(probe_name) or ""
    return by_rule


def has_balancer(name: str) -> bool:
    """True if the previous state contains a load balancer with this name."""
    return bool(last_update.find_states(_BALANCER, name))


def list_forwarded_ports(name: str) -> list[tuple[str, int]]:
    """List the protocol and port of each rule that azure-swarm created on a load balancer."""
    matches = map(_OUR_RULE.fullmatch, list_balancing_rules(name))
    return [(match[1], int(match[2])) for match in matches if match]


def list_held_udp_ports(
    network: str,
    specs: Iterable[Mapping[str, Any]],
    forwarded: Collection[tuple[str, int]],
) -> set[int]:
    """List the published UDP ports that must stay closed after an upgrade of azure-swarm.

    Older releases did not open UDP ports, and an upgrade must not expose them. The list is
    stored in the network's `heldUdpPorts` output. If the state predates that output, return the
    UDP ports that the given services already publish but the load balancer does not forward.
    """
    for state in last_update.find_states(_NETWORK, network):
        if "heldUdpPorts" in state:
            return set(map(int, state["heldUdpPorts"]))
    if not last_update.find_states(_SECURITY_GROUP, f"{network}-nsg"):
        return set()

    published = set()
    for spec in specs:
        for running in list_specs(spec["Name"]):
            for port in Service(running).ports:
                if port.get("Protocol") == "udp":
                    published.add(int(port.get("PublishedPort", 0)))
    return {number for number in published if ("udp", number) not in forwarded}
