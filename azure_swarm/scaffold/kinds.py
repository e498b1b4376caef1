"""Recognizes the services of a compose file that are not meant to run all the time.

All rules are guesses from a service's name, image and command.
"""

import enum
import re
from typing import Any

from azure_swarm import compose
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import names, roles

_TOOL = re.compile(
    r"(^|[/_-])(mail(pit|hog|catcher|dev|trap)|smtp4dev|papercut|inbucket|greenmail"
    r"|adminer|phpmyadmin|pgadmin4?|pgweb|cloudbeaver|mongo-express|prisma.?studio"
    r"|redis.?(commander|insight)|kafka.?ui|kafdrop|akhq|storybook|swagger-ui|ngrok"
    r"|stripe-cli|sonarqube|webgrind|buggregator|aspire-dashboard)($|[/_-])"
)
_TOOL_COMMAND = re.compile(r"prisma studio|storybook|mkdocs serve|sphinx-autobuild")
# Developers start these with `docker compose run`.
_SHELL_NAME = re.compile(r"composer|npm|yarn|artisan|cli|shell|console|workspace")
_TEST = re.compile(r"(^|[/_-])(tests?|e2e|rspec|pytest|lint|selenium|cypress)($|[/_-])")
_SEED_NAME = re.compile(r"(^|[_-])(seed(s|er)?|fixtures)($|[_-])")
_SEED_COMMAND = re.compile(r"\b(loaddata|seed\w*)\b")
_MIGRATION = re.compile(
    r"(\b|_)(migrat(e|or|ions?)|flyway|liquibase|dbmate|db:prepare|alembic upgrade"
    r"|db upgrade|database update)(\b|_)"
)
_SETUP = re.compile(
    r"(^|[_-])(init|setup|prestart|bootstrap|create.?buckets?)($|[_-])|^minio/mc$"
)
# The default command of these images is a shell or an interpreter, which exits at once.
_BARE_IMAGE = re.compile(
    r"(.*/)?(node|python|ruby|golang|debian|ubuntu|alpine|busybox)([:@].*)?"
)
_NEVER_ENDS = re.compile(r"tail -f|sleep infinity|while (true|:)")
_STEP_SEPARATOR = re.compile(r"&&|;|\n")


class Kind(enum.Enum):
    """What a service is for. Each value completes the sentence "It looks like…"."""

    TOOL = "a development tool"
    TEST = "a part of the tests"
    SEED = "a seed script"
    MIGRATION = "a database migration"
    SETUP = "a setup step"


def find_kind(project: compose.Project, name: str) -> Kind | None:
    """Return what a service is for, or None if it seems to be a part of the application."""
    service = project.services[name]
    command = get_command(service)
    titles = [name.lower(), get_repository(service)]

    def is_called(pattern: re.Pattern[str]) -> bool:
        return any(map(pattern.search, titles))

    if is_called(_TOOL) or _TOOL_COMMAND.search(command):
        return Kind.TOOL
    # The name of a built image often says nothing about the service.
    is_test = _TEST.search(titles[0]) or "selenium/" in titles[1]
    if is_test and not ("build" in service and service.get("ports")):
        return Kind.TEST
    if _has_no_command(project, name) and not service.get("ports"):
        # Its image may fill a volume for a service that waits for it.
        return Kind.SETUP if _is_needed(project, name) else Kind.TOOL
    if _is_server(project, name):
        return None
    if _SHELL_NAME.fullmatch(name) and is_unexplained(project, name):
        return Kind.TOOL

    steps = [step for step in _STEP_SEPARATOR.split(command) if step.strip()] or [""]
    is_migration = is_called(_MIGRATION) or _MIGRATION.search(steps[-1])
    is_seed = _SEED_NAME.search(titles[0]) or _SEED_COMMAND.search(steps[-1])
    if is_migration or (is_seed and _MIGRATION.search(command)):
        return Kind.MIGRATION
    if is_seed:
        return Kind.SEED
    is_restarted = service.get("restart") in ("always", "unless-stopped")
    return Kind.SETUP if is_called(_SETUP) and not is_restarted else None


def is_unexplained(project: compose.Project, name: str) -> bool:
    """True if nothing shows whether a service keeps running, or exits when it is done."""
    service = project.services[name]
    has_policy = service.get("restart") or service.get("deploy")
    return not (_is_needed(project, name) or has_policy or _is_server(project, name))


def _is_needed(project: compose.Project, name: str) -> bool:
    return any(name in needs for needs in project.dependencies.values())


def _has_no_command(project: compose.Project, name: str) -> bool:
    """True if a service would only start the interpreter of a language's image."""
    service = project.services[name]
    image = service.get("image", "")
    command = get_command(service)
    if build := dockerfiles.find_build(project, name):
        stage = dockerfiles.read_stage(build)
        image = stage.base
        command = command or stage.command
    is_for_swarm = "deploy" in service
    return not command and not is_for_swarm and bool(_BARE_IMAGE.fullmatch(image))


def _is_server(project: compose.Project, name: str) -> bool:
    service = project.services[name]
    command = get_command(service)
    signs = [
        service.get("ports"),
        name in project.list_awaited("service_healthy"),
        roles.is_background(name, command),
        roles.is_web_command(command),
        _NEVER_ENDS.search(command),
    ]
    return any(signs)


def get_command(service: dict[str, Any]) -> str:
    """Return a service's entrypoint and command as one line."""
    return " ".join(
        [*(service.get("entrypoint") or ()), *(service.get("command") or ())]
    )


def get_repository(service: dict[str, Any]) -> str:
    """Return the repository of a service's pulled image, or an empty string if it is built."""
    if "build" in service:
        return ""
    _, repository, _ = names.split_reference(service.get("image", "").partition("@")[0])
    return repository
