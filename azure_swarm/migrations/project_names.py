"""Keeps what a stack has deployed with an older reading of `COMPOSE_PROJECT_NAME`.

With versions 1 and 2 of the defaults, `.env` and the stack dialect used the variable's own value.
"""

import dataclasses
import pathlib
import re
from collections.abc import Mapping
from typing import Any

from azure_swarm.compose import data_folders, errors, loader, model, secret_texts
from azure_swarm.engine_api import Service, mounts

_REASON = (
    "keeps its deployed source, whose name comes from an earlier value of "
    f"{loader.PROJECT_NAME}"
)


def keep_deployed(project: model.Project, deployed: data_folders.Deployed) -> None:
    """Keep the volumes of the older reading, and raise a `ComposeError` for its other values."""
    if not project.uses_own_name:
        return
    specs = {
        name: list(map(Service, deployed(f"{project.stack}_{name}")))
        for name in project.services
    }
    older = _load(project, reads_project_name=True) if any(specs.values()) else None
    # The caller may have edited the project since it was loaded.
    newer = _load(project, reads_project_name=False) if older else None
    if older and newer:
        _refuse_changes(older, newer, specs)
        _keep_volumes(project, older, specs)


def _refuse_changes(
    older: model.Project, newer: model.Project, specs: Mapping[str, list[Service]]
) -> None:
    """Refuse a deployed value that differs between the readings, such as a database's name."""
    # The user has chosen these values.
    overridden = {("environment", name) for name in newer.given.environment}
    for name in sorted(specs.keys() & older.services.keys() & newer.services.keys()):
        before = _index_written(older.services[name])
        after = _index_written(newer.services[name])
        for running in map(_index_deployed, specs[name]):
            for path in sorted(running.keys() & before.keys() - overridden):
                has_older = _matches(before[path], running[path])
                if has_older and not _matches(after.get(path, ""), running[path]):
                    raise newer.refuse(("services", name, *path), _explain(newer, path))


def _explain(project: model.Project, path: errors.Path) -> str:
    variable = loader.PROJECT_NAME
    edit = f"In .env and the compose files, replace ${{{variable}}} with your value"
    if path == ("environment", variable):
        edit = "To keep your value, write it in full in the service's environment"
    text = (
        f"would lose its deployed value, because {variable} is now always the "
        f"application's name, {project.stack}. {edit}."
    )
    if project.tree.has_archive:
        text += " This update reads the deployed files, so then add --use-checkout."
    return text


def _index_written(service: Mapping[str, Any]) -> dict[errors.Path, str]:
    """Return the texts of a loaded service that a program may use as a name, by their paths."""
    return _index(
        {
            ("environment",): service.get("environment"),
            ("labels",): service.get("labels"),
            ("deploy", "labels"): service.get("deploy", {}).get("labels"),
            ("entrypoint",): service.get("entrypoint"),
            ("command",): service.get("command"),
            ("healthcheck", "test"): service.get("healthcheck", {}).get("test"),
            ("hostname",): service.get("hostname"),
        }
    )


def _index_deployed(service: Service) -> dict[errors.Path, str]:
    """Return the same texts of a deployed service."""
    entries = [str(entry).partition("=") for entry in service.environment]
    return _index(
        {
            ("environment",): {name: value for name, _, value in entries},
            ("labels",): service.container.get("Labels"),
            ("deploy", "labels"): service.labels,
            ("entrypoint",): service.container.get("Command"),
            ("command",): service.container.get("Args"),
            ("healthcheck", "test"): service.health_check.get("Test"),
            ("hostname",): service.container.get("Hostname"),
        }
    )


def _index(fields: Mapping[errors.Path, Any]) -> dict[errors.Path, str]:
    """Return one text for each entry of a map, each list of words and each other value."""
    texts: dict[errors.Path, str] = {}
    for path, value in fields.items():
        if isinstance(value, Mapping):
            texts |= {(*path, key): str(value[key]) for key in value}
        elif value:
            texts[path] = value if isinstance(value, str) else " ".join(value)
    return texts


def _matches(written: str, deployed: str) -> bool:
    """True if a deployed text is the written one, with any value for its secrets and outputs."""
    parts = secret_texts.split(written)
    pattern = "".join(re.escape(one) if isinstance(one, str) else ".*" for one in parts)
    return re.fullmatch(pattern, deployed, re.DOTALL) is not None


def _keep_volumes(
    project: model.Project, older: model.Project, specs: Mapping[str, list[Service]]
) -> None:
    """Give each mount its source of the older reading, if a deployed service mounts that."""
    existing = {
        mount.get("Source")
        for services in specs.values()
        for service in services
        for mount in mounts.index(service.source).values()
    }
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


def _load(project: model.Project, *, reads_project_name: bool) -> model.Project | None:
    options = dataclasses.replace(project.given, reads_project_name=reads_project_name)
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
