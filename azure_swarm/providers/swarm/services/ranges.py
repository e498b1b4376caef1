"""Frees capacity to update an autoscaled service with more replicas than the hosts can run.

During an update, Swarm waits indefinitely for each new task to start (swarmkit, updater.go).
However, the capacity that an old task frees goes to tasks that were already pending.
"""

from collections.abc import Callable, Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, automation, rollout_status
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_MARGIN_SECONDS = 15


class Room:
    """Temporarily scales down an autoscaled service to free capacity for its update."""

    def __init__(
        self,
        client: SwarmClient,
        service_id: str,
        progress: Callable[[str], None],
    ) -> None:
        self._client = client
        self._path = f"/services/{service_id}"
        self._progress = progress
        self._before = 0
        self._lowered = 0

    async def make(
        self,
        service: ApiObject,
        tasks: Sequence[ApiObject],
        nodes: Sequence[ApiObject],
        seconds_still: float,
    ) -> None:
        """Scale to one replica fewer than are running if unschedulable tasks stall the update.

        This is a last resort, because Swarm can roll back only the latest write to a service.
        """
        allowed = automation.find_range(service["Spec"])
        replicas = automation.find_replicas(service["Spec"])
        if allowed is None or replicas is None:
            return
        if seconds_still < rollout_status.get_step_seconds(service) + _MARGIN_SECONDS:
            return
        alive = rollout_status.list_alive(tasks, nodes)
        running = rollout_status.list_in(alive, "running")
        is_updating = rollout_status.get_update_state(service) == "updating"
        if not is_updating or not rollout_status.finds_no_node(alive):
            return

        # Choose the count only once: if the new tasks fit nowhere, the old tasks must keep serving.
        if not self._lowered:
            self._lowered = allowed.clamp(max(len(running) - 1, 1))
        if replicas > self._lowered:
            self._progress(
                "the hosts are at capacity, so the service is temporarily scaled down to "
                f"{self._lowered} tasks"
            )
            self._before = replicas
            await self._scale(replicas, self._lowered)

    async def give_back(self) -> None:
        """Restore the previous replica count, unless someone else has rescaled the service."""
        if not self._before:
            return
        service = await self._client.request("GET", self._path)
        # A write would make Swarm resume a failed update.
        if rollout_status.get_update_state(service) in ("", "updating", "completed"):
            await self._scale(self._lowered, self._before)

    async def _scale(self, old: int, new: int) -> None:
        def alter(spec: dict[str, Any]) -> None:
            if automation.find_replicas(spec) == old:
                spec["Mode"]["Replicated"]["Replicas"] = new

        await self._client.change(self._path, alter)
