"""Public addresses and load balancers as a configuration of haproxy."""

import dataclasses
import re

import pytest

from azure_swarm.operate.health import endpoints
from azure_swarm.sandbox import balancers

PROBE = balancers.Probe(9180, "/ready/80", 5, 2)
HOSTS = [("worker-0-nic", "10.80.1.5"), ("worker-1-nic", "10.80.1.6")]
BALANCER = balancers.Forward(
    "balancer-127.70.1.5-80", "127.70.1.5", 80, HOSTS, 80, PROBE
)


def test_servers_follow_their_probe_without_retries():
    text = balancers.render_haproxy([BALANCER])

    assert (
        "server worker-0-nic 10.80.1.5:80 source 203.0.113.10 track "
        "balancer-127.70.1.5-80-probe/worker-0-nic" in text
    )
    assert (
        "server worker-0-nic 10.80.1.5:9180 source 168.63.129.16 check inter 5s fall 2 rise 2"
        in text
    )
    assert "retries 0" in text
    assert "redispatch" not in text


@pytest.mark.parametrize(("interval", "seconds"), [(5, 5), (60, 30)])
def test_a_late_answer_to_a_probe_does_not_count(interval, seconds):
    probe = dataclasses.replace(PROBE, seconds=interval)

    text = balancers.render_haproxy([dataclasses.replace(BALANCER, probe=probe)])

    assert f"timeout check {seconds}s\n" in text


def test_a_connection_to_a_missing_host_is_closed_before_make_status_gives_up():
    (seconds,) = re.findall(r"timeout connect (\d+)s", balancers.render_haproxy([]))

    assert float(seconds) < endpoints.TIMEOUT_SECONDS


def test_a_port_at_the_gateway_is_neither_shifted_nor_given_the_clients_address():
    forward = balancers.Forward(
        "it", "10.80.1.1", 21006, [("it", "127.70.1.6")], 30443, public=False, source=""
    )

    text = balancers.render_haproxy([forward])

    assert "bind 10.80.1.1:21006" in text
    assert "server it 127.70.1.6:30443\n" in text


def test_each_public_port_has_its_own_port_to_listen_on():
    assert len({balancers.listen_port(port) for port in range(1, 65_536)}) == 65_535


def test_public_ports_are_translated_and_hosts_can_reach_registries():
    text = balancers.render_filter(
        "SANDBOX-1", [("tcp", "127.70.1.5", 80)], ["az1"], [21_006]
    )

    assert (
        "-d 127.70.1.5 -p tcp --dport 80 -j DNAT --to-destination 127.70.1.5:30080"
        in text
    )
    assert "-A SANDBOX-1 -i az1 -p tcp --dport 21006 -j ACCEPT" in text


@pytest.mark.parametrize("table", ["nat", "filter"])
def test_the_clean_up_leaves_no_chain(table):
    assert f"-t {table} -X SANDBOX-1" in balancers.render_clean_up("SANDBOX-1")


def test_haproxy_reserves_memory_for_a_limited_number_of_files():
    (files,) = re.findall(r"fd-hard-limit (\d+)", balancers.render_haproxy([]))

    # Some machines set a limit of 20,000, others none, with which haproxy crashes.
    assert int(files) < 20_000


def test_a_new_host_starts_as_down_with_the_port_of_its_probe():
    script = balancers.render_reload([BALANCER])

    assert "balancer-127.70.1.5-80-probe worker-0-nic 10.80.1.5 9180\n" in script
