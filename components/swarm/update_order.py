"""Gives stateless web services the update order `start-first`, so a release loses no request.

Swarm's default stops the old task first. That stays for all other services, because two
workers or schedulers could do the same work twice.
"""

from collections.abc import Mapping, Sequence

from azure_swarm import compose
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import placement
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import Service, homes, roles, rollout_status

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
            service = Service(spec)
            if "Order" in service.update or not has_health_check(model, key):
                continue
            if list_written(service) or not _has_capacity(service, planned):
                continue
            for policy in _POLICIES:
                default = {"Parallelism": 1, "Order": "start-first"}
                spec[policy] = default | spec.get(policy, {})


def list_web_services(model: compose.StackSpec) -> list[str]:
    """List the services of an application that respond to web requests."""
    needed = set().union(*model.depends_on.values())
    return [
        key
        for key, spec in model.services.items()
        if roles.is_web(spec, is_needed=key in needed)
    ]


def has_health_check(model: compose.StackSpec, key: str) -> bool:
    """True if a service has a health check in its compose file or in its Dockerfile."""
    spec = model.services[key]
    if Service(spec).health_check.get("Test"):
        return rollout_status.has_health_check(spec)
    build = model.builds.get(model.built_by.get(key, key))
    return build is not None and bool(dockerfiles.read_stage(build).health_check)


def list_written(service: Service) -> list[str]:
    """List the container paths at which a service writes files that outlive its task."""
    return [
        mount["Target"]
        for mount in service.mounts
        if not mount.get("ReadOnly")
        and homes.find_home(service.source, mount).kind is not homes.Kind.NOWHERE
    ]


def _has_capacity(
    service: Service, planned: Sequence[placement.PlannedService]
) -> bool:
    """True if some host can start one more task of a service, wherever the others run."""
    has_host_port = "host" in service.publish_modes
    on_host_network = any(item["Target"] == "net:host" for item in service.networks)
    if service.is_on_every_node or service.most_per_node:
        return False
    if has_host_port or on_host_network:
        return False

    hosts = next(other.suitable for other in planned if other.name == service.name)
    offers = [offer for offer in map(placement.find_offer, hosts) if offer]
    for key in ("NanoCPUs", "MemoryBytes"):
        reserved = sum(other.get_reserved(key) * other.number for other in planned)
        free = sum(offer[key] for offer in offers) - reserved
        # At least one host has the average free capacity.
        if service.get_reserved(key) and free < service.get_reserved(key) * len(offers):
            return False
    return True
