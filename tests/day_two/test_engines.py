"""Hosts have the engine that the settings name, and get another one under load."""

import re

import pytest

from tests import engines
from tests.day_two.scenarios import Quorum

pytestmark = pytest.mark.every_engine
_NEWEST = engines.ALL[-1]


def _assert_engine(scenarios, engine):
    versions = {node["EngineVersion"] for node in scenarios.env.swarm("node", "ls")}
    assert len(versions) == 1
    assert versions.pop().startswith(engine.version)


def test_nothing_is_left_to_change_or_to_mend(scenarios):
    scenarios.settle()

    scenarios.env.run("refresh")

    _assert_engine(scenarios, engines.choose())
    assert scenarios.env.changes() == {}
    scenarios.env.run("doctor")


def test_the_audit_finds_only_what_the_second_application_lacks(scenarios):
    scenarios.settle()

    output = scenarios.env.run("audit", check=False)

    # Limits of memory, CPU and processes, and a read-only file system.
    assert re.findall(r"(?m)^([\d.]+) fail:", output) == [
        "5.11",
        "5.12",
        "5.13",
        "5.29",
    ]


@pytest.mark.skipif(engines.choose() == _NEWEST, reason="there is no newer engine")
def test_every_host_gets_the_newest_engine_and_the_old_one_back(scenarios):
    _NEWEST.build()
    scenarios.settle()
    before = scenarios.env.swarm_id()
    orders = scenarios.env.count_orders()

    with (
        Quorum(scenarios.env) as quorum,
        scenarios.under_load(
            "every host gets the newest engine, and the old one back"
        ) as tally,
    ):
        for engine in (_NEWEST, engines.choose()):
            scenarios.env.configure(**engine.settings)
            scenarios.env.up()
            _assert_engine(scenarios, engine)

    assert tally.list_lost_beside_store() == []
    assert quorum.lost == []
    assert scenarios.env.swarm_id() == before
    assert scenarios.env.count_orders() >= orders
