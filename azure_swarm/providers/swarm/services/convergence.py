"""Waits until services are complete or gone, and explains failures from tasks, their logs and the node's engine."""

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
# The sequences of a terminal, and all other control characters but tabs and the ends of lines.
_CONTROLS = re.compile(
    r"\x1b\[[0-?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)?|[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]"
)


async def read_service(
    client: SwarmClient, service_id: str
) -> tuple[ApiObject, list[ApiObject], Sequence[ApiObject]]:
    """Return a service, its tasks and the nodes."""
    service = await client.request("GET", f"/services/{service_id}")
    tasks = await list_tasks(client, {"service": [service_id]})
    return service, tasks, await client.read_shared("/nodes", _NODES_SECONDS)


async def list_tasks(
    client: SwarmClient, filters: Mapping[str, Sequence[str]]
) -> list[ApiObject]:
    """List the tasks that match filters of the Engine API."""
    return (
        await client.request("GET", "/tasks", query={"filters": json.dumps(filters)})
        or []
    )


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

    Raises a `ResourceError` with the tasks' own errors.

    `on_tasks` gets the tasks each time that they were read.

    Applications may exit until their database answers, so tasks that end fail a service
    only after two minutes.
    """
    shown = ""
    tasks = list[ApiObject]()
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
        missing = uptimes.update(result, judgement.get_monitor_seconds(service))
        waiter.next_look = missing or math.inf
        if result.verdict is Verdict.FAILED or uptimes.has_failed:
            reason = (
                f"no task stayed up for {_LONGEST_FAILURE} s; "
                if uptimes.has_failed
                else ""
            )
            raise kit.ResourceError(
                f"Service '{name}' failed: {reason}{result.text}.{await _explain(client, tasks)}"
            )
        return True if not missing and result.verdict is Verdict.DONE else None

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
        """Add what runs now, and return in how many seconds all of it will have been running for `monitor` seconds."""
        now = waiting.get_time()
        ages = [now - self._since.setdefault(task, now) for task in result.running]
        if not result.failures or any(age >= monitor for age in ages):
            self._last_up = now
        return max([0.0, *(monitor - age for age in ages)])

    @property
    def has_failed(self) -> bool:
        """True if tasks have ended and none has stayed up for a long time."""
        return waiting.get_time() - self._last_up >= _LONGEST_FAILURE


async def find_failure(client: SwarmClient, service_id: str) -> str | None:
    """Return why a service has failed, keeps restarting, finds no node or is being updated; None if it is fine."""
    service, tasks, nodes = await read_service(client, service_id)
    result = judgement.judge(service, tasks, nodes)
    restarts = result.failures >= _MOST_RESTARTS and not result.running
    stuck = judgement.finds_no_node(judgement.list_alive(tasks, nodes))
    updating = (service.get("UpdateStatus") or {}).get("State") == "updating"
    return (
        result.text
        if result.verdict is Verdict.FAILED or restarts or stuck or updating
        else None
    )


async def wait_until_gone(
    client: SwarmClient, name: str, service_id: str, *, seconds: float
) -> None:
    """Wait until the tasks of a deleted service have ended, which frees its networks."""

    async def probe(waiter: waiting.Waiter) -> bool | None:
        # By name, since the engine answers 404 to a filter with the id of a deleted service.
        tasks = [
            task
            for task in await list_tasks(client, {"name": [name]})
            if task["ServiceID"] == service_id
        ]
        left = judgement.list_alive(
            tasks, await client.read_shared("/nodes", _NODES_SECONDS)
        )
        waiter.last_seen = f"{len(left)} tasks that have not ended"
        return None if left else True

    await waiting.wait_for(
        f"the tasks of service '{name}' to stop", probe, seconds=seconds
    )


async def _explain(client: SwarmClient, tasks: Sequence[ApiObject]) -> str:
    """Quote what only the nodes know about failed tasks: why an image is missing, a health check, the end of a log."""
    sentences = [
        await quote_pull_error(client, tasks),
        await quote_health_check(client, tasks),
    ]
    return "".join([*sentences, await _quote_log(client, tasks)])


def _find_latest(tasks: Sequence[ApiObject]) -> ApiObject | None:
    return max(tasks, key=lambda task: str(task.get("UpdatedAt", "")), default=None)


async def quote_pull_error(client: SwarmClient, tasks: Sequence[ApiObject]) -> str:
    """Return, as a sentence, why the latest task without an image could not pull it; empty if unknown.

    To swarm, a wrong digest, a refused login and a full disk are all "No such image".
    Only the log of the node's engine has the cause.
    """
    task = _find_latest(
        [
            task
            for task in tasks
            if str(task["Status"].get("Err") or "").startswith(_NO_IMAGE)
        ]
    )
    if task is None:
        return ""
    pattern = shlex.quote(f"pulling image failed.*task.id={task['ID']}")
    command = f"sudo journalctl --unit docker --output cat --no-pager | grep {pattern} | tail -n 1"
    try:
        host = await _find_host(client, task)
        cause = read_logged_error(
            await client.hosts.run(host, command, seconds=_EXPLAIN_SECONDS)
        )
    except kit.ResourceError:
        # A host that is gone must not hide the failure itself.
        return ""
    return f" Host '{host}' could not pull it: {cause}." if cause else ""


async def _find_host(client: SwarmClient, task: ApiObject) -> str:
    for node in await client.list_nodes():
        if node.node_id == task.get("NodeID"):
            return node.hostname
    raise kit.ResourceError(f"Task {task['ID']} is on no node of the swarm.")


async def quote_health_check(client: SwarmClient, tasks: Sequence[ApiObject]) -> str:
    """Return, as a sentence, why the container of the latest task that ended was unhealthy; empty if it was not.

    Swarm stops such a container. If it then exits with 0, its task has no error.
    """
    task = _find_latest(
        [task for task in tasks if task["Status"]["State"] in ("failed", "complete")]
    )
    container = ((task or {}).get("Status", {}).get("ContainerStatus") or {}).get(
        "ContainerID"
    )
    if task is None or not container:
        return ""
    try:
        async with asyncio.timeout(_EXPLAIN_SECONDS):
            host = await _find_host(client, task)
            found = await (await client.hosts.engine(host)).request(
                "GET", f"/containers/{container}/json"
            )
    except (kit.ResourceError, TimeoutError):
        return ""
    health = found["State"].get("Health") or {}
    if health.get("Status") != "unhealthy" or not health.get("Log"):
        return ""
    # The last checks often say nothing, since the application is stopping already.
    outputs = [
        check["Output"].strip() for check in health["Log"] if check["ExitCode"] != 0
    ]
    reason = next(
        (text[:_LONGEST_LINE] for text in reversed(outputs) if text),
        "it gave no reason",
    )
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
    """Quote the end of the log of the latest task that failed after its container had started."""
    task = _find_latest([task for task in tasks if task["Status"]["State"] == "failed"])
    if task is None:
        return ""
    query = {"stdout": "true", "stderr": "true", "tail": str(_LOG_LINES)}
    try:
        # A log driver that keeps nothing, or a host that is gone, must not hide the failure itself.
        async with asyncio.timeout(_EXPLAIN_SECONDS):
            stream = await client.fetch(f"/tasks/{task['ID']}/logs", query=query)
    except (kit.ResourceError, TimeoutError):
        return ""
    lines = strip_controls(strip_frames(stream).decode(errors="replace")).splitlines()[
        -_LOG_LINES:
    ]
    return (
        "".join(
            ["\nIts log ends with:", *(f"\n  {line[:_LONGEST_LINE]}" for line in lines)]
        )
        if lines
        else ""
    )


def strip_frames(stream: bytes) -> bytes:
    """Return the text of a log without the frames that mark stdout and stderr; a terminal's log has none."""
    texts: list[bytes] = []
    while (
        len(stream) >= _FRAME_HEADER
        and stream[0] in (0, 1, 2)
        and stream[1:4] == bytes(3)
    ):
        size = int.from_bytes(stream[4:_FRAME_HEADER], "big")
        texts.append(stream[_FRAME_HEADER : _FRAME_HEADER + size])
        stream = stream[_FRAME_HEADER + size :]
    return b"".join([*texts, stream])


def strip_controls(text: str) -> str:
    """Return what a container wrote without what would colour a terminal, name its window or clear it."""
    return _CONTROLS.sub("", text)
