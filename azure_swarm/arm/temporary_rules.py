"""Temporary firewall rules, which allow one IP address while a command runs. Pure.

They apply in addition to `operatorNetworks`. In a network security group, the rule's description
holds the expiry time of its lease. In a registry, a tag holds that time. Azure is therefore the
only record of which rules exist, and when they expire.
"""

import dataclasses
import datetime
import re
from collections.abc import Mapping
from typing import Any

GROUP = "azure-native:network:NetworkSecurityGroup"
REGISTRY = "azure-native:containerregistry:Registry"
SOCKET = "AZURE_SWARM_DOOR_KEEPER"
"""The environment variable naming the socket on which the program requests the command's rules."""

_PREFIX = "azure-swarm-admit-"
# Azure reserves tag names that begin with "azure".
_TAG_PREFIX = "swarm-admit-"
_NAME = re.compile(rf"(?:{_PREFIX}|{_TAG_PREFIX})([\d.]+)-(\w+)")
_TIME = "%Y-%m-%dT%H:%M:%S%z"


@dataclasses.dataclass(frozen=True)
class TemporaryRule:
    """A rule that allows one IP address. Each run has its own rule, even for the same address."""

    address: str
    run: str
    until: datetime.datetime = dataclasses.field(compare=False)

    @property
    def name(self) -> str:
        """The name of its rule in a network security group."""
        return f"{_PREFIX}{self.address}-{self.run}"

    @property
    def tag(self) -> str:
        """The name of its tag on a registry."""
        return f"{_TAG_PREFIX}{self.address}-{self.run}"

    @property
    def lease(self) -> str:
        """The description of its rule, or the value of its tag."""
        return self.until.isoformat(timespec="seconds")


def list_rules(leases: Mapping[str, str]) -> list[TemporaryRule]:
    """List the temporary rules among NSG rules or tags. An unreadable lease counts as expired."""
    rules = []
    for name, lease in leases.items():
        if match := _NAME.fullmatch(name):
            try:
                until = datetime.datetime.strptime(lease, _TIME)
            except ValueError:
                until = datetime.datetime.fromtimestamp(0, datetime.UTC)
            rules.append(TemporaryRule(match[1], match[2], until))
    return rules


def remove_tags(tags: Mapping[str, str]) -> dict[str, str]:
    """Return a registry's tags without those of temporary firewall rules."""
    return {name: value for name, value in tags.items() if not _NAME.fullmatch(name)}


def drop(token: str, properties: dict[str, Any]) -> None:
    """Remove temporary rules from the inputs or outputs of a resource in Pulumi's state."""
    if token == GROUP:
        rules = properties.get("securityRules")
        for rule in list(rules) if isinstance(rules, list) else ():
            if _NAME.fullmatch(str(rule.get("name"))):
                properties["securityRules"].remove(rule)
    if token == REGISTRY:
        rules = (properties.get("networkRuleSet") or {}).get("ipRules") or []
        for temporary_rule in list_rules(properties.get("tags") or {}):
            properties["tags"] = remove_tags(properties["tags"])
            for rule in list(rules) if isinstance(rules, list) else ():
                # A secret source is an object, not a string.
                if admits(str(rule.get("iPAddressOrRange")), temporary_rule):
                    rules.remove(rule)


def admits(source: str, temporary_rule: TemporaryRule) -> bool:
    """Return whether a firewall's source is the IP address of a temporary rule."""
    return source.removesuffix("/32") == temporary_rule.address
