"""Checks whether this machine can run the sandbox: `read` collects its properties, `examine` judges them."""

import dataclasses
import http.client
import ipaddress
import json
import os
import pathlib
import pwd
import resource
import shutil
import socket
import subprocess
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import tools
from azure_swarm.components import validators
from sandbox import home
from tools import settings_files
from tools.operate import messages

__all__ = ["CONDITIONS", "Condition", "Machine", "examine", "make_text", "read"]

_WEB_PORTS = (80, 443)
_SANDBOX_BRIDGES = "az*"
# Not every user has root's programs on PATH.
_PATH = f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin"


@dataclasses.dataclass(frozen=True)
class Condition:
    """One property of the machine.

    A `command` means that it is a problem, which the command fixes.
    """

    name: str
    found: str
    command: str = ""


@dataclasses.dataclass(frozen=True)
class Machine:
    """The properties of this machine.

    `engine` and `networks` are Docker's answers to GET /info and GET /networks, and
    `refusal` is its error. `dropping` lists the firewall's chains that drop incoming
    traffic, by family, table and name; None if the user is not root.
    """

    user: str
    has_docker: bool
    refusal: OSError | None
    engine: Mapping[str, Any]
    networks: Sequence[Mapping[str, Any]]
    subnet: ipaddress.IPv4Network | None
    cgroup: int
    open_files: int
    has_modules: bool
    ipvs: str
    dropping: Sequence[str] | None
    has_ipv6: bool
    has_sshd: bool
    proxies: Sequence[str]
    ports: Sequence[int]
    folder: str


def _check_docker(machine: Machine) -> tuple[str, ...]:
    if machine.refusal is None:
        return (f"{machine.engine['ServerVersion']} answers {machine.user}",)
    if isinstance(machine.refusal, PermissionError):
        return (
            f"{machine.user} may not use it: run this, then log in again",
            f"sudo usermod -aG docker {machine.user}",
        )
    found = "is not running" if machine.has_docker else "is missing"
    if machine.user == "root":
        return found, "make setup"
    return (
        found,
        f"sudo {'systemctl start docker' if machine.has_docker else 'apt-get install docker.io'}",
    )


def _check_user_ids(machine: Machine) -> tuple[str, ...]:
    if any(
        option.startswith("name=userns")
        for option in machine.engine.get("SecurityOptions") or []
    ):
        found = 'remapped, but nodes need the real ones: remove "userns-remap"'
        return (
            found,
            "sudoedit /etc/docker/daemon.json && sudo systemctl restart docker",
        )
    return ("not remapped",) if machine.engine else ()


def _check_networks(machine: Machine) -> tuple[str, ...]:
    if machine.subnet is None or not machine.engine:
        return ()
    overlapping = []
    # Sandboxes choose their own ranges, and one of them may be this one.
    for network in [
        network
        for network in machine.networks
        if home.LABEL not in (network.get("Labels") or {})
    ]:
        configs = (network.get("IPAM") or {}).get("Config") or []
        subnets = [
            config["Subnet"]
            for config in configs
            if ":" not in (config.get("Subnet") or ":")
        ]
        if any(
            machine.subnet.overlaps(ipaddress.IPv4Network(subnet, strict=False))
            for subnet in subnets
        ):
            overlapping.append(network["Name"])
    if overlapping:
        return (
            f"{', '.join(overlapping)} on {machine.subnet}: the sandbox uses another range",
        )
    return (f"none on the sandbox's {machine.subnet}",)


def _check_firewall(machine: Machine) -> tuple[str, ...]:
    if machine.dropping is None:
        return ("only root can see whether it drops incoming traffic",)
    # The sandbox allows its nodes with iptables, which has no effect on chains of other tables.
    chain = next(
        (chain for chain in machine.dropping if chain != "ip filter INPUT"), ""
    )
    if chain:
        found = f"{chain} drops incoming traffic, so nodes cannot reach the registry"
        return (
            found,
            f"sudo nft insert rule {chain} iifname '{_SANDBOX_BRIDGES}' accept",
        )
    return (
        "drops incoming traffic, except from the sandbox's nodes"
        if machine.dropping
        else "allows incoming traffic",
    )


def _check_web_ports(machine: Machine) -> tuple[str, ...]:
    ports = " and ".join(map(str, machine.ports))
    return (
        f"{ports} in use, which is fine: the sandbox has its own addresses"
        if ports
        else "free",
    )


# Each function returns what it found, and the command that fixes it if it is a problem;
# nothing if it is unknown.
CONDITIONS: Mapping[str, Callable[[Machine], tuple[str, ...]]] = {
    "Docker": _check_docker,
    "Docker's data": lambda machine: (
        (machine.engine["DockerRootDir"],) if machine.engine else ()
    ),
    "Docker's user ids": _check_user_ids,
    "Docker's networks": _check_networks,
    "control groups": lambda machine: (f"version {machine.cgroup}",),
    "open files": lambda machine: (
        f"up to {machine.open_files}" if machine.open_files >= 0 else "unlimited",
    ),
    "kernel modules": lambda machine: (
        "available" if machine.has_modules else "none, only built-in features",
    ),
    "IPVS": lambda machine: (
        machine.ipvs or "none: the sandbox's nodes balance by packet filter",
    ),
    "firewall": _check_firewall,
    "IPv6": lambda machine: ("available" if machine.has_ipv6 else "none, not needed",),
    "SSH server": lambda machine: (
        "available" if machine.has_sshd else "none, not needed",
    ),
    "HTTP proxy": lambda machine: (
        f"{', '.join(machine.proxies)}, not used for the sandbox"
        if machine.proxies
        else "none",
    ),
    "ports 80 and 443": _check_web_ports,
    "checkout": lambda machine: (
        f"{machine.folder}{', spaces are fine' if ' ' in machine.folder else ''}",
    ),
}


