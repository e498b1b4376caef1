"""Observes a host's swarm membership for `planner`, and performs the planned actions."""

import contextlib
import math
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from typing import Any, assert_never

from azure_swarm.boot import host_names
from azure_swarm.engine_api import disk, homes
from azure_swarm.engine_api.nodes import LocalState, Node, Role
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import (
    evacuation,
    evictions,
    planner,
    quorum,
    successors,
    traffic,
)
from azure_swarm.providers.swarm.membership.planner import (
    Action,
    NodeSpec,
    Snapshot,
    Verb,
)
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    ignore_missing,
)
from azure_swarm.providers.swarm.volumes import data_loss, node_data

LISTEN_ADDRESS = "0.0.0.0:2377"
_GONE_SECONDS = 60
# A Docker engine takes seconds to rejoin after a restart, and the managers detect a dead VM only
# after a delay.
_SETTLE_SECONDS = 60
_DOWN_SECONDS = 15
# Long enough for an election, and for an SSH connection that fails twice.
_CERTAIN_SECONDS = 90
# Docker's error messages (moby, daemon/cluster/errors.go). The first two both have status 503, so
# only the text distinguishes them.
_NO_MEMBER = "not part of a swarm"
_STILL_MANAGER = "participating as a manager"
_JOIN_CONTINUES = "Timeout was reached before node joined"
# Docker waits 15 seconds for its swarm agent, which is too short if a container is still stopping.
# Only another request then completes the leave.
_AGENT_STILL_STOPS = "context deadline exceeded"
_LEAVE_ATTEMPTS = 6
# What users read for each action. The argument of most actions is a node's ID, which they omit.
_PROGRESS = {
    Verb.JOIN: "joining the swarm",
    Verb.LEAVE: "leaving the swarm",
    Verb.LEAVE_BY_FORCE: "leaving the swarm by force",
    Verb.REMOVE: "removing the node from the swarm",
    Verb.LABEL: "setting the node's labels",
    Verb.PROMOTE: "promoting the node to a manager",
    Verb.DEMOTE: "demoting the manager",
    Verb.SET_AVAILABILITY: "setting the availability to {}",
    Verb.CHECK_DATA: "checking that no data would be lost",
    Verb.CHECK_SHUTDOWN: "checking that the tasks can stop",
    Verb.STOP_TRAFFIC: "leaving the load balancer",
    Verb.KEEP_TRAFFIC_AWAY: "staying out of the load balancer",
    Verb.RESUME_TRAFFIC: "returning to the load balancer",
    Verb.EVACUATE: "moving the tasks to other hosts",
    Verb.EVACUATE_FOR_NOW: "moving the tasks to other hosts",
    Verb.EVACUATE_GLOBAL: "stopping the tasks of global services",
    Verb.RELEASE: "letting the services use the host again",
    Verb.END_RESTART: "finishing the restart",
    Verb.AWAIT_QUORUM: "waiting for a leader and reachable managers",
    Verb.AWAIT_MANAGERS: "waiting for all managers",
    Verb.AWAIT_MEMBER: "waiting for the node to be ready",
    Verb.AWAIT_GONE: "waiting for the old node to be down",
    Verb.AWAIT_OTHERS: "waiting for the other nodes to serve traffic",
    Verb.AWAIT_SERVING: "waiting for every node to serve traffic",
    Verb.AWAIT_PROBES: "waiting for the load balancer to probe the managers",
    Verb.AWAIT_REQUESTS: "waiting for in-flight requests",
    Verb.AWAIT_DRAINED: "waiting for the last tasks to end",
}


