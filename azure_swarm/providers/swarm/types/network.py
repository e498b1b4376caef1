"""Network: a swarm-scoped Docker network.

Docker cannot modify a network, and services stay attached to their current network. To
change options, a second network is created, the services move to it, and the old network is
deleted last. The new network uses the name from the compose file. If that name is taken, a
hash of the spec is appended (docs/adr/compose-files.md).
"""

import ipaddress
from collections.abc import Mapping
from typing import Any

from azure_swarm.engine_api import comparison, names
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.services import networks
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types import objects

_DELETE_SECONDS = 60
_DETACH_SECONDS = 600
_IN_USE = "in use"
_VXLAN = "vxlanid_list"
_MTU = "com.docker.network.driver.mtu"
# Azure fragments packets larger than 1,400 bytes, and drops out-of-order fragments:
# https://learn.microsoft.com/azure/virtual-network/virtual-network-tcpip-performance-tuning
# The overlay driver subtracts its headers, so tasks have an MTU of 1,350 bytes, or 1,324
# with encryption.
_WIRE_BYTES = "1400"


class Network(kit.ResourceType):
    """A swarm-scoped network."""

    token = "swarm:index:Network"
    description = "A swarm-scoped Docker network."
    inputs = {
        "name": kit.Property(
            "string",
            "The network's name.",
            required=True,
            replaces=True,
        ),
        "spec": kit.Property(
            "object",
            "The network's configuration, as the body of a Docker Engine API NetworkCreate "
            "request without `Name`.",
            required=True,
            replaces=True,
        ),
        "external": kit.Property(
            "boolean",
            "Whether to adopt an existing network with this name unchanged, regardless of who "
            "created it.",
        ),
    }
    outputs = {
        "networkId": kit.Property("string", "The network's id."),
        "objectName": kit.Property(
            "string",
            "The network's name in the swarm. It ends with a hash if `name` was already in "
            "use.",
        ),
        "replaced": kit.Property(
            "array",
            "The ids of the old networks that this network replaces, which Pulumi deletes "
            "later.",
        ),
    }

    def __init__(self, client: SwarmClientSource) -> None:
        self._client = client
        # Maps a new network's name to the ids of the networks that it replaces.
        self._replaced: dict[str, list[str]] = {}

    def check(self, inputs: Plain, old_inputs: Plain) -> kit.CheckResult:
        """Reject a network name that swarm would not accept, with or without a hash suffix."""
        checked = super().check(inputs, old_inputs)
        failures = objects.check_name("network", checked.inputs.get("name"))
        return checked.refuse(*failures)

    def diff(self, state: Plain, inputs: Plain) -> dict[str, kit.Change]:
        """Return the changes, which all replace the network."""
        changes = kit.changed_paths(state.get("name"), inputs.get("name"), "name")
        changes |= comparison.compare(state.get("spec"), inputs.get("spec"), "spec")
        replacements = {
            path: kit.Change(change.kind, replace=True)
            for path, change in changes.items()
        }

        if "networkId" in state:
            # If an earlier run ended early, some services still use the networks that it
            # should have deleted.
            leaving = list(state.get("replaced", ()))
            if replacements:
                leaving.append(state["networkId"])
            self._replaced[str(inputs.get("name"))] = leaving
            application = names.get_stack(state.get("spec", {}).get("Labels"))
            self._client.replaced_networks |= dict.fromkeys(leaving, application)
        return replacements

    async def find_drift(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> dict[str, kit.Change]:
        """Report a replacement if the network was deleted outside Pulumi."""
        if not self.diff(state, inputs):
            labels = state["spec"].get("Labels")
            await objects.note_leftover(self._client, "/networks", state, labels)
        return await objects.find_deletion(
            self._client,
            context,
            "/networks",
            resource_id,
            "networkId",
        )

    async def preview_create(self, context: kit.Context, inputs: Plain) -> Plain:
        """Predict the outputs, using an existing network's id and name if it will be adopted.

        Raises a `ResourceError` if the network cannot be created.
        """
        self._client.planned.add(f"net:{inputs['name']}")
        if kit.contains_unknown(inputs):
            return self.predict_create(inputs)
        adopted = await self._client.try_read(
            lambda client: self._find_adopted(client, inputs)
        )
        return _make_outputs(adopted) if adopted else self.predict_create(inputs)

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Create the network, or adopt the Docker stack's existing network if its options match."""
        client = self._client.get()
        adopted, plain = await self._find(client, inputs)
        if adopted is None:
            name = inputs["name"]
            if plain:
                name = names.add_hash(name, inputs["spec"])
            body = {**add_mtu(inputs["spec"]), "Name": name, "CheckDuplicate": True}
            answer = await objects.create_or_find(
                client,
                "/networks",
                body,
                lambda: self._find_adopted(client, inputs),
            )
            adopted = {"Name": name, **answer}
        if plain is not None and plain["Id"] != adopted["Id"]:
            client.superseded.add(f"/networks/{plain['Id']}")
            await objects.sweep(client, context.warn)

        # List the old networks that Pulumi deletes at the end of this or a later run.
        # Reverting a change adopts an old network again, so that network is kept.
        network_id = adopted["Id"]
        self._client.replaced_networks.pop(network_id, None)
        leaving = set(self._replaced.get(inputs["name"], ())) - {network_id}
        replaced = []
        if leaving:
            existing = await client.request("GET", "/networks")
            replaced = [item["Id"] for item in existing if item["Id"] in leaving]
        outputs = {**_make_outputs(adopted), "replaced": replaced}
        return kit.CreateResult(network_id, outputs)

    async def _find_adopted(self, client: SwarmClient, inputs: Plain) -> Plain | None:
        adopted, _ = await self._find(client, inputs)
        return adopted

    async def _find(
        self,
        client: SwarmClient,
        inputs: Plain,
    ) -> tuple[Plain | None, Plain | None]:
        """Return the existing network to adopt, and the network with the unhashed name.

        Either result may be None. Raises a `ResourceError` if a network outside this Docker
        stack has the name, or if a new network is needed and its subnet is in use.
        """
        name = inputs["name"]
        spec = inputs["spec"]
        existing = await objects.find_by_name(client, "/networks", name)
        if inputs.get("external") and name in existing:
            return existing[name], existing[name]

        adopted = None
        for candidate in (name, names.add_hash(name, spec)):
            if candidate in existing:
                network = existing[candidate]
                objects.refuse_foreign(
                    "Network",
                    candidate,
                    network.get("Labels"),
                    spec.get("Labels"),
                )
                if adopted is None and _matches(network, spec):
                    adopted = network

        if adopted is None and _list_subnets(spec):
            all_networks = await client.request("GET", "/networks") or []
            _refuse_overlap(name, spec, all_networks)
        return adopted, existing.get(name)

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Read the live network and return its spec, including any drift; None if it is missing."""
        network = await objects.read_object(
            self._client,
            "/networks",
            resource_id,
            state,
            self._find_adopted,
        )
        if network is None:
            return None

        wanted = state.get("spec", {})
        name = state["name"]
        if resource_id != name and network["Name"] != state.get("objectName", name):
            name = network["Name"]
        inputs = {
            "name": name,
            "spec": comparison.normalize(wanted, _select(wanted, network)),
        }
        if state.get("external"):
            inputs = {"name": name, "spec": wanted, "external": True}
        outputs = {**_make_outputs(network), "replaced": state.get("replaced", [])}
        return kit.ReadResult(network["Id"], outputs, inputs)

    async def delete(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> None:
        """Delete the network as soon as no task is attached to it."""
        client = self._client.get()
        path = f"/networks/{resource_id}"
        with objects.gone_with_swarm(client):
            application = names.get_stack(state.get("spec", {}).get("Labels"))
            if application:
                await networks.detach_services(
                    client,
                    resource_id,
                    application,
                    seconds=context.timeout or _DETACH_SECONDS,
                    progress=context.progress,
                )

            context.progress("waiting for its last tasks to end")
            name = f"network '{state['name']}'"
            try:
                await objects.delete_when_unused(
                    client, path, name, _DELETE_SECONDS, retry_on=_IN_USE
                )
            except waiting.DeadlineReached as error:
                sentence = "Disconnect the containers that do not belong to the stack."
                raise kit.ResourceError(f"{error} {sentence}") from error


def add_mtu(spec: Plain) -> Plain:
    """Return a new overlay network's spec with an MTU that avoids fragmentation on Azure.

    An explicit MTU in the spec takes precedence. The default is not part of the resource's
    inputs, so existing networks without it are not replaced.
    """
    if spec.get("Driver") != "overlay":
        return spec
    return {**spec, "Options": {_MTU: _WIRE_BYTES, **(spec.get("Options") or {})}}


def has_mtu(network: Plain) -> bool:
    """True if a network sets an explicit MTU instead of using its driver's default."""
    return _MTU in (network.get("Options") or {})


def _make_outputs(network: Plain) -> Plain:
    return {"networkId": network["Id"], "objectName": network["Name"]}


def _matches(network: Plain, spec: Plain) -> bool:
    """True if an existing network has the labels and options of the desired spec.

    IP ranges that the spec omits are ignored, because Docker chooses them.
    """
    if (network.get("Labels") or {}) != (spec.get("Labels") or {}):
        return False
    if _get_options(network) not in (_get_options(spec), _get_options(add_mtu(spec))):
        return False

    options = {
        key: value
        for key, value in spec.items()
        if key not in ("Labels", "Options", "CheckDuplicate")
    }
    flags = {
        key: network.get(key)
        for key in ("Driver", "Internal", "Attachable", "Ingress", "EnableIPv6")
    }
    live = {**flags, **_select(options, network)}
    return not comparison.find_drift(options, live, "")


def _get_options(network: Plain) -> Plain:
    """Return the driver's options without those that the engine adds."""
    options = network.get("Options") or {}
    return {key: value for key, value in options.items() if not key.endswith(_VXLAN)}


def _refuse_overlap(name: str, spec: Plain, networks: list[Plain]) -> None:
    """Raise a `ResourceError` if a requested subnet overlaps an existing swarm network.

    Docker would create the network, but would not start any task on it.
    """
    in_swarm = [network for network in networks if network.get("Scope") == "swarm"]
    for wanted in _list_subnets(spec):
        for network in in_swarm:
            if any(_overlap(wanted, taken) for taken in _list_subnets(network)):
                raise objects.Taken(
                    f"Network '{name}' needs the subnet {wanted}, "
                    f"which network '{network['Name']}' uses. "
                    "The new network is created before the old one is deleted, "
                    "so choose another subnet."
                )


def _list_subnets(network: Mapping[str, Any]) -> list[str]:
    """List the IP ranges from which a network allocates addresses.

    A pool's `IPRange` takes precedence over its subnet, because several ranges may share a
    subnet.
    """
    pools = (network.get("IPAM") or {}).get("Config") or []
    return [
        pool.get("IPRange") or pool["Subnet"] for pool in pools if pool.get("Subnet")
    ]


def _overlap(first: str, second: str) -> bool:
    one = ipaddress.ip_network(first, strict=False)
    other = ipaddress.ip_network(second, strict=False)
    return one.version == other.version and one.overlaps(other)


def _select(wanted: Any, live: Any) -> Any:
    """Return only the fields of a live value that the desired value specifies.

    This omits fields that Docker adds, such as subnets and VXLAN ids.
    """
    if isinstance(wanted, dict) and isinstance(live, dict):
        # A key that the engine does not report, such as CheckDuplicate, is unchanged.
        return {
            key: _select(value, live[key]) if key in live else value
            for key, value in wanted.items()
        }
    if isinstance(wanted, list) and isinstance(live, list) and len(wanted) == len(live):
        return [_select(*pair) for pair in zip(wanted, live, strict=True)]
    empty: tuple[Any, ...] = (None, "", [], {})
    return wanted if live in empty and wanted in empty else live
