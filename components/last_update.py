"""Reads the resource outputs that the previous update stored in the stack's Pulumi state.

A host keeps its name, and therefore its VM, as long as the VM matches the plan. Boot files
differ between azure-swarm releases, but `HostSoftware` updates them in place on running hosts.
"""

import collections
import dataclasses
import re
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm import migrations, previous_state, program_runs, ssh
from azure_swarm.arm import shares
from azure_swarm.boot import host_names
from azure_swarm.engine_api import Service, mounts

State = Mapping[str, Any]

_ATTACHMENT = "swarm:index:AttachedDisk"
_AUTHORITY = "swarm:index:SshAuthority"
_BALANCER = "azure-native:network:LoadBalancer"
_DISK = "azure-native:compute:Disk"
_MACHINE = "azure-native:compute:VirtualMachine"
_NETWORK = "azure-swarm:components:ClusterNetwork"
_READY = "swarm:index:HostReady"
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


@program_runs.once
def read_by_urn() -> Mapping[str, State]:
    """Return the `type` and the `outputs` of each resource before this run, by URN."""
    return migrations.upgrade_state(previous_state.read_by_urn())


@program_runs.once
def read_resources() -> list[tuple[str, State]]:
    """Return the type and outputs of each resource in the Pulumi state before this run.

    In unit tests, the list is empty.
    """
    return [(state["type"], state["outputs"]) for state in read_by_urn().values()]


@program_runs.once
def _index_by_resource() -> dict[tuple[str, str], State]:
    return {
        (state["type"], urn.rpartition("::")[2]): state["outputs"]
        for urn, state in read_by_urn().items()
    }


@program_runs.once
def _index_by_name() -> dict[tuple[str, str], list[State]]:
    index = collections.defaultdict(list)
    for kind, state in read_resources():
        index[kind, shares.strip_suffix(str(state.get("name")))].append(state)
    return index


def find(kind: str, name: str) -> State:
    """Return a resource's previous outputs by type and Pulumi name; empty for a new resource."""
    return _index_by_resource().get((kind, name)) or {}


def list_states(kind: str) -> list[State]:
    """List the outputs of each resource of the given type in the previous state."""
    return [state for found, state in read_resources() if found == kind]


def find_states(kind: str, name: str) -> list[State]:
    """Return the previous outputs of each resource with the given type and `name` output.

    `name` omits the suffix that Azure resources have in an existing resource group.
    """
    return list(_index_by_name().get((kind, name), ()))


def list_hosts(name: str) -> Iterator[Host]:
    """List the deployed hosts with the given logical name, such as worker-0.

    There can be several if a replacement was interrupted.
    """
    ready = {state["host"]: state for state in list_states(_READY)}
    software = {state["host"]: state for state in list_states(_SOFTWARE)}
    for machine in list_states(_MACHINE):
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
    for state in list_states(_READY):
        if host_names.strip_generation(state["host"]) == name:
            yield state.get("dockerVersion", "")


def find_oldest_engine() -> int | None:
    """Return the lowest major Docker version that the hosts reported, or None without hosts."""
    texts = [str(state.get("engineVersion")) for state in list_states(_READY)]
    majors = [text.partition(".")[0] for text in texts]
    return min((int(major) for major in majors if major.isdecimal()), default=None)


def has_machine(name: str) -> bool:
    """True if the previous state contains a VM with this name."""
    return bool(find_states(_MACHINE, name))


def find_overrides(name: str) -> Mapping[str, str] | None:
    """Return how a VM differed from its specification when it was new; None if unrecorded."""
    return find(_SETTINGS, f"{name}-settings").get("overrides")


def has_text(name: str) -> bool:
    """True if any host has a `HostText` whose name is the host's name followed by this name."""
    hosts = [state["host"] for state in list_states(_READY)]
    return any(find(_TEXT, f"{host}-{name}") for host in hosts)


def had_operators(network: str) -> bool:
    """True if any earlier update started to install operator SSH keys on the network's hosts."""
    states = find_states(_NETWORK, network)
    return any(state.get("hadOperators") for state in states)


def is_rotating_keys() -> bool:
    """True if `rotate-keys` has begun, and not finished."""
    states = list_states(_AUTHORITY)
    return any(ssh.is_rotating(state["caPublicKey"]) for state in states)


def find_disk_gib(name: str) -> int:
    """Return a managed disk's size in GiB from the previous state, or 0 if it is not there."""
    sizes = [disk["diskSizeGB"] for disk in find_states(_DISK, name)]
    return int(max(sizes, default=0))


def list_specs(name: str) -> list[Mapping[str, Any]]:
    """List the deployed specs of the named service, one for each cluster that runs it."""
    specs = [state.get("spec", {}) for state in find_states(_SERVICE, name)]
    return [spec for spec in specs if Service(spec).is_readable]


def list_disk_volumes(name: str) -> list[str]:
    """List the named service's volumes on a data disk, even if its swarm has been lost."""
    places = list_states(_ATTACHMENT)
    return [one for place in places for one in place.get("services", {}).get(name, ())]


def index_mounts(name: str) -> dict[str, Mapping[str, Any]]:
    """Return the deployed mounts of the named service, by container path."""
    by_path: dict[str, Mapping[str, Any]] = {}
    for spec in list_specs(name):
        by_path |= mounts.index(spec)
    return by_path


def list_balancing_rules(name: str) -> list[str]:
    """List the names of a load balancer's rules; none if it does not exist."""
    for balancer in find_states(_BALANCER, name):
        return [rule["name"] for rule in balancer.get("loadBalancingRules") or ()]
    return []


def index_probe_paths(name: str) -> dict[str, str]:
    """Return the path that a load balancer probes for each rule; empty for a TCP probe."""
    by_rule = {}
    for balancer in find_states(_BALANCER, name):
        probes = balancer.get("probes") or ()
        paths = {probe["name"]: probe.get("requestPath") for probe in probes}
        for rule in balancer.get("loadBalancingRules") or ():
            probe_name = rule.get("probe", {}).get("id", "").rpartition("/")[2]
            by_rule[rule["name"]] = paths.get(probe_name) or ""
    return by_rule


def has_balancer(name: str) -> bool:
    """True if the previous state contains a load balancer with this name."""
    return bool(find_states(_BALANCER, name))


def list_forwarded_ports(name: str) -> list[tuple[str, int]]:
    """List the protocol and port of each rule that azure-swarm created on a load balancer."""
    matches = map(_OUR_RULE.fullmatch, list_balancing_rules(name))
    return [(match[1], int(match[2])) for match in matches if match]