class Membership:
    """Reads and changes the swarm membership of one host."""

    def __init__(
        self,
        client: SwarmClient,
        wanted: NodeSpec,
        *,
        seconds: float,
        drain_seconds: float,
        ready_seconds: float,
        progress: Callable[[str], None],
        warn: Callable[[str], None] | None = None,
    ) -> None:
        self._client = client
        self._wanted = wanted
        self._host = wanted.host
        self._seconds = seconds
        self._ready_seconds = ready_seconds
        self._traffic = traffic.Traffic(
            client,
            wanted.host,
            drain_seconds=drain_seconds,
            ready_seconds=ready_seconds,
        )
        self._progress = progress
        self._warn = warn or progress
        self.has_asked_to_join = False

    async def take_snapshot(self) -> Snapshot:
        """Return the membership state once the host and the managers agree on it.

        If they still disagree at the timeout, return the last state seen.
        """
        waiter = waiting.Waiter(
            "the host and the managers to report the same node state", _SETTLE_SECONDS
        )
        last: Snapshot | None = None
        try:
            while True:
                engine = await self._client.inspect(self._host)
                nodes = await self._client.list_nodes()
                cluster_id = await self._client.cluster_id()
                last = Snapshot(cluster_id, nodes, engine, self._client.wanted_managers)
                if planner.is_settled(self._wanted, last):
                    return last
                await waiter.pause()
        except waiting.DeadlineReached:
            if last is None:
                raise
            if last.engine is None:
                self._warn(
                    f"Host '{self._host}' does not respond over SSH, "
                    "although the managers still receive its heartbeats. "
                    "If it cannot be repaired or drained, stop its VM, "
                    "then run the command again."
                )
            return last

    async def perform(self, actions: Sequence[Action]) -> None:
        """Perform the actions in order. Each action is safe to retry after an interruption."""
        client = self._client
        seconds = self._seconds
        for action in actions:
            self._progress(_PROGRESS[action.verb].format(action.argument))
            argument = action.argument
            match action.verb:
                # The node in the swarm.
                case Verb.JOIN:
                    await self._join()
                case Verb.AWAIT_MEMBER:
                    await self._await_member()
                case Verb.LABEL:
                    await self._change_own(Labels=dict(self._wanted.labels))
                case Verb.SET_AVAILABILITY:
                    await self._change_own(Availability=argument)
                case Verb.LEAVE:
                    await self._leave()
                case Verb.LEAVE_BY_FORCE:
                    await leave_swarm(client, self._host, by_force=True)
                case Verb.AWAIT_GONE:
                    await self._await_gone(argument)
                case Verb.REMOVE:
                    # Force the removal, because the managers list a node that has just left as
                    # ready until they miss its heartbeats.
                    path = f"/nodes/{argument}"
                    removal = client.request("DELETE", path, query={"force": "true"})
                    await ignore_missing(removal)

                # The managers.
                case Verb.PROMOTE:
                    await self._change_own(Role=Role.MANAGER.value)
                case Verb.DEMOTE:
                    await self._demote(argument)
                case Verb.AWAIT_QUORUM:
                    await self._await_managers(quorum.has_quorum)
                case Verb.AWAIT_MANAGERS:
                    await self._await_managers(quorum.is_complete)

                # The traffic.
                case Verb.AWAIT_OTHERS | Verb.AWAIT_SERVING:
                    await self._await_services(leaving=argument)
                case Verb.AWAIT_PROBES:
                    await self._traffic.await_probes()
                case Verb.STOP_TRAFFIC:
                    await self._traffic.stop()
                case Verb.KEEP_TRAFFIC_AWAY:
                    await self._traffic.keep_away()
                case Verb.AWAIT_REQUESTS:
                    await self._traffic.await_end()
                case Verb.RESUME_TRAFFIC:
                    await self._resume_traffic()
                case Verb.END_RESTART:
                    await self._traffic.end_restart()

                # The tasks.
                case Verb.CHECK_DATA:
                    await evacuation.refuse_lost_data(client, argument, self._warn)
                case Verb.CHECK_SHUTDOWN:
                    await evictions.check_drain(client, argument)
                    await evacuation.check_shutdown(
                        client, argument, seconds=seconds, progress=self._progress
                    )
                case Verb.EVACUATE:
                    await self._evacuate(argument, returns=False)
                case Verb.EVACUATE_FOR_NOW:
                    await self._evacuate(argument, returns=True)
                case Verb.EVACUATE_GLOBAL:
                    await evacuation.evacuate_global(
                        client,
                        argument,
                        seconds=seconds,
                        progress=self._progress,
                    )
                case Verb.RELEASE:
                    await evacuation.release(client, argument, seconds)
                case Verb.AWAIT_DRAINED:
                    await evacuation.await_drained(
                        client,
                        self._host,
                        argument,
                        seconds=seconds,
                        warn=self._warn,
                    )
                    # Tasks may have saved files to an empty volume when they stopped.
                    async with self._cancel_drain_on_error(argument):
                        await node_data.check_departure(client, self._host)

                case _:
                    assert_never(action.verb)

    async def find_node(self) -> Node | None:
        """Return this host's swarm node, looked up by the id that its Docker engine reports."""
        engine = await self._client.inspect(self._host)
        if engine is None or not engine.node_id:
            return None
        return await self._find(engine.node_id)

    async def label_if_down(self, node_id: str, labels: Mapping[str, str]) -> bool:
        """Set the labels of a node that is down, without contacting its host.

        Return False and change nothing if the swarm does not list the node as down.
        """
        node = await self._find(node_id)
        if node is None or node.ready:
            return False
        await self._change(node_id, Labels=dict(labels))
        return True

    async def _find(self, node_id: str) -> Node | None:
        for node in await self._client.list_nodes():
            if node.node_id == node_id:
                return node
        return None

    async def _change(self, node_id: str, **fields: Any) -> None:
        def alter(spec: dict[str, Any]) -> None:
            present = spec.get("Labels") or {}
            wanted = fields.get("Labels", present)
            # Swarm would stop the services that need this label, before the disk's checks.
            wanted = disk.defer_removal(homes.STORAGE_LABEL, present, wanted)
            spec.update(fields, Labels=disk.keep_label(present, wanted))

        await self._client.change(f"/nodes/{node_id}", alter)

    async def _change_own(self, **fields: Any) -> None:
        engine = await self._client.inspect(self._host)
        if engine is None:
            # The managers can drain a host even if it is unreachable over SSH.
            nodes = await self._client.list_nodes()
            node_id = _find_id(nodes, self._host)
        else:
            node_id = engine.node_id
        if not node_id:
            raise kit.ResourceError(f"The managers no longer list node '{self._host}'.")
        await self._change(node_id, **fields)

    async def _join(self) -> None:
        swarm = await self._client.request("GET", "/swarm")
        address = await find_address(self._client, self._host)
        nodes = await self._client.list_nodes()
        body = {
            "ListenAddr": LISTEN_ADDRESS,
            "AdvertiseAddr": address,
            "RemoteAddrs": [node.manager_address for node in nodes if node.reachable],
            "JoinToken": swarm["JoinTokens"]["Worker"],
            "Availability": "drain",
        }

        engine = await self._client.hosts.engine(self._host)
        self.has_asked_to_join = True
        try:
            await engine.request("POST", "/swarm/join", body=body)
        except EngineError as error:
            # Docker continues the join in the background, and the next action waits for the node.
            if _JOIN_CONTINUES not in str(error):
                raise

    async def _leave(self) -> None:
        waiter = waiting.Waiter(f"node '{self._host}' to leave", self._seconds)
        while True:
            try:
                return await leave_swarm(self._client, self._host, by_force=False)
            except EngineError as error:
                # A demoted node learns of its new role slightly later than the managers.
                if _STILL_MANAGER not in str(error):
                    raise
            await waiter.pause("still a manager")

    async def _await_managers(self, is_safe: Callable[[Sequence[Node]], bool]) -> None:
        what = "an elected leader and reachable managers"
        waiter = waiting.Waiter(what, self._seconds)
        while not is_safe(nodes := await self._client.list_nodes()):
            states = []
            for node in nodes:
                if node.role is not Role.MANAGER:
                    continue
                if node.leader:
                    states.append(f"{node.hostname} leader")
                elif node.reachable:
                    states.append(f"{node.hostname} reachable")
                else:
                    states.append(f"{node.hostname} unreachable")
            await waiter.pause(", ".join(states))

    async def _await_member(self) -> None:
        what = f"node '{self._host}' to be listed as ready"
        waiter = waiting.Waiter(what, self._seconds)
        while True:
            node = await self.find_node()
            if node is None:
                await waiter.pause("not listed")
            # A manager must also have rejoined the Raft consensus before another manager may go
            # down.
            elif node.ready and (node.role is Role.WORKER or node.reachable):
                return
            else:
                await waiter.pause("ready" if node.ready else "not ready")

    async def _await_gone(self, node_id: str) -> None:
        """Wait until a node is down.

        Raises `ResourceError` if the node stays up, because it may belong to a different machine.
        """
        # The managers notice that a machine has died once it misses a few heartbeats.
        what = f"node '{self._host}' to be listed as down"
        waiter = waiting.Waiter(what, _GONE_SECONDS)
        try:
            while (node := await self._find(node_id)) and node.ready:
                await waiter.pause("ready")
        except waiting.DeadlineReached as error:
            node = await self._find(node_id)
            if node is None:
                return
            raise kit.ResourceError(
                f"Node '{node.hostname}' at {node.address} is still running, "
                "so it was not removed. If it is a different machine from host "
                f"'{self._host}', give one of them a different hostname."
            ) from error

    async def _demote(self, node_id: str) -> None:
        await self._change(node_id, Role=Role.WORKER.value)
        # The node must leave the Raft consensus before it can leave the swarm.
        waiter = waiting.Waiter(f"node '{self._host}' to be a worker", self._seconds)
        while (node := await self._find(node_id)) and node.manager_address:
            await waiter.pause("still a manager")

    async def _await_services(self, leaving: str) -> None:
        """Wait until the other nodes are ready to take over from the node `leaving`.

        If `leaving` is empty, wait until all nodes are serving.
        """
        client = self._client
        if leaving:
            what = f"the other nodes to serve traffic before '{self._host}' leaves"
        else:
            what = f"every node to serve traffic after '{self._host}' came back"
        waiter = waiting.Waiter(what, self._seconds)
        while True:
            info = await client.request("GET", "/info")
            managers_now = successors.read_time(info["SystemTime"])
            services = await client.list_services()
            tasks = await client.list_tasks()
            nodes = await client.list_node_objects()

            # Do not await between reading `retired` and adding this node to it. Another node could
            # retire in between.
            ages = successors.Ages(client.first_seen, waiting.get_time(), managers_now)
            missing = successors.list_missing(
                services,
                tasks,
                nodes,
                leaving=leaving,
                ages=ages,
                ready_seconds=self._ready_seconds,
                retired=client.retired.values(),
            )
            if not missing:
                break
            await waiter.pause(f"not ready: {', '.join(missing)}")
        if leaving:
            # Two nodes that leave must not rely on each other.
            client.retired[self._host] = leaving

    async def _resume_traffic(self) -> None:
        self._client.retired.pop(self._host, None)
        await self._traffic.resume()

    async def _evacuate(self, node_id: str, *, returns: bool) -> None:
        """Move the replicated services off the node, and cancel the drain if a move fails."""
        async with self._cancel_drain_on_error(node_id):
            await evacuation.evacuate(
                self._client,
                self._host,
                node_id,
                returns=returns,
                seconds=self._seconds,
                progress=self._progress,
                warn=self._warn,
            )
            if not returns:
                # A service that has just written its first file has stayed on the node.
                await node_data.check_departure(self._client, self._host)
                if self._wanted.availability == "drain":
                    await evacuation.refuse_lost_data(
                        self._client, node_id, data_loss.ignore
                    )

    @contextlib.asynccontextmanager
    async def _cancel_drain_on_error(self, node_id: str) -> AsyncIterator[None]:
        """Reactivate the node if the block fails, so that its services can run there again."""
        try:
            yield
        except kit.ResourceError:
            self._progress("canceling the drain")
            # If this rollback fails, the next run detects the unfinished work.
            with contextlib.suppress(kit.ResourceError):
                await self._change_own(Availability="active")
                await evacuation.take_back(self._client, node_id, self._seconds)
                await self._resume_traffic()
            raise


