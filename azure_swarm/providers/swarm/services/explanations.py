"""Explains why tasks have failed, from their logs and the engines of their nodes."""

import asyncio
import json
import re
import shlex
from collections.abc import Collection, Sequence

from azure_swarm.engine_api import ApiObject, Task, judgement
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_LOG_LINES = 20
_LONGEST_LINE = 500
_FRAME_HEADER = 8
# A shorter value, such as 1 or true, is in many lines by chance.
_SHORTEST_SECRET = 5
_EXPLAIN_SECONDS = 20
_URL_PASSWORD = re.compile(r"://[^/:@]*:([^@]+)@")
# What a registry says about an image that it does not have.
_NO_SUCH_IMAGE = re.compile("manifest unknown|not found|no matching manifest")
# What runc writes into the log in place of a program, since 1.1 and before.
_UNEXECUTABLE = re.compile(
    r"\n +(exec \S+|\S+ exec user process caused): exec format error\s*\Z"
)
_RUNS_ONCE = (
    " Its tasks end with success; if it is meant to run once, "
    "write 'restart: \"no\"' or 'deploy.mode: replicated-job'."
)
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


async def explain(client: SwarmClient, tasks: Sequence[ApiObject]) -> str:
    """Quote what only the nodes know about tasks that should not have ended."""
    pull_error = await quote_pull_error(client, tasks)
    health_check = await quote_health_check(client, tasks)
    log = await _quote_log(client, tasks)
    states = {task["Status"]["State"] for task in tasks}
    advice = _RUNS_ONCE if states == {"complete"} else ""
    return pull_error + (health_check or advice) + log


def hide_secrets(quote: str, secrets: Collection[str]) -> str:
    """Return what a task has printed without the secret texts of its spec.

    Such a text may have the form `NAME=value`, or be several of these with commas.
    """
    values = set(secrets)
    for secret in secrets:
        for part in (secret, *secret.split(",")):
            values.add(part.partition("=")[2])
        values.update(_URL_PASSWORD.findall(secret))

    for value in sorted(values, key=len, reverse=True):
        if len(value) >= _SHORTEST_SECRET:
            quote = quote.replace(value, "[secret]")
    return quote


async def is_image_unknown(client: SwarmClient, tasks: Sequence[ApiObject]) -> bool:
    """True if the registry has answered that it lacks the image of these tasks."""
    task = _find_latest([task for task in tasks if judgement.lacks_image(task)])
    if task is None:
        return False
    cause = task["Status"]["Err"] + await quote_pull_error(client, [task])
    return bool(_NO_SUCH_IMAGE.search(cause))


async def is_unexecutable(client: SwarmClient, tasks: Sequence[ApiObject]) -> bool:
    """True if the kernel has refused the program of the latest task that has exited."""
    return bool(_UNEXECUTABLE.search(await _quote_log(client, tasks)))


def _find_last_exit(tasks: Sequence[ApiObject]) -> ApiObject | None:
    """Return the latest task that ended by itself after it had started."""
    return _find_latest(judgement.list_in(tasks, "failed", "complete"))


def _find_latest(tasks: Sequence[ApiObject]) -> ApiObject | None:
    return max(tasks, key=lambda task: str(task.get("UpdatedAt", "")), default=None)


async def quote_pull_error(client: SwarmClient, tasks: Sequence[ApiObject]) -> str:
    """Say why the latest task without an image could not pull it; empty if unknown.

    To older engines, a wrong digest, a refused login and a full disk are all "No such
    image". Only the log of the node's engine has the cause.
    """
    task = _find_latest([task for task in tasks if judgement.lacks_image(task)])
    if task is None or not task["Status"]["Err"].startswith(judgement.NO_IMAGE):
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

    # The last checks often say nothing or something else, since the application is
    # stopping already. So take what most of them say.
    failed = [check for check in health["Log"] if check["ExitCode"] != 0]
    outputs = [check["Output"].strip() for check in failed]
    reasons = [output for output in outputs if output]
    reason = max(reversed(reasons), key=reasons.count, default="it gave no reason")
    return f" Its health check failed on host '{host}': {reason[:_LONGEST_LINE]}."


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
    """Quote the end of the log of the latest task that has exited."""
    task = _find_last_exit(tasks)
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
