"""Balances a swarm's virtual addresses and published ports with iptables, on a kernel without IPVS.

Docker's engine does everything except the balancing. Each overlay network has a
namespace, where a service's name leads to its virtual address, and published ports have
one more. There IPVS would choose a task; here iptables does, as kube-proxy does for
Kubernetes.

The rules must drop a task before it is told to stop, and only managers know in time
which tasks will stop. So managers write all virtual services to a folder that every
host of the sandbox shares (docs/adr/sandbox.md).
"""

import dataclasses
import http.client
import json
import os
import pathlib
import socket
import subprocess
import time
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

Plain = dict[str, Any]

SHARED = pathlib.Path("/var/lib/sandbox/mesh")
ENGINE = "/run/docker.sock"
# Only the engine of a manager has this socket.
CONTROL = pathlib.Path("/run/docker/swarm/control.sock")
NAMESPACES = pathlib.Path("/run/docker/netns")
INGRESS = "ingress_sbox"
# The bridge between the host and the namespace of published ports.
BRIDGE = "docker_gwbridge"
SECONDS = 0.5
# As IPVS does, forget connections that are idle for this many seconds, and refuse what
# arrives on them later.
_FORGET = (
    "cd /proc/sys/net/netfilter\necho 900 >nf_conntrack_tcp_timeout_established\n"
    "echo 0 >nf_conntrack_tcp_loose\n"
)


@dataclasses.dataclass(frozen=True)
class VirtualService:
    """A service on one network: its virtual address, its tasks' addresses, its ports.

    A port is the protocol, the published port and the port of the tasks.
    """

    network: str
    address: str
    tasks: Sequence[str]
    ports: Sequence[tuple[str, int, int]] = ()


def list_virtual_services(
    services: Iterable[Plain],
    tasks: Iterable[Plain],
) -> list[VirtualService]:
    """Return the virtual services for the services and tasks that the engine's API lists."""
    running: dict[tuple[str, str], list[str]] = {}
    for task in tasks:
        if task["DesiredState"] != "running" or task["Status"]["State"] != "running":
            continue
        for attachment in task.get("NetworksAttachments") or ():
            key = (task["ServiceID"], attachment["Network"]["ID"])
            found = map(_without_prefix, attachment.get("Addresses") or ())
            running.setdefault(key, []).extend(found)

    virtual_services = []
    for service in services:
        ports = [
            (port["Protocol"], port["PublishedPort"], port["TargetPort"])
            for port in service["Endpoint"].get("Ports") or ()
            if port["PublishMode"] == "ingress"
        ]
        for virtual in service["Endpoint"].get("VirtualIPs") or ():
            if virtual.get("Addr"):
                network = virtual["NetworkID"]
                address = _without_prefix(virtual["Addr"])
                addresses = sorted(running.get((service["ID"], network), ()))
                virtual_services.append(
                    VirtualService(network, address, addresses, ports)
                )
    return virtual_services


def _without_prefix(address: str) -> str:
    """Return the address in `address/prefix`."""
    return address.partition("/")[0]


def render_network(services: Sequence[VirtualService]) -> str:
    """Return the script for the namespace of an overlay network."""
    # Tasks look for the virtual address on their network, and only this namespace answers.
    addresses = "".join(
        f"ip address replace {service.address}/32 dev eth0\n" for service in services
    )
    # A task may get the address of a deleted service.
    kept = "".join(f"{service.address}/32) ;; " for service in services)
    addresses += (
        "ip -o -4 address show dev eth0 | while read -r _ _ _ address _; do\n"
        f"case $address in {kept}*/32) ip address delete $address dev eth0 ;; esac; done\n"
    )
    lines: list[str] = []
    for service in services:
        lines += _balance(f"-d {service.address}", service.tasks, "")
    return addresses + _render_forwarding(lines)


def render_ingress(services: Iterable[VirtualService]) -> str:
    """Return the script for the namespace that sends published ports to tasks."""
    lines: list[str] = []
    for service in services:
        for protocol, published, target in service.ports:
            match = f"-i eth1 -p {protocol} --dport {published}"
            lines += _balance(match, service.tasks, f":{target}")
    return _render_forwarding(lines)


def render_host(services: Iterable[VirtualService], ingress: str) -> str:
    """Return the script for the host, which sends published ports to `ingress`."""
    ports = set()
    for service in services:
        ports |= {(protocol, published) for protocol, published, _ in service.ports}
    lines = [
        f"-A MESH -p {protocol} --dport {port} -j DNAT --to-destination {ingress}"
        for protocol, port in sorted(ports)
    ]
    return _render(
        lines,
        ("nat", "-A", "PREROUTING -m addrtype --dst-type LOCAL -j MESH"),
        ("nat", "-A", "OUTPUT -m addrtype --dst-type LOCAL -j MESH"),
        (
            "nat",
            "-A",
            f"POSTROUTING -o {BRIDGE} -m addrtype --src-type LOCAL -j MASQUERADE",
        ),
        # Before Docker's own rules, which drop connections that Docker did not set up.
        ("filter", "-I", f"FORWARD -o {BRIDGE} -m conntrack --ctstate DNAT -j ACCEPT"),
    )


