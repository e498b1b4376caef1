"""Answer the load balancer's probe: GET /ready/<port> returns 200 if this host should receive connections on the port.

The host also requests the port's paths from the file PATHS, so that a stopping service can refuse new connections
while it still serves the others. A line `deployed <port> <path>` fails the probe if the service responds with 5xx, and
so tolerates a task that does not have the path. With the line `required <port> <path>` as well, the response must be
2xx. GET /ready/<port>/<path> requires 2xx from that path instead.

A host that is leaving the swarm returns 503 while its ports still accept connections, so that the load balancer stops
sending them before any container stops.

One thread serves all connections, so that slow ones do not keep a probe waiting. systemd passes the listening socket as
file descriptor 3 (swarm-ready.socket).
"""

import asyncio
import contextlib
import os
import pathlib
import re
import socket

LEAVING = pathlib.Path(os.environ.get("AZURE_SWARM_LEAVING", "/run/azure-swarm/leaving"))
PATHS = pathlib.Path(os.environ.get("AZURE_SWARM_READY_PATHS", "/etc/azure-swarm/ready-paths"))
# SSH, swarm's own ports and this responder, which would otherwise probe itself without end.
HOST_PORTS = (22, 2377, 7946, 9180)
# A probe arrives in one packet. Close connections that send nothing, before they use up memory.
REQUEST_SECONDS = 3.0
REQUEST_BYTES = 8192
# Azure takes a host out at the first 503, but after two probes without an answer. So let a slow service keep the probe
# waiting for as long as two probes last.
PATIENCE_SECONDS = 10.0
# In `ingress` mode, a refused connection may have been for a task that has just ended on another node.
ATTEMPTS, PAUSE_SECONDS = 3, 0.3


async def request_status(address: str, port: int, path: bytes | None) -> bytes | None:
    """Return the first digit of a path's HTTP status, or None if the port refuses connections.

    The result is empty without a path or an HTTP response. `address` is this host's own, because on 127.0.0.1 Docker's
    proxy accepts connections even if no container listens.
    """
    status = None
    for attempt in range(ATTEMPTS):
        await asyncio.sleep(PAUSE_SECONDS if attempt else 0)
        try:
            reader, writer = await asyncio.open_connection(address, port)
        except (OSError, OverflowError):
            status = None
            continue
        status = b""
        with contextlib.closing(writer), contextlib.suppress(OSError, ValueError):
            if path is None:
                break
            writer.write(
                b"GET %b HTTP/1.1\r\nHost: %b:%d\r\nConnection: close\r\n\r\n" % (path, address.encode(), port)
            )
            if answer := re.match(rb"HTTP/\S+ (\d)", await reader.readline()):
                return answer[1]
    return status


def read_paths(port: int) -> dict[bytes, bool]:
    """Return the deployed paths of a port, and whether each must respond with 2xx."""
    try:
        lines = PATHS.read_bytes().splitlines()
    except FileNotFoundError:
        return {}
    prefix = b"deployed %d " % port
    paths = [line.removeprefix(prefix) for line in lines if line.startswith(prefix)]
    return {path: b"required %d %b" % (port, path) in lines for path in paths}


async def is_ready(address: str, port: int, given_path: bytes | None) -> bool:
    """True if the port accepts connections, and its paths report that the service is ready."""
    paths = {given_path: True} if given_path else read_paths(port)
    for path, is_required in paths.items() or [(None, False)]:
        status = await request_status(address, port, path)
        if status in (None, b"5") or (is_required and status != b"2"):
            return False
    return True


def is_leaving() -> bool:
    """True if the host is leaving the swarm."""
    return LEAVING.exists()


async def judge(address: str, head: bytes) -> tuple[str, str]:
    """Return the status and the text of the answer: 200 if ready, 503 if leaving or not ready, 404 for other paths."""
    request = re.match(rb"GET /ready/(\d{1,5})(/\S*)? HTTP/", head)
    if request is None or int(request[1]) in HOST_PORTS:
        return "404 Not Found", "expected /ready/<port> or /ready/<port>/<path> with a published port"
    ready = False
    if not is_leaving():
        # Before Python 3.11, which a host may have, this is not the built-in TimeoutError.
        with contextlib.suppress(asyncio.TimeoutError):
            ready = await asyncio.wait_for(is_ready(address, int(request[1]), request[2]), PATIENCE_SECONDS)
    # The host may have begun to leave while the service was slow.
    if is_leaving():
        return "503 Service Unavailable", "leaving"
    return ("200 OK", "ready") if ready else ("503 Service Unavailable", "not ready")


async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Answer one probe. Log nothing: a line for every probe would fill the journal."""
    with (
        contextlib.closing(writer),
        contextlib.suppress(OSError, EOFError, asyncio.LimitOverrunError, asyncio.TimeoutError),
    ):
        head = await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), REQUEST_SECONDS)
        status, text = await judge(writer.get_extra_info("sockname")[0], head)
        fields = f"Content-Type: text/plain\r\nContent-Length: {len(text) + 1}\r\nConnection: close"
        writer.write(f"HTTP/1.1 {status}\r\n{fields}\r\n\r\n{text}\n".encode())


async def main() -> None:
    """Serve on the socket that systemd passed."""
    server = await asyncio.start_server(answer, sock=socket.socket(fileno=3), limit=REQUEST_BYTES, backlog=1024)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main())
