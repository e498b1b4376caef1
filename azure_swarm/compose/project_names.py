"""Keeps deployed volumes whose names come from an older reading of `COMPOSE_PROJECT_NAME`.

Before version 3 of the defaults, `.env` and the stack dialect used the variable's own value.
"""

import dataclasses
import pathlib
from typing import Any

from azure_swarm import defaults
from azure_swarm.compose import data_folders, errors, loader, model
from azure_swarm.engine_api import mounts

_REASON = (
    "keeps its deployed source, whose name comes from an earlier value of "
    f"{loader.PROJECT_NAME}"
)


def keep_volumes(project: model.Project, deployed: data_folders.Deployed) -> None:
    """Give each mount its source of the older reading, if a deployed service mounts that."""
    if not (project.options.rules.unifies_project_name and project.uses_own_name):
        return
    existing = {
        mount.get("Source")
        for name in project.services
        for spec in deployed(f"{project.stack}_{name}")
        for mount in mounts.index(spec).values()
    }
    older = _load_older(project) if existing else None
    if older is None:
        return

    kept = {}
    for name in project.services.keys() & older.services.keys():
        pairs = zip(
            project.services[name]["volumes"],
            older.services[name]["volumes"],
            strict=False,
        )
        for index, (volume, former) in enumerate(pairs):
            source = _find_source(older, former)
            if source in existing and _find_source(project, volume) not in existing:
                key = volume["source"] = former["source"]
                if key in older.volumes:
                    kept[key] = older.volumes[key]
                path = ("services", name, "volumes", index)
                project.warn(path, _REASON, is_harmless=True)
    project.volumes |= kept


def _load_older(project: model.Project) -> model.Project | None:
    options = dataclasses.replace(project.given, rules=defaults.Defaults())
    try:
        return loader.load_documents(
            project.named_files, project.stack, options, project.dialect
        )
    except errors.ComposeError:
        # Such files cannot have been deployed with the older reading.
        return None


def _find_source(project: model.Project, volume: dict[str, Any]) -> str | None:
    """Return the volume or the path of the hosts that a mount would use."""
    source: str | None = volume.get("source")
    if isinstance(source, model.LocalPath):
        key = data_folders.make_key(project, pathlib.Path(source))
        return f"{project.stack}_{key}"
    if source and source in project.volumes:
        return project.object_name("volumes", source)
    return source
