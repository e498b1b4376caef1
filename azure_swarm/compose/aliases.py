"""Handles the host names that resolve with Docker Compose, but not on a swarm.

Docker Compose resolves a `container_name` and the alias in `links`. A swarm resolves only
service names and network aliases.
"""

import collections
import contextlib
import dataclasses
import itertools
import os
import pathlib
import re
from collections.abc import Iterator
from typing import Any

from azure_swarm.compose import data_folders, errors, model, secret_texts, sections
from azure_swarm.engine_api import Service, one_off_jobs

# A whole word that is neither the scheme of a URL nor a part of a path.
_HOST = re.compile(r"(?<![\w.-])(?<![^/]/)[\w.-]+(?![\w.-]|://)")
_CONTAINER_NAME = re.compile(r"[a-zA-Z0-9][a-zA-Z0-9_.-]*")
_ADD_ALIAS = "add it to the aliases under the service's networks"
# Users and databases are often named after the application, as is its container.
_NOT_A_HOST = re.compile(r"(USER|USERNAME|PASSWORD|DATABASE|DB_NAME|POSTGRES_DB)$")
# A folder with more entries has source code or data, and not configuration.
_MOST_ENTRIES = 100
_DOCKER_HOST = "host.docker.internal"


def exempt_jobs(project: model.Project, deployed: data_folders.Deployed) -> None:
    """Remove the container name of a deployed one-off job that a new alias would run again."""
    for name, service in project.services.items():
        if not _list_networks_without_name(project, name):
            continue
        jobs = [
            spec
            for spec in map(Service, deployed(f"{project.stack}_{name}"))
            if one_off_jobs.may_be_job(spec)
            if _get_container_name(service) not in spec.aliases
        ]
        if jobs:
            del service["container_name"]
            reason = (
                "the service may be a one-off job, which a new alias would run again. "
                f"If other services use that name, {_ADD_ALIAS}"
            )
            is_job = one_off_jobs.guess(jobs[0]) is one_off_jobs.Kind.JOB
            project.ignore(("services", name, "container_name"), reason, is_job)


def add_container_names(project: model.Project) -> None:
    """Make each container name an alias on the project's own networks, or warn."""
    owners = _count_owners(project)
    for name, service in project.services.items():
        container = _get_container_name(service)
        keys = _list_networks_without_name(project, name)
        is_shared = owners[container.lower()] > 1
        if keys and not is_shared:
            # Services that extend each other share these mappings.
            networks = dict(service.get("networks", {}))
            for key in keys:
                attachment = networks.get(key) or {}
                known = attachment.get("aliases", [])
                networks[key] = attachment | {"aliases": [*known, container]}
            service["networks"] = networks
        elif container and container.lower() not in _list_names(project, name):
            reason = (
                f"that name does not resolve. If other services use it, {_ADD_ALIAS}"
            )
            if is_shared:
                reason = "another service has that name too. Call this service by its own name"
            project.ignore(("services", name, "container_name"), reason)


def _list_networks_without_name(project: model.Project, name: str) -> list[str]:
    """List the project's own networks on which a service's container name does not resolve."""
    service = project.services[name]
    container = _get_container_name(service).lower()
    if container in ("", name.lower(), f"{project.stack}_{name}".lower()):
        return []
    networks = service.get("networks") or {model.DEFAULT_NETWORK: None}
    return [
        key
        for key, attachment in networks.items()
        if not project.networks.get(key, {}).get("external")
        if container not in map(str.lower, (attachment or {}).get("aliases", ()))
    ]


def _get_container_name(service: dict[str, Any]) -> str:
    """Return a service's container name, or an empty string if it has no valid name."""
    name = str(service.get("container_name", ""))
    return name if _CONTAINER_NAME.fullmatch(name) else ""


def _list_names(project: model.Project, name: str) -> set[str]:
    """List a service's short name, its full name and its aliases, in lowercase."""
    names = [name, f"{project.stack}_{name}"]
    for attachment in project.services[name].get("networks", {}).values():
        names += (attachment or {}).get("aliases", [])
    return {one.lower() for one in names}


def _count_owners(project: model.Project) -> collections.Counter[str]:
    """Count the services that have each name, including container names and hostnames."""
    owners = collections.Counter[str]()
    for name, service in project.services.items():
        others = [_get_container_name(service), service.get("hostname", "")]
        owners.update(_list_names(project, name) | set(map(str.lower, others)))
    return owners


def list_missing(project: model.Project) -> dict[str, list[str]]:
    """Map services to the names that links declare, and that they need as network aliases."""
    known = list_resolved(project)
    wanted = [link for name in project.services for link in list_links(project, name)]

    missing: dict[str, list[str]] = {}
    for service, alias in sorted(set(wanted)):
        if service in project.services and alias.lower() not in known:
            missing.setdefault(service, []).append(alias)
    return missing


