"""Gives web services the update order `start-first`, so that a release loses no request.

Swarm's default stops the old task first. That stays for all other services, because two
workers or schedulers could do the same work twice, and for services with files, unless the
user has consented to an overlap.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.components.host import plans
from azure_swarm.components.swarm.services import placement
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    homes,
    overlap,
    roles,
    rollout_status,
)

_POLICIES = ("UpdateConfig", "RollbackConfig")


def start_web_first(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> None:
    """Set `start-first` on stateless web services with a health check and no explicit order.

    A service with reservations keeps its order unless `hosts` are known to have capacity.
    """
    planned = placement.plan_services(models, hosts)
    for model in models.values():
        for key in list_web_services(model):
            spec = model.services[key]
            if "Order" in Service(spec).update or homes.list_written_homes(spec):
                continue
            if not _find_doubt(model, key, planned):
                _start_first(spec)


def apply_consents(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> list[str]:
    """Set `start-first` on services with files whose label allows an overlap.

    Return a warning for each label that has no effect.
    """
    planned = placement.plan_services(models, hosts)
    warnings = []
    for name, model in models.items():
        for key, spec in model.services.items():
            if not overlap.has_consent(spec) or not homes.list_written_homes(spec):
                continue
            if reason := _find_objection(model, key, planned):
                warnings.append(
                    f"ComposeStack '{name}': the label {overlap.LABEL} of service '{key}' "
                    f"has no effect, because {reason}."
                )
            else:
                _start_first(spec)
    return warnings


def list_web_services(model: compose.StackSpec) -> list[str]:
    """List the services of an application that respond to web requests."""
    needed = set().union(*model.depends_on.values())
    return [
        key
        for key, spec in model.services.items()
        if roles.is_web(spec, is_needed=key in needed) or overlap.is_allowed(spec)
    ]


def has_health_check(model: compose.StackSpec, key: str) -> bool:
    """True if a service has a health check in its compose file or in its Dockerfile."""
    spec = model.services[key]
    if Service(spec).health_check.get("Test"):
        return rollout_status.has_health_check(spec)
    return bool(dockerfiles.read_service_stage(model, key).health_check)


def starts_first(spec: ApiObject) -> bool:
    """True if a service is deployed with the order `start-first`."""
    return Service(spec).starts_first and not _must_stop_first(spec)


def stop_first(spec: dict[str, Any]) -> bool:
    """Switch a service to stop-first if it must, and return whether the spec changed."""
    if not _must_stop_first(spec):
        return False
    for field in _POLICIES:
        if field in spec:
            spec[field] = {**spec[field], "Order": "stop-first"}
    return True


def _must_stop_first(spec: ApiObject) -> bool:
    """True if start-first would let a second task write to a service's files without consent."""
    has_two_writers = doubles_task(spec) and bool(homes.list_written(spec))
    return has_two_writers and not overlap.is_allowed(spec)


def doubles_task(spec: ApiObject) -> bool:
    """True if a single-task service uses `start-first` for updates or rollbacks."""
    orders = [(spec.get(field) or {}).get("Order") for field in _POLICIES]
    return Service(spec).is_single and "start-first" in orders


def has_capacity(
    service: Service, planned: Sequence[placement.PlannedService], tasks: int
) -> bool:
    """True if the hosts can start this many more tasks of a service, wherever the others run."""
    if overlap.is_limited_by_node(service):
        return False

    hosts = next(other.suitable for other in planned if other.name == service.name)
    offers = [offer for offer in map(placement.find_offer, hosts) if offer]
    for key in ("NanoCPUs", "MemoryBytes"):
        reserved = sum(other.get_reserved(key) * other.number for other in planned)
        free = sum(offer[key] for offer in offers) - reserved
        # Each host may have a remainder that is just too small for a task.
        needed = service.get_reserved(key) * (len(offers) + tasks - 1)
        if service.get_reserved(key) and free < needed:
            return False
    return True


def _find_objection(
    model: compose.StackSpec, key: str, planned: Sequence[placement.PlannedService]
) -> str:
    """Return why a service with files stops first despite its consent, or an empty string."""
    spec = model.services[key]
    order = Service(spec).update.get("Order")
    if obstacle := overlap.find_obstacle(spec):
        return obstacle
    if order == "stop-first":
        return "its deploy.update_config has 'order: stop-first'"
    if not order and (doubt := _find_doubt(model, key, planned)):
        return f"{doubt}. To overlap anyway, add 'order: start-first' to its deploy.update_config"
    return ""


def _find_doubt(
    model: compose.StackSpec, key: str, planned: Sequence[placement.PlannedService]
) -> str:
    """Return why `start-first` may not work for a service, or an empty string."""
    if not has_health_check(model, key):
        return "neither its compose file nor its Dockerfile has a health check"
    if not has_capacity(Service(model.services[key]), planned, 1):
        return "the reservations may leave no capacity for another task"
    return ""


def _start_first(spec: dict[str, Any]) -> None:
    for policy in _POLICIES:
        spec[policy] = {"Parallelism": 1, "Order": "start-first"} | spec.get(policy, {})
