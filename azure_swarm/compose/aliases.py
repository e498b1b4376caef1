"""Finds the host names that resolve with Docker Compose, but not on a swarm.

Docker Compose resolves a `container_name` and the alias in `links`. A swarm resolves only
service names and network aliases.
"""

import contextlib
import dataclasses
import itertools
import os
import pathlib
import re
from collections.abc import Iterator
from typing import Any

from azure_swarm.compose import errors, model, secret_texts, sections

# A whole word that is neither the scheme of a URL nor a part of a path.
_HOST = re.compile(r"(?<![\w.-])(?<![^/]/)[\w.-]+(?![\w.-]|://)")
_HOST_WITH_PORT = re.compile(r"(?<![\w.-])[\w.-]+(?=:\d)")
# Users and databases are often named after the application, as is its container.
_NOT_A_HOST = re.compile(r"(USER|USERNAME|PASSWORD|DATABASE|DB_NAME|POSTGRES_DB)$")
# A folder with more entries has source code or data, and not configuration.
_MOST_ENTRIES = 100
_DOCKER_HOST = "host.docker.internal"


def list_missing(project: model.Project) -> dict[str, list[str]]:
    """Map services to the names that they need as network aliases.

    A name is needed if a link declares it, or another service mentions the container name.
    The project may be given before or after `attach_local_files`.
    """
    known = list_resolved(project)
    wanted = [link for name in project.services for link in list_links(project, name)]
    wanted += _list_used_container_names(project, known)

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
        names = []
        if notice.key == "links":
            names = list_links(project, notice.service)
        elif notice.key == "container_name":
            written = project.list_ignored(("services", notice.service, notice.key))
            names = [(notice.service, name) for name in written]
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
    names = []
    for name, service in project.services.items():
        names += [name, f"{project.stack}_{name}"]
        for attachment in service.get("networks", {}).values():
            names += (attachment or {}).get("aliases", [])
    return {name.lower() for name in names}


def _list_used_container_names(
    project: model.Project,
    known: set[str],
) -> Iterator[tuple[str, str]]:
    """List the container names outside `known` that are in use, each after its service."""
    owners = {
        container.lower(): (name, container)
        for name in project.services
        for container in project.list_ignored(("services", name, "container_name"))
        if container and container.lower() not in known
    }
    if not owners:
        return
    for name, service in project.services.items():
        settings = _join_settings(project, service)
        # A broker such as Kafka tells its clients its own name and port.
        advertised = _HOST_WITH_PORT.findall(settings.lower())
        for host in list_hosts(project, service) & owners.keys():
            owner, container = owners[host]
            if owner != name or host in advertised:
                yield owner, container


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

    # The compose files mention every container name, since they declare it.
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
