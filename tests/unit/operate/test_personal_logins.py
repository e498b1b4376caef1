"""Personal keys, against a real jump host and host on this machine."""

import os
import subprocess

import asyncssh
import pytest

from azure_swarm import operate
from azure_swarm.operate import settings_files
from azure_swarm.operate.access import personal_logins
from azure_swarm.providers.swarm.transport import ssh_hosts
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from azure_swarm.providers.swarm.types import keys
from tests import waiting
from tests.doubles import keyed_hosts, ssh_server
from tests.doubles.keyed_hosts import HOST, JUMP


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    """An own program's cluster that lists the user's key."""
    monkeypatch.setattr("pathlib.Path.home", lambda: tmp_path)
    monkeypatch.setenv("PULUMI_HOME", str(tmp_path / "pulumi"))
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)
    key = asyncssh.generate_private_key("ssh-ed25519")
    public = key.export_public_key().decode().strip()
    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh/own").touch(0o600)
    key.write_private_key(tmp_path / ".ssh/own")
    key.write_public_key(tmp_path / ".ssh/own.pub")

    with keyed_hosts.KeyedHosts(tmp_path).serve() as served:
        monkeypatch.setitem(
            ssh_hosts.SshHosts.__init__.__kwdefaults__, "port", served.port
        )
        for name in (JUMP, HOST):
            shared = served.authority["operatorPublicKey"]
            (tmp_path / name / "authorized_keys").write_text(f"{shared}\n{public}\n")
        inputs = {"host": HOST, "operators": {"ada": [public]}}
        entry = keyed_hosts.make_entry(
            "SwarmCluster", "swarm:index:HostOperators", HOST, inputs
        )
        served.pulumi.export["deployment"]["resources"].append(entry)
        monkeypatch.setattr(settings_files, "runs_our_program", lambda _folder: False)
        yield served


@pytest.fixture
def agent(cluster, monkeypatch):
    """An empty SSH agent that cannot ask for confirmation."""
    # The path of a socket must be short.
    monkeypatch.chdir(cluster.folder)
    monkeypatch.setenv("SSH_AUTH_SOCK", "agent")
    words = [ssh_server.find_client("ssh-agent"), "-D", "-a", "agent"]
    with subprocess.Popen(words, env={**os.environ, "SSH_ASKPASS": "false"}) as process:
        waiting.wait_for((cluster.folder / "agent").exists, 10, "the agent")
        yield
        process.terminate()


def greet(cluster):
    """Run a command on the host, and return whether the state was decrypted for that."""
    cluster.pulumi.exports.clear()
    stack = cluster.open_stack()
    connected = personal_logins.open_stack(stack, stack.public)
    (host,) = connected.require_hosts()
    assert connected.connect(lambda hosts: hosts.run(host, "echo hello")) == "hello\n"
    return any(cluster.pulumi.exports)


def count_logins(cluster):
    return [cluster.read_log(name).count("Accepted publickey") for name in (JUMP, HOST)]


def test_a_personal_key_needs_no_secret(cluster):
    assert not greet(cluster)

    assert count_logins(cluster) == [1, 1]


def test_a_user_without_a_listed_key_logs_in_with_the_shared_key(cluster):
    (cluster.folder / ".ssh/own").unlink()

    assert greet(cluster)


def test_a_host_of_another_ca_is_not_trusted(cluster):
    provider = cluster.pulumi.export["deployment"]["resources"][1]
    provider["inputs"]["caPublicKey"] = keys.create_authority("new")["caPublicKey"]

    with pytest.raises(HostUnreachable, match="not trusted"):
        greet(cluster)


def test_a_destroyed_stack_is_reported(cluster):
    cluster.pulumi.export = None

    with pytest.raises(operate.ToolError, match="is not deployed"):
        greet(cluster)


def test_the_shared_key_opens_a_host_that_does_not_have_the_personal_key(cluster):
    cluster.provision(HOST)

    assert greet(cluster)

    assert count_logins(cluster) == [1, 1]


@pytest.mark.usefixtures("agent")
@pytest.mark.parametrize(("flags", "decrypts"), [([], False), (["-c"], True)])
def test_an_agent_is_used_unless_it_refuses(cluster, flags, decrypts):
    key = cluster.folder / ".ssh/own"
    subprocess.run([ssh_server.find_client("ssh-add"), *flags, key], check=True)
    key.unlink()

    assert greet(cluster) == decrypts
