"""Shortens the rollouts of web services that start their new tasks first.

A task counts as running only once it is healthy, and Docker's first probe waits for a whole
interval. Swarm also replaces only one task at a time.
"""

import math
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.components import last_update
from azure_swarm.components.host import plans
from azure_swarm.components.swarm.services import placement, update_order
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import Service
from azure_swarm.releases import updates

_SECOND = 10**9
_ENGINE_TIMINGS = {"Interval": 30 * _SECOND, "Timeout": 30 * _SECOND, "StartPeriod": 0}
_FIRST_ENGINE_WITH_START_INTERVAL = 25
_SHARE_AT_ONCE = 0.25


def probe_starting_tasks(
    models: Mapping[str, compose.StackSpec],
    engine: int | None,
    update: updates.Update,
) -> None:
    """Probe starting tasks every second.

    `engine` is the hosts' major Docker version, or None if their image does not determine it.
    In that case the previous state decides, so the first deployment has no start interval.

    A service keeps a deployed start interval when its order changes, which would otherwise
    restart it with downtime.
    """
    if not has_start_interval(engine or last_update.find_oldest_engine()):
        return
    for model in models.values():
        for key in _list_checked_web_services(model):
            spec = model.services[key]
            deployed_period = _find_deployed_period(spec["Name"])
            if not update_order.starts_first(spec) and not deployed_period:
                continue
            timings = find_timings(model, key)
            is_slow = timings.get("Interval", 0) > _SECOND
            if not is_slow or "StartInterval" in timings:
                continue

            period = _extend_start_period(timings)
            is_inherited = "StartPeriod" not in Service(spec).health_check
            # An older image may be a slower starter than the checkout's Dockerfile says.
            may_be_older = update.record.promotion or update.may_override(spec["Name"])
            if is_inherited and may_be_older:
                period = max(period, deployed_period)
            spec.update(_add_start_interval(Service(spec), period))


def has_start_interval(engine: int | None) -> bool:
    """True if a major Docker version is known to support a health check's start interval."""
    return engine is not None and engine >= _FIRST_ENGINE_WITH_START_INTERVAL


def update_several_at_once(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> None:
    """Update a quarter of the replicas at once, unless the compose file sets the pace.

    A service with reservations keeps its pace unless `hosts` are known to have capacity.
    """
    planned = placement.plan_services(models, hosts)
    for model in models.values():
        for key in _list_checked_web_services(model):
            spec = model.services[key]
            service = Service(spec)
            tasks = math.ceil(service.tasks.low * _SHARE_AT_ONCE)
            deploy = model.written_deploy.get(key, {})
            if tasks <= 1 or not update_order.starts_first(spec):
                continue
            if _sets_pace(deploy.get("update_config")):
                continue
            if not update_order.has_capacity(service, planned, tasks):
                continue
            spec["UpdateConfig"]["Parallelism"] = tasks
            rollback = spec.get("RollbackConfig", {})
            starts_first = rollback.get("Order") == "start-first"
            if starts_first and not _sets_pace(deploy.get("rollback_config")):
                rollback["Parallelism"] = tasks


def _list_checked_web_services(model: compose.StackSpec) -> list[str]:
    keys = update_order.list_web_services(model)
    return [key for key in keys if update_order.has_health_check(model, key)]


def find_timings(model: compose.StackSpec, key: str) -> dict[str, Any]:
    """Return the timings that the engine uses for a service's health check; empty if unknown.

    The engine takes each timing that the compose file omits from the image.
    """
    service = Service(model.services[key])
    stage = dockerfiles.read_service_stage(model, key)
    own = {field: value for field, value in service.health_check.items() if value}
    of_image = dockerfiles.find_health_timings(stage, model.image_volumes.health_checks)
    if of_image is None:
        return own if own.keys() >= _ENGINE_TIMINGS.keys() else {}
    return {**_ENGINE_TIMINGS, **of_image, **own}


def _extend_start_period(timings: Mapping[str, Any]) -> int:
    """Return a start period with which failures count no earlier than without a start interval.

    The first failure that counts is that of the first probe after the start period. The probe
    before it can begin at the end of that period, and last until its timeout.
    """
    period = timings["StartPeriod"]
    last_exempt_probe_end = period + timings["Timeout"] if period else 0
    return int(last_exempt_probe_end + timings["Interval"])


def _add_start_interval(service: Service, period: int) -> dict[str, Any]:
    """Return a service's spec with the start interval. The test may still come from the image."""
    check = {**service.health_check, "StartInterval": _SECOND, "StartPeriod": period}
    container = {**service.container, "Healthcheck": check}
    return service.copy_with("ContainerSpec", container)


def _sets_pace(policy: Mapping[str, Any] | None) -> bool:
    return any((policy or {}).get(key) is not None for key in ("parallelism", "delay"))


def _find_deployed_period(name: str) -> int:
    """Return a service's start period if the previous state probes it every second, or else 0."""
    for spec in last_update.list_specs(name):
        check = Service(spec).health_check
        if check.get("StartInterval") == _SECOND:
            return int(check.get("StartPeriod", 0))
    return 0
