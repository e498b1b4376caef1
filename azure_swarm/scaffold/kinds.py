"""Recognizes development tools by their images, and suggests what other services are for."""

import enum
import re
from typing import Any

from azure_swarm import compose
from azure_swarm.components.swarm.ports import entry_points
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import databases, names, roles
from azure_swarm.scaffold import images

_DEVELOPMENT_NAME = re.compile(
    r"(^|[_-])(tests?|e2e|selenium|seed(s|er)?|storybook|composer|npm|artisan)($|[_-])"
)


class Kind(enum.StrEnum):
    """How a service is deployed: running all the time, to completion, or not at all."""

    SERVER = "server"
    JOB = "job"
    DEVELOPMENT = "development"


def is_tool(service: dict[str, Any]) -> bool:
    """True if a service pulls the image of a development tool, and has no `deploy.mode`."""
    _, repository, _ = names.split_reference(service.get("image", "").partition("@")[0])
    is_wanted = "build" in service or "mode" in service.get("deploy", {})
    return not is_wanted and bool(
        entry_points.TOOL.fullmatch(repository.rpartition("/")[2])
    )


def is_doubtful(project: compose.Project, name: str) -> bool:
    """True if a service may exit or be a tool. Its name can cause a doubt, but not end one."""
    service = project.services[name]
    if is_tool(service):
        return True
    command = get_command(service)
    signs = [
        service.get("restart") in ("always", "unless-stopped"),
        service.get("deploy", {}).keys() & {"mode", "replicas", "restart_policy"},
        name in project.list_awaited("service_healthy"),
        service.get("ports") and "build" in service,
        _is_server_command(command),
    ]
    if any(signs) or len(project.services) == 1:
        return False
    if _guess_from_names(project, name):
        return True

    build = dockerfiles.find_build(project, name)
    stage = images.read_stage(project, name)
    if service.get("ports") or _runs_database(stage.base, command or stage.command):
        return False
    if service.get("restart"):
        return bool(build and command) and not is_needed(project, name)
    if command:
        return True
    if is_needed(project, name):
        return bool(build) and not stage.command
    return not _is_server_command(stage.command)


def suggest(project: compose.Project, name: str) -> Kind | None:
    """Return the likely kind of a doubtful service, or None if nothing points to a kind."""
    service = project.services[name]
    if is_tool(service):
        return Kind.DEVELOPMENT
    command = get_command(service) or images.read_stage(project, name).command
    runs_own_code = command and dockerfiles.find_build(project, name)
    return _guess_from_names(project, name) or (Kind.SERVER if runs_own_code else None)


def is_needed(project: compose.Project, name: str) -> bool:
    """True if another service depends on a service."""
    return any(name in needs for needs in project.dependencies.values())


def _guess_from_names(project: compose.Project, name: str) -> Kind | None:
    command = get_command(project.services[name])
    if roles.is_setup(name, command):
        return Kind.JOB
    if is_needed(project, name):
        return None
    if roles.is_migration(images.read_stage(project, name).base, command):
        return Kind.JOB
    is_for_development = _DEVELOPMENT_NAME.search(name) or entry_points.TOOL.fullmatch(
        name
    )
    return Kind.DEVELOPMENT if is_for_development else None


def _is_server_command(command: str) -> bool:
    return roles.is_background("", command) or roles.is_web_command(command)


def _runs_database(image: str, command: str) -> bool:
    return databases.is_database_image(image) and databases.starts_server(command)


def get_command(service: dict[str, Any]) -> str:
    """Return a service's entrypoint and command as one line."""
    words = [*(service.get("entrypoint") or ()), *(service.get("command") or ())]
    return " ".join(words)
