"""Waits until services are complete or gone.

A failure is explained from the tasks, their logs and the engine of their node.
"""

import asyncio
import json
import math
import re
import shlex
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence

from azure_swarm.engine_api import ApiObject
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import judgement
from azure_swarm.providers.swarm.services.judgement import Verdict
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_LOG_LINES = 20
_LONGEST_LINE = 500
_FRAME_HEADER = 8
_EXPLAIN_SECONDS = 20
_LONGEST_FAILURE = 120
_MOST_RESTARTS = 3
_NODES_SECONDS = 1
_NO_IMAGE = "No such image"
# The engine writes logfmt and quotes as Go does: like JSON, except for control
# characters (\x1b, \a, \v).
_LOGGED_ERROR = re.compile(r'error=("(?:[^"\\]|\\.)*"|\S+)')
_CONTROLS = re.compile(
    # Sequences that colour or clear a terminal.
    r"\x1b\[[0-?]*[ -/]*[@-~]"
    # Sequences that name its window.
    r"|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)?"
    # All other control characters, except tabs and the ends of lines.
    r"|[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]"
)


async def read_service(
    client: SwarmClient,
    service_id: str,
) -> tuple[ApiObject, list[ApiObject], Sequence[ApiObject]]:
    """Return a service, its tasks and the nodes."""
    service = await client.request("GET", f"/services/{service_id}")
    tasks = await list_tasks(client, {"service": [service_id]})
    nodes = await client.read_shared("/nodes", _NODES_SECONDS)
    return service, tasks, nodes


async def list_tasks(
    client: SwarmClient,
    filters: Mapping[str, Sequence[str]],
) -> list[ApiObject]:
    """List the tasks that match filters of the Engine API."""
    query = {"filters": json.dumps(filters)}
    return await client.request("GET", "/tasks", query=query) or []


async def wait_until_complete(
    client: SwarmClient,
    name: str,
    service_id: str,
    baseline: judgement.Baseline,
    *,
    seconds: float,
    progress: Callable[[str], None],
    on_tasks: Callable[[Sequence[ApiObject]], Awaitable[None]] | None = None,
) -> None:
    """Wait until every task runs the wanted spec and stays up.

    Applications may exit until their database answers, so tasks that end fail a service
    only after two minutes. `on_tasks` gets the tasks each time that they were read.

    Raises a `ResourceError` with the tasks' own errors.
    """
    shown = ""
    tasks: list[ApiObject] = []
    uptimes = _Uptimes(baseline.running)

    async def probe(waiter: waiting.Waiter) -> bool | None:
        nonlocal shown, tasks
        service, tasks, nodes = await read_service(client, service_id)
        if on_tasks is not None:
            await on_tasks(tasks)

        result = judgement.judge(service, tasks, nodes, baseline)
        waiter.last_seen = result.text
        if result.text != shown:
            progress(result.text)
            shown = result.text

        seconds_left = uptimes.update(result, judgement.get_monitor_seconds(service))
        waiter.next_look = seconds_left or math.inf
        if result.verdict is Verdict.FAILED or uptimes.has_failed:
            reason = result.text
            if uptimes.has_failed:
                reason = f"no task stayed up for {_LONGEST_FAILURE} s; {reason}"
            explanation = await _explain(client, tasks)
            raise kit.ResourceError(f"Service '{name}' failed: {reason}.{explanation}")
        return True if result.verdict is Verdict.DONE and not seconds_left else None

    try:
        await waiting.wait_for(f"service '{name}' to converge", probe, seconds=seconds)
    except waiting.DeadlineReached as error:
        explanation = await _explain(client, tasks)
        raise kit.ResourceError(
            f"Service '{name}' did not converge. {error}{explanation}"
        ) from error


class _Uptimes:
    """Since when the tasks of a service have been running."""

    def __init__(self, running: Iterable[str]) -> None:
        self._since = dict.fromkeys(running, -math.inf)
        self._last_up = waiting.get_time()

    def update(self, result: judgement.Judgement, monitor: float) -> float:
        """Note the running tasks, and return the seconds until all count as up.

        A task counts as up once it has run for `monitor` seconds.
        """
        now = waiting.get_time()
        for task in result.running:
            self._since.setdefault(task, now)
        ages = [now - self._since[task] for task in result.running]
        if not result.failures or any(age >= monitor for age in ages):
            self._last_up = now
        return max([0.0, *(monitor - age for age in ages)])

    @property
    def has_failed(self) -> bool:
        """True if tasks have ended and none has stayed up for a long time."""
        return waiting.get_time() - self._last_up >= _LONGEST_FAILURE


async def find_failure(client: SwarmClient, service_id: str) -> str | None:
    """Return what is wrong with a service, or None if it is fine.

    It may have failed, keep restarting, find no node, or be in the middle of an update.
    """
    service, tasks, nodes = await read_service(client, service_id)
    result = judgement.judge(service, tasks, nodes)
    restarts = result.failures >= _MOST_RESTARTS and not result.running
    stuck = judgement.finds_no_node(judgement.list_alive(tasks, nodes))
    updating = (service.get("UpdateStatus") or {}).get("State") == "updating"
    if result.verdict is Verdict.FAILED or restarts or stuck or updating:
        return result.text
    return None


async def wait_until_gone(
    client: SwarmClient,
    name: str,
    service_id: str,
    *,
    seconds: float,
) -> None:
    """Wait until a deleted service's tasks have ended, which frees its networks."""

    async def probe(waiter: waiting.Waiter) -> bool | None:
        # The engine answers 404 to a filter with the id of a deleted service.
        named = await list_tasks(client, {"name": [name]})
        tasks = [task for task in named if task["ServiceID"] == service_id]
        nodes = await client.read_shared("/nodes", _NODES_SECONDS)
        left = judgement.list_alive(tasks, nodes)
        waiter.last_seen = f"{len(left)} tasks that have not ended"
        return None if left else True

    await waiting.wait_for(
        f"the tasks of service '{name}' to stop",
        probe,
        seconds=seconds,
    )