async def find_member(client: SwarmClient, host: str, node_id: str) -> Node | None:
    """Return a host's node once it is ready, or None if the host has left or never joined.

    `node_id` is empty if unknown. Raises `DeadlineReached` if the host is not ready but may still
    belong to the swarm.
    """
    down_since = math.inf
    waiter = waiting.Waiter(
        f"node '{host}' to respond or to be reported as down", _CERTAIN_SECONDS
    )
    while True:
        engine = await client.inspect(host)
        if engine is not None:
            is_another_node = node_id != "" and engine.node_id not in ("", node_id)
            if engine.state is LocalState.INACTIVE or is_another_node:
                return None

        nodes = await client.list_nodes()
        if node_id:
            known_id = node_id
        elif engine is not None:
            known_id = engine.node_id
        else:
            known_id = _find_id(nodes, host)
        node = next((node for node in nodes if node.node_id == known_id), None)

        host_state = "unreachable" if engine is None else engine.state.value
        node_state = "ready" if node and node.ready else "not ready"
        waiter.last_seen = f"the host is {host_state}, its node {node_state}"
        if node is None:
            # In any other state, Docker resumes an interrupted join automatically.
            if engine is None or engine.state is LocalState.ACTIVE:
                return None
        elif engine is not None:
            if node.ready:
                return node
        else:
            # The host is unreachable. It may be restarting, so do not assume that it has left.
            if node.ready:
                down_since = math.inf
            elif down_since == math.inf:
                down_since = waiting.get_time()
            if waiting.get_time() - down_since >= _DOWN_SECONDS:
                raise waiting.DeadlineReached(f"{waiter.last_seen}.")
        await waiter.pause()


