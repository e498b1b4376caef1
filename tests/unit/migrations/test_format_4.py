"""What 0.3.0 to 0.5.0 have stored, in today's shapes. tests/upgrade opens their whole states."""

import base64
import json

import pytest

from azure_swarm import migrations
from azure_swarm.migrations import format_4
from azure_swarm.releases import record, storage


@pytest.mark.parametrize(("stored_format", "expected"), [(4, ["shop_web"]), (5, [])])
def test_a_failed_service_of_0_3_0_may_have_run_newer_code(stored_format, expected):
    outputs = storage.encode(record.Record(failed=["shop_web"]), str)
    data = json.loads(outputs["data"])
    del data["tried_newer"]
    outputs |= {"format": stored_format, "data": json.dumps(data)}

    opened = storage.decode(format_4.upgrade_record(outputs))

    assert opened.tried_newer == expected


def test_a_config_whose_name_resembles_that_of_the_routes_is_not_parsed():
    outputs = {"data": base64.b64encode(b"server {}").decode()}
    stored = {"::websites_sites": {"type": "swarm:index:Config", "outputs": outputs}}

    assert migrations.upgrade_state(stored) == stored