async def _explain(client: SwarmClient, tasks: Sequence[ApiObject]) -> str:
    """Quote what only the nodes know about failed tasks."""
    pull_error = await quote_pull_error(client, tasks)
    health_check = await quote_health_check(client, tasks)
    log = await _quote_log(client, tasks)
    return pull_error + health_check + log


def _find_latest(tasks: Sequence[ApiObject]) -> ApiObject | None:
    return max(tasks, key=lambda task: str(task.get("UpdatedAt", "")), default=None)


async def quote_pull_error(client: SwarmClient, tasks: Sequence[ApiObject]) -> str:
    """Say why the latest task without an image could not pull it; empty if unknown.

    To swarm, a wrong digest, a refused login and a full disk are all "No such image".
    Only the log of the node's engine has the cause.
    """
    without_image = [
        task
        for task in tasks
        if str(task["Status"].get("Err") or "").startswith(_NO_IMAGE)
    ]
    task = _find_latest(without_image)
    if task is None:
        return ""

    pattern = shlex.quote(f"pulling image failed.*task.id={task['ID']}")
    command = (
        "sudo journalctl --unit docker --output cat --no-pager "
        f"| grep {pattern} | tail -n 1"
    )
    try:
        host = await _find_host(client, task)
        line = await client.hosts.run(host, command, seconds=_EXPLAIN_SECONDS)
    except kit.ResourceError:
        # A host that is gone must not hide the failure itself.
        return ""
    cause = read_logged_error(line)
    return f" Host '{host}' could not pull it: {cause}." if cause else ""


async def _find_host(client: SwarmClient, task: ApiObject) -> str:
    for node in await client.list_nodes():
        if node.node_id == task.get("NodeID"):
            return node.hostname
    raise kit.ResourceError(f"Task {task['ID']} is on no node of the swarm.")


async def quote_health_check(client: SwarmClient, tasks: Sequence[ApiObject]) -> str:
    """Say why the latest task that ended was unhealthy; empty if it was not.

    Swarm stops an unhealthy container. If it then exits with 0, its task has no error.
    """
    ended = [
        task for task in tasks if task["Status"]["State"] in ("failed", "complete")
    ]
    task = _find_latest(ended)
    if task is None:
        return ""
    container = (task["Status"].get("ContainerStatus") or {}).get("ContainerID")
    if not container:
        return ""

    try:
        async with asyncio.timeout(_EXPLAIN_SECONDS):
            host = await _find_host(client, task)
            engine = await client.hosts.engine(host)
            found = await engine.request("GET", f"/containers/{container}/json")
    except (kit.ResourceError, TimeoutError):
        return ""
    health = found["State"].get("Health") or {}
    if health.get("Status") != "unhealthy" or not health.get("Log"):
        return ""

    # The last checks often say nothing, since the application is stopping already.
    failed = [check for check in health["Log"] if check["ExitCode"] != 0]
    outputs = [check["Output"].strip() for check in failed]
    reasons = [output for output in outputs if output]
    reason = reasons[-1][:_LONGEST_LINE] if reasons else "it gave no reason"
    return f" Its health check failed on host '{host}': {reason}."


def read_logged_error(line: str) -> str:
    """Return the error in a line of the engine's log; empty if it has none."""
    match = _LOGGED_ERROR.search(line)
    if match is None:
        return ""
    text = match[1]
    if text.startswith('"'):
        try:
            text = str(json.loads(text))
        except ValueError:
            # JSON lacks some of Go's escapes.
            text = text[1:-1]
    return text.strip().rstrip(".")


async def _quote_log(client: SwarmClient, tasks: Sequence[ApiObject]) -> str:
    """Quote the end of the log of the latest task that failed after it had started."""
    task = _find_latest([task for task in tasks if task["Status"]["State"] == "failed"])
    if task is None:
        return ""

    query = {"stdout": "true", "stderr": "true", "tail": str(_LOG_LINES)}
    try:
        async with asyncio.timeout(_EXPLAIN_SECONDS):
            stream = await client.fetch(f"/tasks/{task['ID']}/logs", query=query)
    except (kit.ResourceError, TimeoutError):
        # A log driver that keeps nothing, or a host that is gone, must not hide the
        # failure itself.
        return ""

    text = strip_frames(stream).decode(errors="replace")
    lines = strip_controls(text).splitlines()[-_LOG_LINES:]
    if not lines:
        return ""
    quoted = "".join(f"\n  {line[:_LONGEST_LINE]}" for line in lines)
    return "\nIts log ends with:" + quoted


def strip_frames(stream: bytes) -> bytes:
    """Return the text of a log without the frames that mark stdout and stderr.

    The log of a terminal has no frames.
    """
    texts: list[bytes] = []
    while len(stream) >= _FRAME_HEADER:
        # A header has the number of the stream, three zeros and the size of the text.
        if stream[0] not in (0, 1, 2) or stream[1:4] != bytes(3):
            break
        size = int.from_bytes(stream[4:_FRAME_HEADER], "big")
        end = _FRAME_HEADER + size
        texts.append(stream[_FRAME_HEADER:end])
        stream = stream[end:]
    return b"".join([*texts, stream])


def strip_controls(text: str) -> str:
    """Return a container's output without the characters that control a terminal."""
    return _CONTROLS.sub("", text)
