"""Warns of the mounts that an existing override file removes without an answer."""

import posixpath
from collections.abc import Iterator

from azure_swarm import compose
from azure_swarm.compose import local_folders, overrides
from azure_swarm.engine_api import homes
from azure_swarm.scaffold import local_mounts


def list_warnings(original: compose.Project, merged: compose.Project) -> Iterator[str]:
    """Compare a project without its override file and with it."""
    secrets = {secret.get("file") for secret in merged.secrets.values()}
    for mount in local_mounts.list_mounts(original):
        is_replaced = not secrets.isdisjoint(map(str, mount.ignored_certificates))
        if is_replaced and (mount.is_file or not mount.is_writable):
            continue
        is_reported = overrides.may_lose_data(merged, mount.service, mount.volume)
        if is_reported or not overrides.is_removed(merged, mount.service, mount.target):
            continue
        removal = f"The override file hides '{mount.title}' from '{mount.service}'"
        if mount.is_writable and not mount.is_empty_in_clone:
            yield (
                f"{removal}, so a release can delete the files that are written there. "
                f"{_describe_sharing(mount, merged)}Mount a named volume at each folder with "
                "data, in every service that uses it. If the rest is code that the image "
                f"contains, {homes.advise_ephemeral(mount.target)}."
            )
        elif not (mount.is_writable or mount.is_in_home or mount.is_in_image):
            yield f"{removal}. If the service needs it, add it under 'volumes: !override'."

    for name, target, source in dict.fromkeys(_list_shared(original, merged)):
        if overrides.is_removed(merged, name, target):
            yield (
                f"The override file separates service '{name}' from the files that it shares "
                f"at {target}. Add '- {source}:{target}' under its 'volumes: !override'."
            )


def _describe_sharing(outer: local_mounts.Mount, merged: compose.Project) -> str:
    """Return a sentence about the folders inside a removed mount that other services mount."""
    names = ", ".join(
        inner.title
        for inner in local_mounts.list_mounts(merged)
        if outer.path in inner.path.parents and inner.service != outer.service
        if not inner.is_empty_in_clone and inner.path.is_dir()
    )
    return f"It no longer shares {names} with other services. " if names else ""


def _list_shared(
    original: compose.Project, merged: compose.Project
) -> Iterator[tuple[str, str, str]]:
    """List the original service, target and source of each volume that is still in use."""
    volumes = [item for keys in merged.services.values() for item in keys["volumes"]]
    used = {volume.get("source") for volume in volumes} & merged.volumes.keys()
    for name, service in original.services.items():
        for volume in service["volumes"]:
            if volume.get("source") in used:
                yield name, posixpath.normpath(volume["target"]), volume["source"]

    for inner in local_mounts.list_mounts(merged):
        is_data = inner.is_writable or local_folders.is_empty(inner.path)
        if is_data and inner.is_empty_in_clone and not inner.is_database_storage:
            for outer in local_mounts.list_mounts(original):
                has_writer = inner.is_writable or outer.is_writable
                is_shared = has_writer and outer.service != inner.service
                if is_shared and outer.path in inner.path.parents:
                    yield outer.service, outer.locate(inner.path), inner.title
