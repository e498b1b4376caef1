"""How long a replacement took, as the bench reads it from the event log."""

import json

import pytest

from tests.bench import replacement

_KINDS = {
    "VirtualMachine": "azure-native:compute:VirtualMachine",
    "HostReady": "swarm:index:HostReady",
    "SwarmNode": "swarm:index:SwarmNode",
}


def _urn(kind, name):
    return f"urn:pulumi:dev::azure-swarm::azure-swarm:components:Parent${_KINDS[kind]}::{name}"


def _step(event, time, operation, kind, name):
    step = {"op": operation, "urn": _urn(kind, name), "type": _KINDS[kind]}
    return json.dumps({"timestamp": time, event: {"metadata": step}})


def _message(time, name, message):
    event = {
        "urn": _urn("SwarmNode", name),
        "message": f"{message}\n",
        "severity": "info",
    }
    return json.dumps({"timestamp": time, "diagnosticEvent": event})


_BOOTS = [
    _step("resourcePreEvent", 100, "create", "VirtualMachine", "worker-0-aaaaaa"),
    _step("resourcePreEvent", 101, "create", "VirtualMachine", "worker-1-aaaaaa"),
    _step("resOutputsEvent", 103, "create", "VirtualMachine", "worker-0-aaaaaa"),
    _step("resourcePreEvent", 103, "create", "HostReady", "worker-0-aaaaaa-ready"),
    _step("resOutputsEvent", 108, "create", "HostReady", "worker-0-aaaaaa-ready"),
    _step("resOutputsEvent", 113, "create", "HostReady", "worker-1-aaaaaa-ready"),
    _step("resOutputsEvent", 114, "create", "SwarmNode", "worker-0-aaaaaa"),
]
_LEAVES = [
    _step("resourcePreEvent", 115, "delete", "SwarmNode", "worker-0-bbbbbb"),
    _step("resourcePreEvent", 116, "delete", "SwarmNode", "worker-1-bbbbbb"),
    _message(116, "worker-0-bbbbbb", "await others x"),
    _message(120, "worker-0-bbbbbb", "leaving the load balancer"),
    _message(136, "worker-1-bbbbbb", "leaving the load balancer"),
    _step("resOutputsEvent", 165, "delete", "SwarmNode", "worker-0-bbbbbb"),
    _step("resOutputsEvent", 176, "delete", "SwarmNode", "worker-1-bbbbbb"),
    json.dumps({"timestamp": 177, "summaryEvent": {}}),
]


def test_boots_and_leaves_are_listed_by_host():
    result = replacement.read([*_BOOTS, *_LEAVES])

    assert result.boots == {"worker-0-aaaaaa": 8, "worker-1-aaaaaa": 12}
    assert result.leaves == {"worker-0-bbbbbb": 50, "worker-1-bbbbbb": 60}
    assert result.waits == {"worker-0-bbbbbb": 5, "worker-1-bbbbbb": 20}


def test_the_slowest_host_has_the_slowest_boot_and_the_slowest_leave():
    result = replacement.read([*_BOOTS, *_LEAVES])

    assert result.slowest_host == 72
    assert (
        result.describe()
        == "boot 12 s, leave 60 s, including 20 s until the replacements serve"
    )


def test_a_log_without_a_replacement_is_refused():
    with pytest.raises(
        ValueError, match="got \\['worker-0-aaaaaa', 'worker-1-aaaaaa'\\] and \\[\\]"
    ):
        replacement.read(_BOOTS)
