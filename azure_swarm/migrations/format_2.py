"""Format 2: early builds of azure-swarm 0.2.0 (commit f74b921), which have no release history."""

from collections.abc import Mapping
from typing import Any

from azure_swarm.engine_api import Service
from azure_swarm.releases import record, versions
lazy from azure_swarm.boot import ssh_keys

_Outputs = Mapping[tuple[str, str], dict[str, Any]]
"""The outputs of each resource, by type and Pulumi name."""

_BALANCER = "azure-native:network:LoadBalancer"
_NETWORK = "azure-swarm:components:ClusterNetwork"
_SERVICE = "swarm:index:Service"
_SITES = "azure-swarm:components:Sites"


def hold_udp_ports(resources: _Outputs) -> None:
    """Record in each network the published UDP ports that its load balancer does not forward.

    This format left such ports closed, and an upgrade must not expose them.
    """
    for (kind, name), network in resources.items():
        if kind != _NETWORK or "heldUdpPorts" in network:
            continue
        prefix = name.removesuffix("net")
        balancer = resources.get((_BALANCER, f"{prefix}edge-lb"), {})
        rules = [rule["name"] for rule in balancer.get("loadBalancingRules") or ()]
        network["name"] = name
        network["heldUdpPorts"] = [
            port for port in _list_udp_ports(resources) if f"udp-{port}" not in rules
        ]


def _list_udp_ports(resources: _Outputs) -> list[int]:
    ports: set[tuple[str, int]] = set()
    for (kind, _), outputs in resources.items():
        if kind == _SERVICE:
            ports.update(Service(outputs.get("spec", {})).published)
    return sorted(int(number) for protocol, number in ports if protocol == "udp")


def tolerate_sites(resources: _Outputs) -> None:
    """Record every deployed site as exposed, because this format did not check access control.

    An exposed site causes a warning, whereas a new loss of protection is refused.
    """
    for (kind, _), sites in resources.items():
        if kind == _SITES and "names" in sites:
            sites.setdefault("exposed", [*sites["names"], ""])


def seal_jump_host(user_data: Mapping[str, Any], user: str) -> dict[str, Any]:
    """Return the user-data that names a jump host of this format, which cannot change its keys."""
    newer = ssh_keys.list_jump_files(user)
    files = [file for file in user_data["write_files"] if file not in newer]
    return {**user_data, "write_files": files}


def make_promoted(
    deployed: record.Services, digests: Mapping[str, str]
) -> record.Services:
    """Return the services of a promotion, given the setting `imageDigests` of its update.

    In this format, only the settings in Pulumi's history show the promotions.
    """
    promoted = {}
    for name, version in deployed.items():
        repository = version.image.partition("@")[0]
        image = f"{repository}@{digests[name]}" if name in digests else version.image
        promoted[name] = versions.Version(image)
    return promoted