def _find_id(nodes: Sequence[Node], host: str) -> str:
    """Return the id of a host's node. Among nodes of the same name, prefer a ready one."""
    namesakes = [node for node in nodes if host_names.matches(node.hostname, host)]
    if not namesakes:
        return ""
    return max(namesakes, key=lambda node: node.ready).node_id


async def leave_swarm(client: SwarmClient, host: str, *, by_force: bool) -> None:
    """Make a host leave its swarm, succeeding if it has already left."""
    engine = await client.hosts.engine(host)
    query = {"force": "true"} if by_force else {}
    for _ in range(_LEAVE_ATTEMPTS):
        try:
            await engine.request("POST", "/swarm/leave", query=query)
            return
        except EngineError as error:
            if _NO_MEMBER in str(error):
                return
            if _AGENT_STILL_STOPS not in str(error):
                raise
    raise kit.ResourceError(
        f"Docker on host '{host}' timed out {_LEAVE_ATTEMPTS} times while leaving the swarm "
        f"({_AGENT_STILL_STOPS}). Stop the host's VM, then run the command again."
    )


async def find_address(client: SwarmClient, host: str) -> str:
    """Return a host's IP address on its subnet, read from its end of the SSH connection."""
    output = await client.hosts.run(host, 'echo "$SSH_CONNECTION"')
    words = output.split()
    if len(words) != 4:
        raise kit.ResourceError(
            f"Host '{host}' does not report the IP address of its SSH connection."
        )
    return words[2]
