"""HostOperators, against OpenSSH's server and client."""

import dataclasses
import shutil
import subprocess

import pytest

from azure_swarm.boot import ssh_keys
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import swarm_client
from azure_swarm.providers.swarm.types import host_operators
from tests.doubles import keyed_hosts
from tests.doubles.keyed_hosts import HOST, JUMP

CONTEXT = kit.Context("it", "urn:it", 0, print, print)


@pytest.fixture
def world(tmp_path):
    with keyed_hosts.KeyedHosts(tmp_path).serve() as running:
        yield running


def create_key(world, name, kind="ed25519"):
    """Return the file of a new private key, and the public key."""
    file = world.folder / name
    subprocess.run(["ssh-keygen", "-q", "-N", "", "-t", kind, "-f", file], check=True)
    public = file.with_name(f"{name}.pub").read_text()
    return file, ssh_keys.strip_comment(public)


def call(world, operation):
    async def work(hosts):
        source = swarm_client.SwarmClientSource()
        source.set(swarm_client.SwarmClient(hosts, []))
        return await operation(host_operators.HostOperators(source))

    return world.connect(world.open_stack().access, work)


def admit(world, operators):
    inputs = {"host": HOST, "operators": operators}
    call(world, lambda type_: type_.create(CONTEXT, inputs))


def has_drift(world, operators):
    inputs = {"host": HOST, "operators": operators}
    drift = call(world, lambda type_: type_.find_drift(CONTEXT, HOST, inputs, inputs))
    return bool(drift)


def list_opened(world, key):
    alone = dataclasses.replace(world.open_stack().access, operator_private_key="")
    return world.list_opened(alone, key)


def test_a_person_comes_by_name_until_they_are_removed(world):
    laptop, laptop_key = create_key(world, "laptop")
    desktop, desktop_key = create_key(world, "desktop", "ecdsa")
    other, other_key = create_key(world, "other")

    admit(world, {"a.b": [laptop_key, desktop_key], "a-b": [other_key]})

    assert list_opened(world, laptop) == list_opened(world, desktop) == [HOST]
    assert "/a.b:2" in world.read_log(HOST)
    assert "/a-b:" not in world.read_log(HOST)

    admit(world, {"a-b": [other_key]})

    assert list_opened(world, laptop) == []
    assert list_opened(world, other) == [HOST]
    assert world.list_opened(world.open_stack().access) == [JUMP, HOST]


def test_an_update_removes_the_last_person(world):
    file, key = create_key(world, "alice")
    before = {"host": HOST, "operators": {"alice": [key]}}
    after = {"host": HOST, "operators": {}}
    admit(world, before["operators"])

    call(world, lambda type_: type_.update(CONTEXT, HOST, before, after))

    assert list_opened(world, file) == []


def test_the_host_says_who_its_operators_are(world):
    operators = {"alice": [create_key(world, "alice")[1]]}
    admit(world, operators)

    assert not has_drift(world, operators)
    assert has_drift(world, {})

    shutil.rmtree(world.folder / HOST / "azure-swarm")

    assert has_drift(world, operators)

    world.silent = {HOST}

    assert not has_drift(world, operators)


@pytest.mark.parametrize(
    ("request_", "reason"),
    [
        ("operators\n", "incomplete"),
        ("operators\noperator ../x ssh-ed25519 AAAA\nend", "unknown line"),
        ("shared no-pty ssh-ed25519 AAAA\nend", "unknown line"),
    ],
)
def test_a_damaged_request_changes_nothing(world, request_, reason):
    command = ssh_keys.make_command()

    with pytest.raises(kit.ResourceError, match=reason):
        world.open_stack().connect(
            lambda hosts: hosts.run(HOST, command, stdin=request_)
        )

    assert not (world.folder / HOST / "azure-swarm").exists()
