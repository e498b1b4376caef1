"""Names of hosts, with and without generation, and as Docker reports them."""

import pytest

from azure_swarm.boot import host_names
from azure_swarm.engine_api.nodes import read_hostname


@pytest.mark.parametrize(
    ("host", "logical"),
    [
        ("worker-0-3fa9c1", "worker-0"),
        ("worker-0", "worker-0"),
        ("worker-0-3fa9c", "worker-0-3fa9c"),
        ("worker-0-3fa9cg", "worker-0-3fa9cg"),
        ("worker-0-3FA9C1", "worker-0-3FA9C1"),
        ("", ""),
    ],
)
def test_a_logical_name_has_no_generation(host, logical):
    assert host_names.strip_generation(host) == logical


@pytest.mark.parametrize(
    ("hostname", "host", "same"),
    [
        ("m2", "m2", True),
        ("m2", "m2.example.org", True),
        ("m2.example.org", "m2", True),
        ("M2", "m2.Example.org", True),
        ("m2.example.org", "m2.example.org", True),
        ("m2.example.org", "m2.example.com", False),
        ("m2", "m20.example.org", False),
        ("m1", "m2.example.org", False),
        ("", "m2", False),
    ],
)
def test_a_docker_hostname_matches_a_host_with_or_without_domain(hostname, host, same):
    assert host_names.matches(hostname, host) is same


def test_a_docker_hostname_is_found_among_several_hosts():
    assert host_names.matches_any("m2", ["m1.example.org", "m2.example.org"]) is True
    assert host_names.matches_any("m3", ["m1.example.org", "m2.example.org"]) is False


@pytest.mark.parametrize("node", [{}, {"Description": None}, {"Description": {}}])
def test_a_node_that_has_just_joined_has_no_hostname_yet(node):
    assert read_hostname(node) == ""


def test_a_node_has_the_hostname_of_its_description():
    assert read_hostname({"Description": {"Hostname": "m2"}}) == "m2"
