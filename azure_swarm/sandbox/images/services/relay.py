"""Forwards the UDP ports of load balancers, which haproxy cannot.

haproxy still sends the probes. As on Azure, a client's address and port choose among
the hosts that are up, so a client moves to another host when its own goes down.
"""

import contextlib
import dataclasses
import json
import pathlib
import selectors
import socket
import sys
import time
import zlib

Address = tuple[str, int]

_SECONDS = 0.2
_LARGEST_DATAGRAM = 65_535
# Each flow has a socket, and a process may be limited to 1024 files.
_MOST_FLOWS = 500
_UP = "2"


@dataclasses.dataclass(frozen=True)
class Flow:
    """The datagrams between a client and a host, through one public port."""

    public: Address
    client: Address
    host: Address


class Relay:
    """The sockets of all public ports and flows."""

    def __init__(self) -> None:
        self._selector = selectors.DefaultSelector()
        self._listeners: dict[Address, socket.socket] = {}
        # In the order of their last use.
        self._flows: dict[Flow, socket.socket] = {}
        self._hosts: dict[Address, list[Address]] = {}
        self._source = ""

    def configure(self, hosts: dict[Address, list[Address]], source: str) -> None:
        """Forward these public ports to their hosts, from the address `source`."""
        self._hosts = hosts
        self._source = source
        for public in self._listeners.keys() - hosts.keys():
            self._close(self._listeners.pop(public))
        for flow in [flow for flow in self._flows if flow.public not in hosts]:
            self._close(self._flows.pop(flow))
        for public in hosts.keys() - self._listeners.keys():
            # If another program has the port, the next round tries again.
            with contextlib.suppress(OSError):
                self._listeners[public] = self._open(public, public)

    def forward(self, seconds: float) -> None:
        """Forward datagrams for some time."""
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            for key, _ in self._selector.select(left):
                # A datagram is lost if its host refuses it, or its port has just gone.
                with contextlib.suppress(OSError, KeyError):
                    if isinstance(key.data, Flow):
                        self._send_to_client(key.data)
                    else:
                        self._send_to_host(key.data)

    def _send_to_host(self, public: Address) -> None:
        data, client = self._listeners[public].recvfrom(_LARGEST_DATAGRAM)
        hosts = self._hosts[public]
        if not hosts:
            return
        choice = zlib.crc32(repr(client).encode()) % len(hosts)
        flow = Flow(public, client, hosts[choice])

        connection = self._flows.pop(flow, None) or self._open((self._source, 0), flow)
        self._flows[flow] = connection
        if len(self._flows) > _MOST_FLOWS:
            oldest = next(iter(self._flows))
            self._close(self._flows.pop(oldest))
        connection.sendto(data, flow.host)

    def _send_to_client(self, flow: Flow) -> None:
        data, sender = self._flows[flow].recvfrom(_LARGEST_DATAGRAM)
        if sender == flow.host:
            self._listeners[flow.public].sendto(data, flow.client)

    def _open(self, address: Address, owner: Address | Flow) -> socket.socket:
        opened = socket.socket(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        opened.bind(address)
        self._selector.register(opened, selectors.EVENT_READ, owner)
        return opened

    def _close(self, opened: socket.socket) -> None:
        self._selector.unregister(opened)
        opened.close()


def list_up(haproxy: str) -> set[tuple[str, str]]:
    """Return backend and address of each server that haproxy sees as up."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(1)
        connection.connect(haproxy)
        connection.sendall(b"show servers state\n")
        rows = [line.split() for line in connection.makefile()]
    if not rows:
        raise ConnectionError("haproxy closed the connection without an answer")
    return {(row[1], row[4]) for row in rows if row[5:6] == [_UP]}


def main(config: str, haproxy: str) -> None:
    """Follow the file that `render_relay` in sandbox/balancers.py writes, and the probes."""
    relay = Relay()
    while True:
        # While haproxy starts or reloads, the hosts stay as they are.
        with contextlib.suppress(OSError):
            wanted = json.loads(pathlib.Path(config).read_text())
            up = list_up(haproxy) if wanted["forwards"] else set()
            hosts = {}
            for forward in wanted["forwards"]:
                hosts[forward["address"], forward["port"]] = [
                    (address, forward["targetPort"])
                    for address in forward["targets"]
                    if not forward["probe"] or (forward["probe"], address) in up
                ]
            relay.configure(hosts, wanted["source"])
        relay.forward(_SECONDS)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2])
