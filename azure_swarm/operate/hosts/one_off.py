"""Runs a command as a one-off swarm job, based on an existing service's task template.

A plain container is not enough: only a service can use swarm secrets and join any swarm network.
"""

import contextlib
import copy
import datetime
import enum
import math
import re
import secrets
from collections.abc import Iterable, Sequence
from typing import Any

from azure_swarm import operate
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    constraints,
    databases,
    homes,
    names,
    rollout_status,
)
from azure_swarm.operate import terminal
from azure_swarm.operate.access import openssh, pipes, tasks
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
from azure_swarm.providers.swarm.volumes import anonymous_volumes

_ENDED = rollout_status.ENDED_STATES
_EXIT = re.compile(r"non-zero exit \((\d+)\)")
_STOP_SECONDS = 60


class Volumes(enum.Enum):
    """A job's access to the named volumes and writable bind mounts of its service."""

    NONE = enum.auto()
    READ = enum.auto()
    WRITE = enum.auto()


def make_spec(
    service: ApiObject,
    name: str,
    arguments: Sequence[str],
    volumes: Volumes = Volumes.NONE,
) -> dict[str, Any]:
    """Return the spec of a one-off job that copies a service but runs with other arguments.

    Without arguments, the job keeps the service's own. It does not receive the service's traffic.
    """
    owner = Service(copy.deepcopy(service))
    container = dict(owner.container)
    if arguments:
        container["Args"] = list(arguments)
    container["Healthcheck"] = {"Test": ["NONE"]}
    container["Mounts"] = []
    for mount in owner.mounts:
        if volumes is Volumes.WRITE or not _has_data(mount):
            container["Mounts"].append(mount)
        elif volumes is Volumes.READ:
            container["Mounts"].append({**mount, "ReadOnly": True})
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
        # The output may contain a database's content.
        "LogDriver": {"Name": "none"},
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


def run(
    stack: Stack,
    service: str,
    arguments: Sequence[str],
    volumes: Volumes = Volumes.NONE,
    has_terminal: bool = False,
) -> int:
    """Run a command as a one-off job with this process's streams, and return its exit code.

    Raise `ToolError` if the command cannot finish, or if the connection is lost.
    """
    environment = openssh.read(stack)
    location = tasks.locate(stack, service)
    name = f"{location.name[:50]}-run-{secrets.token_hex(4)}"
    cleanup = contextlib.ExitStack()

    def run_afterwards(host: str, command: str) -> None:
        cleanup.enter_context(openssh.run_afterwards(environment, host, command))

    async def start(client: SwarmClient) -> tuple[ApiObject, pipes.Pipes]:
        await _remove(client, await _list_forgotten(client))
        owner = await tasks.require_service(stack, client, location.name)
        if volumes is Volumes.WRITE and not arguments:
            _refuse_second_server(owner)
        node = await _choose_node(stack, client, owner, name)
        streams = pipes.Pipes(location.hosts[node], f"/tmp/{name}", has_terminal)
        _explain_volumes(stack, owner, volumes, streams.host)
        if volumes is not Volumes.NONE:
            await _explain_anonymous_volumes(client.hosts, owner, streams.host)

        run_afterwards(streams.host, f"rm -rf {streams.folder}")
        job = Service(make_spec(owner, name, arguments, volumes))
        container = await streams.create(client.hosts, job.container)
        spec = job.copy_with("ContainerSpec", container)
        constraints.replace_constraints(spec, (), [f"node.id=={node}"])
        task = await _start_job(stack, client, spec)
        if Task(task).state != "running":
            raise await _explain_failure(client, task)
        return task, streams

    async def finish(client: SwarmClient) -> int:
        ended = await _wait_for_task(client, task["ServiceID"], _ENDED)
        if Task(ended).state == "complete":
            return 0
        if code := _EXIT.search(Task(ended).error):
            return int(code[1])
        raise await _explain_failure(client, ended)

    with cleanup:
        # If this process is killed or disconnected, the manager removes the job.
        run_afterwards(location.leader, f"docker service rm {name}")
        try:
            task, streams = stack.ask_swarm(start)
            if not streams.relay(environment, Task(task).container_id):
                raise operate.ToolError(
                    f"The connection to the command on {streams.host} was lost. "
                    "Its input and output may be incomplete."
                )
            return stack.ask_swarm(finish)
        finally:
            stack.ask_swarm(lambda client: _remove_named(client, name))


def _refuse_second_server(service: ApiObject) -> None:
    """Refuse to run a database's own command with write access to its files."""
    if databases.is_database(service["Spec"]) and not Service(service).is_job:
        raise operate.ToolError(
            f"Service {Service(service).name} is a database. Its own command would start a "
            "second server on the same files, which can corrupt them. Name a command to run."
        )


