"""Adds and removes temporary rules in the firewalls configured by `operatorNetworks`.

The key vault's firewall is excluded, because a run accesses the vault's secrets through
Azure Resource Manager.
"""

import abc
import dataclasses
import ipaddress
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from azure_swarm.arm import catalogue, temporary_rules
from azure_swarm.operate.stack import state
from azure_swarm.providers.swarm.transport import resource_manager, waiting

# These priorities come after the program's own rules and before the deny-all rule.
_PRIORITIES = range(3000, 4000)
_BUSY = ("Creating", "Updating", "Deleting")
_BUSY_SECONDS = 180


@dataclasses.dataclass(frozen=True)
class Firewall(abc.ABC):
    """A firewall resource as last read from Azure."""

    azure: resource_manager.ResourceManager
    found: dict[str, Any]

    @property
    def is_busy(self) -> bool:
        """True while the firewall is being changed; a new request could cancel that change."""
        return self.found["properties"]["provisioningState"] in _BUSY

    @abc.abstractmethod
    def list_temporary_rules(self) -> list[temporary_rules.TemporaryRule]:
        """List the temporary firewall rules, including expired rules."""

    @abc.abstractmethod
    async def open(self, door: temporary_rules.TemporaryRule) -> None:
        """Add a temporary firewall rule, or renew its lease."""

    @abc.abstractmethod
    async def close(self, closing: Sequence[temporary_rules.TemporaryRule]) -> None:
        """Remove the given temporary firewall rules."""


Change = Callable[[Firewall], Awaitable[None]]


class SecurityGroup(Firewall):
    """The network security group (NSG) of the hosts or of Azure Bastion."""

    version = catalogue.TYPES[temporary_rules.GROUP].api_version

    @property
    def _rules(self) -> dict[str, Any]:
        rules = self.found["properties"]["securityRules"]
        return {rule["name"]: rule["properties"] for rule in rules}

    def list_temporary_rules(self) -> list[temporary_rules.TemporaryRule]:
        leases = {
            name: rule.get("description") or "" for name, rule in self._rules.items()
        }
        return temporary_rules.list_rules(leases)

    async def open(self, door: temporary_rules.TemporaryRule) -> None:
        rules = self._rules
        others = [other for name, other in rules.items() if name != door.name]
        taken = {other["priority"] for other in others}
        properties = {
            "description": door.lease,
            "priority": next(free for free in _PRIORITIES if free not in taken),
            "direction": "Inbound",
            "access": "Allow",
            "protocol": "Tcp",
            "sourceAddressPrefix": f"{door.address}/32",
            "sourcePortRange": "*",
            "destinationAddressPrefix": "*",
            "destinationPortRange": "443" if "operator-https" in rules else "22",
        }
        await self._send("PUT", door, {"properties": properties})

    async def close(self, closing: Sequence[temporary_rules.TemporaryRule]) -> None:
        for rule in closing:
            await resource_manager.ignore_gone(self._send("DELETE", rule))

    async def _send(
        self,
        method: str,
        rule: temporary_rules.TemporaryRule,
        body: Any = None,
    ) -> None:
        # Write only this rule: writing the whole NSG could undo a concurrent `up`.
        path = f"{self.found['id']}/securityRules/{rule.name}"
        await self.azure.send(method, path, body, version=self.version)


class Registry(Firewall):
    """The firewall of a container registry.

    A temporary rule is not added for an IP address that already has permanent access.
    """

    version = catalogue.TYPES[temporary_rules.REGISTRY].api_version

    @property
    def _rule_set(self) -> dict[str, Any]:
        return self.found["properties"].get("networkRuleSet") or {}

    def list_temporary_rules(self) -> list[temporary_rules.TemporaryRule]:
        return temporary_rules.list_rules(self.found.get("tags") or {})

    async def open(self, door: temporary_rules.TemporaryRule) -> None:
        address = ipaddress.ip_address(door.address)
        networks = [ipaddress.ip_network(source) for source in self._list_permanent()]
        is_known = any(address in network for network in networks)
        if self._rule_set.get("defaultAction") == "Deny" and not is_known:
            others = [other for other in self.list_temporary_rules() if other != door]
            await self._write([*others, door])

    async def close(self, closing: Sequence[temporary_rules.TemporaryRule]) -> None:
        await self._write(
            [rule for rule in self.list_temporary_rules() if rule not in closing]
        )

    def _list_permanent(self) -> list[str]:
        """List the permanently allowed IP ranges, excluding temporary firewall rules."""
        sources = [rule["value"] for rule in self._rule_set.get("ipRules") or ()]
        for rule in self.list_temporary_rules():
            sources = [
                source for source in sources if not temporary_rules.admits(source, rule)
            ]
        return sources

    async def _write(self, wanted: Sequence[temporary_rules.TemporaryRule]) -> None:
        """Replace the registry's temporary firewall rules with `wanted`.

        Rules and lease tags are written in one request, so every rule has an expiry
        time.
        """
        tags = temporary_rules.remove_tags(self.found.get("tags") or {})
        tags |= {rule.tag: rule.lease for rule in wanted}

        sources = [*self._list_permanent(), *sorted({rule.address for rule in wanted})]
        rules = [{"action": "Allow", "value": source} for source in sources]
        rule_set = {**self._rule_set, "ipRules": rules}
        body = {"tags": tags, "properties": {"networkRuleSet": rule_set}}
        await self.azure.send("PATCH", self.found["id"], body, version=self.version)


def list_ids(export: Any, *tokens: str) -> list[str]:
    """List the Azure IDs of azure-swarm's firewalls of the given types in a Pulumi state."""
    ids = []
    for item in state.list_entries(export):
        if item["type"] not in tokens or not item.get("id"):
            continue
        # Only some registries have a firewall.
        is_firewall = (
            item["type"] == temporary_rules.GROUP or "networkRuleSet" in item["inputs"]
        )
        if is_firewall and state.is_ours(item["urn"]):
            ids.append(item["id"])
    return ids


async def find(
    azure: resource_manager.ResourceManager,
    resource_id: str,
) -> Firewall | None:
    """Read a firewall from Azure, or return None if it does not exist.

    Raise `RequestRefused` if Azure rejects the request.
    """
    is_registry = "/microsoft.containerregistry/" in resource_id.lower()
    kind = Registry if is_registry else SecurityGroup
    request = azure.send("GET", resource_id, version=kind.version)
    found = await resource_manager.ignore_gone(request)
    return None if found is None else kind(azure, found)


async def change(
    azure: resource_manager.ResourceManager,
    resource_id: str,
    apply: Change,
) -> None:
    """Apply a change to a firewall after any concurrent change has finished.

    Do nothing if the firewall does not exist. Raise a `ResourceError` on failure.
    """
    waiter = waiting.Waiter(resource_id, _BUSY_SECONDS)
    while firewall := await find(azure, resource_id):
        if firewall.is_busy:
            await waiter.pause("another process is changing it")
            continue
        try:
            await apply(firewall)
            return
        except resource_manager.RequestRefused as error:
            # A concurrent run may have taken the same rule priority first.
            later = await find(azure, resource_id)
            if later and later.found == firewall.found:
                raise
            await waiter.pause(str(error))
