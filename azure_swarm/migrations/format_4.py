"""Format 4: azure-swarm 0.3.0 to 0.5.0 (commits b2562df4 to 35a80091).

It is the first with a release record. Each of these versions has extended it.
"""

import base64
import dataclasses
import json
import os
import pathlib
import posixpath
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from azure_swarm import lookups
from azure_swarm.engine_api import ApiObject, Service, mounts, routing
from azure_swarm.releases import origins, record, storage, versions
lazy from azure_swarm import compose
lazy from azure_swarm.compose import data_folders, model
lazy from azure_swarm.releases import file_changes

ROLE_NAME = "azure-swarm operator"
"""The operator role of 0.3.0. It stays in use, because people and identities are assigned to it."""

_CONFIG = "swarm:index:Config"
_SERVICE = "swarm:index:Service"
_SITES = "azure-swarm:components:Sites"
# 0.5.0 has stored this after the port of a network with client networks, to stop 0.4.0.
_AFTER_PORT = " and azure-swarm newer than 0.4.0, which would admit all clients"
# Options were hashed by position, but these, which 0.5.0 added, by name and only if set.
_NAMED_OPTIONS = {
    "access_logs",
    "client_networks",
    "existing_resource_group",
    "host_identity",
    "private_load_balancer",
    "resource_group",
}


def is_before_0_6(deployed_with: str) -> bool:
    """True if a record's `deployed_with` is empty, or a release of this format."""
    return storage.parse_release(deployed_with) < [0, 6]


def upgrade_record(outputs: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the decrypted outputs of a release record with the fields that today's format has."""
    if outputs.get("format") != 4 or "data" not in outputs:
        return outputs
    data = {"attempted": {}, "files": {}} | json.loads(outputs["data"])
    data["settings"] = (data.get("baseline") or {}).get("settings", {})
    # 0.3.0 does not record which of the failed services had newer code.
    data.setdefault("tried_newer", data.get("failed", []))
    return {**outputs, "data": json.dumps(data)}


def upgrade_network(outputs: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the outputs of a `ClusterNetwork` with only a number as its `dataPathPort`."""
    port = outputs.get("dataPathPort")
    if not isinstance(port, str):
        return outputs
    return {**outputs, "dataPathPort": port.removesuffix(_AFTER_PORT)}


def label_backend_ports(resources: Mapping[tuple[str, str], dict[str, Any]]) -> None:
    """Give each routed service the label with its backend ports, which 0.3.0 did not write.

    `resources` has the outputs of each resource, by type and Pulumi name.
    """
    for name in [name for kind, name in resources if kind == _SITES]:
        config = resources.get((_CONFIG, f"{name}_sites"), {})
        routes = base64.b64decode(config.get("data", "")).decode()
        for service, ports in routing.index_ports(routes).items():
            outputs = resources.get(
                (_SERVICE, name.removesuffix("sites") + service), {}
            )
            spec = Service(outputs.get("spec", {}))
            if spec.is_readable and not spec.backend_ports:
                outputs["spec"] = versions.replace_backend_ports(spec.source, ports)


def read_ports(service: Service) -> str:
    """Return the backend ports in Traefik's own labels, for a caller that has only the service."""
    labels = {**service.container.get("Labels", {}), **service.labels}
    keys = [key for key in labels if key.lower().endswith(".server.port")]
    return " ".join(f"={labels[key]}" for key in keys)


def probes_path(probed: Collection[str], ports: Sequence[int], path: str) -> bool:
    """True if a load balancer's probes contain a readiness path, which 0.5.0 moved to the hosts."""
    return all(f"/ready/{port}{path}" in probed for port in ports)


def has_setting(hashed: str | None, value: Any) -> bool:
    """True if a record's hash of an argument of `Cluster` is this format's hash of a value."""
    text = json.dumps(value, sort_keys=True, default=_list_options)
    return hashed == versions.make_hash(text)


def _list_options(value: Any) -> Any:
    if not dataclasses.is_dataclass(type(value)):
        return dict(value) if isinstance(value, Mapping) else None
    listed: list[Any] = []
    for field in dataclasses.fields(value):
        item = getattr(value, field.name)
        is_empty = item is None if field.default is None else not item
        if field.name == "unattended_upgrades":
            # Its default was false.
            listed.append(bool(item))
        elif field.name not in {*_NAMED_OPTIONS, "replace_hosts"}:
            listed.append(item)
        elif field.name in _NAMED_OPTIONS and not is_empty:
            listed.append([field.name, item])
    return listed


def keep_bind_mounts(
    project: compose.Project, deployed: Callable[[str], Sequence[ApiObject]]
) -> None:
    """Leave `${PWD}/x` at the hosts' `/x`, where 0.3.0 has put its files."""
    local = [
        (path, volume)
        for path, volume in data_folders.list_mounts(project)
        if isinstance(volume.get("source"), model.LocalPath)
    ]
    kept = set()
    for path, volume in local:
        source = volume["source"]
        for spec in deployed(f"{project.stack}_{path[1]}"):
            mount = mounts.index(spec).get(posixpath.normpath(volume.get("target", "")))
            if mount and mount.get("Source") == source.without_pwd:
                kept.add(source)

    # A new service must share the folder with the deployed services.
    for path, volume in local:
        if volume["source"] in kept and (folder := volume["source"].without_pwd):
            volume["source"] = folder
            reason = (
                f"keeps mounting {folder} of the hosts, as it is deployed. "
                "To use the project's folder, replace ${PWD} with a relative path"
            )
            project.warn(path, reason)


def estimate_edits(
    stored: record.Record, project: compose.Project
) -> tuple[origins.Origin, list[str] | None]:
    """Return the commit and the edited files of an application without `DeployedFiles`.

    0.4.0 records only that commit, and the hashes of a release's compose files. The list is None
    if neither shows whether the current checkout differs.
    """
    here = pathlib.Path.cwd()
    name = project.stack
    project_commit, commit = stored.checkouts.get(name, ["", ""])
    has_failed = name in map(record.get_application, stored.failed)
    if not commit or (has_failed and commit == project_commit):
        commit = stored.checkout
    last = stored.find_last_change(name)
    released = last.get_origin(name) if last else origins.Origin()
    hashes = released.files
    origin = origins.Origin(commit=commit, dirty=released.dirty, files=hashes)

    inputs = {os.path.relpath(path) for path in file_changes.list_inputs(project)}
    is_released = bool(last and hashes and last.matches_files(name, here))
    changed = _list_edited_since(commit, project.directory, inputs | hashes.keys())
    if changed is not None:
        # An edit is often committed after it has been deployed.
        changed = [one for one in changed if not (is_released and one in hashes)]
        is_doubtful = changed and released.dirty and is_released
        return origin, None if is_doubtful else changed
    if not is_released:
        return origin, file_changes.list_changed(origin, here) or None
    return origin, [] if inputs <= hashes.keys() else None


def _list_edited_since(
    commit: str, folder: pathlib.Path, paths: Collection[str]
) -> list[str] | None:
    """List the files at some paths that differ from a commit; None if git cannot tell."""
    top = file_changes.find_repository(folder)
    if not (commit and top):
        return None
    options = ["--name-only", "--no-renames", "--no-relative", "-z"]
    places = sorted(map(os.path.abspath, paths))
    output = lookups.git(
        top, "--literal-pathspecs", "diff", *options, commit, "--", *places
    )
    if output is None:
        return None
    return sorted(
        os.path.relpath(top / name) for name in os.fsdecode(output).split("\0") if name
    )