def list_notices(project: model.Project) -> list[model.Notice]:
    """List a project's notices, with warnings for the names that are in use but missing."""
    missing = list_missing(project)
    notices = []
    for notice in project.notices:
        names = list_links(project, notice.service) if notice.key == "links" else []
        steps = [
            f"add {alias} to the aliases under the networks of {service}"
            for service, alias in dict.fromkeys(names)
            if alias in missing.get(service, ())
        ]
        if steps:
            reason = (
                "has no effect, so connections to a hostname that a service relies on will "
                f"fail. To fix that, {' and '.join(steps)}"
            )
            notice = dataclasses.replace(notice, reason=reason, is_harmless=False)
        elif names and notice.service not in project.services:
            # The key is inherited with `extends`, so its use is unknown.
            notice = dataclasses.replace(notice, is_harmless=False)
        notices.append(notice)
    return notices


def warn_of_docker_host(project: model.Project) -> None:
    """Warn of services that expect the developer's machine at `host.docker.internal`."""
    for name, service in project.services.items():
        entries = [entry.partition(":") for entry in service.get("extra_hosts", [])]
        address = {host: address for host, _, address in entries}.get(_DOCKER_HOST)
        files = [re.sub("#.*", "", text) for text in _read_files(project, service)]
        is_used = _DOCKER_HOST in "\n".join([_join_settings(project, service), *files])
        if address == "host-gateway" or (is_used and not address):
            effect = "is the task's node" if address else "does not resolve"
            reason = (
                f"cannot reach your machine, since {_DOCKER_HOST} {effect} on a swarm. "
                "Use the name of a service or an external server. To reach the node, map "
                "another name to host-gateway in extra_hosts"
            )
            project.warn(("services", name), reason)


def list_links(project: model.Project, name: str) -> list[tuple[str, str]]:
    """List the service and the alias of each link of a service that declares an alias."""
    links = project.list_ignored(("services", name, "links"))
    parts = [link.partition(":") for link in links]
    return [(service, alias) for service, _, alias in parts if alias]


def list_hosts(project: model.Project, service: dict[str, Any]) -> set[str]:
    """List the words in a service's settings and files that may be host names, in lowercase."""
    text = "\n".join([_join_settings(project, service), *_read_files(project, service)])
    return {word.strip(".-") for word in _HOST.findall(f" {text.lower()}")}


def list_resolved(project: model.Project) -> set[str]:
    """List the names that a swarm resolves, in lowercase."""
    names = set()
    for name, service in project.services.items():
        names |= _list_names(project, name)
        names.add(_get_container_name(service).lower())
    return names


def _join_settings(project: model.Project, service: dict[str, Any]) -> str:
    """Return the values of a service's keys that may name a host, one on each line."""
    environment = service.get("environment", {})
    values = [
        *(value for key, value in environment.items() if not _NOT_A_HOST.search(key)),
        *(service.get("command") or ()),
        *(service.get("entrypoint") or ()),
        *service.get("healthcheck", {}).get("test", ()),
        *service.get("labels", {}).values(),
        *service.get("deploy", {}).get("labels", {}).values(),
    ]
    text = "\n".join(filter(None, values))
    hidden = map(project.outputs.get, secret_texts.list_placeholders(text))
    return "\n".join([text, *(value for value in hidden if isinstance(value, str))])


def _read_files(project: model.Project, service: dict[str, Any]) -> Iterator[str]:
    """Return the texts of a service's configs and of the local files that it mounts."""
    files = []
    for reference in service.get("configs", []):
        config = project.configs.get(reference.get("source", ""), {})
        yield config.get("content", "")
        if "file" in config:
            files.append(pathlib.Path(config["file"]))
    for volume in service.get("volumes", []):
        if isinstance(volume.get("source"), model.LocalPath):
            files += _list_mounted_files(project, volume)

    # The compose files mention the hosts of all services.
    own = {os.path.abspath(document.file) for document in project.files}
    for file in files:
        if str(file) in own or not project.tree.is_file(file):
            continue
        with contextlib.suppress(OSError):
            yield project.tree.read(file).decode(errors="replace")


def _list_mounted_files(
    project: model.Project,
    volume: dict[str, Any],
) -> list[pathlib.Path]:
    """List the paths in a local mount, unless it is too large or outside the project."""
    source = pathlib.Path(volume["source"])
    try:
        sections.check_inside(source, project.directory, project.options)
    except errors.Refusal:
        return []
    if not project.tree.is_folder(source):
        return [source]
    found = itertools.islice(project.tree.find_entries(source), _MOST_ENTRIES + 1)
    entries = list(found)
    return entries if len(entries) <= _MOST_ENTRIES else []
