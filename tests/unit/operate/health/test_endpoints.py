"""What counts as an answer from each kind of server."""

import asyncio
import contextlib
import datetime
import ssl
from collections.abc import Awaitable, Callable

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from azure_swarm.operate.health import endpoints
from azure_swarm.operate.health.endpoints import Answer
from tests import ports
from tests.doubles import virtual_time

GOOD = Answer("200 in 3 ms", True)
BAD = Answer("timed out", False, responded=False)
CLOSED = Answer("the connection was closed without a response", False, responded=False)
# Probes wait for silent servers until the time is up; servers that answer may take long.
SHORT = 0.3
LONG = 30.0

Serve = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


@pytest.fixture(autouse=True)
def _no_proxy(monkeypatch):
    for name in ("http_proxy", "https_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)


@contextlib.asynccontextmanager
async def start_server(serve, context=None):
    """Serve connections, and yield the port."""

    async def handle(reader, writer):
        try:
            await serve(reader, writer)
        finally:
            writer.close()

    async with await asyncio.start_server(
        handle, "127.0.0.1", 0, ssl=context
    ) as server:
        yield server.sockets[0].getsockname()[1]


def probe(serve, scheme="http", context=None, seconds=LONG):
    async def run():
        async with start_server(serve, context) as port:
            return await endpoints.probe(f"{scheme}://127.0.0.1:{port}/", seconds)

    return virtual_time.run_in_real_time(run())


def respond(data):
    async def serve(reader, writer):
        await reader.readline()
        writer.write(data)
        await writer.drain()

    return serve


async def close(_reader, _writer):
    return


async def close_after_request(reader, _writer):
    await reader.read(1)


async def stay_silent(reader, _writer):
    await reader.read()


async def greet(reader, writer):
    writer.write(b"J\x00\x00\x00\x0a8.0.40\x00")
    await reader.read()


def make_self_signed_context(folder):
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([])
    now = datetime.datetime.now(datetime.UTC)
    builder = x509.CertificateBuilder(
        name, name, key.public_key(), 1, now, now + datetime.timedelta(days=1)
    )
    encoding = serialization.Encoding.PEM
    form = serialization.PrivateFormat.PKCS8
    certificate = builder.sign(key, hashes.SHA256()).public_bytes(encoding)
    file = folder / "server.pem"
    file.write_bytes(
        key.private_bytes(encoding, form, serialization.NoEncryption()) + certificate
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    return context


@pytest.mark.parametrize(
    "status", ["200 OK", "301 Moved Permanently", "401 Unauthorized", "404 Not Found"]
)
def test_a_status_below_500_is_an_answer(status):
    answer = probe(
        respond(f"HTTP/1.1 {status}\r\nLocation: http://elsewhere/\r\n\r\n".encode())
    )

    assert answer.succeeded
    assert answer.text.startswith(f"{status[:3]} in ")
    assert answer.text.endswith(" ms")


def test_a_server_error_is_a_failure():
    assert probe(respond(b"HTTP/1.1 503 Service Unavailable\r\n\r\n")) == Answer(
        "503 Service Unavailable", False
    )


@pytest.mark.parametrize(
    "serve",
    [stay_silent, greet, close_after_request, respond(b"-ERR unknown command\r\n")],
)
def test_servers_of_other_protocols_answer_by_accepting_the_connection(serve):
    answer = probe(serve, seconds=SHORT)

    assert answer.succeeded
    assert answer.text.startswith("connected in ")


def test_a_web_server_that_starts_after_the_first_request_gets_another():
    serves = iter([close, respond(b"HTTP/1.1 404 Not Found\r\n\r\n")])

    async def serve(reader, writer):
        await next(serves)(reader, writer)

    answer = probe(serve, seconds=SHORT)

    assert answer.succeeded
    assert answer.text.startswith("404 in ")
    assert int(answer.text.split()[2]) < SHORT * 1000


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_load_balancer_that_closes_the_connection_has_no_healthy_host(scheme):
    assert probe(close, scheme) == CLOSED


def test_a_self_signed_certificate_is_accepted(tmp_path):
    answer = probe(
        respond(b"HTTP/1.1 200 OK\r\n\r\n"), "https", make_self_signed_context(tmp_path)
    )

    assert answer.succeeded
    assert answer.text.startswith("200 in ")


def test_a_server_without_tls_on_an_https_port_answers_by_accepting_the_connection():
    answer = probe(respond(b"HTTP/1.1 400 Bad Request\r\n\r\n"), "https")

    assert answer.succeeded
    assert answer.text.startswith("connected in ")


def test_a_closed_port_is_a_failure_with_its_reason():
    answer = virtual_time.run_in_real_time(
        endpoints.probe(f"http://127.0.0.1:{ports.reserve()}/")
    )

    assert answer == Answer("connection refused", False, responded=False)


def test_waiting_ends_when_every_address_has_answered(monkeypatch):
    answers = {"http://a/": iter([BAD, BAD, GOOD]), "http://b/": iter([GOOD])}

    async def probe_once(url):
        return next(answers[url])

    monkeypatch.setattr(endpoints, "probe", probe_once)
    monkeypatch.setattr(endpoints, "_PAUSE_SECONDS", 0)

    waiting = endpoints.probe_all({"a": "http://a/", "b": "http://b/"}, 60)

    assert virtual_time.run_in_real_time(waiting) == {"a": GOOD, "b": GOOD}


def test_waiting_ends_when_the_time_is_up(monkeypatch):
    probed: list[str] = []

    async def probe_once(url):
        probed.append(url)
        return BAD

    monkeypatch.setattr(endpoints, "probe", probe_once)
    monkeypatch.setattr(endpoints, "_PAUSE_SECONDS", 0)

    waiting = endpoints.probe_all({"a": "http://a/", "b": "http://b/"}, 0)

    assert virtual_time.run_in_real_time(waiting) == {"a": BAD, "b": BAD}
    assert probed == ["http://a/", "http://b/"]


def test_a_failure_of_the_proxy_is_a_failure(monkeypatch):
    async def run():
        async with start_server(respond(b"HTTP/1.1 502 Bad Gateway\r\n\r\n")) as port:
            monkeypatch.setenv("http_proxy", f"http://127.0.0.1:{port}")
            return await endpoints.probe("http://192.0.2.1/", LONG)

    assert virtual_time.run_in_real_time(run()) == Answer("502 Bad Gateway", False)


def test_a_udp_port_gets_no_request():
    answer = virtual_time.run_in_real_time(endpoints.probe("udp://127.0.0.1:1"))

    assert answer == Answer("not asked: UDP", True)
