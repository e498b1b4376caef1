"""Records of Azure DNS. The sandbox has no zones, and takes each for granted."""

import ipaddress
import re

from azure_swarm.providers import kit
from azure_swarm.sandbox import arm
from azure_swarm.sandbox.store import Record

# https://learn.microsoft.com/azure/dns/dns-zones-records
_NAME = re.compile(r"@|(\*|[\w-]{1,63})(\.[\w-]{1,63})*", re.ASCII)
_LONGEST_NAME = 253
_LONGEST_TTL = 2**31 - 1
_MOST_RECORDS = 20


class RecordSet(arm.ArmType):
    """The addresses of a name, without effect: no name server answers with them."""

    token = "azure-native:dns:RecordSet"
    path = (
        arm.PROVIDERS
        + "Microsoft.Network/dnsZones/{zoneName}"
        + "/{recordType}/{relativeRecordSetName}"
    )
    needs_group = False
    inputs = {
        "resourceGroupName": arm.GROUP,
        "zoneName": arm.string("The zone's name.", required=True),
        "recordType": arm.string("A.", required=True),
        "relativeRecordSetName": arm.string("The name in the zone.", required=True),
        "ttl": arm.number("The seconds in caches.", required=True),
        "aRecords": arm.array("ipv4Address of each."),
        "metadata": arm.mapping("What other types have as tags."),
    }
    covered_values = {"recordType": "A"}

    def describe(self, record: Record) -> kit.Plain:
        """Return the full name, and the type as Azure writes it."""
        full_name = f"{record.name}.{record.inputs['zoneName']}."
        return {
            "fqdn": full_name.removeprefix("@."),
            "type": "Microsoft.Network/dnszones/A",
        }

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        """Check the name, the time to live and the addresses."""
        name = inputs["relativeRecordSetName"]
        full_name = f"{name}.{inputs['zoneName']}"
        if not _NAME.fullmatch(name) or len(full_name) > _LONGEST_NAME:
            raise _refuse(f"The record set name '{name}' is invalid.")
        if not 0 <= inputs["ttl"] <= _LONGEST_TTL:
            raise _refuse(f"The TTL {inputs['ttl']} is out of range.")

        entries = inputs.get("aRecords") or []
        if len(entries) > _MOST_RECORDS:
            raise _refuse(f"A record set has at most {_MOST_RECORDS} records.")
        for entry in entries:
            address = str(entry.get("ipv4Address"))
            try:
                ipaddress.IPv4Address(address)
            except ValueError as error:
                raise _refuse(f"The IP address '{address}' is not valid.") from error


def _refuse(message: str) -> arm.ArmError:
    return arm.ArmError(400, "BadRequest", message)
