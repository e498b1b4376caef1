"""Warns of workers that inherit the `HEALTHCHECK` of a web server's Dockerfile.

Docker Compose only marks such a container as unhealthy, but a swarm stops it.
"""

import re

from azure_swarm.compose import dockerfiles, model

_REASON = (
    "replaces the command of a shared Dockerfile, but inherits its HEALTHCHECK, and a "
    "swarm stops tasks that fail the check. Give the service its own healthcheck.test, "
    "or set 'healthcheck: {disable: true}'"
)


def warn_of_inherited(project: model.Project) -> None:
    """Warn of each service whose health check may be meant for another service."""
    builds = {
        name: build
        for name in project.services
        if (build := dockerfiles.find_build(project, name))
    }
    files = [build.context / build.dockerfile for build in builds.values()]
    # Docker Compose waits for these checks too, so they are known to pass.
    awaited = project.list_awaited("service_healthy")
    for name, build in builds.items():
        if name in awaited or files.count(build.context / build.dockerfile) == 1:
            continue
        if _may_fail(project, name, dockerfiles.read_stage(build)):
            project.warn(("services", name), _REASON)


def _may_fail(project: model.Project, name: str, stage: dockerfiles.Stage) -> bool:
    """True if a service inherits a check, and shows no sign of running the checked server."""
    service = project.services[name]
    own = service.get("healthcheck", {})
    words = [*(service.get("entrypoint") or ()), *(service.get("command") or ())]
    if not words or not stage.health_check or own.get("test") or own.get("disable"):
        return False
    command = " ".join(words)
    if stage.command and command.endswith(stage.command):
        return False
    targets = [str(port.get("target")) for port in service.get("ports", [])]
    targets += project.list_ignored(("services", name, "expose"))
    if probed := re.search(r":(\d+)", stage.health_check):
        return probed[1] not in re.findall(r"\d+", " ".join([command, *targets]))
    return not targets
