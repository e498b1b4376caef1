"""The membership of one host: takes snapshots for `planner`, and performs the actions that it plans."""

import contextlib
import functools
import math
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any

from azure_swarm.boot import host_names
from azure_swarm.engine_api import disk
from azure_swarm.engine_api.nodes import EngineInfo, LocalState, Node, Role
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import (
    evacuation,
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

LISTEN_ADDRESS = "0.0.0.0:2377"
_GONE_SECONDS = 60
# An engine needs seconds to return after a restart, and the managers notice late that a
# machine has died.
_SETTLE_SECONDS = 60
_DOWN_SECONDS = 15
# Long enough for an election, and for an SSH connection that fails twice.
_CERTAIN_SECONDS = 90
# The engine's answers (moby, daemon/cluster/errors.go); both have status 503, so only
# the text tells them apart.
_NO_MEMBER = "not part of a swarm"
_STILL_MANAGER = "participating as a manager"
_JOIN_CONTINUES = "Timeout was reached before node joined"
_WAITS = {
    Verb.AWAIT_QUORUM: "waiting for a leader and reachable managers",
    Verb.AWAIT_MANAGERS: "waiting for all managers",
    Verb.AWAIT_MEMBER: "waiting for the node to be ready",
    Verb.AWAIT_GONE: "waiting for the old node to be down",
    Verb.AWAIT_OTHERS: "waiting for the other nodes to serve",
    Verb.AWAIT_SERVING: "waiting for every node to serve",
    Verb.AWAIT_PROBES: "waiting for the load balancer to find the managers",
    Verb.AWAIT_REQUESTS: "waiting for the last requests",
    Verb.AWAIT_DRAINED: "waiting for the last tasks to end",
}


class Membership:
    """The membership of one host."""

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
        self._steps = self._make_steps()

    def _make_steps(self) -> Mapping[Verb, Callable[[str], Awaitable[None]]]:
        client = self._client
        seconds = self._seconds
        progress = self._progress
        return {
            Verb.JOIN: self._join,
            Verb.LEAVE: self._leave,
            Verb.LEAVE_BY_FORCE: lambda _: leave_swarm(
                client, self._host, by_force=True
            ),
            Verb.AWAIT_QUORUM: lambda _: self._await_managers(quorum.has_quorum),
            Verb.AWAIT_MANAGERS: lambda _: self._await_managers(quorum.is_complete),
            Verb.AWAIT_MEMBER: self._await_member,
            Verb.AWAIT_GONE: self._await_gone,
            Verb.LABEL: lambda _: self._change_own(Labels=dict(self._wanted.labels)),
            Verb.PROMOTE: lambda _: self._change_own(Role=Role.MANAGER.value),
            Verb.DEMOTE: self._demote,
            Verb.SET_AVAILABILITY: lambda availability: self._change_own(
                Availability=availability
            ),
            Verb.CHECK_DATA: lambda node_id: evacuation.refuse_lost_data(
                client, node_id, self._warn
            ),
            Verb.AWAIT_OTHERS: self._await_services,
            Verb.AWAIT_SERVING: self._await_services,
            Verb.AWAIT_PROBES: lambda _: self._traffic.await_probes(),
            Verb.STOP_TRAFFIC: lambda _: self._traffic.stop(),
            Verb.KEEP_TRAFFIC_AWAY: lambda _: self._traffic.keep_away(),
            Verb.AWAIT_REQUESTS: lambda _: self._traffic.await_end(),
            Verb.RESUME_TRAFFIC: self._resume_traffic,
            Verb.END_RESTART: lambda _: self._traffic.end_restart(),
            Verb.EVACUATE: functools.partial(self._evacuate, returns=False),
            Verb.EVACUATE_FOR_NOW: functools.partial(self._evacuate, returns=True),
            Verb.EVACUATE_GLOBAL: lambda node_id: evacuation.evacuate_global(
                client, node_id, seconds=seconds, progress=progress
            ),
            Verb.RELEASE: lambda node_id: evacuation.release(client, node_id, seconds),
            Verb.AWAIT_DRAINED: lambda node_id: evacuation.await_end(
                client, node_id, None, f"the tasks of node '{self._host}'", seconds
            ),
            Verb.REMOVE: self._remove,
        }

    async def take_snapshot(self) -> Snapshot:
        """Read the present state from the host and the managers, once both agree on it or have had time to."""
        last: Snapshot | None = None

        async def probe(_waiter: waiting.Waiter) -> Snapshot | None:
            nonlocal last
            engine = await self._client.inspect(self._host)
            nodes = await self._client.list_nodes()
            last = Snapshot(
                await self._client.cluster_id(),
                nodes,
                engine,
                self._client.wanted_managers,
            )
            return last if planner.is_settled(self._wanted, last) else None

        try:
            return await waiting.wait_for(
                "the host and the managers to agree", probe, seconds=_SETTLE_SECONDS
            )
        except waiting.DeadlineReached:
            if last is None:
                raise
            if last.engine is None:
                self._warn(
                    f"Host '{self._host}' does not answer over SSH, "
                    "although the managers hear from it. If it cannot "
                    "be repaired or emptied, stop its machine, then run again."
                )
            return last

    async def perform(self, actions: Sequence[Action]) -> None:
        """Perform actions in order; after an interruption, each can run again."""
        for action in actions:
            self._progress(_WAITS.get(action.verb) or str(action))
            await self._steps[action.verb](action.argument)

    async def find_node(self) -> Node | None:
        """Return the managers' entry for the host, by the node id that its own engine reports."""
        engine = await self._client.inspect(self._host)
        return (
            await self._find(engine.node_id)
            if engine is not None and engine.node_id
            else None
        )

    async def _find(self, node_id: str) -> Node | None:
        return next(
            (
                node
                for node in await self._client.list_nodes()
                if node.node_id == node_id
            ),
            None,
        )

    async def _change(self, node_id: str, **fields: Any) -> None:
        def alter(spec: dict[str, Any]) -> None:
            present = spec.get("Labels") or {}
            spec.update(
                fields, Labels=disk.keep_label(present, fields.get("Labels", present))
            )

        await self._client.change(f"/nodes/{node_id}", alter)

    async def _change_own(self, **fields: Any) -> None:
        engine = await self._client.inspect(self._host)
        # The managers can empty a host that does not answer over SSH.
        node_id = (
            _find_id(await self._client.list_nodes(), self._host)
            if engine is None
            else engine.node_id
        )
        if not node_id:
            raise kit.ResourceError(f"The managers no longer list node '{self._host}'.")
        await self._change(node_id, **fields)

    async def _join(self, _argument: str) -> None:
        swarm = await self._client.request("GET", "/swarm")
        body = {
            "ListenAddr": LISTEN_ADDRESS,
            "AdvertiseAddr": await find_address(self._client, self._host),
            "RemoteAddrs": [
                node.manager_address
                for node in await self._client.list_nodes()
                if node.reachable
            ],
            "JoinToken": swarm["JoinTokens"]["Worker"],
            "Availability": "drain",
        }
        engine = await self._client.hosts.engine(self._host)
        self.has_asked_to_join = True
        try:
            await engine.request("POST", "/swarm/join", body=body)
        except EngineError as error:
            # The engine continues by itself, and the next action waits for the node.
            if _JOIN_CONTINUES not in str(error):
                raise

    async def _leave(self, _argument: str) -> None:
        async def probe(waiter: waiting.Waiter) -> bool | None:
            try:
                await leave_swarm(self._client, self._host, by_force=False)
            except EngineError as error:
                # The engine of a demoted manager learns of it a moment after the managers.
                if _STILL_MANAGER not in str(error):
                    raise
                waiter.last_seen = "still a manager"
                return None
            return True

        await waiting.wait_for(
            f"node '{self._host}' to leave", probe, seconds=self._seconds
        )

    async def _await_managers(self, is_safe: Callable[[Sequence[Node]], bool]) -> None:
        async def probe(waiter: waiting.Waiter) -> bool | None:
            nodes = await self._client.list_nodes()
            waiter.last_seen = ", ".join(
                f"{node.hostname} "
                f"{'leader' if node.leader else 'reachable' if node.reachable else 'unreachable'}"
                for node in nodes
                if node.role is Role.MANAGER
            )
            return is_safe(nodes) or None

        await waiting.wait_for(
            "an elected leader and reachable managers", probe, seconds=self._seconds
        )

    async def _await_member(self, _argument: str) -> None:
        async def probe(waiter: waiting.Waiter) -> bool | None:
            node = await self.find_node()
            waiter.last_seen = (
                "not listed" if node is None else "ready" if node.ready else "not ready"
            )
            # A manager must also be back in the consensus before another one may be missing.
            is_back = (
                node is not None
                and node.ready
                and (node.role is Role.WORKER or node.reachable)
            )
            return is_back or None

        await waiting.wait_for(
            f"node '{self._host}' to be listed as ready", probe, seconds=self._seconds
        )

    async def _await_gone(self, node_id: str) -> None:
        """Wait until a node is down.

        Raise a `ResourceError` if it is alive, which another machine's node may be.
        """

        async def probe(waiter: waiting.Waiter) -> bool | None:
            node = await self._find(node_id)
            waiter.last_seen = "ready" if node is not None and node.ready else "down"
            return True if node is None or not node.ready else None

        # The managers notice that a machine has died once it misses a few heartbeats.
        try:
            await waiting.wait_for(
                f"node '{self._host}' to be listed as down",
                probe,
                seconds=_GONE_SECONDS,
            )
        except waiting.DeadlineReached as error:
            node = await self._find(node_id)
            if node is None:
                return
            raise kit.ResourceError(
                f"Node '{node.hostname}' at {node.address} is alive and is not "
                "removed; if it is another machine than "
                f"host '{self._host}', give one of them another hostname."
            ) from error

    async def _demote(self, node_id: str) -> None:
        await self._change(node_id, Role=Role.WORKER.value)

        async def probe(waiter: waiting.Waiter) -> bool | None:
            node = await self._find(node_id)
            waiter.last_seen = "still a manager"
            return True if node is None or not node.manager_address else None

        # It must leave the managers' consensus before it can leave the swarm.
        await waiting.wait_for(
            f"node '{self._host}' to be a worker", probe, seconds=self._seconds
        )

    async def _await_services(self, leaving: str) -> None:
        async def probe(waiter: waiting.Waiter) -> bool | None:
            managers_now = successors.read_time(
                (await self._client.request("GET", "/info"))["SystemTime"]
            )
            missing = successors.list_missing(
                await self._client.request("GET", "/services") or [],
                await self._client.request("GET", "/tasks") or [],
                await self._client.request("GET", "/nodes"),
                leaving=leaving,
                ages=successors.Ages(
                    self._client.first_seen, waiting.get_time(), managers_now
                ),
                ready_seconds=self._ready_seconds,
                # The last argument, so that no request comes between it and the decision below.
                retired=self._client.retired.values(),
            )
            waiter.last_seen = f"not yet: {', '.join(missing)}"
            if missing:
                return None
            if leaving:
                # Two nodes that leave must not rely on each other.
                self._client.retired[self._host] = leaving
            return True

        what = f"every node to serve after '{self._host}' came back"
        if leaving:
            what = f"the other nodes to serve before '{self._host}' leaves"
        await waiting.wait_for(what, probe, seconds=self._seconds)

    async def stop_serving(self) -> None:
        """Stop the traffic to a host when no manager answers; a failure is only a warning."""
        try:
            await self._traffic.stop()
            await self._traffic.await_silence()
        except kit.ResourceError as error:
            self._warn(
                f"Node '{self._host}' leaves although requests may still arrive: {error}"
            )

    async def _resume_traffic(self, _argument: str) -> None:
        self._client.retired.pop(self._host, None)
        await self._traffic.resume()

    async def _evacuate(self, node_id: str, *, returns: bool) -> None:
        """Move the services away.

        If one of them cannot move, return the node to service, which restores that one.
        """
        client = self._client
        seconds = self._seconds
        progress = self._progress
        try:
            await evacuation.evacuate(
                client,
                self._host,
                node_id,
                returns=returns,
                seconds=seconds,
                progress=progress,
                warn=self._warn,
            )
        except kit.ResourceError:
            progress("the node returns to service")
            # The next run finds what this leaves undone.
            with contextlib.suppress(kit.ResourceError):
                await self._change_own(Availability="active")
                await evacuation.take_back(client, node_id, seconds)
                await self._resume_traffic("")
            raise

    async def _remove(self, node_id: str) -> None:
        # By force, since the managers list a node that has just left as ready until
        # they miss its heartbeats.
        await ignore_missing(
            self._client.request("DELETE", f"/nodes/{node_id}", query={"force": "true"})
        )


async def find_member(client: SwarmClient, host: str, node_id: str) -> Node | None:
    """Return the ready node of a host; None if the host has left or never joined.

    `node_id` is empty if nobody knows it. Raises `DeadlineReached` if the host may
    still belong to the swarm.
    """
    down_since = math.inf

    async def probe(waiter: waiting.Waiter) -> tuple[Node | None] | None:
        nonlocal down_since
        engine = await client.inspect(host)
        if engine is not None and _has_left(engine, node_id):
            return (None,)
        nodes = await client.list_nodes()
        known = node_id or (
            engine.node_id if engine is not None else _find_id(nodes, host)
        )
        node = next((node for node in nodes if node.node_id == known), None)
        answer = "unreachable" if engine is None else engine.state.value
        waiter.last_seen = (
            f"the host is {answer}, its node "
            f"{'ready' if node and node.ready else 'not ready'}"
        )
        if node is None:
            # The engine continues an interrupted join by itself.
            return (
                (None,) if engine is None or engine.state is LocalState.ACTIVE else None
            )
        if engine is not None:
            return (node,) if node.ready else None
        # It may be restarting, so it has not left.
        down_since = math.inf if node.ready else min(down_since, waiting.get_time())
        if waiting.get_time() - down_since >= _DOWN_SECONDS:
            raise waiting.DeadlineReached(f"{waiter.last_seen}.")
        return None

    return (
        await waiting.wait_for(
            f"node '{host}' to answer or to be gone", probe, seconds=_CERTAIN_SECONDS
        )
    )[0]


def _has_left(engine: EngineInfo, node_id: str) -> bool:
    return engine.state is LocalState.INACTIVE or (
        node_id != "" and engine.node_id not in ("", node_id)
    )


def _find_id(nodes: Sequence[Node], host: str) -> str:
    """Return the id of a host's node; if dead machines had the same name, that of the ready one."""
    namesakes = [node for node in nodes if host_names.matches(node.hostname, host)]
    return max(namesakes, key=lambda node: node.ready).node_id if namesakes else ""


async def leave_swarm(client: SwarmClient, host: str, *, by_force: bool) -> None:
    """Make a host leave its swarm; it is no error if it has left already, in an earlier run."""
    engine = await client.hosts.engine(host)
    try:
        await engine.request(
            "POST", "/swarm/leave", query={"force": "true"} if by_force else {}
        )
    except EngineError as error:
        if _NO_MEMBER not in str(error):
            raise


async def find_address(client: SwarmClient, host: str) -> str:
    """Return a host's address on its subnet: that of the server's end of the SSH connection."""
    words = (await client.hosts.run(host, 'echo "$SSH_CONNECTION"')).split()
    if len(words) != 4:
        raise kit.ResourceError(
            f"Host '{host}' does not report the address of its SSH connection."
        )
    return words[2]
