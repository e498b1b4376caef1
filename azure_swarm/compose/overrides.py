"""Finds the places where an override file no longer fits the files that it is merged over."""

import dataclasses
import json
import pathlib
import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from azure_swarm.compose import data_folders, documents, errors, model
from azure_swarm.engine_api import homes, postgres


@dataclasses.dataclass(frozen=True)
class Removal:
    """A mount that the tag `!reset` or `!override` of a later file removes."""

    document: documents.Document
    service: str
    volume: dict[str, Any]


def list_removals(
    document: documents.Document,
    services: model.Section,
) -> Iterator[Removal]:
    """List the mounts of earlier services that the tags of a document remove."""
    for name, service in services.items():
        path = ("services", name, "volumes")
        if any(tagged == path[: len(tagged)] for tagged in document.replaced):
            for volume in service.get("volumes", []):
                yield Removal(document, name, volume)


def is_replaced(notice: model.Notice, files: Sequence[documents.Document]) -> bool:
    """True if a notice is about a value that the tag of a later file replaces."""
    paths = [str(document.file) for document in files]
    if notice.file not in paths:
        return False
    later = [
        file
        for file in files[paths.index(notice.file) :]
        if str(file.file) != notice.file
    ]
    keys = [errors.dotted(path) for document in later for path in document.replaced]
    return any(re.match(rf"{re.escape(key)}($|[.\[])", notice.full_key) for key in keys)


def warn_of_outdated_entries(project: model.Project) -> None:
    """Warn of a service whose tags replace nothing, because only a later file still has it."""
    for document in project.named_files[1:]:
        others = [other for other in project.files if other is not document]
        paths = {
            path[:2] for path in document.replaced if path[0] == "services" and path[2:]
        }
        for path in sorted(paths):
            if path[1] in project.services and not any(
                other.holds(path) for other in others
            ):
                reason = (
                    "is deployed, although the earlier files no longer have this service. "
                    "Remove or rename the entry in this file"
                )
                project.warn(path, reason)


def warn_of_lost_data(project: model.Project, removals: Iterable[Removal]) -> None:
    """Warn of each removed mount that may hold data, and that no other mount replaces."""
    for removal in removals:
        if not may_lose_data(project, removal.service, removal.volume):
            continue
        target = removal.volume["target"]
        place: model.Place = removal.volume["place"]
        written = place.written
        entry = written if isinstance(written, str) else json.dumps(written)
        remedy = f"'- {entry}'"
        if _has_committed_files(project, removal.volume):
            remedy = "a named volume for each folder with data"
        reason = (
            f"drops the mount at {target} that {place} declares, so the files there are "
            f"lost with each task. To keep them, add {remedy} under "
            "'volumes: !override' in this file. If they are disposable, "
            f"{homes.advise_ephemeral(target)}"
        )
        path = ("services", removal.service, "volumes")
        line = removal.document.line_of(path)
        project.add(model.Notice.at(str(removal.document.file), line, path, reason))


def is_removed(project: model.Project, name: str, target: str) -> bool:
    """True if a deployed service neither mounts a path nor declares it disposable."""
    if name not in project.services:
        return False
    service = project.services[name]
    mounted = [
        posixpath.normpath(kept.get("target", "")) for kept in service["volumes"]
    ]
    if target == postgres.OLD_DEFAULT and postgres.HOME in mounted:
        # PostgreSQL 18 needs its volume there.
        return False
    spec = {"Labels": service.get("deploy", {}).get("labels", {})}
    return target not in mounted and not homes.is_ephemeral(spec, target)


def may_lose_data(project: model.Project, name: str, volume: dict[str, Any]) -> bool:
    """True if a service may write files that matter to the target of a removed mount."""
    source = volume.get("source")
    if volume.get("read_only") or not source or not volume.get("target"):
        return False
    target = posixpath.normpath(volume["target"])
    if homes.is_cache(target) or not is_removed(project, name, target):
        return False
    if _has_committed_files(project, volume):
        # Removing the whole source tree is the usual purpose of an override file.
        context = project.services[name].get("build", {}).get("context")
        is_source_tree = source == context or project.directory.is_relative_to(source)
        return project.tree.is_folder(pathlib.Path(source)) and not is_source_tree
    return isinstance(source, model.LocalPath) or volume["type"] == "volume"


def _has_committed_files(project: model.Project, volume: dict[str, Any]) -> bool:
    """True for a mount of a local path that does not become a volume by itself."""
    is_local = isinstance(volume["source"], model.LocalPath)
    return is_local and not data_folders.is_for_data(volume, project.tree)
