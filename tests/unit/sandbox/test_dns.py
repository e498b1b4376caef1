"""Records of Azure DNS."""

import pytest

from azure_swarm.sandbox import arm
from tests.unit.sandbox.azure import code_of

RECORD = {
    "resourceGroupName": "names",
    "zoneName": "example.org",
    "recordType": "A",
    "relativeRecordSetName": "shop",
    "ttl": 300,
    "aRecords": [{"ipv4Address": "198.51.100.7"}],
}


@pytest.mark.parametrize(
    ("name", "full_name"), [("@", "example.org."), ("*.a", "*.a.example.org.")]
)
def test_a_record_needs_neither_its_zone_nor_its_group(azure, name, full_name):
    created = azure.create("RecordSet", {**RECORD, "relativeRecordSetName": name})

    assert created.outputs["fqdn"] == full_name


@pytest.mark.parametrize(
    "change",
    [
        {"relativeRecordSetName": "shop."},
        {"relativeRecordSetName": "a" * 64},
        {"relativeRecordSetName": ".".join(["a" * 63] * 4)},
        {"ttl": -1},
        {"aRecords": [{"ipv4Address": "2001:db8::1"}]},
        {"aRecords": [{"ipv4Address": f"198.51.100.{last}"} for last in range(21)]},
    ],
)
def test_a_record_that_azure_refuses_is_refused(azure, change):
    with pytest.raises(arm.ArmError) as refused:
        azure.create("RecordSet", {**RECORD, **change})

    assert code_of(refused) == "BadRequest"
