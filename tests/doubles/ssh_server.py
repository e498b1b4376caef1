"""An OpenSSH server on this machine, with host certificates of our own authority.

An HTTP server on a unix socket plays the engine.
"""

import contextlib
import dataclasses
import functools
import getpass
import http.server
import json
import os
import pathlib
import shutil
import socketserver
import subprocess
import threading
from collections.abc import Callable, Coroutine, Iterator
from typing import Any

from azure_swarm import ssh
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import ssh_hosts
from azure_swarm.providers.swarm.types import keys
from tests import ports
from tests.doubles import virtual_time

_SETUP = pathlib.Path(__file__).parents[2] / "tools/setup/sshd"
# With the HOME of a test, the set-up would miss its cache and download the server again.
_VARIABLES = dict(os.environ)
# A name that resolves to this machine everywhere.
HOST = "localhost"
_CONTEXT = kit.Context("it", "urn:it", 0, print, print)


class _EngineHandler(http.server.BaseHTTPRequestHandler):
    """Answers with the request, an error, or nothing, depending on the path."""

    protocol_version = "HTTP/1.1"

    def _answer(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length).decode()
        if self.path.startswith("/refuse"):
            return self._send(409, json.dumps({"message": "rpc error: name conflicts"}))
        if self.path.startswith("/nothing"):
            return self._send(200, "")
        if self.path.startswith("/stream"):
            return self._send(200, f'{{"status": "Pulling"}}\r\n{body}\r\n')
        if self.path.startswith("/cut"):
            return self._cut_off()
        answer = {
            "path": self.path,
            "body": body,
            "auth": self.headers.get("X-Registry-Auth", ""),
        }
        return self._send(200, json.dumps(answer))

    do_GET = do_POST = do_DELETE = _answer

    def _cut_off(self) -> None:
        self.close_connection = True
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n[")

    def _send(self, status: int, text: str) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def address_string(self) -> str:
        return "engine"

    def log_message(self, *_arguments: object) -> None:
        return


class _EngineServer(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True
    request_queue_size = 128


@dataclasses.dataclass(frozen=True)
class Server:
    """A running sshd, and what a client needs to connect."""

    port: int
    ca_public_key: str
    operator_key: str
    docker_socket: str
    log: pathlib.Path

    def logins(self) -> int:
        """Return the number of logins so far."""
        return self.log.read_text().count("Accepted publickey")


def _make(type_: kit.ResourceType, inputs: dict[str, Any]) -> dict[str, Any]:
    return virtual_time.run_in_real_time(type_.create(_CONTEXT, inputs)).outputs


def write_keys(folder: pathlib.Path, principal: str) -> dict[str, Any]:
    authority = _make(keys.SshAuthority(), {"comment": "test"})
    inputs = {
        "name": principal,
        "principals": [principal],
        "caPrivateKey": authority["caPrivateKey"],
    }
    identity = _make(keys.HostIdentity(), inputs)
    (folder / "host").write_text(identity["privateKey"])
    (folder / "host").chmod(0o600)
    (folder / "host-cert.pub").write_text(identity["certificate"] + "\n")
    (folder / "authorized").write_text(authority["operatorPublicKey"] + "\n")
    (folder / "authorized").chmod(0o600)
    return authority


def _configure(
    folder: pathlib.Path, port: int, settings: str, *, certified: bool
) -> pathlib.Path:
    lines = [
        f"Port {port}",
        "ListenAddress 127.0.0.1",
        f"HostKey {folder}/host",
        f"AuthorizedKeysFile {folder}/authorized",
        f"PidFile {folder}/pid",
        "StrictModes no",
        "UsePAM no",
        "PermitRootLogin yes",
        "PasswordAuthentication no",
        "MaxSessions 100",
        "Subsystem sftp internal-sftp",
        *([f"HostCertificate {folder}/host-cert.pub"] if certified else []),
    ]
    if "SetEnv" not in settings:
        # Otherwise, each command runs the developer's .bashrc first.
        lines.append(f"SetEnv HOME={folder}")
    path = folder / "config"
    # Of a setting that is repeated, sshd uses the first.
    path.write_text("\n".join([*lines, settings]) + "\n")
    return path


@functools.cache
def find_sshd() -> str:
    """Return the server that the set-up provides."""
    return subprocess.run(
        [_SETUP], env=_VARIABLES, stdout=subprocess.PIPE, text=True, check=True
    ).stdout.strip()


def find_client(name: str) -> str:
    """Return a program of OpenSSH, such as `ssh`: the machine's own, or else the one
    that came with the server.
    """
    return shutil.which(name) or str(
        pathlib.Path(find_sshd()).parent / "usr/bin" / name
    )


def add_clients_to_path() -> None:
    """Let tests and commands find OpenSSH's client, which a minimal Debian is missing."""
    if not shutil.which("ssh"):
        os.environ["PATH"] += os.pathsep + os.path.dirname(find_client("ssh"))


@contextlib.contextmanager
def serve(
    folder: pathlib.Path,
    settings: str = "",
    *,
    principal: str = HOST,
    certified: bool = True,
) -> Iterator[Server]:
    """Run an sshd with more settings after its own."""
    authority = write_keys(folder, principal)
    port = ports.reserve()
    config = _configure(folder, port, settings, certified=certified)
    log = folder / "log"
    if getpass.getuser() == "root":
        pathlib.Path("/run/sshd").mkdir(exist_ok=True)
    process = subprocess.Popen([find_sshd(), "-D", "-f", str(config), "-E", str(log)])
    engine = _EngineServer(str(folder / "docker.sock"), _EngineHandler)
    threading.Thread(target=engine.serve_forever, args=[0.01], daemon=True).start()
    try:
        _await_listening(log, process)
        public = authority["caPublicKey"]
        private = authority["operatorPrivateKey"]
        yield Server(port, public, private, str(folder / "docker.sock"), log)
    finally:
        engine.shutdown()
        engine.server_close()
        process.terminate()
        process.wait(timeout=10)


def _await_listening(log: pathlib.Path, process: subprocess.Popen[bytes]) -> None:
    clock = threading.Event()
    for _ in range(100):
        if log.exists() and "Server listening" in log.read_text():
            return
        assert process.poll() is None, log.read_text()
        clock.wait(0.05)
    raise AssertionError(log.read_text())


def make_access(server: Server, **changes: Any) -> ssh.SshAccess[str]:
    access = ssh.SshAccess(
        jump_host=None,
        jump_port=server.port,
        jump_name="",
        user=getpass.getuser(),
        operator_private_key=server.operator_key,
        ca_public_key=server.ca_public_key,
    )
    return dataclasses.replace(access, **changes)


def run(
    server: Server,
    use: Callable[[ssh_hosts.SshHosts], Coroutine[Any, Any, Any]],
    access: ssh.SshAccess[str] | None = None,
) -> Any:
    async def main() -> Any:
        hosts = ssh_hosts.SshHosts(
            access or make_access(server),
            port=server.port,
            docker_socket=server.docker_socket,
        )
        try:
            return await use(hosts)
        finally:
            await hosts.close()

    return virtual_time.run_in_real_time(main())
