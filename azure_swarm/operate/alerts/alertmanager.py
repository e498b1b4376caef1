"""Sends a test alert through the cluster's Alertmanager.

Alertmanager accepts an alert whether or not it can deliver it, so the result comes from its
counters of notification requests.
"""

import collections
import json
import re
import secrets
from collections.abc import Collection
from typing import Any

from azure_swarm import operate, recipients
from azure_swarm.operate.health import monitoring_api
from azure_swarm.operate.health.observations import Swarm
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

SERVICE = monitoring_api.ALERTMANAGER
# By default, Alertmanager waits five minutes before it notifies of a group again.
_SECONDS = 360
_COUNTER = re.compile(
    r"^alertmanager_(notification\w+)_total{(.*)} (\S+)$", re.MULTILINE
)
_FAILED = "notification_requests_failed"
_INTEGRATION = re.compile(r'integration="(.*?)"')
_RECEIVER = re.compile(r'receiver_name="(.*?)"')


async def send_test(stack: Stack, hosts: Hosts) -> str:
    """Fire an alert, wait for its delivery, resolve it, and describe the success.

    Raise a `ToolError` or `ResourceError` unless the alert was delivered.
    """
    api = await _connect(stack, hosts)
    test_id = secrets.token_hex(4)
    summary = f"This is a test of the alerts of {stack.project.name}/{stack.name}."
    alert = {
        "labels": {"alertname": "TestAlert", "severity": "critical", "id": test_id},
        "annotations": {"summary": summary},
    }

    metrics = await api.request("/metrics")
    await _post(api, alert)
    (fired,) = json.loads(await api.request(f"/api/v2/alerts?filter=id%3D{test_id}"))
    receivers = [receiver["name"] for receiver in fired["receivers"]]
    try:
        if fired["status"]["state"] == "suppressed":
            raise operate.ToolError(
                "A silence or inhibition suppresses the test alert."
            )
        kinds = await _wait_for_delivery(stack, api, alert, receivers, metrics)
    finally:
        start = fired["startsAt"]
        await _post(api, {**alert, "startsAt": start, "endsAt": start})
    names = ", ".join(receivers)
    return f"The receiver {names} accepted the test alert ({', '.join(kinds)})."


async def _connect(stack: Stack, hosts: Hosts) -> monitoring_api.Api:
    client = SwarmClient(hosts, stack.swarm.managers)
    services = await client.list_services()
    swarm = Swarm(
        "", await client.list_node_objects(), services, await client.list_tasks()
    )
    try:
        return monitoring_api.locate(hosts, swarm, SERVICE)
    except kit.ResourceError as error:
        doctor = stack.hints.make("doctor")
        raise operate.ToolError(f"{error} Run '{doctor}'.") from error


async def _post(api: monitoring_api.Api, alert: dict[str, Any]) -> None:
    """Create or update an alert."""
    header = "--header=Content-Type: application/json"
    await api.request("/api/v2/alerts", header, f"--post-data={json.dumps([alert])}")


async def _wait_for_delivery(
    stack: Stack,
    api: monitoring_api.Api,
    alert: dict[str, Any],
    receivers: Collection[str],
    earlier_metrics: str,
) -> list[str]:
    """Wait until Alertmanager has delivered the test alert, and list the integrations that did.

    Every notification to the receivers since `earlier_metrics` was read must have succeeded.
    """
    before = _count(earlier_metrics, receivers)
    if not before:
        raise operate.ToolError(
            f"{recipients.explain_cluster_gap(stack.hints)} Then run '{stack.hints.repair}'."
        )

    async def probe(waiter: waiting.Waiter) -> list[str] | None:
        added = _count(await api.request("/metrics"), receivers) - before
        if failed := [kind for name, kind in added if name == _FAILED]:
            logs = stack.hints.make("logs", SERVICE=SERVICE)
            raise operate.ToolError(
                "The receiver was unreachable, or rejected the test alert "
                f"({', '.join(failed)}). '{logs}' shows why."
            )
        kinds = sorted({kind for _, kind in added})
        if kinds and all(
            0 < added["notifications", kind] <= added["notification_requests", kind]
            for kind in kinds
        ):
            return kinds
        waiter.last_seen = "no finished notification"
        # An alert that is not repeated expires after five minutes.
        await _post(api, alert)
        return None

    return await waiting.wait_for(
        "the delivery of the test alert", probe, seconds=_SECONDS
    )


def _count(
    metrics: str, receivers: Collection[str]
) -> collections.Counter[tuple[str, str]]:
    """Sum Alertmanager's notification counters of the given receivers, by name and integration.

    The result is empty if they have no integration, such as a webhook. With a project's own
    compose file, the counters may have no receiver label. Such counters are always included.
    """
    counts: collections.Counter[tuple[str, str]] = collections.Counter()
    for name, labels, value in _COUNTER.findall(metrics):
        receiver = _RECEIVER.search(labels)
        integration = _INTEGRATION.search(labels)
        if integration and (receiver is None or receiver[1] in receivers):
            counts[name, integration[1]] += int(float(value))
    return counts
