"""Runs a command as a one-off swarm job, based on an existing service's task template.

A plain container is not enough: only a service can use swarm secrets and join any swarm network.
"""

import copy
import datetime
import math
import re
import secrets
import sys
from collections.abc import Iterable, Sequence
from typing import Any

from azure_swarm import operate
from azure_swarm.engine_api import ApiObject, Service, Task, judgement, names
from azure_swarm.operate import terminal
from azure_swarm.operate.access import openssh, tasks
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.services import convergence, explanations
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    ignore_missing,
)
from azure_swarm.providers.swarm.types import objects

_ENDED = ("complete", "failed", "rejected", "shutdown", "orphaned")
_EXIT = re.compile(r"non-zero exit \((\d+)\)")
_STOP_SECONDS = 60
# U+FFFD has replaced invalid UTF-8, and NUL occurs only in binary data.
_NOT_TEXT = re.compile(r"[\ufffd\x00]")
# Docker drops lines once it rotates a log. It stores a header with each line.
_LOG_BYTES = 10**9
_LOG_HEADER_BYTES = 40
_LOG_OPTIONS = {"max-size": str(_LOG_BYTES), "max-file": "2"}


def make_spec(
    service: ApiObject, name: str, arguments: Sequence[str]
) -> dict[str, Any]:
    """Return the spec of a one-off job that copies a service but runs with other arguments.

    The job does not receive the service's traffic, named volumes or writable bind mounts.
    """
    owner = Service(copy.deepcopy(service))
    container = {**owner.container, "Args": list(arguments)}
    container["Healthcheck"] = {"Test": ["NONE"]}
    container["Mounts"] = [mount for mount in owner.mounts if not _has_data(mount)]
    # Docker's DNS also resolves a container's hostname, which could send traffic to the job.
    container.pop("Hostname", None)
    container.pop("Labels", None)

    template = {
        "ContainerSpec": container,
        "Networks": [{"Target": network["Target"]} for network in owner.networks],
        "Placement": owner.placement,
        # Omit reservations, so that the job can also start on fully reserved hosts.
        "Resources": {"Limits": owner.limits},
        "RestartPolicy": {"Condition": "none"},
        # `docker logs` can read the `local` driver, whichever log driver the hosts default to.
        "LogDriver": {"Name": "local", "Options": _LOG_OPTIONS},
    }
    return {
        "Name": name,
        "Labels": {names.RUN_LABEL: owner.name},
        "TaskTemplate": template,
        "Mode": {"ReplicatedJob": {"MaxConcurrent": 1, "TotalCompletions": 1}},
        "EndpointSpec": {"Mode": "dnsrr"},
    }


def _has_data(mount: ApiObject) -> bool:
    """True if a mount is a named volume or a writable bind mount."""
    if mount.get("Type") == "bind":
        return not mount.get("ReadOnly")
    return bool(mount.get("Source"))


