"""A host with the newest Docker engine joins a swarm of an older engine."""

import asyncssh
import pytest

from azure_swarm import boot
from tests import engines
from tests.doubles import host_keys
from tests.sandbox.azure import USER
from tests.waiting import wait_for

pytestmark = pytest.mark.long
_NEWEST = engines.ALL[-1]


def test_a_new_engine_joins_a_manager_that_has_renewed_its_certificate(azure):
    _NEWEST.build()
    azure.create_group()
    azure.create_security_group()
    azure.create_network()
    azure.create_subnet(natGateway={"id": azure.create_way_out().id})
    keys = host_keys.make_keys("host", asyncssh.generate_private_key("ssh-ed25519"))
    newest = boot.Software(docker_version=_NEWEST.docker_version)
    old = azure.create_machine("old", boot.make_container_host(keys, USER))
    new = azure.create_machine("new", boot.make_container_host(keys, USER, newest))
    old.wait_until_booted().run(f"docker swarm init --advertise-addr {old.address}")
    old.run("docker swarm ca --rotate --quiet")
    token = old.run("docker swarm join-token --quiet worker").strip()

    new.wait_until_booted().run(f"docker swarm join --token {token} {old.address}")

    listed = "docker node ls --filter role=worker --format '{{.EngineVersion}}'"
    wait_for(lambda: old.run(listed).strip() == _NEWEST.version, 60, "the new node")
