"""Derives the fixes for keys that work with Docker Compose, but not on a swarm."""

import contextlib
import re
from collections.abc import Iterator

from azure_swarm import compose
from azure_swarm.compose import dockerfiles, engine_rules, errors, model, readers
from azure_swarm.engine_api import postgres
from azure_swarm.scaffold import images, kinds, override
from azure_swarm.scaffold.override import Entry

# With `localhost`, some clients use IPv6 or a socket, unlike with the service's name.
_LOOPBACK = "127.0.0.1"
_REGISTRY = r"(docker\.io/)?(library/)?"
_POSTGRES_MAJOR = re.compile(
    rf"{_REGISTRY}(postgres:|postgis/postgis:|pgvector/pgvector:(.*-)?pg)(?P<major>\d+)"
)
_LATEST_POSTGRES = re.compile(
    rf"{_REGISTRY}postgres(:(latest|alpine|trixie|bookworm))?"
)
_FIRST_VERSIONED_MAJOR = 18
_NEXT_SERVER = re.compile(r"(?im)^(COPY|CMD|ENTRYPOINT)\b.*\.next/standalone")


def list_entries(project: compose.Project) -> Iterator[Entry]:
    """List the fixes that do not concern mounts."""
    for name in project.services:
        yield from _fix_health_check(project, name)
        yield from _fix_listener(project, name)


def _fix_health_check(project: compose.Project, name: str) -> Iterator[Entry]:
    service = project.services[name]
    check = service.get("healthcheck", {})
    if check.get("disable") or not check.get("test"):
        return
    written = images.get_written(project, name, "healthcheck", "test")
    words = written if isinstance(written, list) else ["CMD-SHELL", written]
    # An option and its host may be separate words.
    separator = "\f"
    command = separator.join(map(str, words))
    calls = engine_rules.list_own_calls(name, service, command)
    for start, end in reversed(calls):
        command = command[:start] + _LOOPBACK + command[end:]
    if calls:
        reason = (
            f"The health check calls {_LOOPBACK}, because the service's name resolves only "
            "to tasks that are already healthy."
        )
        path = ("services", name, "healthcheck", "test")
        # `docker stack deploy` would join the two lists.
        tag = override.REPLACE if project.dialect is model.Dialect.STACK else ""
        yield Entry(path, command.split(separator), reason, tag)


def _fix_listener(project: compose.Project, name: str) -> Iterator[Entry]:
    service = project.services[name]
    build = dockerfiles.find_build(project, name)
    if not (build and _NEXT_SERVER.search(dockerfiles.read_text(build))):
        return
    stage = dockerfiles.read_stage(build)
    command = kinds.get_command(service) or stage.command
    variables = {*stage.variables, *service.get("environment", {})}
    if "HOSTNAME" not in variables and "HOSTNAME=" not in command:
        reason = (
            "The standalone server of Next.js listens on all networks of its task, and not "
            "only on the IP address of its hostname."
        )
        yield Entry(("services", name, "environment", "HOSTNAME"), "0.0.0.0", reason)


def find_shared_memory(project: compose.Project, name: str) -> dict[str, object] | None:
    """Return the mount that replaces a service's `shm_size`, if it needs that mount."""
    service = project.services[name]
    if not engine_rules.needs_shared_memory(service):
        return None
    # An invalid size keeps the preview's warning.
    with contextlib.suppress(errors.Refusal):
        readers.size(service["shm_size"])
        options = {"size": images.get_written(project, name, "shm_size")}
        return {"type": "tmpfs", "target": engine_rules.SHARED_MEMORY, "tmpfs": options}
    return None


def has_outdated_mount(project: compose.Project, name: str, is_new: bool) -> bool:
    """True if PostgreSQL 18 or newer has its volume at the path of older versions.

    A project that is not new may have pinned a tag without a version to an older image.
    """
    service = project.services[name]
    stage = images.read_stage(project, name)
    targets = {volume["target"].rstrip("/") for volume in service["volumes"]}
    has_own_directory = "PGDATA" in {*stage.variables, *service.get("environment", {})}
    if has_own_directory or postgres.HOME in targets:
        return False
    match = _POSTGRES_MAJOR.match(stage.base)
    is_versioned = match and int(match["major"]) >= _FIRST_VERSIONED_MAJOR
    is_latest = is_new and _LATEST_POSTGRES.fullmatch(stage.base)
    return postgres.OLD_DEFAULT in targets and bool(is_versioned or is_latest)
