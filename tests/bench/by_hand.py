"""Runs by_hand.sh, which builds the dev environment with the docker CLI: its input
files, and the clean-up.
"""

import contextlib
import ipaddress
import os
import pathlib
from collections.abc import Iterator

import asyncssh

from azure_swarm import boot
from azure_swarm.sandbox import home, machines
from azure_swarm.sandbox.images import names
from tests.bench import commands
from tests.doubles import host_keys
from tests.e2e import environment

_SCRIPT = pathlib.Path(__file__).with_name("by_hand.sh")
_USER = "azureuser"
_HOSTS = ("manager-0", "worker-0", "worker-1")


@contextlib.contextmanager
def prepare(
    folder: pathlib.Path, prefix: str, network: ipaddress.IPv4Network
) -> Iterator[dict[str, str]]:
    """Write every machine's files and yield the script's variables.

    Remove everything with the prefix at the end.
    """
    files = folder / "files"
    _write_files(files)
    registry = home.Home(folder, prefix, "").address_block
    variables = {
        **os.environ,
        "HAND_PREFIX": prefix,
        "HAND_NETWORK": str(network.network_address).rpartition(".")[0],
        "HAND_REGISTRY": f"{registry}.1",
        "HAND_FILES": str(files),
        "NODE_IMAGE": names.node_image(),
        "SERVICES_IMAGE": names.services_image(),
    }
    try:
        yield variables
    finally:
        environment.sweep(environment.Environment(folder, folder, prefix))
        _remove_images(f"{registry}.1:5000/*/*")


def run(variables: dict[str, str]) -> float:
    """Run the script and return how many seconds it took."""
    return commands.run([str(_SCRIPT)], _SCRIPT.parent, variables).seconds


def _write_files(folder: pathlib.Path) -> None:
    authority, operator = (
        asyncssh.generate_private_key("ssh-ed25519") for _ in range(2)
    )
    public = operator.export_public_key().decode().strip()
    for name in (*_HOSTS, "jump"):
        profile = {
            "computerName": name,
            "adminUsername": _USER,
            "linuxConfiguration": {"ssh": {"publicKeys": [{"keyData": public}]}},
        }
        user_data = _make_user_data(name, authority)
        for path, content in machines.seed_files(
            name, profile, user_data.encode()
        ).items():
            file = folder / name / path.lstrip("/")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
            file.chmod(0o600)


def _make_user_data(name: str, authority: asyncssh.SSHKey) -> str:
    keys = host_keys.make_keys(name, authority)
    return (
        boot.make_container_host(keys, _USER)
        if name in _HOSTS
        else boot.make_jump_host(keys, _USER)
    )


def _remove_images(reference: str) -> None:
    images = environment.docker(
        "image", "ls", "--format", "{{.Repository}}:{{.Tag}}", reference
    ).split()
    if images:
        environment.docker("image", "rm", *images)