def run(stack: Stack, service: str, arguments: Sequence[str]) -> int:
    """Run a command as a one-off job of a service, print its output, and return its exit code.

    Raise `ToolError` if input is redirected, the command cannot finish, or its output is damaged.
    """
    exec_command = stack.hints.make("exec", SERVICE=service, CMD="COMMAND")
    advice = f"Use '{exec_command}', which passes input and output unchanged."
    if terminal.has_redirected_input():
        raise operate.ToolError(
            f"'run' cannot pass input to a command, so nothing was started. {advice} "
            "If the command needs no input, add '< /dev/null'."
        )

    environment = openssh.read(stack)
    location = tasks.locate(stack, service)
    name = f"{location.name[:50]}-run-{secrets.token_hex(4)}"

    async def start(hosts: Hosts) -> ApiObject:
        client = SwarmClient(hosts, stack.swarm.managers)
        await _remove(client, await _list_forgotten(client))
        owner = await tasks.require_service(stack, client, location.name)
        for mount in filter(_has_data, Service(owner).mounts):
            terminal.log(f"The command does not get {mount['Source']}.")
        job = await client.request(
            "POST",
            "/services/create",
            body=make_spec(owner, name, arguments),
            registry_auth=state.find_pull_login(stack.export, Service(owner).image),
        )
        return await _wait_for_task(client, job["ID"], ("running", *_ENDED))

    async def finish(hosts: Hosts) -> int:
        client = SwarmClient(hosts, stack.swarm.managers)
        ended = await _wait_for_task(client, task["ServiceID"], _ENDED)
        if Task(ended).state == "complete":
            return 0
        if code := _EXIT.search(Task(ended).error):
            return int(code[1])
        reason = Task(ended).error or f"its task is {Task(ended).state}"
        cause = await explanations.quote_pull_error(client, [ended])
        raise operate.ToolError(f"The command did not run to its end: {reason}.{cause}")

    async def clean_up(hosts: Hosts) -> None:
        client = SwarmClient(hosts, stack.swarm.managers)
        jobs = await objects.find_by_name(client, "/services", name)
        await _remove(client, jobs.values())

    problem = ""
    # If this process is killed or disconnected, the manager removes the job.
    with openssh.run_afterwards(
        environment, location.leader, f"docker service rm {name}"
    ):
        try:
            task = stack.connect(start)
            if container := Task(task).container_id:
                host = location.hosts[task["NodeID"]]
                problem = _copy_output(environment, host, container)
            code = stack.connect(finish)
        finally:
            stack.connect(clean_up)

    # Check stdin again: a slow producer may write to the pipe only after the command has started.
    if terminal.has_redirected_input():
        problem = "it did not receive the piped input"
    if problem:
        raise operate.ToolError(
            f"The command exited with code {code}, but {problem}. {advice}"
        )
    return code


def _copy_output(environment: openssh.Environment, host: str, container: str) -> str:
    """Print a container's log as it is written.

    Return a description of any truncation or corruption, or an empty string if the log is intact.
    """
    problem = ""
    size = 0
    is_redirected = not sys.stdout.isatty()

    def show(line: str) -> None:
        nonlocal problem, size
        size += len(line.encode()) + _LOG_HEADER_BYTES
        if is_redirected and _NOT_TEXT.search(line):
            problem = "its output is damaged, because 'run' can only pass UTF-8 text"
        terminal.show(line)

    if openssh.read_lines(environment, host, f"docker logs --follow {container}", show):
        terminal.log("The output is cut off. Waiting for the command to exit.")
        return "its output is incomplete"
    if size >= _LOG_BYTES:
        return "its output is too large for Docker's log, and may be incomplete"
    return problem


async def _wait_for_task(
    client: SwarmClient,
    job_id: str,
    states: Sequence[str],
) -> ApiObject:
    """Wait until a job's task reaches one of the given states, and return the task."""

    async def probe(_waiter: waiting.Waiter) -> ApiObject | None:
        _, found, nodes = await convergence.read_service(client, job_id)
        if reached := judgement.list_in(found, *states):
            return reached[0]
        is_lost = found and not judgement.list_alive(found, nodes)
        if is_lost or judgement.finds_no_node(found):
            errors = judgement.quote_errors(found)
            raise operate.ToolError(f"The command has no host to run on{errors}.")
        return None

    return await waiting.wait_for("the command", probe, seconds=math.inf)


async def _list_forgotten(client: SwarmClient) -> list[ApiObject]:
    """List leftover jobs of the `run` command that ended over an hour ago.

    A job is left over if both the `run` process and the manager that would remove the job died.
    """
    limit = datetime.datetime.now(datetime.UTC) - datetime.timedelta(hours=1)
    old = {
        task["ServiceID"]
        for task in judgement.list_in(await convergence.list_tasks(client, {}), *_ENDED)
        if datetime.datetime.fromisoformat(task["Status"]["Timestamp"]) < limit
    }
    services = await client.request("GET", "/services") or []
    jobs = [one for one in services if names.RUN_LABEL in Service(one).labels]
    return [job for job in jobs if job["ID"] in old]


async def _remove(client: SwarmClient, jobs: Iterable[ApiObject]) -> None:
    """Remove jobs, and wait until their containers have stopped."""
    for job in jobs:
        await ignore_missing(client.request("DELETE", f"/services/{job['ID']}"))
        await convergence.wait_until_gone(
            client,
            Service(job).name,
            job["ID"],
            seconds=_STOP_SECONDS + judgement.get_step_seconds(job),
        )