def examine(machine: Machine) -> list[Condition]:
    """Return the conditions that are known."""
    return [
        Condition(name, *result)
        for name, check in CONDITIONS.items()
        if (result := check(machine))
    ]


def make_text(conditions: Sequence[Condition]) -> str:
    """Return the table that `make doctor` begins with."""
    rows = []
    for condition in conditions:
        rows.append((condition.name, condition.found))
        if condition.command:
            rows.append(("", f"> {condition.command}"))
    return messages.make_table(("MACHINE", "FOUND"), rows)


def read(stack: str) -> Machine:
    """Collect what this user may see of this machine."""
    refusal = None
    engine = {}
    networks = []
    try:
        engine = _query_docker("/info")
        networks = _query_docker("/networks")
    except OSError as error:
        refusal = error
    try:
        subnet = ipaddress.IPv4Network(
            validators.find_host_subnet(settings_files.read_all(stack)["addressSpace"])
        )
    except (ValueError, tools.ToolError):
        # An `up` reports broken settings.
        subnet = None
    modules = pathlib.Path("/lib/modules", os.uname().release)
    # Proxies without the account that their URLs may contain.
    proxies = [
        urllib.parse.urlsplit(url if "://" in url else f"//{url}").netloc.rpartition(
            "@"
        )[2]
        for kind, url in urllib.request.getproxies().items()
        if kind != "no"
    ]
    return Machine(
        user=_find_user(),
        has_docker=shutil.which("dockerd", path=_PATH) is not None,
        refusal=refusal,
        engine=engine,
        networks=networks,
        subnet=subnet,
        cgroup=2 if pathlib.Path("/sys/fs/cgroup/cgroup.controllers").exists() else 1,
        open_files=resource.getrlimit(resource.RLIMIT_NOFILE)[1],
        has_modules=modules.is_dir(),
        ipvs=_find_ipvs(modules),
        dropping=sorted(set(_list_dropping_chains())) if os.getuid() == 0 else None,
        has_ipv6=pathlib.Path("/proc/net/if_inet6").exists(),
        has_sshd=shutil.which("sshd", path=_PATH) is not None,
        proxies=sorted(set(proxies)),
        ports=sorted({*_WEB_PORTS} & {*_list_listening_ports()}),
        folder=str(settings_files.ROOT),
    )


def _find_user() -> str:
    """Return the user's name, or the number if there is none, as in a container of CI."""
    try:
        return pwd.getpwuid(os.getuid()).pw_name
    except KeyError:
        return str(os.getuid())


def _query_docker(path: str) -> Any:
    connection = http.client.HTTPConnection("docker")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.settimeout(10)
        connection.sock.connect(
            os.environ.get("DOCKER_HOST", "").removeprefix("unix://")
            or "/var/run/docker.sock"
        )
        connection.request("GET", path)
        return json.load(connection.getresponse())


def _find_ipvs(modules: pathlib.Path) -> str:
    lists = [
        file
        for file in (pathlib.Path("/proc/modules"), modules / "modules.dep")
        if file.exists()
    ]
    if any("ip_vs" in file.read_text(encoding="utf-8") for file in lists):
        return "as a module"
    return "built in" if pathlib.Path("/proc/net/ip_vs").exists() else ""


def _list_dropping_chains() -> Iterator[str]:
    if "-P INPUT DROP" in _run("iptables", "-S", "INPUT"):
        yield "ip filter INPUT"
    for entry in json.loads(_run("nft", "--json", "list", "chains") or "{}").get(
        "nftables", []
    ):
        chain = entry.get("chain") or {}
        if (chain.get("hook"), chain.get("policy")) == ("input", "drop"):
            place = [chain["family"], chain["table"], chain["name"]]
            # A chain with the rule that `_check_firewall` suggests lets the nodes in.
            if f'"{_SANDBOX_BRIDGES}" accept' not in _run(
                "nft", "list", "chain", *place
            ):
                yield " ".join(place)


def _run(program: str, *arguments: str) -> str:
    """Return the output of one of root's programs, or an empty string if it is missing."""
    path = shutil.which(program, path=_PATH)
    return (
        subprocess.run([path, *arguments], capture_output=True, encoding="utf-8").stdout
        if path
        else ""
    )


def _list_listening_ports() -> Iterator[int]:
    for file in pathlib.Path("/proc/net").glob("tcp*"):
        for line in file.read_text(encoding="ascii").splitlines()[1:]:
            _number, address, _peer, state, *_ = line.split()
            if state == "0A":
                yield int(address.rpartition(":")[2], 16)
