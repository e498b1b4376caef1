"""The user-data of container hosts and jump hosts for cloud-init.

Hosts of one kind differ only in their keys. The rest is known in every preview, so it
can go into the generation. A new generation replaces a jump host, so improvements that
running jump hosts can do without stay out of it.
"""

import base64
import functools
import gzip
import json
from collections.abc import Mapping
from typing import Any

import yaml

from azure_swarm.boot import first_boot, host_config, software, ssh_keys
from azure_swarm.boot.software import PLAIN, HostKeys, Software

_SOCKET = f"""\
[Unit]
Description=Readiness answers for the load balancer
[Socket]
ListenStream=0.0.0.0:{software.READINESS_PORT}
[Install]
WantedBy=sockets.target
"""

_SERVICE = """\
[Unit]
Description=Readiness answers for the load balancer
[Service]
ExecStart=/usr/bin/python3 /usr/local/lib/azure-swarm/readiness.py
DynamicUser=yes
Restart=always
LimitNOFILE=8192
MemoryMax=128M
"""

# The minimal images have no locales package, so cloud-init reports an error unless
# `locale` is off.
_COMMON = {"locale": False, "ssh_deletekeys": True}
# cloud-init writes all commands into one shell script. Without this, only the last
# command's status would count.
_STOP_AT_ERROR = ["set", "-e"]
# sshd can limit the ports that it forwards to, but not the networks. So routes to port
# 22 end at the subnet: the first rule leaves out the default route, and the second
# refuses the rest. networkd removes rules that are not the kernel's.
_SSH_IN_SUBNET = [
    "ip rule add priority 100 protocol kernel ipproto tcp dport 22 "
    "lookup main suppress_prefixlength 0",
    "ip rule add priority 101 protocol kernel ipproto tcp dport 22 prohibit",
]
# The jump host's generation hashes a frozen copy of these files, in
# files/jump-generation. Remove an entry to replace all jump hosts.
_FROZEN_JUMP_FILES = {
    "/etc/sysctl.d/60-azure-swarm.conf": "sysctl-network.conf",
    "/usr/local/lib/azure-swarm/sysctl-kernel.conf": "sysctl-kernel.conf",
    "/usr/local/lib/azure-swarm/harden.sh": "harden.sh",
}
# Azure's limit.
_MOST_BYTES = 65_535


def make_container_host(keys: HostKeys, user: str, wanted: Software = PLAIN) -> str:
    """Return the user-data of a host that runs Docker.

    `user` is the admin user that Azure's agent creates.
    """
    facts = container_host_facts(user, wanted)
    text = _render(keys, facts)
    if len(text.encode()) > _MOST_BYTES:
        # Make room for a large hostConfig.
        facts["write_files"] = list(map(_compress_script, facts["write_files"]))
        text = _render(keys, facts)
    return text


def make_jump_host(keys: HostKeys, user: str, wanted: Software = PLAIN) -> str:
    """Return the user-data of a host that only forwards SSH.

    `user` is the admin user, who may use sudo only to change the keys there.
    """
    files = {**wanted.make_jump_files(), **first_boot.list_jump_files()}
    if not wanted.unattended_upgrades:
        files.update(software.NO_UPGRADES)
    commands = first_boot.surround(wanted.list_jump_commands())

    facts = jump_host_facts(user, wanted)
    facts["write_files"] = _write_files(files)
    facts["write_files"] += ssh_keys.list_jump_files(user, first_boot.STATUS)
    facts["runcmd"] = [_STOP_AT_ERROR, *first_boot.START_RETRIES, *commands]
    return _render(keys, facts)


def list_files(wanted: Software) -> dict[str, str]:
    """Return the files of a container host by path."""
    files = {
        **wanted.make_host_files(),
        **wanted.make_upgrade_files(),
        **wanted.make_engine_files(),
        **first_boot.list_files(),
        **software.MODULES,
        **software.AUDITED_FOLDERS,
        f"/etc/systemd/system/{software.FIREWALL}": wanted.make_firewall_unit(),
        "/etc/systemd/system/swarm-ready.socket": _SOCKET,
        "/etc/systemd/system/swarm-ready.service": _SERVICE,
        "/usr/local/lib/azure-swarm/readiness.py": software.read_file("readiness.py"),
    }
    for unit, text in wanted.make_metrics_units().items():
        files[f"/etc/systemd/system/{unit}"] = text
    return files


def container_host_facts(user: str, wanted: Software = PLAIN) -> dict[str, Any]:
    """Return the part of the user-data that all container hosts share."""
    commands = [_STOP_AT_ERROR, *wanted.list_host_commands(user)]
    ours = {
        **_COMMON,
        "write_files": _write_files(list_files(wanted)),
        "runcmd": commands,
    }
    facts = wanted.config.merge(ours)
    _, *merged = facts["runcmd"]
    facts["runcmd"] = [
        _STOP_AT_ERROR,
        *first_boot.surround(merged, wanted.config.packages),
    ]
    return facts


def jump_host_facts(user: str, wanted: Software = PLAIN) -> dict[str, Any]:
    """Return the user-data that goes into the generation of a jump host."""
    files = wanted.make_jump_files()
    for path, name in _FROZEN_JUMP_FILES.items():
        files[path] = software.read_file(f"jump-generation/{name}")
    return {
        **_COMMON,
        "user": {"name": user, "groups": "", "sudo": None},
        # Runs at every boot, before sshd.
        "bootcmd": [_STOP_AT_ERROR, *_SSH_IN_SUBNET],
        "write_files": [*_write_files(files), *ssh_keys.list_jump_files(user)],
        "runcmd": [_STOP_AT_ERROR, *wanted.list_jump_commands()],
    }


def _render(keys: HostKeys, facts: Mapping[str, Any]) -> str:
    identity = {
        "ed25519_private": keys.private,
        "ed25519_public": keys.public,
        "ed25519_certificate": keys.certificate,
    }
    shared = _dump_shared(json.dumps(facts))
    return shared + yaml.safe_dump({"ssh_keys": identity})


@functools.lru_cache
def _dump_shared(facts: str) -> str:
    """Write the facts once for all hosts of a kind: that takes a twentieth of a second."""
    return host_config.dump(json.loads(facts))


def _compress_script(file: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return an entry of `write_files`, compressed if it is one of our scripts."""
    path = file["path"]
    if "/azure-swarm/" not in path or not path.endswith((".sh", ".py")):
        return file
    data = gzip.compress(file["content"].encode(), mtime=0)
    return {**file, "encoding": "gz+b64", "content": base64.b64encode(data).decode()}


def _write_files(texts: Mapping[str, str]) -> list[dict[str, str]]:
    return [
        {"path": path, "content": text, "permissions": software.get_permissions(path)}
        for path, text in texts.items()
    ]
