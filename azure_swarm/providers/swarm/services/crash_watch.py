"""Watches a service's new tasks for a crash that comes after swarm's monitor period.

docs/adr/services.md explains why the monitor period itself is not extended.
"""

from collections.abc import Sequence

from azure_swarm.engine_api import ApiObject, Service, rollout_status
from azure_swarm.providers.swarm.transport import waiting


class Watch:
    """Follows each new task of a service for its first `seconds`, across polls."""

    def __init__(self, seconds: float, baseline: rollout_status.Baseline) -> None:
        self._seconds = seconds
        self._older = baseline.running
        self._deadlines: dict[str, float] = {}
        self._watched: set[str] = set()
        self.has_crash = False
        """Whether a watched task has just failed in a way that fails the update."""
        self.seconds_left = 0.0
        """Seconds until all running tasks have been watched."""
        self.is_needless = False
        """Whether the version is known to load, so that no task needs to be watched."""

    def note(
        self,
        service: ApiObject,
        tasks: Sequence[ApiObject],
        result: rollout_status.Judgement,
    ) -> None:
        """Update the watch with the result of the latest poll."""
        watched = [task for task in tasks if task["ID"] in self._watched]
        has_failed = bool(rollout_status.list_in(watched, "failed"))
        self.has_crash = has_failed and not self._tolerates_crashes(service)

        # A worker may exit with 0 after some jobs. An older task that stays runs this version.
        if rollout_status.list_in(watched, "complete") or result.running & self._older:
            self.is_needless = True

        now = waiting.get_time()
        starting = set() if self.is_needless else result.running
        for task in starting:
            self._deadlines.setdefault(task, now + self._seconds)
        self._watched = {task for task in starting if self._deadlines[task] > now}
        ends = [self._deadlines[task] for task in self._watched]
        self.seconds_left = max(ends, default=now) - now

    def _tolerates_crashes(self, service: ApiObject) -> bool:
        """True if a crashed task may be followed by one that stays up.

        A new service may exit until its database responds, and `update_config` may allow failures.
        """
        update = Service(service).update
        continues = update.get("FailureAction") == "continue"
        return not self._older or continues or bool(update.get("MaxFailureRatio"))
