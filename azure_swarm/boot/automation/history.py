"""Removes the tasks of a job's old runs, and with them their containers and logs.

Swarm limits the history of other services, but keeps a job's for ever. The Engine API
cannot remove a task. Swarm's own API can, which managers serve on a socket with gRPC.
"""

import subprocess
from collections.abc import Sequence

from azure_swarm.boot.automation import engine, jobs
from azure_swarm.engine_api import automation

_KEPT_RUNS = 10

# The certificate is for another name, but only root can serve that socket.
# After a promotion or a renewal of its certificate, a manager does not negotiate HTTP/2.
_REMOVE_TASK = """
    curl --silent --show-error --max-time 10 --output /dev/null --dump-header -
    --unix-socket /run/docker/swarm/control.sock --insecure --http2-prior-knowledge
    --header Content-Type:application/grpc --data-binary @-
    https://localhost/docker.swarmkit.v1.Control/RemoveTask
"""


def list_old(tasks: Sequence[engine.Object]) -> list[str]:
    """List the ids of the tasks that have ended before the last runs."""
    runs = sorted({automation.get_run(task) for task in tasks})
    old = set(runs[:-_KEPT_RUNS])
    return [
        task["ID"]
        for task in tasks
        if automation.get_run(task) in old and task["Status"]["State"] in jobs.ENDED
    ]


def remove(task_id: str) -> None:
    """Remove a task from the swarm. Raise an `EngineError`."""
    # Protobuf's field 1 with its length, in a frame of gRPC that is not compressed.
    message = bytes([0x0A, len(task_id)]) + task_id.encode()
    frame = b"\0" + len(message).to_bytes(4, "big") + message
    try:
        answer = subprocess.run(_REMOVE_TASK.split(), input=frame, capture_output=True)
    except OSError as error:
        raise engine.EngineError(f"Task {task_id} stays: {error}") from error

    if b"grpc-status: 0" not in answer.stdout:
        said = (answer.stderr or answer.stdout).decode(errors="replace")
        raise engine.EngineError(f"Task {task_id} stays: {' '.join(said.split())}")
