"""Normalises the specs of `docker stack deploy` and ours, so that they can be compared
field by field.
"""

import json
from typing import Any

from azure_swarm import compose
from tests.unit.compose import real_deploy

# Fields that the client always sends. If they are empty, that means the same as leaving them out.
_EMPTY_WHEN_SENT = {
    "ForceUpdate": 0,
    "MaxFailureRatio": 0,
    "Order": "",
    "NoNewPrivileges": False,
    "Config": "",
    "File": "",
    "Registry": "",
    "Scope": "",
    "Internal": False,
    "Attachable": False,
    "Ingress": False,
    "ConfigOnly": False,
    "Data": "",
}


# Docker sorts these by their first field, and entries with the same value come in any order.
_SORTED = {
    "Ports": ("PublishedPort", "TargetPort", "Protocol"),
    "Configs": ("ConfigName", "File"),
    "Secrets": ("SecretName", "File"),
}


def of_deployed(deployed: real_deploy.Deployed) -> dict[str, Any]:
    """Return what the client sent, by name, without empty fields."""
    return {
        "services": {
            spec["Name"]: _normalise_service(spec) for spec in deployed.services
        },
        "networks": {
            spec["Name"]: _normalise_network(spec) for spec in deployed.networks
        },
        "configs": {spec["Name"]: _prune(spec) for spec in deployed.configs},
        "secrets": {spec["Name"]: _prune(spec) for spec in deployed.secrets},
    }


def of_spec(spec: compose.StackSpec) -> dict[str, Any]:
    """Return what we made, by name, without empty fields."""
    made = {}
    for kind in ("services", "networks", "configs", "secrets"):
        entries = getattr(spec, kind).values()
        made[kind] = {entry["Name"]: _prune(entry) for entry in entries}
    return made


def _normalise_service(spec: dict[str, Any]) -> dict[str, Any]:
    pruned: dict[str, Any] = _prune(spec)
    for attachment in pruned["TaskTemplate"]["Networks"]:
        attachment["Target"] = f"net:{attachment['Target']}"
    return pruned


def _normalise_network(spec: dict[str, Any]) -> dict[str, Any]:
    pruned: dict[str, Any] = _prune(spec)
    if pruned.get("IPAM", {}).get("Driver") == "":
        del pruned["IPAM"]["Driver"]
    return pruned


def _prune(value: Any) -> Any:
    if isinstance(value, dict):
        kept = {
            key: _sort(key, _prune(item))
            for key, item in value.items()
            if item is not None
        }
        return {
            key: item
            for key, item in kept.items()
            if key not in _EMPTY_WHEN_SENT or item != _EMPTY_WHEN_SENT[key]
        }
    return [_prune(item) for item in value] if isinstance(value, list) else value


def _sort(key: str, value: Any) -> Any:
    if key not in _SORTED:
        return value
    return sorted(
        value,
        key=lambda entry: [
            json.dumps(entry.get(field), sort_keys=True) for field in _SORTED[key]
        ],
    )
