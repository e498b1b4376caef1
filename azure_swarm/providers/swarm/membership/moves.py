"""Tracks the progress and the outcome of moving a service's tasks off a node."""

import dataclasses
import enum
import math
from collections.abc import Sequence

from azure_swarm.engine_api import ApiObject, rollout_status
from azure_swarm.providers.swarm.services import convergence
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from azure_swarm.providers.swarm.transport.manager_errors import NoManager, QuorumLost
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

# Old and new tasks both need capacity during a move, so a shortage may be transient.
_SHORTAGE_SECONDS = 30
# While no manager responds, the state of the tasks is unknown.
_TRANSIENT = (waiting.DeadlineReached, NoManager, QuorumLost, HostUnreachable)


class Outcome(enum.Enum):
    """The possible outcomes of moving a service off a node."""

    MOVED = "moved"
    NOWHERE = "nowhere"
    FAILED = "failed"
    TOO_SLOW = "too slow"


@dataclasses.dataclass(frozen=True)
class Move:
    """The outcome of moving a service off a node, and the reason for it."""

    outcome: Outcome
    text: str = ""


@dataclasses.dataclass(frozen=True)
class Progress:
    """The progress of moving a service off a node."""

    left: int
    """How many tasks are still on the node."""
    text: str
    move: Move | None
    """The result, once the move has ended."""


def judge_move(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
    node_id: str,
    baseline: rollout_status.Baseline,
) -> Progress:
    """Evaluate the progress of moving a service off a node, based on its current state."""
    result = rollout_status.judge(service, tasks, nodes, baseline)
    alive = rollout_status.list_alive(tasks, nodes)
    left = [task for task in alive if task.get("NodeID") == node_id]

    move = None
    if rollout_status.finds_no_node(alive):
        homeless = next(task for task in alive if rollout_status.finds_no_node([task]))
        move = Move(Outcome.NOWHERE, str(homeless["Status"]["Err"]))
    elif result.verdict is rollout_status.Verdict.FAILED:
        move = Move(Outcome.FAILED, result.text)
    elif result.verdict is rollout_status.Verdict.DONE and not left:
        move = Move(Outcome.MOVED)
    return Progress(len(left), result.text, move)


async def wait_until_moved(
    client: SwarmClient,
    service_id: str,
    node_id: str,
    baseline: rollout_status.Baseline,
    *,
    seconds: float,
) -> Move:
    """Wait until a service's tasks have all moved off a node, or the move fails or times out.

    Whenever a task stops on the node, the timeout restarts at `seconds` plus the duration of one
    rolling-update step.
    """
    deadline = waiting.get_time() + seconds
    fewest_left = math.inf
    # The last time that capacity was sufficient or a task left the node.
    had_room = waiting.get_time()
    waiter = waiting.Waiter("tasks to move", math.inf)
    while True:
        move = None
        try:
            service, tasks, nodes = await convergence.poll_service(client, service_id)
            progress = judge_move(service, tasks, nodes, node_id, baseline)
        except _TRANSIENT as error:
            text = str(error).rstrip(".")
        else:
            text = progress.text
            move = progress.move
            now = waiting.get_time()
            has_advanced = progress.left < fewest_left

            lacks_room = move is not None and move.outcome is Outcome.NOWHERE
            if not lacks_room or has_advanced:
                had_room = now
            shortage_may_pass = lacks_room and now - had_room < _SHORTAGE_SECONDS
            if shortage_may_pass and rollout_status.list_eligible(service, nodes):
                move = None

            if has_advanced:
                fewest_left = progress.left
                deadline = now + seconds + rollout_status.get_step_seconds(service)
        if move is not None:
            return move
        if waiting.get_time() >= deadline:
            return Move(Outcome.TOO_SLOW, text)
        await waiter.pause()
