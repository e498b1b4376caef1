"""The configuration for OpenSSH, as OpenSSH reads it."""

import subprocess

import pytest

from azure_swarm import ssh

HOSTS = ["manager-0-3fa9c1", "worker-0-0a1b2c"]


def read_options(folder, host, **way):
    """Return what OpenSSH makes of the configuration for one host."""
    access = ssh.SshAccess(
        ca_public_key="ssh-ed25519 AAAA a comment", operator_private_key="", **way
    )
    config = folder / "config"
    config.write_text(ssh.make_config(access, "azure-swarm-dev", HOSTS, folder))
    done = subprocess.run(
        ["ssh", "-G", "-F", config, host], capture_output=True, text=True, check=True
    )
    return dict(line.split(" ", 1) for line in done.stdout.splitlines())


@pytest.mark.parametrize("name", ["manager-0", "manager-0-3fa9c1"])
def test_a_host_has_its_name_with_and_without_the_generation(tmp_path, name):
    options = read_options(tmp_path, f"{name}.azure-swarm-dev")

    assert (options["hostname"], options["user"]) == ("manager-0-3fa9c1", "azureuser")
    assert "proxyjump" not in options


def test_only_the_authority_and_the_operators_key_are_used(tmp_path):
    folder = tmp_path / "100% mine"
    folder.mkdir()
    options = read_options(folder, "worker-0.azure-swarm-dev")

    assert options["userknownhostsfile"] == f"{folder}/known_hosts"
    assert options["identityfile"].replace("%%", "%") == f"{folder}/key"
    assert [
        options[key]
        for key in ("globalknownhostsfile", "stricthostkeychecking", "identitiesonly")
    ] == [
        "/dev/null",
        "true",
        "yes",
    ]


def test_the_jump_host_is_the_way_to_the_others(tmp_path):
    way = {"jump_host": "203.0.113.7", "jump_name": "net-jump-c2f280"}
    jump = read_options(tmp_path, "jump.azure-swarm-dev", **way)

    assert (
        read_options(tmp_path, "worker-0.azure-swarm-dev", **way)["proxyjump"]
        == "jump.azure-swarm-dev"
    )
    assert (jump["hostname"], jump["hostkeyalias"]) == (
        "203.0.113.7",
        "net-jump-c2f280",
    )
    assert "proxyjump" not in jump


def test_the_jump_host_gets_the_address_of_a_host(tmp_path):
    way = {"jump_host": "203.0.113.7", "addresses": {"manager-0-3fa9c1": "10.80.0.4"}}
    manager = read_options(tmp_path, "manager-0.azure-swarm-dev", **way)
    worker = read_options(tmp_path, "worker-0.azure-swarm-dev", **way)

    assert (manager["hostname"], manager["hostkeyalias"]) == (
        "10.80.0.4",
        "manager-0-3fa9c1",
    )
    assert worker["hostname"] == "worker-0-0a1b2c"


def test_a_proxy_command_is_the_way_to_all_hosts(tmp_path):
    way = {
        "proxy_command": "gate --to %h %p",
        "addresses": {"worker-0-0a1b2c": "10.80.0.4"},
    }
    options = read_options(tmp_path, "worker-0.azure-swarm-dev", **way)

    assert (options["proxycommand"], options["hostname"]) == (
        "gate --to %h %p",
        "worker-0-0a1b2c",
    )
