"""Local addresses that end at a host, against an OpenSSH server on this machine."""

import asyncio

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import forwards
from tests import ports
from tests.doubles import ssh_server


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with ssh_server.serve(tmp_path_factory.mktemp("sshd")) as running:
        yield running


async def _echo(reader, writer):
    """Answer once the client has finished sending, as a server of HTTP/1.0 does."""
    writer.write((await reader.read()).upper())
    writer.close()


async def _ask(address, question):
    host, _, port = address.rpartition(":")
    reader, writer = await asyncio.open_connection(host, int(port))
    writer.write(question)
    writer.write_eof()
    answer = await reader.read()
    writer.close()
    return answer


def test_a_local_port_ends_at_the_host(server):
    address = f"127.0.0.1:{ports.reserve()}"
    question = b"question " * 100_000

    async def ask(hosts):
        far = await asyncio.start_server(_echo, "127.0.0.1", 0)
        opened = forwards.Forwards(
            hosts, {address: f"{ssh_server.HOST}:{far.sockets[0].getsockname()[1]}"}
        )
        answers = [await _ask(address, question) for _ in range(2)]
        opened.close()
        return answers

    assert ssh_server.run(server, ask) == [question.upper()] * 2


def test_a_client_waits_until_the_server_has_started(server):
    address = f"127.0.0.1:{ports.reserve()}"
    port = ports.reserve()

    async def ask(hosts):
        opened = forwards.Forwards(hosts, {address: f"{ssh_server.HOST}:{port}"})
        asking = asyncio.ensure_future(_ask(address, b"question"))
        await asyncio.wait([asking], timeout=0.5)
        await asyncio.start_server(_echo, "127.0.0.1", port)
        answer = await asking
        opened.close()
        return answer

    assert ssh_server.run(server, ask) == b"QUESTION"


def test_a_client_is_disconnected_if_the_host_refuses(server, monkeypatch):
    monkeypatch.setattr(forwards, "PATIENCE_SECONDS", 0.5)
    address = f"127.0.0.1:{ports.reserve()}"

    async def ask(hosts):
        opened = forwards.Forwards(
            hosts, {address: f"{ssh_server.HOST}:{ports.reserve()}"}
        )
        answer = await _ask(address, b"question")
        opened.close()
        return answer

    assert ssh_server.run(server, ask) == b""


def test_an_address_in_use_is_named(server):
    async def ask(hosts):
        other = await asyncio.start_server(_echo, "127.0.0.1", 0)
        forwards.Forwards(
            hosts, {f"127.0.0.1:{other.sockets[0].getsockname()[1]}": "host-0:5000"}
        )

    with pytest.raises(
        kit.ResourceError,
        match=r"The address 127\.0\.0\.1:\d+ on this machine cannot be used",
    ):
        ssh_server.run(server, ask)
