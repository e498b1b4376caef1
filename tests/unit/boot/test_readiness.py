"""The readiness answers of hosts to the load balancer's probes, from the responders in
Python and in bash.
"""

import concurrent.futures
import contextlib
import functools
import http.server
import os
import pathlib
import shutil
import socket
import socketserver
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request

import pytest

from azure_swarm import boot
from tests import ports

_FILES = pathlib.Path(boot.__file__).parent / "files"
# Slower than a loaded host or a garbage collection, faster than two probes.
SLOW_SECONDS = 1.5
Readiness = tuple[pathlib.Path, str]
_TOOLS = ("curl", "ip")
_BASH = pytest.param(
    "bash",
    marks=pytest.mark.skipif(
        not all(shutil.which(tool) for tool in _TOOLS),
        reason=f"needs {', '.join(_TOOLS)}",
    ),
)


@pytest.fixture(params=["python", _BASH])
def readiness(request, tmp_path):
    """Yield the path of the file that marks the host as leaving, and the URL of the responder."""
    leaving = tmp_path / "leaving"
    with {"python": _serve_python, "bash": _serve_bash}[request.param](leaving) as port:
        yield leaving, f"http://127.0.0.1:{port}"


@pytest.fixture
def python_port(tmp_path):
    """Yield the port of the responder in Python."""
    with _serve_python(tmp_path / "leaving") as port:
        yield port


def _make_environment(leaving):
    return {
        **os.environ,
        "AZURE_SWARM_LEAVING": str(leaving),
        "AZURE_SWARM_READY_PATHS": str(leaving.with_name("ready-paths")),
    }


@contextlib.contextmanager
def _serve_python(leaving):
    """Start the responder with the listening socket as file descriptor 3, as systemd does."""
    with socket.create_server(("127.0.0.1", 0), backlog=1024) as listener:
        command = f'exec "$0" "$1" 3<&{listener.fileno()}'
        process = subprocess.Popen(
            ["bash", "-c", command, sys.executable, str(_FILES / "readiness.py")],
            pass_fds=[listener.fileno()],
            env=_make_environment(leaving),
        )
        port = listener.getsockname()[1]
        # Wait for Python to start, which must not count against a probe's timeout.
        get_status(f"http://127.0.0.1:{port}/", seconds=120)
        yield port
        process.terminate()
        process.wait()


