"""Up to 0.5.0, a stack's `variables` hid all variables of the project.

This module finds the project's variables that would change a stack of that time.
"""

import dataclasses
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.compose import env_files, loader, scalars
from azure_swarm.engine_api import ApiObject
from azure_swarm.releases import record

_Deployed = Callable[[str], Sequence[ApiObject]]


def list_changing(
    projects: Sequence[compose.Project],
    environment: Mapping[str, str],
    shared: Sequence[str],
    stored: record.Record,
    deployed: _Deployed,
) -> list[str]:
    """List the `shared` variables of an environment that must stay unset to change no service.

    They are added one at a time, because the effect of one may depend on another.
    """
    recorded = record.list_applications(stored.list_known())
    running = []
    for project in projects:
        names = [f"{project.stack}_{key}" for key in project.services]
        if project.stack in recorded or any(map(deployed, names)):
            running.append(project)
    absent = set(shared)
    for project in running:
        absent -= _list_required(project, environment, absent)

    for name in sorted(absent):
        is_changing = any(
            _is_changed_by(name, project, environment, absent, stored, deployed)
            for project in running
        )
        if not is_changing:
            absent.remove(name)
    return sorted(absent)


def _list_required(
    project: compose.Project, environment: Mapping[str, str], absent: set[str]
) -> set[str]:
    """List the absent variables without which a project cannot be loaded, or have been deployed."""
    try:
        _load(project, environment, absent)
    except compose.ComposeError as error:
        match error.missing:
            case ("variable", name) if name in absent:
                return {name, *_list_required(project, environment, absent - {name})}
        return absent
    return set()


def _is_changed_by(
    name: str,
    project: compose.Project,
    environment: Mapping[str, str],
    absent: set[str],
    stored: record.Record,
    deployed: _Deployed,
) -> bool:
    """True if one of the absent variables would change a deployed project."""
    try:
        before = _load(project, environment, absent)
        after = _load(project, environment, absent - {name})
    except compose.ComposeError:
        return True
    old = _describe(before)
    new = _describe(after)
    services = {
        key: deployed(f"{project.stack}_{key}")
        for key in {*before.services, *after.services}
    }
    for key in before.services.keys() & after.services.keys():
        if not services[key]:
            del old["services"][key], new["services"][key]
    if old == new:
        return False

    # The stack may have got its own variables since its last update, which then had this one.
    files = stored.files.get(project.stack)
    is_in_env_file = any(name in use.values for use in before.env_uses)
    if files and name in files.variables and not is_in_env_file:
        return False
    running = _index_facts(services)
    old_facts = _index_facts(old["services"])
    new_facts = _index_facts(new["services"])
    has_new = running & (new_facts - old_facts)
    has_old = running & (old_facts - new_facts)
    return bool(has_old or not has_new)


def _load(
    project: compose.Project, environment: Mapping[str, str], absent: Collection[str]
) -> compose.Project:
    """Load a project's files again, without some variables."""
    variables = {key: value for key, value in environment.items() if key not in absent}
    options = dataclasses.replace(project.given, environment=variables)
    again = loader.load_documents(
        project.named_files, project.stack, options, project.dialect
    )
    env_files.override(again, variables)
    return again


def _describe(project: compose.Project) -> dict[str, Any]:
    """Return a project's sections, and the variables that only its conversion looks up."""
    declarations = [*project.configs.values(), *project.secrets.values()]
    names = [one["environment"] for one in declarations if "environment" in one]
    for service in project.services.values():
        arguments = service.get("build", {}).get("args", {})
        names += [name for name, value in arguments.items() if value is None]
    return {
        "services": dict(project.services),
        "objects": [project.networks, project.volumes, declarations],
        "variables": {name: project.options.environment.get(name) for name in names},
    }


def _index_facts(services: Mapping[str, Any]) -> set[tuple[str, str, str]]:
    return {(key, *fact) for key in services for fact in _list_facts("", services[key])}


def _list_facts(key: str, value: Any) -> Iterator[tuple[str, str]]:
    """List keys and values in a form that a compose service and its spec share.

    That covers variables, labels, the words of commands, the image and the replicas.
    """
    if isinstance(value, Mapping):
        for inner, item in value.items():
            yield from _list_facts(inner, item)
    elif isinstance(value, list | tuple):
        for item in value:
            if isinstance(item, str):
                inner, _, text = item.partition("=")
                yield inner.lower(), text
            else:
                yield from _list_facts(key, item)
    elif key.lower() == "image":
        yield "image", str(value).partition("@")[0]
    else:
        yield key.lower(), scalars.format_scalar(value)
