"""The Redis client: its requests, the replies it reads, and how long it waits for the store."""

import contextlib
import io
import socket
import threading
import time

import pytest

from examples.shop.api.shop_api import resp
from tests import ports


@contextlib.contextmanager
def _scripted_store(replies):
    """Answer each connection with the next reply, and close it."""
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def serve():
            for reply in replies:
                connection, _ = listener.accept()
                with connection:
                    connection.recv(4096)
                    connection.sendall(reply)

        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        yield listener.getsockname()[1]
        thread.join(5)


def test_a_command_is_encoded_as_an_array_of_bulk_strings():
    assert (
        resp.encode(("SET", "k", "ü"))
        == b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\n\xc3\xbc\r\n"
    )


@pytest.mark.parametrize(
    ("data", "reply"),
    [
        (b"+OK\r\n", "OK"),
        (b":42\r\n", 42),
        (b"$5\r\na\r\nbc\r\n", "a\r\nbc"),
        (b"$-1\r\n", None),
        (b"*2\r\n$1\r\na\r\n:1\r\n", ["a", 1]),
        (b"*0\r\n", []),
    ],
)
def test_a_reply_is_decoded(data, reply):
    assert resp.read_reply(io.BytesIO(data)) == reply


@pytest.mark.parametrize("data", [b"", b"+O", b"$5\r\nab"])
def test_an_incomplete_reply_is_a_lost_connection(data):
    with pytest.raises(ConnectionError, match="the store closed the connection"):
        resp.read_reply(io.BytesIO(data))


@pytest.mark.parametrize(
    ("data", "error"),
    [
        (b"-ERR no\r\n", "ERR no"),
        (b"!x\r\n", "The store sent an unknown kind of reply: b'!x\\r\\n'."),
    ],
)
def test_an_error_reply_is_an_error(data, error):
    with pytest.raises(resp.StoreError) as caught:
        resp.read_reply(io.BytesIO(data))

    assert str(caught.value) == error


@pytest.mark.parametrize(
    "failure", [b"", b"-LOADING wait\r\n", b"-WRONGPASS no\r\n-NOAUTH no\r\n"]
)
def test_commands_are_sent_again_while_the_store_restarts(failure):
    with _scripted_store([failure, b"+OK\r\n:7\r\n"]) as port:
        replies = resp.RedisStore("127.0.0.1", port, "pw").exchange(
            [("SCARD", "orders")]
        )

    assert replies == [7]


def test_an_unavailable_store_is_an_error_after_a_while():
    port = ports.reserve()
    started = time.monotonic()

    with pytest.raises(
        resp.StoreUnavailable,
        match=r"The store did not answer within 0\.3 s: .*refused\.",
    ):
        resp.RedisStore("127.0.0.1", port, "pw", retry_seconds=0.3).exchange(
            [("GET", "x")]
        )

    assert time.monotonic() - started < 2


def test_a_refused_command_is_not_repeated():
    with _scripted_store([b"+OK\r\n-OOM no room\r\n"]) as port:
        with pytest.raises(resp.StoreError, match="OOM no room"):
            resp.RedisStore("127.0.0.1", port, "pw").exchange([("SADD", "orders", "1")])
