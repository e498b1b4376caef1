"""What counts as an answer from each kind of server."""

import asyncio
import contextlib
import datetime
import pathlib
import socket
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from tests.doubles import virtual_time
from tools.operate.health import endpoints
from tools.operate.health.endpoints import Answer

GOOD = Answer("200 in 3 ms", True)
BAD = Answer("no answer: timed out", False)
CLOSED = Answer("no answer: the connection was closed without a response", False)
# Probes wait for silent servers until the time is up; servers that answer may take long.
SHORT, LONG = 0.3, 30.0

Serve = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


@pytest.fixture(autouse=True)
def _no_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("http_proxy", "https_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)


@contextlib.asynccontextmanager
async def start_server(serve: Serve, context: ssl.SSLContext | None = None) -> AsyncIterator[int]:
    """Serve connections, and yield the port."""

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            await serve(reader, writer)
        finally:
            writer.close()

    async with await asyncio.start_server(handle, "127.0.0.1", 0, ssl=context) as server:
        yield server.sockets[0].getsockname()[1]


def probe(serve: Serve, scheme: str = "http", context: ssl.SSLContext | None = None, seconds: float = LONG) -> Answer:
    async def run() -> Answer:
        async with start_server(serve, context) as port:
            return await endpoints.probe(f"{scheme}://127.0.0.1:{port}/", seconds)

    return virtual_time.run_in_real_time(run())


def respond(data: bytes) -> Serve:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readline()
        writer.write(data)
        await writer.drain()

    return serve


async def close(_reader: asyncio.StreamReader, _writer: asyncio.StreamWriter) -> None:
    return


async def close_after_request(reader: asyncio.StreamReader, _writer: asyncio.StreamWriter) -> None:
    await reader.read(1)


async def stay_silent(reader: asyncio.StreamReader, _writer: asyncio.StreamWriter) -> None:
    await reader.read()


async def greet(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    writer.write(b"J\x00\x00\x00\x0a8.0.40\x00")
    await reader.read()


def make_self_signed_context(folder: pathlib.Path) -> ssl.SSLContext:
    key, name = ec.generate_private_key(ec.SECP256R1()), x509.Name([])
    now = datetime.datetime.now(datetime.UTC)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now, now + datetime.timedelta(days=1))
    encoding, form = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    certificate = builder.sign(key, hashes.SHA256()).public_bytes(encoding)
    file = folder / "server.pem"
    file.write_bytes(key.private_bytes(encoding, form, serialization.NoEncryption()) + certificate)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    return context


@pytest.mark.parametrize("status", ["200 OK", "301 Moved Permanently", "401 Unauthorized", "404 Not Found"])
def test_a_status_below_500_is_an_answer(status: str) -> None:
    answer = probe(respond(f"HTTP/1.1 {status}\r\nLocation: http://elsewhere/\r\n\r\n".encode()))

    assert answer.succeeded
    assert answer.text.startswith(f"{status[:3]} in ")
    assert answer.text.endswith(" ms")


def test_a_server_error_is_a_failure() -> None:
    assert probe(respond(b"HTTP/1.1 503 Service Unavailable\r\n\r\n")) == Answer("503 Service Unavailable", False)


@pytest.mark.parametrize("serve", [stay_silent, greet, close_after_request, respond(b"-ERR unknown command\r\n")])
def test_servers_of_other_protocols_answer_by_accepting_the_connection(serve: Serve) -> None:
    answer = probe(serve, seconds=SHORT)

    assert answer.succeeded
    assert answer.text.startswith("connected in ")


def test_a_web_server_that_starts_after_the_first_request_gets_another() -> None:
    serves = iter([close, respond(b"HTTP/1.1 404 Not Found\r\n\r\n")])

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await next(serves)(reader, writer)

    answer = probe(serve, seconds=SHORT)

    assert answer.succeeded
    assert answer.text.startswith("404 in ")
    assert int(answer.text.split()[2]) < SHORT * 1000


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_load_balancer_that_closes_the_connection_has_no_healthy_host(scheme: str) -> None:
    assert probe(close, scheme) == CLOSED


def test_a_self_signed_certificate_is_accepted(tmp_path: pathlib.Path) -> None:
    answer = probe(respond(b"HTTP/1.1 200 OK\r\n\r\n"), "https", make_self_signed_context(tmp_path))

    assert answer.succeeded
    assert answer.text.startswith("200 in ")


def test_a_server_without_tls_on_an_https_port_answers_by_accepting_the_connection() -> None:
    answer = probe(respond(b"HTTP/1.1 400 Bad Request\r\n\r\n"), "https")

    assert answer.succeeded
    assert answer.text.startswith("connected in ")


def test_a_closed_port_is_a_failure_with_its_reason() -> None:
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        answer = virtual_time.run_in_real_time(endpoints.probe(f"http://127.0.0.1:{unused.getsockname()[1]}/"))

    assert answer == Answer("no answer: connection refused", False)


def test_waiting_ends_when_every_address_has_answered() -> None:
    answers = {"http://a/": iter([BAD, BAD, GOOD]), "http://b/": iter([GOOD])}

    async def probe_once(url: str) -> Answer:
        return next(answers[url])

    waiting = endpoints.wait_for_answers({"a": "http://a/", "b": "http://b/"}, 60, probe_once, 0.0)

    assert virtual_time.run_in_real_time(waiting) == {"a": GOOD, "b": GOOD}


def test_waiting_ends_when_the_time_is_up() -> None:
    probed: list[str] = []

    async def probe_once(url: str) -> Answer:
        probed.append(url)
        return BAD

    waiting = endpoints.wait_for_answers({"a": "http://a/", "b": "http://b/"}, 0, probe_once, 0.0)

    assert virtual_time.run_in_real_time(waiting) == {"a": BAD, "b": BAD}
    assert probed == ["http://a/", "http://b/"]


def test_a_failure_of_the_proxy_is_a_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    async def run() -> Answer:
        async with start_server(respond(b"HTTP/1.1 502 Bad Gateway\r\n\r\n")) as port:
            monkeypatch.setenv("http_proxy", f"http://127.0.0.1:{port}")
            return await endpoints.probe("http://192.0.2.1/", LONG)

    assert virtual_time.run_in_real_time(run()) == Answer("502 Bad Gateway", False)
