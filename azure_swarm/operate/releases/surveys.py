"""Reads the services and tasks that a swarm really runs."""

import collections
import dataclasses
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    automation,
    one_off_jobs,
    rollout_status,
)
from azure_swarm.operate.releases import swarm_list
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient


@dataclasses.dataclass(frozen=True)
class Survey:
    """A snapshot of a swarm's services and their tasks, and of the release list stored there."""

    listed: Mapping[str, Any] = dataclasses.field(default_factory=dict)
    services: Mapping[str, ApiObject] = dataclasses.field(default_factory=dict)
    tasks: Mapping[str, Sequence[ApiObject]] = dataclasses.field(default_factory=dict)

    @property
    def images(self) -> dict[str, str]:
        """The image that each service runs, or would start; empty if it runs several."""
        images = {}
        for name, service in self.services.items():
            specs = [Task(task).spec for task in self.list_running(name)]
            if not specs or Service(service).is_job:
                specs = [service]
            found = {Service(spec).image for spec in specs}
            images[name] = found.pop() if len(found) == 1 else ""
        return images

    def list_idle(self) -> list[str]:
        """List the jobs without a schedule, and the services that have ended for good."""
        return [
            name
            for name, service in self.services.items()
            if one_off_jobs.is_observed(service, self.tasks[name])
            and not automation.is_enabled(service["Spec"])
            # A worker may have been scaled to zero to stop a bad release.
            and (Service(service).is_job or Service(service).replicas)
        ]

    def list_one_off(self) -> list[str]:
        """List the one-off jobs that the tasks show now, or that the swarm's release list names."""
        # An idle service whose tasks have failed may be a crashed worker.
        completed = [
            name
            for name in self.list_idle()
            if rollout_status.runs_once(self.services[name], self.tasks[name])
            or not self.tasks[name]
        ]
        return sorted({*self.listed.get("once", ()), *completed})

    def list_running(self, name: str) -> list[ApiObject]:
        """List the running tasks of a service."""
        return [task for task in self.tasks[name] if Task(task).keeps_running]


def make(
    listed: Mapping[str, Any], services: Sequence[ApiObject], tasks: Sequence[ApiObject]
) -> Survey:
    """Index a swarm's services and tasks by the service's name."""
    by_id = collections.defaultdict(list)
    for task in tasks:
        by_id[task["ServiceID"]].append(task)
    named = {Service(service).name: service for service in services}
    return Survey(listed, named, {name: by_id[named[name]["ID"]] for name in named})


def take(stack: Stack) -> Survey:
    """Read the swarm's services, tasks and release list from its managers.

    Raise a `ResourceError` if the managers are unreachable.
    """

    async def ask(client: SwarmClient) -> Survey:
        tasks = await client.list_tasks()
        return make(await swarm_list.read(client), await client.list_services(), tasks)

    return stack.ask_swarm(ask)
