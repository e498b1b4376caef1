"""The user-data of container hosts and jump hosts for cloud-init.

Hosts of one kind differ only in their keys. The rest is known in every preview, so it
can go into the generation.
"""

import functools
import json
from collections.abc import Mapping
from typing import Any

import yaml

from azure_swarm.boot import host_config, software, ssh_keys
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


def make_container_host(keys: HostKeys, user: str, wanted: Software = PLAIN) -> str:
    """Return the user-data of a host that runs Docker.

    `user` is the admin user that Azure's agent creates.
    """
    return _render(keys, container_host_facts(user, wanted))


def make_jump_host(keys: HostKeys, user: str, wanted: Software = PLAIN) -> str:
    """Return the user-data of a host that only forwards SSH.

    `user` is the admin user, who may use sudo only to change the keys there.
    """
    facts = jump_host_facts(user, wanted)
    if not wanted.unattended_upgrades:
        # Not among the facts, where it would replace the jump hosts that run without it.
        facts["write_files"] += _write_files(software.NO_UPGRADES)
    return _render(keys, facts)


def list_files(wanted: Software) -> dict[str, str]:
    """Return the files of a container host by path."""
    files = {
        **wanted.make_host_files(),
        **wanted.make_upgrade_files(),
        **wanted.make_engine_files(),
        **software.MODULES,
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
    return wanted.config.merge(ours)


def jump_host_facts(user: str, wanted: Software = PLAIN) -> dict[str, Any]:
    """Return the part of the user-data that all jump hosts share."""
    facts = sealed_jump_host_facts(user, wanted)
    facts["write_files"] += ssh_keys.list_jump_files(user)
    return facts


def sealed_jump_host_facts(user: str, wanted: Software = PLAIN) -> dict[str, Any]:
    """Return that part for the jump hosts of earlier releases, whose keys cannot change."""
    return {
        **_COMMON,
        "user": {"name": user, "groups": "", "sudo": None},
        # Runs at every boot, before sshd.
        "bootcmd": [_STOP_AT_ERROR, *_SSH_IN_SUBNET],
        "write_files": _write_files(wanted.make_jump_files()),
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


def _write_files(texts: Mapping[str, str]) -> list[dict[str, str]]:
    return [
        {"path": path, "content": text, "permissions": software.get_permissions(path)}
        for path, text in texts.items()
    ]
