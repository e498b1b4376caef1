"""Shared SSH connections, against a real jump host and host on this machine."""

import dataclasses

import pytest

from azure_swarm.operate import connections
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from azure_swarm.providers.swarm.types import keys
from tests.doubles.keyed_hosts import HOST
from tests.unit.operate import test_personal_logins
from tests.unit.operate.test_personal_logins import count_logins

cluster = test_personal_logins.cluster


def run_step(access):
    connections.connect_over_ssh(access, lambda hosts: hosts.run(HOST, "true"))


@pytest.mark.parametrize(("idle_seconds", "logins"), [(60, 1), (0, 2)])
def test_steps_share_a_connection_unless_it_was_idle_too_long(
    cluster, monkeypatch, idle_seconds, logins
):
    monkeypatch.setattr(connections, "_IDLE_SECONDS", idle_seconds)
    access = cluster.open_stack().access

    with connections.share():
        run_step(access)
        run_step(access)

    assert count_logins(cluster) == [logins, logins]


def test_another_cluster_does_not_get_the_connection_to_a_host_of_the_same_name(
    cluster,
):
    access = cluster.open_stack().access
    authority = keys.create_authority("other")["caPublicKey"]

    with connections.share():
        run_step(access)
        with pytest.raises(HostUnreachable, match="not trusted"):
            run_step(dataclasses.replace(access, ca_public_key=authority))
