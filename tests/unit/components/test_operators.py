"""The option `operators`: which keys it takes, and which hosts get them."""

import asyncssh
import pytest

from azure_swarm import testing
from azure_swarm.components import cluster, inputs, last_update, options
from azure_swarm.components.host import plans
from azure_swarm.components.registry import private_registry

_OPERATORS = "swarm:index:HostOperators"
_PRIVATE = asyncssh.generate_private_key("ssh-ed25519")
KEY = _PRIVATE.export_public_key().decode().strip()
OTHER = (
    asyncssh.generate_private_key("ecdsa-sha2-nistp256")
    .export_public_key()
    .decode()
    .strip()
)


def make_options(operators):
    networks = ("203.0.113.0/24",)
    return options.AccessOptions(operator_networks=networks, operators=operators)


def deploy(operators):
    args = {
        "access_options": make_options(operators),
        "hosts": plans.make_plan(workers=1),
        "registry_options": private_registry.RegistryOptions(registry_kind="blob"),
    }
    deployed = testing.deploy(lambda: cluster.Cluster("", args))
    return {
        item.inputs["host"].rpartition("-")[0]: item.inputs["operators"]
        for item in deployed.all(_OPERATORS)
    }


@pytest.mark.parametrize(
    "pasted",
    [
        [f"{KEY} Zoë's laptop\n", OTHER],
        f"{KEY}\r\n\r\n  {OTHER}\r\n",
        f"{KEY} first laptop {OTHER} second laptop",
    ],
    ids=["a list", "lines", "lines that YAML has folded"],
)
def test_keys_are_taken_as_people_paste_them(pasted):
    assert make_options({"alice": pasted}).operator_keys == {"alice": [KEY, OTHER]}


@pytest.mark.parametrize(
    "pasted",
    [
        "",
        [],
        None,
        [7],
        {"key": KEY},
        pytest.param(KEY[:-4], id="cut off"),
        pytest.param(KEY.split()[1], id="without its type"),
        pytest.param(f"no-pty {KEY}", id="with an option"),
        pytest.param(KEY.replace("ssh-ed25519", "ssh-rsa"), id="of another type"),
        "ssh-ed25519 ä",
        "~/.ssh/id_ed25519.pub",
    ],
)
def test_anything_but_whole_public_keys_is_refused(pasted):
    with pytest.raises(
        inputs.InputError, match=r"\['alice'\] must be a complete public"
    ):
        make_options({"alice": pasted})


@pytest.mark.parametrize("comment", [f"# replaces {OTHER}", "not ssh-rsa any more"])
def test_a_comment_adds_no_key(comment):
    assert make_options({"alice": f"{KEY} {comment}"}).operator_keys == {"alice": [KEY]}


def test_a_private_key_is_refused_and_not_shown():
    with pytest.raises(inputs.InputError, match=r"private one; got a hidden value.$"):
        make_options({"alice": _PRIVATE.export_private_key().decode()})


@pytest.mark.parametrize("name", ["", "a b", "../a", "-a", "a%u", "a\n"])
def test_a_name_is_one_word(name):
    with pytest.raises(
        inputs.InputError, match="operators must be a map whose keys are names"
    ):
        make_options({name: KEY})


def test_two_people_cannot_share_a_key():
    with pytest.raises(inputs.InputError, match="must be different from alice's key"):
        make_options({"alice": KEY, "bob": f"{KEY} bob"})


def test_every_machine_gets_the_operators():
    hosts = ("manager-0", "worker-0", "registry", "net-jump")

    assert deploy({"alice": KEY}) == {host: {"alice": [KEY]} for host in hosts}


def test_hosts_are_asked_only_once_there_have_been_operators(monkeypatch):
    assert deploy({}) == {}

    monkeypatch.setattr(last_update, "had_operators", lambda _network: True)

    assert list(deploy({}).values()) == [{}] * 4