def _balance(match: str, tasks: Sequence[str], port: str) -> Iterator[str]:
    """Distribute connections evenly.

    The first of N tasks gets every Nth, the next one every (N-1)th of the others.
    """
    for index, task in enumerate(tasks):
        remaining = len(tasks) - index
        share = ""
        if remaining > 1:
            share = f" -m statistic --mode nth --every {remaining} --packet 0"
        yield f"-A MESH {match}{share} -j DNAT --to-destination {task}{port}"


def _render_forwarding(lines: Iterable[str]) -> str:
    """Return the script for a namespace that forwards connections; answers return through it."""
    rules = _render(
        lines,
        ("nat", "-A", "PREROUTING -j MESH"),
        ("nat", "-A", "POSTROUTING -m conntrack --ctstate DNAT -j MASQUERADE"),
    )
    return f"echo 1 >/proc/sys/net/ipv4/ip_forward\n{rules}{_FORGET}"


def _render(lines: Iterable[str], *jumps: tuple[str, str, str]) -> str:
    """Return the script that replaces the chain MESH in one step, and jumps to it."""
    text = "\n".join(["*nat", ":MESH - [0:0]", *lines, "COMMIT"])
    script = f"iptables-restore -w --noflush <<'RULES'\n{text}\nRULES\n"
    for table, option, rule in jumps:
        command = f"iptables -w -t {table}"
        script += f"{command} -C {rule} 2>/dev/null || {command} {option} {rule}\n"
    return script


class Engine(http.client.HTTPConnection):
    """A connection to this host's engine."""

    def __init__(self) -> None:
        super().__init__("docker", timeout=10)

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(ENGINE)

    def get(self, path: str) -> Any:
        """Return an object, or None if it does not exist or the host is not a manager."""
        self.request("GET", path)
        response = self.getresponse()
        content = response.read()
        return json.loads(content) if response.status == http.client.OK else None


def publish(engine: Engine) -> None:
    """Write the virtual services for all hosts if this host is a manager."""
    # The engine of a worker would log an error for each request.
    swarm = CONTROL.exists() and engine.get("/swarm")
    if not swarm:
        return
    services = engine.get("/services")
    tasks = engine.get("/tasks")
    if services is None or tasks is None:
        return

    virtual_services = list_virtual_services(services, tasks)
    text = json.dumps([dataclasses.asdict(service) for service in virtual_services])
    file = SHARED / swarm["ID"]
    if not file.exists() or file.read_text() != text:
        temporary = SHARED / f".{swarm['ID']}.{socket.gethostname()}"
        temporary.write_text(text)
        temporary.replace(file)


def balance_host(engine: Engine, applied: dict[str, str]) -> None:
    """Apply the rules of every network on this host.

    `applied` has the last script of each namespace.
    """
    services = []
    for file in SHARED.glob("[!.]*"):
        services += [VirtualService(**item) for item in json.loads(file.read_text())]
    for network in {service.network for service in services}:
        members = [service for service in services if service.network == network]
        _apply(applied, f"lb_{network[:9]}", render_network(members))

    ingress = engine.get("/networks/ingress")
    bridge = engine.get(f"/networks/{BRIDGE}")
    gateway = bridge["Containers"].get("ingress-sbox") if bridge else None
    if ingress and gateway:
        published = [item for item in services if item.network == ingress["Id"]]
        _apply(applied, INGRESS, render_ingress(published))
        address = _without_prefix(gateway["IPv4Address"])
        _apply(applied, "", render_host(published, address))


def _apply(applied: dict[str, str], namespace: str, script: str) -> None:
    """Run a script in a namespace, unless it ran there last. No name means the host.

    A failure must not delay the other namespaces, and the next round tries again. After
    a network's last task, Docker leaves a file without a namespace for up to a minute.
    """
    file = NAMESPACES / namespace
    if not file.exists() or (namespace and not os.path.ismount(file)):
        return
    command = ["sh", "-eu"]
    state = script
    if namespace:
        command = ["nsenter", f"--net={file}", *command]
        # A namespace that was created again can have the same inode number.
        status = file.stat()
        state += f"{status.st_ino} {status.st_ctime_ns}"
    if applied.get(namespace) != state:
        done = subprocess.run(command, input=script, text=True, check=False)
        applied[namespace] = state if done.returncode == 0 else ""


def main() -> None:
    """Follow the swarm.

    After an error the next round tries again: engines restart, and namespaces come and
    go.
    """
    applied: dict[str, str] = {}
    while True:
        try:
            engine = Engine()
            publish(engine)
            balance_host(engine, applied)
            engine.close()
        except (OSError, http.client.HTTPException, ValueError) as error:
            print(error, flush=True)
        time.sleep(SECONDS)


if __name__ == "__main__":
    main()
