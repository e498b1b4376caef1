"""Follows a service's tasks during an update, because swarm keeps only the newest tasks."""

from collections.abc import Sequence

from azure_swarm.engine_api import ApiObject, Service, Task, rollout_status

_UNSTARTED = ("new", "pending", "assigned", "accepted", "preparing", "ready")


class TaskHistory:
    """The last observed state of each task of one service."""

    def __init__(self) -> None:
        self._tasks: dict[str, ApiObject] = {}
        self._waiting: Sequence[ApiObject] = ()
        self._has_gap = False

    def note(self, tasks: Sequence[ApiObject], nodes: Sequence[ApiObject]) -> None:
        """Record the tasks that swarm lists now."""
        listed = {task["ID"]: task for task in tasks}
        # If a slot's newest known task is gone, its successors may be gone too.
        newest = rollout_status.find_latest(self._tasks.values()).values()
        self._has_gap |= any(task["ID"] not in listed for task in newest)
        self._tasks |= listed
        alive = rollout_status.list_alive(tasks, nodes)
        self._waiting = rollout_status.list_in(alive, *_UNSTARTED)

    def has_only_rejections_since(self, image: str) -> bool:
        """True if every task after the last task of an image was rejected, or still waits."""
        states: set[str] = set()
        for task in sorted(self._tasks.values(), key=_get_creation, reverse=True):
            if Service(Task(task).spec).image == image:
                return states == {"rejected"} and not self._has_gap
            if task not in self._waiting:
                states.add(Task(task).state)
        return False


def _get_creation(task: ApiObject) -> str:
    return str(task["CreatedAt"])
