"""Every test runs in the project's folder, and connects only to this machine."""

import pathlib
import socket

import pytest

_ROOT = pathlib.Path(__file__).parents[2]


@pytest.fixture(autouse=True)
def project_folder(monkeypatch):
    """Make the project's folder the working directory."""
    monkeypatch.chdir(_ROOT)


@pytest.fixture(autouse=True)
def loopback_only(monkeypatch):
    """Fail a test that connects to another machine, such as an address in a sample."""
    connect = socket.socket.connect
    refused = []

    def connect_locally(self, address):
        is_file = not isinstance(address, tuple)
        if is_file or address[0].startswith(("127.", "0.0.0.0", "::1", "localhost")):
            return connect(self, address)
        refused.append(address)
        raise ConnectionRefusedError

    monkeypatch.setattr(socket.socket, "connect", connect_locally)
    yield
    assert refused == []
