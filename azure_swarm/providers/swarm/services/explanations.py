"""Explains task failures using container logs and the Docker engines of the tasks' nodes."""

import asyncio
import itertools
import json
import re
import shlex
from collections.abc import Collection, Iterable, Sequence

from azure_swarm.engine_api import ApiObject, Task, rollout_status
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

SEARCHED_LINES = 300
"""How much of a log to read for a quote. Ruby, Java and Node print the error above its stack."""
_LOG_LINES = 20
_KEPT_CALLS = 2
# A line of a stack trace of Ruby (in two forms), Java, Node, .NET or PHP.
_CALL = re.compile(r"\s+(from|at) \S|\S+:\d+:in [`'][^']*'$|#\d+ \S")
_LONGEST_LINE = 500
_FRAME_HEADER = 8
# Shorter values, such as 1 or true, appear in many log lines by coincidence.
_SHORTEST_SECRET = 5
_EXPLAIN_SECONDS = 20
_URL_PASSWORD = re.compile(r"://[^/:@]*:([^@]+)@")
# Registry error messages for a missing image.
NO_SUCH_IMAGE = re.compile("manifest unknown|not found|no matching manifest")
# runc's log message for a program that it cannot execute, in the formats since and before 1.1.
_UNEXECUTABLE = re.compile(
    r"\n +(exec \S+|\S+ exec user process caused): exec format error\s*\Z"
)
_RUNS_ONCE = (
    " Its tasks exit successfully. "
    "If it is a one-off job, set 'restart: \"no\"' or 'deploy.mode: replicated-job'."
)
# The engine writes logfmt and quotes as Go does: like JSON, except for control
# characters (\x1b, \a, \v).
_LOGGED_ERROR = re.compile(r'error=("(?:[^"\\]|\\.)*"|\S+)')
_CONTROLS = re.compile(
    # Sequences that colour or clear a terminal.
    r"\x1b\[[0-?]*[ -/]*[@-~]"
    # Sequences that set the terminal's window title.
    r"|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)?"
    # All other control characters, except tabs and the ends of lines.
    r"|[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]"
)


async def explain(
    client: SwarmClient,
    tasks: Sequence[ApiObject],
    secrets: Collection[str] = (),
) -> str:
    """Return diagnostics for failed tasks: the pull error, health check output and log tail."""
    pull_error = hide_secrets(await quote_pull_error(client, tasks), secrets)
    health_check = await quote_health_check(client, tasks, secrets)
    log = await _quote_log(client, tasks, secrets)
    states = {task["Status"]["State"] for task in tasks}
    advice = _RUNS_ONCE if states == {"complete"} else ""
    return pull_error + (health_check or advice) + log


def hide_secrets(quote: str, secrets: Collection[str]) -> str:
    """Replace a service's secret values in task output with `[secret]`.

    A secret may have the form `NAME=value`, or be a comma-separated list of such pairs.
    """
    values = set(secrets)
    for secret in secrets:
        for part in (secret, *secret.split(",")):
            values.add(part.partition("=")[2])
        values.update(_URL_PASSWORD.findall(secret))
    # The end of a log may contain only the last lines of a secret, such as a private key.
    values.update("\n".join(values).splitlines())

    for value in sorted(values, key=len, reverse=True):
        if len(value) >= _SHORTEST_SECRET:
            quote = quote.replace(value, "[secret]")
    return quote


async def is_image_unknown(client: SwarmClient, tasks: Sequence[ApiObject]) -> bool:
    """Return whether the registry reported that the tasks' image does not exist."""
    task = _find_latest([task for task in tasks if rollout_status.lacks_image(task)])
    if task is None:
        return False
    cause = task["Status"]["Err"] + await quote_pull_error(client, [task])
    return bool(NO_SUCH_IMAGE.search(cause))


async def is_unexecutable(client: SwarmClient, tasks: Sequence[ApiObject]) -> bool:
    """Return whether the most recently exited task failed with "exec format error"."""
    return bool(_UNEXECUTABLE.search(await _quote_log(client, tasks)))


def _find_last_exit(tasks: Sequence[ApiObject]) -> ApiObject | None:
    """Return the latest task that ended by itself after it had started."""
    return _find_latest(rollout_status.list_in(tasks, "failed", "complete"))


