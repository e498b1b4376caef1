"""How many replicas a service should have. Pure."""

import math
from collections.abc import Iterable, Mapping, Sequence

from azure_swarm.boot.automation.engine import Object
from azure_swarm.engine_api import automation

_QUIET_SECONDS = 300
_FULL = 0.9
# A write would make swarm forget the update, its failure, and what to roll back to.
_UNFINISHED = ("updating", "paused", "rollback_started", "rollback_paused")


class Scaler:
    """Decides for one service, and remembers what it has needed lately.

    In doubt, it needs what it has. So a new leader, a number that somebody else has set
    and a missing measurement each keep it from shrinking for five minutes.
    """

    def __init__(self) -> None:
        self._version: Object = {}
        self._replicas: int | None = None
        self._running: set[str] = set()
        self._needs: dict[float, int] = {}

    def decide(
        self,
        service: Object,
        tasks: Iterable[Object],
        processors: Mapping[str, float],
        now: float,
    ) -> int | None:
        """Return another number of replicas, or None if the present one is to stay.

        `processors` is the use by container, and `now` counts seconds.
        """
        spec = service["Spec"]
        allowed = automation.find_range(spec)
        target = automation.find_cpu_target(spec)
        if not allowed or not target:
            return None
        replicas = spec["Mode"]["Replicated"]["Replicas"]

        # A task that waits for a host uses nothing, so it is not missing.
        placed = [
            task
            for task in tasks
            if task["DesiredState"] in ("ready", "running") and task.get("NodeID")
        ]
        running = {
            task["Status"].get("ContainerStatus", {}).get("ContainerID")
            for task in placed
            if task["Status"]["State"] == "running"
        }
        # A task that has started since the last round has not had its share of the work.
        working = running & self._running
        self._running = running
        measured = [processors[key] for key in working if key in processors]

        need = _count_need(measured, automation.get_cpu_limit(spec), target)
        if not measured or len(measured) < len(placed) or replicas != self._replicas:
            need = max(need, replicas)
        self._replicas = replicas
        self._remember(need, now)

        # Just after a write, its update may not show yet.
        is_written = service["Version"] != self._version
        self._version = service["Version"]
        is_updating = service.get("UpdateStatus", {}).get("State") in _UNFINISHED
        # Whoever has set a number outside the range, such as 0, means it.
        is_outside = allowed.clamp(replicas) != replicas
        if is_written or is_updating or is_outside:
            return None

        if need <= replicas:
            need = min(replicas, max(self._needs.values()))
        self._replicas = allowed.clamp(need)
        return None if self._replicas == replicas else self._replicas

    def _remember(self, need: int, now: float) -> None:
        self._needs[now] = need
        for time in list(self._needs):
            if time <= now - _QUIET_SECONDS:
                del self._needs[time]


def _count_need(measured: Sequence[float], limit: float, target: float) -> int:
    """Return how many tasks would meet the target, up to twice those that were measured.

    So it does not go on doubling while tasks start, or find no host.
    """
    doubled = 2 * len(measured)
    # A task at its limit does not show how much more it would use.
    full = [used for used in measured if used > max(_FULL, target) * limit]
    if len(full) > len(measured) / 2:
        return doubled
    need = math.ceil(sum(measured) / (target * limit))
    return max(1, min(need, doubled))
