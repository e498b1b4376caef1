"""Finds out where copies of services' data exist: on the data disk or on hosts' local disks.

An unreachable host is assumed to still hold its data.
"""

import asyncio
import collections
import contextlib
import copy
import dataclasses
import functools
from collections.abc import Iterable, Mapping, Sequence

from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    constraints,
    disk,
    homes,
    rollout_status,
)
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk


@dataclasses.dataclass(frozen=True)
class Facts:
    """The swarm's services, tasks and nodes, and the volume locations that its hosts reported."""

    services: Sequence[ApiObject]
    tasks: Sequence[ApiObject]
    nodes: Sequence[ApiObject]
    silent: frozenset[str] = frozenset()
    """The hosts that are down or unreachable."""
    leaving: frozenset[str] = frozenset()
    """The hosts that this run deletes."""
    places: Mapping[str, set[tuple[str, str]]] = dataclasses.field(default_factory=dict)
    """The (location, volume) pairs that each host reported through `HostDisk.list_places`."""
    planned: Mapping[str, ApiObject] = dataclasses.field(default_factory=dict)
    """The mounts that this run gives each service, as a partial spec."""

    def list_seen(self, place: str, volume: str) -> list[str]:
        """List the hosts that reported a volume in a given location, such as "host" or "disk"."""
        return [host for host, found in self.places.items() if (place, volume) in found]

    def list_holders(self, data: str) -> list[str]:
        """List the hosts that store files of a volume or bind mount on their local disks.

        Unreachable hosts are included if services or tasks indicate that they hold the
        data.
        """
        seen = self.list_seen("host", data)
        if not self.silent:
            return seen

        held = self.list_users(data)
        for task in self.tasks:
            if _keeps_on_host(Task(task).spec, data):
                held += self._list_hosts([task])
        for spec in self.list_paused(data):
            held += list_suitable(spec, self.nodes)
        unseen = [host for host in held if host in self.silent]
        return list(dict.fromkeys([*seen, *unseen]))

    def list_paused(self, data: str) -> list[ApiObject]:
        """List the specs of paused services that store this volume or bind mount on local disks."""
        paused = filter(disk.is_paused, (service["Spec"] for service in self.services))
        return [spec for spec in paused if _keeps_on_host(spec, data)]

    def list_users(self, data: str) -> list[str]:
        """List the hosts where services use a local copy of a volume or bind mount.

        Hosts of long-running services come first, because their data matters more than data
        that a job has prepared.
        """
        services = [
            item for item in self.services if _keeps_on_host(item["Spec"], data)
        ]
        services.sort(key=lambda service: Service(service).may_end)
        hosts = [host for service in services for host in self.list_used(service)]
        return list(dict.fromkeys(hosts))

    def list_running(self, service: ApiObject) -> list[str]:
        """List the hosts where a service's tasks run, or are about to."""
        own = self._tasks_by_service[service["ID"]]
        return self._list_hosts(rollout_status.list_alive(own, self.nodes))

    def is_finished(self, service: ApiObject) -> bool:
        """True if a service is a one-off job that has ended."""
        own = self._tasks_by_service[service["ID"]]
        return rollout_status.runs_once(service, own) and not self.list_running(service)

    def list_used(self, service: ApiObject) -> list[str]:
        """List the hosts where a service runs, or else where it ran last."""
        if running := self.list_running(service):
            return running
        earlier = self._list_hosts(self._tasks_by_service[service["ID"]])
        # Swarm does not keep the most recent tasks of a paused service.
        if earlier and not disk.is_paused(service["Spec"]):
            return earlier[-1:]
        suitable = list_suitable(service["Spec"], self.nodes)
        return suitable if len(suitable) == 1 else []

    def list_mounted(self, service: ApiObject) -> list[str]:
        """List a service's volumes and bind mounts that are not on the data disk.

        Includes the mounts of tasks that still run an earlier spec, because an update that
        has not reached them may be rolled back. Also includes the mounts that this run adds.
        """
        found = homes.list_off_disk(service["Spec"])
        found += homes.list_off_disk(self.planned.get(Service(service).name, {}))
        for task in rollout_status.list_in(
            self._tasks_by_service[service["ID"]], "running"
        ):
            found += homes.list_off_disk(Task(task).spec)
        return list(dict.fromkeys(home.data for home in found))

    @functools.cached_property
    def _tasks_by_service(self) -> Mapping[str, list[ApiObject]]:
        index = collections.defaultdict(list)
        for task in sorted(self.tasks, key=lambda task: str(task["CreatedAt"])):
            index[task["ServiceID"]].append(task)
        return index

    def _list_hosts(self, tasks: Iterable[ApiObject]) -> list[str]:
        """List the hosts that these tasks were assigned to, skipping rejected tasks."""
        hosts = {node["ID"]: read_hostname(node) for node in self.nodes}
        return [
            hosts[task["NodeID"]]
            for task in tasks
            if task.get("NodeID") in hosts and task["Status"]["State"] != "rejected"
        ]

    def list_followers(self, volume: str) -> list[ApiObject]:
        """List the services that mount this volume from the data disk."""
        return [
            service
            for service in self.services
            if volume in homes.list_data(service["Spec"], homes.Kind.DISK)
        ]

    def name_node(self, node_id: str) -> str:
        """Return a node's host name, or an empty string if the swarm does not list the node."""
        hosts = (read_hostname(node) for node in self.nodes if node["ID"] == node_id)
        return next(hosts, "")

    def find_service(self, name: str) -> ApiObject | None:
        """Return the service with this name, or None if it does not exist."""
        named = (item for item in self.services if item["Spec"]["Name"] == name)
        return next(named, None)

    @property
    def answering(self) -> set[str]:
        """The swarm's hosts that are not known to be down or unreachable."""
        return set(map(read_hostname, self.nodes)) - self.silent

    @property
    def disk_hosts(self) -> list[str]:
        """The hosts whose node label says that the data disk is attached to them."""
        return [read_hostname(node) for node in self.nodes if disk.is_on(node)]