def _find_latest(tasks: Sequence[ApiObject]) -> ApiObject | None:
    return max(tasks, key=lambda task: str(task.get("UpdatedAt", "")), default=None)


async def quote_pull_error(client: SwarmClient, tasks: Sequence[ApiObject]) -> str:
    """Describe the tasks' latest image pull failure, or return "" if the cause is unknown.

    Older Docker engines report "No such image" for a wrong digest, a rejected login and a full disk
    alike. The real cause appears only in the node's Docker daemon log.
    """
    task = _find_latest([task for task in tasks if rollout_status.lacks_image(task)])
    if task is None or not task["Status"]["Err"].startswith(rollout_status.NO_IMAGE):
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
        # An unreachable host must not mask the original failure.
        return ""
    cause = read_logged_error(line)
    return f" Host '{host}' could not pull it: {cause}." if cause else ""


async def _find_host(client: SwarmClient, task: ApiObject) -> str:
    for node in await client.list_nodes():
        if node.node_id == task.get("NodeID"):
            return node.hostname
    raise kit.ResourceError(
        f"Task {task['ID']} is not assigned to any node of the swarm."
    )


async def quote_health_check(
    client: SwarmClient,
    tasks: Sequence[ApiObject],
    secrets: Collection[str] = (),
) -> str:
    """Describe why the most recently exited task was unhealthy, or return "" if it was not.

    Swarm stops unhealthy containers. If a container then exits with 0, its task reports no error.
    """
    task = _find_last_exit(tasks)
    if task is None or not (container := Task(task).container_id):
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

    # The last checks often have empty or unrelated output, because the application is already
    # stopping. Use the most frequent output.
    failed = [check for check in health["Log"] if check["ExitCode"] != 0]
    outputs = [hide_secrets(check["Output"], secrets).strip() for check in failed]
    reasons = [output for output in outputs if output]
    reason = max(reversed(reasons), key=reasons.count, default="it gave no reason")
    return f" Its health check failed on host '{host}': {reason[:_LONGEST_LINE]}."


def read_logged_error(line: str) -> str:
    """Return the `error=` field of a Docker daemon log line, or "" if there is no such field."""
    match = _LOGGED_ERROR.search(line)
    if match is None:
        return ""
    text = match[1]
    if text.startswith('"'):
        try:
            text = str(json.loads(text))
        except ValueError:
            # JSON does not support all of Go's escape sequences.
            text = text[1:-1]
    return text.strip().rstrip(".")


async def _quote_log(
    client: SwarmClient,
    tasks: Sequence[ApiObject],
    secrets: Collection[str] = (),
) -> str:
    """Quote the end of the log of the latest task that has exited."""
    task = _find_last_exit(tasks)
    if task is None:
        return ""

    query = {"stdout": "true", "stderr": "true", "tail": str(SEARCHED_LINES)}
    try:
        async with asyncio.timeout(_EXPLAIN_SECONDS):
            stream = await client.fetch(f"/tasks/{task['ID']}/logs", query=query)
    except (kit.ResourceError, TimeoutError):
        # A log driver that stores nothing, or an unreachable host, must not mask the original
        # failure.
        return ""

    text = strip_frames(stream).decode(errors="replace")
    # A secret that was cut off would no longer be recognized.
    whole = hide_secrets(strip_controls(text), secrets).splitlines()
    lines = shorten_stack_traces(whole)[-_LOG_LINES:]
    if not lines:
        return ""
    quoted = "".join(f"\n  {line[:_LONGEST_LINE]}" for line in lines)
    return "\nIts log ends with:" + quoted


def shorten_stack_traces(lines: Iterable[str]) -> list[str]:
    """Keep only the first calls of each stack trace, so that a log's tail shows the error."""
    shortened = []
    for is_trace, group in itertools.groupby(
        lines, lambda line: bool(_CALL.match(line))
    ):
        run = list(group)
        if is_trace and len(run) > _KEPT_CALLS + 1:
            run[_KEPT_CALLS:] = [f"    ... {len(run) - _KEPT_CALLS} more calls"]
        shortened += run
    return shortened


def strip_frames(stream: bytes) -> bytes:
    """Remove Docker's stdout/stderr frame headers from a log stream.

    The log of a container with a TTY has no frames.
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
    """Remove terminal escape sequences and control characters from container output."""
    return _CONTROLS.sub("", text)
