"""Chooses the services whose new tasks an update watches for a crash while they load.

Without a health check, a task counts as running before its application has loaded.
"""

from azure_swarm import compose
from azure_swarm.components.swarm.services import update_order
from azure_swarm.engine_api import Service, one_off_jobs

_SECONDS = 20


def find_seconds(model: compose.StackSpec, key: str) -> int:
    """Return the `watch_seconds` of a service.

    Only built, long-running services without a health check or their own `monitor` are watched.
    """
    service = Service(model.services[key])
    is_built = model.built_by.get(key, key) in model.builds
    if not is_built or one_off_jobs.is_declared(service):
        return 0
    if "Monitor" in service.update or update_order.has_health_check(model, key):
        return 0
    return _SECONDS