@contextlib.contextmanager
def _serve_bash(leaving):
    """Start the script for each connection, as systemd does for a socket with Accept=yes."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            environment = {**_make_environment(leaving), "REMOTE_ADDR": "127.0.0.1"}
            command = ["bash", str(_FILES / "readiness.sh")]
            subprocess.run(
                command,
                stdin=self.request,
                stdout=self.request,
                env=environment,
                check=True,
            )

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=functools.partial(server.serve_forever, 0.01))
        thread.start()
        yield server.server_address[1]
        server.shutdown()
        thread.join()


def get_status(url, seconds=5):
    try:
        with urllib.request.urlopen(url, timeout=seconds) as answer:
            return int(answer.status)
    except urllib.error.HTTPError as error:
        return error.code


def test_an_open_port_is_ready_until_the_host_leaves(readiness):
    leaving, url = readiness
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        assert get_status(f"{url}/ready/{port}") == 200

        leaving.touch()
        assert get_status(f"{url}/ready/{port}") == 503


def test_a_service_may_be_slow_and_refuse_a_connection(readiness):
    """The load balancer takes a host out at the first 503, so one hiccup must not cause any."""
    with _Hiccup() as service:
        assert get_status(f"{readiness[1]}/ready/{service.port}/ready") == 200

    assert service.connections == 2


def test_a_host_that_begins_to_leave_while_the_service_is_slow_is_not_ready(readiness):
    leaving, url = readiness
    with _Hiccup(leaving.touch) as service:
        assert get_status(f"{url}/ready/{service.port}/ready") == 503


def test_a_closed_port_is_not_ready(readiness):
    port = ports.reserve()

    assert get_status(f"{readiness[1]}/ready/{port}") == 503
    # Bash takes a port modulo 65536, so a larger number may reach another test's server.
    assert get_status(f"{readiness[1]}/ready/65536") == 503


class _Hiccup:
    """A service that closes the first connection without an answer, and is slow to
    answer on the second.
    """

    def __init__(self, before_answer=lambda: None):
        self.connections = 0
        self._before_answer = before_answer
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        self._thread = threading.Thread(target=self._serve)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_error):
        self._thread.join()
        self._listener.close()

    def _serve(self):
        for answer in (b"", b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"):
            client, _ = self._listener.accept()
            with client:
                client.recv(1000)
                self.connections += 1
                if answer:
                    time.sleep(SLOW_SECONDS)
                    self._before_answer()
                client.sendall(answer)


class _Service(http.server.BaseHTTPRequestHandler):
    """A service with its own readiness paths, one of them not ready."""

    def do_GET(self):
        if self.path == "/not-http":
            return
        statuses = {"/stopping": 503, "/missing": 404, "/redirect": 301}
        self.send_response(statuses.get(self.path, 200))
        self.end_headers()

    def log_message(self, *_arguments):
        return


def test_a_service_with_a_readiness_path_answers_itself(readiness):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), _Service) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        ready = get_status(f"{readiness[1]}/ready/{server.server_port}/ready")
        stopping = get_status(f"{readiness[1]}/ready/{server.server_port}/stopping")
        server.shutdown()
        thread.join()

    assert (ready, stopping) == (200, 503)


@pytest.fixture
def service_port():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), _Service) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        yield server.server_port
        server.shutdown()
        thread.join()


@pytest.mark.parametrize(
    ("lines", "status"),
    [
        ("deployed PORT /ready; required PORT /ready", 200),
        ("deployed PORT /missing; required PORT /missing", 503),
        ("deployed PORT /not-http; required PORT /not-http", 503),
        # An old task still drains while its path is being replaced.
        ("deployed PORT /stopping; required PORT /ready", 503),
        ("deployed PORT /ready; deployed PORT /stopping", 503),
        # A task that does not have the path is ready.
        ("deployed PORT /missing; required PORT /ready", 200),
        ("deployed PORT /redirect", 200),
        ("deployed PORT /not-http", 200),
        # These paths are not deployed at this port.
        ("required PORT /stopping", 200),
        ("deployed PORT0 /stopping", 200),
    ],
)
def test_the_host_requests_the_deployed_paths(readiness, service_port, lines, status):
    leaving, url = readiness
    text = lines.replace("PORT", str(service_port)).replace("; ", "\n")
    leaving.with_name("ready-paths").write_text(f"{text}\n")

    assert get_status(f"{url}/ready/{service_port}") == status


def test_a_closed_port_with_a_path_is_not_ready(readiness):
    leaving, url = readiness
    port = ports.reserve()
    leaving.with_name("ready-paths").write_text(f"deployed {port} /ready\n")

    assert get_status(f"{url}/ready/{port}") == 503


def test_a_path_in_the_probe_must_respond_with_2xx(readiness, service_port):
    assert get_status(f"{readiness[1]}/ready/{service_port}/missing") == 503


@pytest.mark.parametrize("name", ["readiness.py", "readiness.sh"])
def test_the_responder_reads_the_file_that_the_program_writes(name):
    assert boot.READY_PATHS in (_FILES / name).read_text()


def test_a_path_may_have_any_characters(readiness):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), _Service) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        with socket.create_connection(
            ("127.0.0.1", int(readiness[1].rpartition(":")[2])), timeout=5
        ) as client:
            client.sendall(
                f"GET /ready/{server.server_port}/größe HTTP/1.1\r\n\r\n".encode()
            )
            answer = client.recv(100)
        server.shutdown()
        thread.join()

    assert answer.startswith(b"HTTP/1.1 200 ")


@pytest.mark.parametrize("port", ["22", "2377", "7946", "9180", "09180"])
def test_the_hosts_own_ports_are_not_probed(readiness, port):
    assert get_status(f"{readiness[1]}/ready/{port}/ready/{port}") == 404


def test_probes_are_answered_beside_slow_connections_and_in_a_flood(python_port):
    with contextlib.ExitStack() as stack:
        service = stack.enter_context(
            socket.create_server(("127.0.0.1", 0), backlog=1024)
        )
        url = f"http://127.0.0.1:{python_port}/ready/{service.getsockname()[1]}"
        for _ in range(600):
            slow = stack.enter_context(
                socket.create_connection(("127.0.0.1", python_port), timeout=10)
            )
            slow.sendall(b"GET /ready/")
        with concurrent.futures.ThreadPoolExecutor(50) as pool:
            statuses = list(pool.map(get_status, [url] * 500))
        assert slow.recv(1) == b""

    assert statuses == [200] * 500


@pytest.mark.parametrize(
    "path", ["/", "/ready/", "/ready/http", "/ready/80x", "/ready/123456"]
)
def test_any_other_path_is_not_found(readiness, path):
    assert get_status(readiness[1] + path) == 404
