"""rotate-keys, against OpenSSH's server and client."""

import dataclasses
import json

import pytest

from azure_swarm import operate, ssh
from azure_swarm.cli.commands import rotate_keys, ssh_config
from azure_swarm.operate.access import rotation
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stack import state
from tests.doubles import keyed_hosts
from tests.doubles.keyed_hosts import HOST, JUMP

pytestmark = pytest.mark.slow

# Two writes of the state, and two requests to each server.
STEPS = 6


@pytest.fixture
def world(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr(power, "find_stopped", lambda _stack: power.Stopped())
    monkeypatch.setattr(rotate_keys.runs, "prepare_stack", lambda _stack: 0)
    return keyed_hosts.KeyedHosts(tmp_path)


@pytest.fixture
def running(world):
    with world.serve():
        yield world


def read_access(world):
    return world.open_stack().access


def list_opened_by_key(world, old):
    """List what an old key opens for somebody who has learned the new authority."""
    authority = read_access(world).ca_public_key
    return world.list_opened(dataclasses.replace(old, ca_public_key=authority))


def test_a_kill_after_any_step_shuts_nobody_out_and_the_next_run_goes_on(running):
    for step in range(1, STEPS + 1):
        old = read_access(running)
        running.steps = step
        with pytest.raises(keyed_hosts.Killed):
            rotate_keys.run(running.open_stack())

        assert running.list_opened(read_access(running)) == [JUMP, HOST]

        # As `up` does it.
        rotate_keys.resume(running.open_stack())

        assert not rotation.is_under_way(running.open_stack())
        assert list_opened_by_key(running, old) == []
    assert running.list_opened(read_access(running)) == [JUMP, HOST]


def test_old_keys_stay_out_when_cloud_init_writes_them_again(running, tmp_path):
    first = read_access(running)
    ssh_config.run(running.open_stack())
    assert rotate_keys.run(running.open_stack()) == 0
    assert rotate_keys.run(running.open_stack()) == 0

    running.provision(JUMP)
    running.provision(HOST)

    new = read_access(running)
    assert running.list_opened(new) == [JUMP, HOST]
    assert list_opened_by_key(running, first) == []
    # The hosts no longer show certificates of the old authority.
    trusting_old = dataclasses.replace(new, ca_public_key=first.ca_public_key)
    assert running.list_opened(trusting_old) == []
    assert first.operator_private_key.splitlines()[3] not in json.dumps(
        running.pulumi.export
    )
    installed = tmp_path / ".ssh/azure-swarm/azure-swarm-dev"
    assert ssh.make_known_hosts(new.ca_public_key) in (
        (installed / "known_hosts").read_text()
    )
    assert [file.read_text() for file in installed.glob("*key")] == [
        new.operator_private_key
    ]


def test_a_silent_host_is_named_and_keeps_the_rotation_open(running, monkeypatch):
    monkeypatch.setattr(rotation, "_RELOAD_SECONDS", 0)
    old = read_access(running)
    running.silent = {HOST}

    with pytest.raises(operate.ToolError, match=f"not finished: {HOST} may still"):
        rotate_keys.run(running.open_stack())

    assert list_opened_by_key(running, old) == [HOST]
    begun = read_access(running)
    running.silent = set()
    assert rotate_keys.run(running.open_stack()) == 0
    assert begun.ca_public_key.startswith(read_access(running).ca_public_key)
    assert list_opened_by_key(running, old) == []


def test_the_old_key_stays_where_sshd_would_not_take_the_new_one(running):
    own = running.folder / HOST / "sshd_config.d/10-own.conf"
    own.parent.mkdir()
    own.write_text(f"AuthorizedKeysFile {running.folder / HOST}/authorized_keys\n")

    with pytest.raises(operate.ToolError, match=f"not finished: {HOST} may still"):
        rotate_keys.run(running.open_stack())

    assert running.list_opened(read_access(running)) == [JUMP, HOST]


def test_a_stopped_host_is_named_before_anything_changes(world, monkeypatch):
    stopped = power.Stopped([HOST], f"{HOST} is stopped")
    monkeypatch.setattr(power, "find_stopped", lambda _stack: stopped)
    world.pulumi.read_only = True

    with pytest.raises(operate.ToolError, match=f"{HOST} is stopped"):
        rotate_keys.run(world.open_stack())


def test_keys_that_the_program_brings_are_left_to_its_owner(world):
    del state.list_entries(world.pulumi.export)[0]
    world.pulumi.read_only = True

    with pytest.raises(operate.ToolError, match="supplies its own SSH keys"):
        rotate_keys.run(world.open_stack())


def test_a_programs_own_machine_is_not_shut_out(world):
    own = {
        "urn": "urn:pulumi:dev::test::azure-native:compute:VirtualMachine::database",
        "type": "azure-native:compute:VirtualMachine",
        "inputs": {"keyData": world.authority["operatorPublicKey"]},
    }
    state.list_entries(world.pulumi.export).append(own)
    world.pulumi.read_only = True

    with pytest.raises(operate.ToolError, match="would lock you out of database,"):
        rotate_keys.run(world.open_stack())
