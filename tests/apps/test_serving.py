"""How the API's server answers requests and shuts down."""

import contextlib
import http.client
import threading

import pytest

from examples.shop.api.shop_api import serving


def _echo(method, path, body):
    return serving.Answer(200, {"method": method, "path": path, "body": body.decode()})


@contextlib.contextmanager
def _serve(respond):
    server = serving.DrainingServer(
        ("127.0.0.1", 0), respond, {"X-Shop-Api": "node digest"}
    )
    threading.Thread(
        target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True
    ).start()
    try:
        yield server
    finally:
        server.shutdown()
        server.server_close()


def _connect(server):
    return http.client.HTTPConnection("127.0.0.1", server.server_port, timeout=5)


def _get(connection, path):
    connection.request("GET", path)
    response = connection.getresponse()
    response.read()
    return response


def test_a_request_is_passed_on_and_the_connection_stays_open():
    with _serve(_echo) as server, contextlib.closing(_connect(server)) as connection:
        connection.request("PUT", "/api/x?y=1", b"hello")
        response = connection.getresponse()
        body = response.read()

    assert body == b'{"method":"PUT","path":"/api/x","body":"hello"}\n'
    assert (response.headers["X-Shop-Api"], response.will_close) == (
        "node digest",
        False,
    )


@pytest.mark.parametrize("length", ["4097", "x", "-1"])
def test_a_body_with_an_invalid_length_is_refused_and_the_connection_closed(length):
    with _serve(_echo) as server, contextlib.closing(_connect(server)) as connection:
        connection.putrequest("PUT", "/api/x")
        connection.putheader("Content-Length", length)
        connection.endheaders()
        response = connection.getresponse()

    assert (response.status, response.will_close) == (413, True)


def test_a_leaving_server_fails_health_checks_and_answers_other_requests():
    with _serve(_echo) as server, contextlib.closing(_connect(server)) as connection:
        before = _get(connection, "/health")
        server.leaving = True
        health = _get(connection, "/health")
        other = _get(connection, "/api/x")

    assert (before.status, health.status, other.status) == (200, 503, 200)
    assert (before.will_close, health.will_close, other.will_close) == (
        False,
        True,
        True,
    )


def test_leaving_waits_for_requests_in_flight():
    received = threading.Event()
    may_answer = threading.Event()

    def respond(method, path, body):
        received.set()
        may_answer.wait(5)
        return _echo(method, path, body)

    with _serve(respond) as server, contextlib.closing(_connect(server)) as connection:
        connection.request("GET", "/api/slow")
        received.wait(5)
        threading.Timer(0.2, may_answer.set).start()
        serving.leave(server, drain_seconds=0, finish_seconds=5)
        finished = server.wait_until_idle(0)
        status = connection.getresponse().status

    assert (finished, status) == (True, 200)


def test_a_server_that_has_left_refuses_connections():
    with _serve(_echo) as server:
        serving.leave(server, drain_seconds=0, finish_seconds=1)
        with (
            contextlib.closing(_connect(server)) as connection,
            pytest.raises(ConnectionRefusedError),
        ):
            connection.connect()


def test_the_wait_for_an_idle_server_has_a_time_limit():
    with _serve(_echo) as server, server.request_in_flight():
        assert not server.wait_until_idle(0.05)
