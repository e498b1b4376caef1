"""Notices a change of the settings that all applications of a cluster share.

The release record has their hashes, because `up APPLICATION` must not change the hosts under the
other applications (docs/adr/releases.md).
"""

import dataclasses
import json
from collections.abc import Mapping
from typing import Any

import azure_swarm
from azure_swarm.migrations import format_4
from azure_swarm.releases import record, versions

UNFINISHED = "unfinished"
"""The record has this key after an update that has failed to apply other settings."""
# These arguments of a `Cluster` take effect through the applications.
_APPLICATION_SETTINGS = {
    "allow_data_loss",
    "allow_outside",
    "applications",
    "defaults_version",
    "env_files",
    "image_digests",
    "mirrored_images",
    "public_ports",
    "registry_accounts",
    "replicas",
    "secrets",
    "variables",
}
_HOST_SETTINGS = ("host options", "hosts", "registry options", "zones")
_VERSION = "version"


def make_hashes(args: Mapping[str, Any]) -> dict[str, str]:
    """Hash the shared arguments of a `Cluster`, and the version that writes the hosts' files."""
    hashes = {name: _hash(value) for name, value in _select(args).items()}
    if "host_options" in args:
        hashes["host config"] = _hash(args["host_options"].cloud_config)
    return hashes | {_VERSION: azure_swarm.__version__}


def describe_change(stored: record.Record, args: Mapping[str, Any]) -> str:
    """Return why an update would change what applications share; empty if it would not."""
    changed = {name for name, _ in stored.settings.items() ^ make_hashes(args).items()}
    if UNFINISHED in changed:
        return "the last update has failed to apply the cluster's settings"
    if _VERSION in changed:
        return f"azure-swarm {azure_swarm.__version__} has not updated the hosts yet"
    if changed:
        return f"these shared settings have changed: {', '.join(sorted(changed))}"
    return ""


def has_same_hosts(stored: record.Record, args: Mapping[str, Any]) -> bool:
    """True if the arguments that specify a cluster's VMs are the recorded ones."""
    given = _select(args)
    return bool(stored.settings) and all(
        stored.settings.get(name) == _hash(given[name])
        or format_4.has_setting(stored.settings.get(name), given[name])
        if name in given
        else name not in stored.settings
        for name in _HOST_SETTINGS
    )


def _select(args: Mapping[str, Any]) -> dict[str, Any]:
    """Return the shared settings, by their names in messages."""
    settings = {**args, **args.get("extras", {})}
    return {
        key.replace("_", " "): value
        for key, value in settings.items()
        if key not in {*_APPLICATION_SETTINGS, "extras"}
    }


def _hash(value: Any) -> str:
    return versions.make_hash(json.dumps(value, sort_keys=True, default=_make_plain))


def _make_plain(value: Any) -> Any:
    """Return a value in a form that JSON supports; None for a Pulumi output or resource."""
    if not dataclasses.is_dataclass(type(value)):
        return dict(value) if isinstance(value, Mapping) else None
    options = {}
    for field in dataclasses.fields(value):
        item = getattr(value, field.name)
        # A later version may add an option that is off by default, and keeps the same hash.
        if item or item != field.default:
            options[field.name] = item
    # This is a request for one update, which the user removes afterwards.
    options.pop("replace_hosts", None)
    return options
