"""Makes room for the update of a service that has more replicas than the hosts can run.

Swarm waits without end for each new task of an update to start (swarmkit, updater.go).
But whatever room an old task frees goes to the tasks that were waiting for it.
"""

from collections.abc import Callable, Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, automation, judgement
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_MARGIN_SECONDS = 15


class Room:
    """The replicas that a service with a range does without while it is updated."""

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
        """Scale to one task less than runs, if the update stands still for lack of a node.

        That is the last resort, since swarm cannot roll back past a write.
        """
        allowed = automation.find_range(service["Spec"])
        replicas = automation.find_replicas(service["Spec"])
        if allowed is None or replicas is None:
            return
        if seconds_still < judgement.get_step_seconds(service) + _MARGIN_SECONDS:
            return
        alive = judgement.list_alive(tasks, nodes)
        running = judgement.list_in(alive, "running")
        is_updating = judgement.get_update_state(service) == "updating"
        if not is_updating or not judgement.finds_no_node(alive):
            return

        # Only once: if the new tasks fit nowhere, the old ones must go on serving.
        if not self._lowered:
            self._lowered = allowed.clamp(max(len(running) - 1, 1))
        if replicas > self._lowered:
            self._progress(
                f"the hosts are full, so it has {self._lowered} tasks for now"
            )
            self._before = replicas
            await self._scale(replicas, self._lowered)

    async def give_back(self) -> None:
        """Return to the number before, unless somebody has set another one."""
        if not self._before:
            return
        service = await self._client.request("GET", self._path)
        # A write would make swarm go on with an update that has failed.
        if judgement.get_update_state(service) in ("", "updating", "completed"):
            await self._scale(self._lowered, self._before)

    async def _scale(self, old: int, new: int) -> None:
        def alter(spec: dict[str, Any]) -> None:
            if automation.find_replicas(spec) == old:
                spec["Mode"]["Replicated"]["Replicas"] = new

        await self._client.change(self._path, alter)
