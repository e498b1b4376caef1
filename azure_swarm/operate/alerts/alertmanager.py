"""Sends a test alert through the cluster's Alertmanager.

Alertmanager accepts an alert whether or not it can deliver it, so the result comes from its
counters of notification requests.
"""

import collections
import dataclasses
import json
import re
import secrets
import shlex
from collections.abc import Collection
from typing import Any

from azure_swarm import operate
from azure_swarm.engine_api import Task, rollout_status
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.services import convergence
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

SERVICE = "monitoring_alertmanager"
_URL = "http://127.0.0.1:9093"
# By default, Alertmanager waits five minutes before it notifies of a group again.
_SECONDS = 360
_COUNTER = re.compile(
    r"^alertmanager_(notification\w+)_total{(.*)} (\S+)$", re.MULTILINE
)
_RECEIVER = re.compile(r'receiver_name="(.*?)"')


@dataclasses.dataclass(frozen=True)
class _Api:
    """Alertmanager's API, which only its own container and network can reach."""

    hosts: Hosts
    host: str
    container: str

    async def request(self, path: str, *options: str) -> str:
        """Call the API with wget in Alertmanager's container, and return the response body."""
        wget = ["wget", "-qO-", *options, f"{_URL}{path}"]
        command = shlex.join(["docker", "exec", self.container, *wget])
        return await self.hosts.run(self.host, command)

    async def post(self, alert: dict[str, Any]) -> None:
        """Create or update an alert."""
        header = "--header=Content-Type: application/json"
        await self.request(
            "/api/v2/alerts", header, f"--post-data={json.dumps([alert])}"
        )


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
    await api.post(alert)
    (fired,) = json.loads(await api.request(f"/api/v2/alerts?filter=id%3D{test_id}"))
    receivers = [receiver["name"] for receiver in fired["receivers"]]
    try:
        if fired["status"]["state"] == "suppressed":
            raise operate.ToolError(
                "A silence or inhibition suppresses the test alert."
            )
        await _wait_for_delivery(stack, api, alert, receivers, metrics)
    finally:
        start = fired["startsAt"]
        await api.post({**alert, "startsAt": start, "endsAt": start})
    return f"The receiver {', '.join(receivers)} accepted the test alert."


async def _connect(stack: Stack, hosts: Hosts) -> _Api:
    client = SwarmClient(hosts, stack.swarm.managers)
    service = await client.request("GET", f"/services/{SERVICE}")
    _, tasks, nodes = await convergence.read_service(client, service["ID"])
    running = rollout_status.list_in(rollout_status.list_alive(tasks, nodes), "running")
    if not running:
        doctor = stack.hints.make("doctor")
        raise operate.ToolError(f"{SERVICE} has no running task. Run '{doctor}'.")
    names = {node["ID"]: read_hostname(node) for node in nodes}
    return _Api(hosts, names[running[0]["NodeID"]], Task(running[0]).container_id)


async def _wait_for_delivery(
    stack: Stack,
    api: _Api,
    alert: dict[str, Any],
    receivers: Collection[str],
    earlier_metrics: str,
) -> None:
    """Wait until Alertmanager's counters show that it has delivered the test alert.

    Every notification to the receivers since `earlier_metrics` was read must have succeeded.
    """
    before = _count(earlier_metrics, receivers)
    if not before:
        raise operate.ToolError(
            "Alertmanager notifies nobody. Set notify to a webhook URL, or set "
            f"alertmanagerConfig, and run '{stack.hints.make('up')}'."
        )

    async def probe(waiter: waiting.Waiter) -> bool | None:
        added = _count(await api.request("/metrics"), receivers) - before
        if added["notification_requests_failed"]:
            logs = stack.hints.make("logs", SERVICE=SERVICE)
            raise operate.ToolError(
                f"The receiver was unreachable, or rejected the test alert. '{logs}' shows why."
            )
        if 0 < added["notifications"] <= added["notification_requests"]:
            return True
        waiter.last_seen = "no finished notification"
        # An alert that is not repeated expires after five minutes.
        await api.post(alert)
        return None

    await waiting.wait_for("the delivery of the test alert", probe, seconds=_SECONDS)


def _count(metrics: str, receivers: Collection[str]) -> collections.Counter[str]:
    """Sum each of Alertmanager's notification counters over the given receivers.

    The result is empty if they have no integration, such as a webhook. With a project's own
    compose file, the counters may have no receiver label. Such counters are always included.
    """
    counts: collections.Counter[str] = collections.Counter()
    for name, labels, value in _COUNTER.findall(metrics):
        receiver = _RECEIVER.search(labels)
        is_relevant = receiver is None or receiver[1] in receivers
        if is_relevant and "integration=" in labels:
            counts[name] += int(float(value))
    return counts
