"""A reserved port waits for its server, and no other test gets it in the meantime."""

import socket

import pytest

from tests import ports


def find_free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def test_the_kernel_gives_a_reserved_port_to_nobody_else():
    # Without a reservation, the kernel would offer each of these about twice.
    reserved = {ports.reserve() for _ in range(30)}

    assert reserved.isdisjoint(find_free_port() for _ in range(15_000))


def test_a_reserved_port_refuses_clients_until_its_server_listens():
    address = ("127.0.0.1", ports.reserve())

    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(address)
    with socket.create_server(address), socket.create_connection(address) as client:
        assert client.getpeername() == address