async def _explain_anonymous_volumes(
    hosts: Hosts, service: ApiObject, host: str
) -> None:
    """Tell the user which anonymous volumes of a service the one-off job cannot mount."""
    found = await anonymous_volumes.list_on_host(hosts, host)
    paths = {volume.path for volume in found if volume.service == Service(service).name}
    for path in sorted(paths):
        terminal.log(
            f"The command does not mount the anonymous volume at {path}, which belongs to "
            "a running task. Use 'exec' or 'cp' to reach its files."
        )


def _explain_volumes(
    stack: Stack, service: ApiObject, volumes: Volumes, host: str
) -> None:
    """Tell the user which of a service's mounts the one-off job omits, or uses on one host only."""
    sources = [mount["Source"] for mount in Service(service).mounts if _has_data(mount)]
    if volumes is not Volumes.NONE:
        for source in homes.list_data(service, homes.Kind.HOST):
            terminal.log(f"The command uses the copy of {source} on {host}.")
    elif sources:
        terminal.log(
            f"The command does not mount {', '.join(sources)}. If it needs these files, "
            f"add {stack.hints.option('VOLUMES', True)} "
            f"or {stack.hints.option('WRITE_VOLUMES', True)}."
        )


async def _choose_node(
    stack: Stack, client: SwarmClient, service: ApiObject, name: str
) -> str:
    """Return the ID of a node that may run a service and already has its image."""
    _, found, nodes = await convergence.read_service(client, service["ID"])
    active = [node["ID"] for node in nodes if node["Spec"]["Availability"] == "active"]
    for task in rollout_status.list_alive(found, nodes):
        has_image = Service(Task(task).spec).image == Service(service).image
        if has_image and Task(task).keeps_running and task["NodeID"] in active:
            return str(task["NodeID"])

    # Swarm selects a node and pulls the image for this job, whose program does not exist.
    container = {"Image": Service(service).image, "Command": ["exit 1"]}
    spec = Service(make_spec(service, name, [])).copy_with("ContainerSpec", container)
    task = await _start_job(stack, client, spec)
    if Task(task).state == "rejected":
        raise await _explain_failure(client, task)
    await _remove_named(client, name)
    return str(task["NodeID"])


async def _start_job(stack: Stack, client: SwarmClient, spec: ApiObject) -> ApiObject:
    """Create a job, and return its task once that is running or has ended."""
    job = await client.request(
        "POST",
        "/services/create",
        body=spec,
        registry_auth=state.find_pull_login(stack.export, Service(spec).image),
    )
    return await _wait_for_task(client, job["ID"], ("running", *_ENDED))


async def _explain_failure(client: SwarmClient, task: ApiObject) -> operate.ToolError:
    reason = Task(task).error or f"its task is {Task(task).state}"
    cause = await explanations.quote_pull_error(client, [task])
    return operate.ToolError(f"The command did not finish: {reason}.{cause}")


async def _wait_for_task(
    client: SwarmClient,
    job_id: str,
    states: Sequence[str],
) -> ApiObject:
    """Wait until a job's task reaches one of the given states, and return the task."""

    async def probe(_waiter: waiting.Waiter) -> ApiObject | None:
        _, found, nodes = await convergence.read_service(client, job_id)
        if reached := rollout_status.list_in(found, *states):
            return reached[0]
        is_lost = found and not rollout_status.list_alive(found, nodes)
        if is_lost or rollout_status.finds_no_node(found):
            errors = rollout_status.quote_errors(found)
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
        for task in rollout_status.list_in(await client.list_tasks(), *_ENDED)
        if datetime.datetime.fromisoformat(task["Status"]["Timestamp"]) < limit
    }
    services = await client.list_services()
    jobs = [one for one in services if names.RUN_LABEL in Service(one).labels]
    return [job for job in jobs if job["ID"] in old]


async def _remove_named(client: SwarmClient, name: str) -> None:
    jobs = await objects.find_by_name(client, "/services", name)
    await _remove(client, jobs.values())


async def _remove(client: SwarmClient, jobs: Iterable[ApiObject]) -> None:
    """Remove jobs, and wait until their containers have stopped."""
    for job in jobs:
        await ignore_missing(client.request("DELETE", f"/services/{job['ID']}"))
        await convergence.wait_until_gone(
            client,
            Service(job).name,
            job["ID"],
            seconds=_STOP_SECONDS + rollout_status.get_step_seconds(job),
        )
