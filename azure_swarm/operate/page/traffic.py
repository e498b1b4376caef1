"""Asks Prometheus for the requests and errors of each site, for the dashboard's charts."""

import asyncio
import math
from typing import Any

from azure_swarm.engine_api import routing
from azure_swarm.operate.health import monitoring_api
from azure_swarm.operate.health.observations import Observation
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts

_WINDOW_SECONDS = 6 * 3600
_STEP_SECONDS = 30
_QUERY_SECONDS = 5
# The rules of stacks/monitoring/request-alerts.yml, by the names that the page has for them.
_SERIES = {
    "azure_swarm:site_requests:rate2m": "requests",
    "azure_swarm:site_errors:rate2m": "errors",
    "azure_swarm:site_duration_seconds:p95": "durations",
}


async def read(hosts: Hosts, observation: Observation) -> dict[str, Any] | None:
    """Return each site's series of the last hours, or a `note`; None for a stack without sites."""
    swarm = observation.swarm
    if swarm is None or routing.PROXY not in swarm.specs:
        return None
    if monitoring_api.PROMETHEUS not in swarm.specs:
        return {"note": "The charts need monitoring (docs/monitoring.md)."}

    # Whole steps keep the points in their places from one query to the next.
    end = int(observation.now) // _STEP_SECONDS * _STEP_SECONDS
    parameters = {
        "query": f'{{__name__=~"{"|".join(_SERIES)}"}}',
        "start": end - _WINDOW_SECONDS,
        "end": end,
        "step": _STEP_SECONDS,
    }
    try:
        api = monitoring_api.locate(hosts, swarm, monitoring_api.PROMETHEUS)
        async with asyncio.timeout(_QUERY_SECONDS):
            found = await api.query("query_range", parameters)
    except (kit.ResourceError, TimeoutError) as error:
        return {"note": f"Prometheus did not respond. {error}"}
    if not found:
        return {"note": "No request has been counted (docs/logs.md)."}

    sites: dict[str, dict[str, Any]] = {}
    for series in found:
        labels = series["metric"]
        site = sites.setdefault(labels["site"], {key: [] for key in _SERIES.values()})
        points = [(time, float(text)) for time, text in series["values"]]
        # A period without requests has no duration, and JSON has no NaN.
        finite = [
            (time, round(value, 4)) for time, value in points if math.isfinite(value)
        ]
        site[_SERIES[labels["__name__"]]] = finite
    return {"sites": sites, "end": end, "step": _STEP_SECONDS}
