"""The sandbox in a path with spaces, without a home folder, and behind a proxy."""

import os
import pathlib
import shutil
import socketserver
import subprocess
import threading

import pytest

from tests.sandbox import pulumi_project

CHECKOUT = pathlib.Path(__file__).resolve().parents[2]
LEFT_OUT = shutil.ignore_patterns(
    ".git", ".home", ".sandbox", ".venv", "__pycache__", "docs", "tests"
)


class Proxy(socketserver.ThreadingTCPServer):
    """A proxy that records and refuses every request."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.requests: list[str] = []


class _Handler(socketserver.StreamRequestHandler):
    server: Proxy

    def handle(self):
        self.server.requests.append(self.rfile.readline().decode().strip())
        self.wfile.write(b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n")


@pytest.fixture
def proxy():
    with Proxy() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def checkout(tmp_path):
    folder = tmp_path / "a path" / "with spaces"
    shutil.copytree(CHECKOUT, folder, ignore=LEFT_OUT)
    (folder / ".venv").symlink_to(CHECKOUT / ".venv")
    return folder


def test_a_state_has_only_files_that_pulumi_replaces_whole(checkout):
    command = ["./azure-swarm", "sandbox", "pulumi", "stack", "init", "dev"]

    subprocess.run(
        command,
        cwd=checkout,
        env={**os.environ, "PATH": pulumi_project.PATH},
        check=True,
    )

    files = {
        file.name for file in (checkout / ".sandbox/state").rglob("*") if file.is_file()
    }
    assert "dev.json" in files
    assert [name for name in files if name.endswith(".attrs")] == []


def test_a_command_creates_files_with_its_users_mask_and_pulumi_with_a_private_one(
    checkout,
):
    """Git has to check out files that a container can read."""
    command = [
        "./azure-swarm",
        "sandbox",
        "sh",
        "-c",
        "touch page && pulumi stack init dev",
    ]

    subprocess.run(command, cwd=checkout, check=True, capture_output=True, umask=0o022)

    assert (checkout / "page").stat().st_mode & 0o777 == 0o644
    files = [
        path
        for path in (checkout / ".sandbox").rglob("*")
        if path.is_file() and not path.is_symlink()
    ]
    assert {oct(path.stat().st_mode & 0o077) for path in files} == {"0o0"}


def test_a_preview_does_not_use_the_proxy_for_this_machine(checkout, proxy):
    address = f"http://127.0.0.1:{proxy.server_address[1]}"
    surroundings = {
        **os.environ,
        "HOME": "/nonexistent",
        "http_proxy": address,
        "https_proxy": address,
        "SANDBOX_RECORD_ONLY": "1",
        "PATH": pulumi_project.PATH,
    }
    command = (
        "./azure-swarm sandbox pulumi stack init dev && "
        "./azure-swarm sandbox pulumi preview --stack dev"
    )

    done = subprocess.run(
        command,
        shell=True,
        cwd=checkout,
        env=surroundings,
        capture_output=True,
        text=True,
    )

    assert done.returncode == 0, done.stdout + done.stderr
    assert proxy.requests == []
