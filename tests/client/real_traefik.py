"""Runs the real Traefik on loopback, and serves what it asks for."""

import contextlib
import http.server
import subprocess
import threading

from tests import checkout, ports

IMAGE = "traefik:v3.7.1"


class _Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path, _, _ = self.path.partition("?")
        name = path.rpartition("/")[2]
        self.send_response(200)
        self.send_header("Api-Version", "1.44")
        self.end_headers()
        self.wfile.write(self.server.answers.get(name, self.path).encode())

    do_HEAD = do_GET

    def log_message(self, *arguments):
        pass


@contextlib.contextmanager
def serve():
    """Stand in for Traefik's providers and for every service.

    A path whose last part is in `answers` gets that text, and any other gets itself.
    """
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), _Handler) as server:
        server.answers = {}
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


def build_image():
    subprocess.run(
        [checkout.ROOT / "azure_swarm/sandbox/images/sites/build"], check=True
    )


@contextlib.contextmanager
def run(entry_points, flags):
    """Run a Traefik, and yield the port of each entry point. `traefik` has its API."""
    reserved = {name: ports.reserve() for name in (*entry_points, "traefik")}
    command = [
        *("docker", "run", "--detach", "--network=host", "--entrypoint=traefik", IMAGE),
        *(
            f"--entrypoints.{name}.address=127.0.0.1:{port}"
            for name, port in reserved.items()
        ),
        *flags,
        "--providers.providersThrottleDuration=1ms",
        "--api.insecure",
        "--global.checkNewVersion=false",
    ]
    container = subprocess.check_output(command, text=True).strip()
    try:
        yield reserved
    finally:
        # Pytest shows this with a failure.
        subprocess.run(["docker", "logs", "--tail=20", container], check=False)
        subprocess.run(["docker", "rm", "--force", container], check=True)


@contextlib.contextmanager
def run_proxy(provider):
    """Run a Traefik that gets its routes as those of sites do, from the answer `config`."""
    provider.answers["config"] = "{}"
    flags = [
        f"--providers.http.endpoint=http://127.0.0.1:{provider.server_port}/config",
        "--providers.http.pollInterval=20ms",
        "--ping.manualRouting",
    ]
    with run(["web", "websecure"], flags) as reserved:
        yield reserved
