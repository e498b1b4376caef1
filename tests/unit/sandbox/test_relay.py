"""The part of the load balancer that forwards UDP, on loopback."""

import contextlib
import select
import socket

import pytest

from azure_swarm.sandbox.images.services import relay
from tests.waiting import wait_for

SOURCE = "127.0.0.2"
# One of two hosts gets none of so many clients by chance once in a billion runs.
MANY = 30


@pytest.fixture
def bind():
    with contextlib.ExitStack() as stack:

        def bind_socket(address="127.0.0.1"):
            opened = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
            opened.bind((address, 0))
            return opened

        yield bind_socket


@pytest.fixture
def public(bind):
    with bind("127.0.0.3") as free:
        return free.getsockname()


@pytest.fixture
def running():
    started = relay.Relay()
    yield started
    started.configure({}, SOURCE)


def set_hosts(running, public, hosts):
    running.configure({public: [host.getsockname() for host in hosts]}, SOURCE)


def receive(running, sockets):
    """Forward until a socket gets a datagram. Return the socket, data and sender."""

    def list_readable():
        running.forward(0.002)
        return select.select(sockets, [], [], 0)[0]

    (receiver,) = wait_for(list_readable, 10, "a datagram arrives")
    return receiver, *receiver.recvfrom(100)


def find_host(running, public, client, hosts):
    client.sendto(b"question", public)
    return receive(running, hosts)[0]


def test_an_answer_returns_from_the_public_port(running, public, bind):
    host = bind()
    client = bind()
    set_hosts(running, public, [host])

    client.sendto(b"question", public)
    _, question, sender = receive(running, [host])
    host.sendto(b"answer", sender)

    assert (question, sender[0]) == (b"question", SOURCE)
    assert receive(running, [client]) == (client, b"answer", public)


def test_a_client_stays_with_its_host_until_that_is_down(running, public, bind):
    hosts = [bind(), bind()]
    clients = [bind() for _ in range(MANY)]

    def list_hosts():
        return [find_host(running, public, client, hosts) for client in clients]

    set_hosts(running, public, hosts)
    first = list_hosts()
    second = list_hosts()
    set_hosts(running, public, hosts[:1])

    assert set(first) == set(hosts)
    assert second == first
    assert set(list_hosts()) == {hosts[0]}
