"""Gives databases the time to finish a crash recovery before their health check counts.

Docker Compose only marks a slow container as unhealthy, so compose files allow little time.
Swarm stops that container, and the next task begins the same recovery again.
"""

from collections.abc import Mapping

from azure_swarm import compose
from azure_swarm.components.swarm.services import rollout_speed
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import Service, databases, one_off_jobs

_ENGINE_START_INTERVAL = 5 * 10**9
# Older engines probe at the check's own interval during the start period.
_FIRST_ENGINE_WITH_OWN_START_INTERVAL = 27


def extend(models: Mapping[str, compose.StackSpec], engine: int | None) -> None:
    """Extend the short start periods of databases.

    `engine` is the hosts' major Docker version, or None if their image does not determine it.
    """
    for model in models.values():
        for key, spec in model.services.items():
            service = Service(spec)
            has_data = databases.is_server(spec) and databases.is_database(spec)
            if not has_data or one_off_jobs.may_be_job(service):
                continue
            timings = rollout_speed.find_timings(model, key) or service.health_check
            is_short = timings.get("StartPeriod", 0) < databases.START_PERIOD
            if not is_short or not _has_check(model, key):
                continue

            check = {**service.health_check, "StartPeriod": databases.START_PERIOD}
            if rollout_speed.has_start_interval(engine) and "Interval" in timings:
                check["StartInterval"] = _find_start_interval(timings, engine or 0)
            container = {**service.container, "Healthcheck": check}
            spec.update(service.copy_with("ContainerSpec", container))


def _has_check(model: compose.StackSpec, key: str) -> bool:
    """True if a service's compose file, Dockerfile or image configures a health check."""
    if own := Service(model.services[key]).health_check:
        return own.get("Test") != ["NONE"]
    stage = dockerfiles.read_service_stage(model, key)
    return bool(stage.health_check or model.image_volumes.health_checks.get(stage.base))


def _find_start_interval(timings: Mapping[str, int], engine: int) -> int:
    """Return a start interval with which a database is found healthy as early as before.

    Earlier probes could reach the temporary server that initializes an empty volume.
    """
    if not timings.get("StartPeriod"):
        return timings["Interval"]
    default = timings["Interval"]
    if engine >= _FIRST_ENGINE_WITH_OWN_START_INTERVAL:
        default = min(default, _ENGINE_START_INTERVAL)
    return timings.get("StartInterval", default)
