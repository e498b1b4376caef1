"""Swarm: starts a swarm, or adopts the one that a manager is in."""

import math
from collections.abc import Mapping
from typing import Any

from azure_swarm.boot import host_names
from azure_swarm.engine_api.nodes import LocalState, Node, Role, read_node
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.membership import (
    membership,
    planner,
    quorum,
    unlocking,
)
from azure_swarm.providers.swarm.transport.absence import NoManager
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types import ingress
from azure_swarm.providers.swarm.volumes import data_loss

_HISTORY = 5
_HOUR = 3_600 * 10**9
_CERTIFICATE_HOURS = 2_160
_REMOVAL_SECONDS = 180
_ROTATION = dict.fromkeys(
    ("rotateWorkerToken", "rotateManagerToken", "rotateManagerUnlockKey"), "true"
)
# Only `swarm init` takes these (Engine API: ClusterInfo, where no pool means the default one).
_FIXED = {
    "defaultAddressPools": ("DefaultAddrPool", ["10.0.0.0/8"]),
    "subnetSize": ("SubnetSize", 24),
    "dataPathPort": ("DataPathPort", 4789),
}


class Swarm(kit.ResourceType):
    """The swarm itself."""

    token = "swarm:index:Swarm"
    description = (
        "A Docker swarm: started on the first manager, "
        "or adopted if one of the managers is already in one."
    )
    inputs = {
        "managers": kit.Property(
            "array",
            "The managers' host names; a new swarm starts on the first.",
            required=True,
        ),
        "nodes": kit.Property(
            "object",
            "By host name, the `Role` and `Labels` of all nodes (Engine API: "
            "NodeSpec). With it, a change that "
            "would take a service from its volumes is refused before any node changes.",
        ),
        "movingVolumes": kit.Property(
            "array", "The volumes that an `AttachedDisk` takes along to their services."
        ),
        "autolock": kit.Property(
            "boolean", "Whether managers need a key to restart.", default=False
        ),
        "taskHistoryLimit": kit.Property(
            "integer", "How many old tasks each slot keeps.", default=_HISTORY
        ),
        "certificateHours": kit.Property(
            "integer",
            "How long the certificates of nodes are valid; 2160 hours are 90 days.",
            default=_CERTIFICATE_HOURS,
        ),
        "tokenRotation": kit.Property(
            "string",
            "Any string; a change rotates the join tokens and the unlock key.",
            default="",
        ),
        "defaultAddressPools": kit.Property(
            "array",
            "The IPv4 networks that hold the subnets of swarm's networks. "
            "A new swarm has 10.0.0.0/8 by default. "
            "This and the next two are fixed once the swarm runs; "
            "an adopted swarm may have any if you leave them "
            "out.",
        ),
        "subnetSize": kit.Property(
            "integer",
            "The prefix length of these subnets, at most 29. A new swarm has 24 by default.",
        ),
        "dataPathPort": kit.Property(
            "integer",
            "The UDP port of overlay networks, from 1024 to 49151. "
            "A new swarm has 4789 by default.",
        ),
    }
    outputs = {
        "swarmId": kit.Property("string", "The swarm's id."),
        "addressBook": kit.Property(
            "array", "The wanted managers and those of the swarm."
        ),
        "unlockKey": kit.Property(
            "string",
            "The key that managers need after a restart; empty without autolock.",
            secret=True,
        ),
    }

    def __init__(self, client: SwarmClientSource) -> None:
        self._client = client

    def check(self, inputs: Plain, old_inputs: Plain) -> kit.CheckResult:
        """Find an empty list of managers."""
        checked = super().check(inputs, old_inputs)
        if checked.inputs.get("managers") != []:
            return checked
        return checked.refuse(
            kit.CheckFailure(
                "managers", "'managers' must name at least one host; got none"
            )
        )

    def diff(self, state: Plain, inputs: Plain) -> dict[str, kit.Change]:
        """Return the changes, and remember the address book: nodes come later, and may need it to join."""
        client = self._client.find()
        if client is not None:
            client.remember(state.get("addressBook", []), state.get("swarmId", ""))
        return super().diff(state, inputs)

    async def find_drift(
        self, context: kit.Context, resource_id: str, state: Plain, inputs: Plain
    ) -> dict[str, kit.Change]:
        """Find what `update` repairs: locked managers, an unlock key that the state lacks, nodes without a machine.

        It also reports a lost quorum, and checks the data on hosts that an `up` which
        failed was to delete.
        """

        async def read(client: SwarmClient) -> bool:
            nodes = [
                read_node(node) for node in await client.read_shared("/nodes", math.inf)
            ]
            hosts = _list_hosts(inputs)
            known = [*_list_hosts(state), *hosts]
            if leftovers := planner.list_leftovers(
                nodes, client.wanted_managers, known_hosts=known
            ):
                names = ", ".join(node.hostname or node.node_id for node in leftovers)
                context.info(
                    f"The swarm still lists {names}, but their machines are gone: "
                    "'up' removes them from it."
                )
            old = planner.list_replaced(nodes, hosts)
            return bool(
                leftovers or old or await _needs_key(client, nodes, state, inputs)
            )

        found = await self._client.try_read(read)
        client = self._client.find()
        lost = found is None and client is not None and client.lacks_leader
        return (
            {"addressBook": kit.Change(kit.ChangeKind.UPDATE)} if found or lost else {}
        )

    def predict_update(self, state: Plain, inputs: Plain) -> Plain:
        """Return the same id, the old and new managers as the address book, and the key unless that changes."""
        book: Any = kit.UNKNOWN
        if not kit.contains_unknown(inputs["managers"]):
            book = _merge(inputs["managers"], state.get("addressBook", []))
        stays = all(
            state.get(key) == inputs.get(key) for key in ("autolock", "tokenRotation")
        )
        key = state.get("unlockKey", "") if stays else kit.UNKNOWN
        return {"swarmId": state["swarmId"], "addressBook": book, "unlockKey": key}

    async def preview_create(self, context: kit.Context, inputs: Plain) -> Plain:
        """Refuse to adopt a swarm that started with other values, and to lose its volumes."""

        async def check(client: SwarmClient) -> None:
            if await client.exists():
                await _check_change(client, context, inputs)
            else:
                await _refuse_second(client, context, inputs)

        await self._client.try_read(check)
        return self.predict_create(inputs)

    async def preview_update(
        self, context: kit.Context, state: Plain, inputs: Plain
    ) -> Plain:
        """Refuse to change what is fixed since the swarm started, and to lose volumes or a locked manager."""

        async def check(client: SwarmClient) -> None:
            if locked := await unlocking.find_locked(
                client, state.get("addressBook", [])
            ):
                await unlocking.find_keys(client, locked, state.get("unlockKey", ""))
                context.info(f"'up' unlocks {', '.join(locked)}.")
            await _check_change(client, context, inputs, state)

        await self._client.try_read(check)
        return self.predict_update(state, inputs)

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Adopt the swarm that a manager is in, or start one on the first manager."""
        client = self._client.get()
        managers = inputs["managers"]
        context.progress("waiting for the managers to answer")
        known = _merge(managers, client.known_managers)
        await unlocking.unlock_all(client, known, "")
        client.expect_manager()
        await client.await_leader(known)
        engines = await client.inspect_all(known)
        if quorum.must_start_swarm(engines):
            await _refuse_second(client, context, inputs)
            host = managers[0]
            context.progress(f"starting a swarm on {host}")
            engine = engines[host]
            if engine is not None and engine.state is not LocalState.INACTIVE:
                # The engine must leave what an interrupted join left before it can start a swarm.
                await membership.leave_swarm(client, host, by_force=True)
            address = await membership.find_address(client, host)
            fixed = {
                field: inputs[key]
                for key, (field, _) in _FIXED.items()
                if key in inputs
            }
            spec = {"Labels": ingress.LABELS}
            body = {
                "ListenAddr": membership.LISTEN_ADDRESS,
                "AdvertiseAddr": address,
                "Spec": spec,
                **fixed,
            }
            await (await client.hosts.engine(host)).request(
                "POST", "/swarm/init", body=body
            )
        await _check_change(client, context, inputs)
        await ingress.finish(client)
        await _apply_settings(client, inputs)
        swarm_id = await client.cluster_id()
        return kit.CreateResult(
            swarm_id, await _read_outputs(client, swarm_id, managers)
        )

    async def read(
        self, context: kit.Context, resource_id: str, state: Plain
    ) -> kit.ReadResult | None:
        """Return the swarm; None if its managers say that they have all left.

        Then the next `up` starts a new one.
        """
        client = self._client.get()
        client.remember(state.get("addressBook", []), resource_id)
        try:
            swarm = await client.request("GET", "/swarm")
        except NoManager:
            if client.has_ended:
                return None
            raise
        inputs = {key: state[key] for key in self.inputs if key in state}
        inputs |= _read_settings(swarm)
        inputs |= {
            key: value for key, value in _read_start(swarm).items() if key in state
        }
        outputs = await _read_outputs(client, resource_id, inputs.get("managers", []))
        return kit.ReadResult(resource_id, outputs, inputs)

    async def update(
        self, context: kit.Context, resource_id: str, state: Plain, inputs: Plain
    ) -> Plain:
        """Unlock managers, change settings, rotate tokens, and add new managers to the address book."""
        client = self._client.get()
        book = state.get("addressBook", [])
        client.remember(book, resource_id)
        context.progress("waiting for the managers to answer")
        await unlocking.unlock_all(client, book, state.get("unlockKey", ""))
        await _check_change(client, context, inputs, state)
        # First, since the unlock key does not change while a manager is missing.
        await _remove_leftovers(client, context, state, inputs)
        rotates = state.get("tokenRotation", "") != inputs["tokenRotation"]
        await _apply_settings(client, inputs, _ROTATION if rotates else None)
        return await _read_outputs(client, resource_id, inputs["managers"])


def _list_hosts(inputs: Plain) -> list[str]:
    """List the hosts of `nodes`; none without it, or while a preview does not know them all."""
    hosts = inputs.get("nodes") or {}
    return [] if kit.contains_unknown(hosts) else [*hosts]


async def _refuse_second(
    client: SwarmClient, context: kit.Context, inputs: Plain
) -> None:
    """Raise `Refused` if the program has a swarm already, although no wanted manager is in it.

    The managers in the state know that. If it has none, since the provider is new, the
    other hosts do.
    """
    former = [
        manager
        for config in context.former_configs
        for manager in config.get("managers", [])
    ]
    others = {*(former or inputs.get("nodes") or {})} - {*client.known_managers}
    quorum.refuse_second_swarm(await client.inspect_all(others))


async def _check_change(
    client: SwarmClient, context: kit.Context, inputs: Plain, state: Plain | None = None
) -> None:
    """Raise a `ResourceError` if the swarm started with other values, or if services would lose their volumes.

    All nodes depend on the swarm, so none has changed yet.
    """
    await _refuse_other_start(client, inputs, state)
    wanted = inputs.get("nodes")
    if wanted is None or kit.contains_unknown(wanted):
        return
    # After an election, living nodes are not ready for a moment.
    await client.list_nodes()
    services, tasks, nodes = [
        await client.request("GET", path) or []
        for path in ("/services", "/tasks", "/nodes")
    ]
    before = {} if state is None else state.get("nodes") or wanted
    moving = inputs.get("movingVolumes") or ()
    moves = []
    for service in services:
        moves += data_loss.list_node_moves(
            service, tasks, nodes, before, wanted, moving
        )
    data_loss.refuse_losses(moves, client.options.allow_data_loss, context.warn)


async def _refuse_other_start(
    client: SwarmClient, inputs: Plain, state: Plain | None = None
) -> None:
    """Raise a `ResourceError` if the swarm started with other values.

    A value that is absent may be any, but one that was taken back stands for the default.
    """
    wanted = {
        key: default for key, (_, default) in _FIXED.items() if key in (state or {})
    } | inputs
    for key, value in _read_start(await client.request("GET", "/swarm")).items():
        if (
            key in wanted
            and not kit.contains_unknown(wanted[key])
            and wanted[key] != value
        ):
            raise kit.ResourceError(
                f"'{key}' must stay {value!r}, since a swarm keeps what it started "
                f"with; got {wanted[key]!r}."
            )


def _read_start(swarm: Plain) -> Plain:
    return {
        key: swarm.get(field) or default for key, (field, default) in _FIXED.items()
    }


async def _needs_key(
    client: SwarmClient, nodes: list[Node], state: Plain, inputs: Plain
) -> bool:
    """True if a manager needs the unlock key, or if the state does: it may have been rotated by hand."""
    if inputs["autolock"] and await unlocking.read_key(client) != state.get(
        "unlockKey"
    ):
        return True
    missing = [node for node in quorum.list_managers(nodes) if not node.reachable]
    return bool(
        missing and await unlocking.find_locked(client, state.get("addressBook", []))
    )


async def _remove_leftovers(
    client: SwarmClient, context: kit.Context, state: Plain, inputs: Plain
) -> None:
    nodes = await client.list_nodes()
    known = [*_list_hosts(state), *_list_hosts(inputs)]
    for node in planner.list_leftovers(
        nodes, client.wanted_managers, state.get("managers", []), known
    ):
        spec = planner.NodeSpec(
            node.hostname or node.node_id, node.role, node.availability, node.labels
        )
        member = membership.Membership(
            client,
            spec,
            seconds=_REMOVAL_SECONDS,
            drain_seconds=0,
            ready_seconds=0,
            progress=context.progress,
            warn=context.warn,
        )
        snapshot = planner.Snapshot(
            "", await client.list_nodes(), None, client.wanted_managers
        )
        await member.perform(planner.plan_leave(spec.host, node.node_id, snapshot))


async def _apply_settings(
    client: SwarmClient, inputs: Plain, rotation: Mapping[str, str] | None = None
) -> None:
    def alter(spec: dict[str, Any]) -> None:
        spec.setdefault("EncryptionConfig", {})["AutoLockManagers"] = inputs["autolock"]
        spec.setdefault("Orchestration", {})["TaskHistoryRetentionLimit"] = inputs[
            "taskHistoryLimit"
        ]
        spec.setdefault("CAConfig", {})["NodeCertExpiry"] = (
            inputs["certificateHours"] * _HOUR
        )

    live = _read_settings(await client.request("GET", "/swarm"))
    if live["autolock"] and (rotation or not inputs["autolock"]):
        await unlocking.await_managers(client)
    if rotation or any(inputs[key] != value for key, value in live.items()):
        await client.change("/swarm", alter, query=rotation)


def _read_settings(swarm: Plain) -> Plain:
    encryption = swarm["Spec"].get("EncryptionConfig")
    orchestration = swarm["Spec"].get("Orchestration")
    expiry = (swarm["Spec"].get("CAConfig") or {}).get("NodeCertExpiry")
    return {
        "autolock": (encryption or {}).get("AutoLockManagers", False),
        "taskHistoryLimit": (orchestration or {}).get(
            "TaskHistoryRetentionLimit", _HISTORY
        ),
        "certificateHours": expiry // _HOUR if expiry else _CERTIFICATE_HOURS,
    }


async def _read_outputs(
    client: SwarmClient, swarm_id: str, managers: list[str]
) -> Plain:
    book = await _list_managers(client, managers)
    key = await unlocking.read_key(client)
    return {"swarmId": swarm_id, "addressBook": book, "unlockKey": key}


async def _list_managers(client: SwarmClient, wanted: list[str]) -> list[str]:
    """List the wanted managers, then the others that the swarm has."""
    managers = {
        node.hostname for node in await client.list_nodes() if node.role is Role.MANAGER
    }
    return _merge(
        wanted,
        sorted(name for name in managers if not host_names.matches_any(name, wanted)),
    )


def _merge(first: list[str], second: list[str]) -> list[str]:
    return [*first, *(name for name in second if name not in first)]
