"""The HTTP client against a server that treats connections as Docker's engine does."""

import asyncio
import socket
import threading

import pytest

from azure_swarm.providers import kit

_ANSWER = b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nready"


def _send(path, answer):
    """Send a request to a server that answers after its first bytes, and resets the
    connection by closing it then.
    """

    def serve(listener):
        connection, _ = listener.accept()
        with connection:
            connection.recv(10)
            connection.sendall(answer)

    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(path))
        listener.listen()
        threading.Thread(target=serve, args=[listener]).start()
        client = kit.HttpClient(lambda: asyncio.open_unix_connection(path), seconds=10)
        return asyncio.run(client.send("PUT", "/archive", content=bytes(5_000)))


def test_an_answer_counts_although_the_server_has_not_read_the_whole_request(tmp_path):
    assert _send(tmp_path / "socket", _ANSWER) == (200, b"ready")


@pytest.mark.parametrize("answer", [_ANSWER[:-2], b""])
def test_half_an_answer_is_an_error(tmp_path, answer):
    with pytest.raises(
        ConnectionError, match="the connection closed before the response was complete"
    ):
        _send(tmp_path / "socket", answer)