def _keeps_on_host(spec: ApiObject, data: str) -> bool:
    return data in homes.list_data(spec, homes.Kind.HOST)


def list_suitable(spec: ApiObject, nodes: Sequence[ApiObject]) -> list[str]:
    """List the hosts that satisfy a service's placement rules, including unreachable hosts.

    A paused service is evaluated as if it had been resumed.
    """
    resumed = copy.deepcopy(dict(spec))
    disk.resume(resumed)
    suitable = [node for node in nodes if rollout_status.suits(resumed, node)]
    return list(dict.fromkeys(map(read_hostname, suitable)))


async def read_swarm(client: SwarmClient) -> Facts:
    """Read the swarm's services, tasks and nodes from the managers."""
    services = await client.list_services()
    tasks = await client.list_tasks()
    nodes = await client.list_node_objects()
    # A lost machine and its replacement have the same name.
    ready = {read_hostname(node) for node in nodes if constraints.is_ready(node)}
    silent = frozenset(map(read_hostname, nodes)) - ready
    planned = client.planned_mounts
    return Facts(services, tasks, nodes, silent, client.leaving, planned=planned)


async def ask_hosts(
    client: SwarmClient,
    facts: Facts,
    data: Iterable[str],
    hosts: Iterable[str] | None = None,
) -> Facts:
    """Ask hosts where they store these volumes, and return `facts` with the results added.

    By default, all hosts are queried. Bind mounts are skipped, because the files in a
    host's folder may not belong to the service.
    """
    volumes = sorted({name for name in data if not name.startswith("/")})
    if not volumes:
        return facts
    asked = set(map(read_hostname, facts.nodes) if hosts is None else hosts)
    places = {}

    async def ask(host: str) -> None:
        with contextlib.suppress(HostUnreachable):
            places[host] = await HostDisk(client, host).list_places(volumes)

    await asyncio.gather(*map(ask, sorted(asked - facts.silent)))
    silent = facts.silent | (asked - places.keys())
    return dataclasses.replace(
        facts, silent=silent, places=dict(sorted(places.items()))
    )
