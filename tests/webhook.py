"""A webhook receiver that the containers of every sandbox on this machine can reach.

Alertmanager is only on the network of the monitoring, so it cannot resolve an application's
service name. A sandbox's public IP addresses are in 127.0.0.0/8, where a container reaches only
itself. The receiver therefore listens on the client address, which each sandbox adds to its bridge.
"""

import contextlib
import dataclasses
import http.server
import json
import secrets
import socket
import threading
import time

from azure_swarm.sandbox import home
from tests import waiting

_IP_FREEBIND = 15


@dataclasses.dataclass(frozen=True)
class Alert:
    """An alert from Alertmanager, with the `time.monotonic()` of its arrival."""

    received: float
    status: str
    labels: dict
    annotations: dict


class Receiver(http.server.ThreadingHTTPServer):
    """Records the JSON bodies that it accepts. Set `status` to 400 or more to reject them."""

    def __init__(self, address):
        super().__init__((address, 0), _Handler)
        self.path = f"/{secrets.token_hex(8)}"
        self.url = f"http://{address}:{self.server_port}{self.path}"
        self.status = 200
        self.bodies = []
        self.alerts = []

    def server_bind(self):
        """Bind even if no bridge has the address yet, so that the first `up` can have the URL."""
        self.socket.setsockopt(socket.IPPROTO_IP, _IP_FREEBIND, 1)
        self.socket.bind(self.server_address)
        self.server_port = self.socket.getsockname()[1]

    def list_firing(self, since=0.0):
        """List the firing alerts that have arrived since a `time.monotonic()`."""
        return [
            alert
            for alert in self.alerts
            if alert.status == "firing" and alert.received >= since
        ]

    def list_unresolved(self, name):
        """List the alerts with this name whose latest notification says that they fire."""
        latest = {frozenset(alert.labels.items()): alert for alert in self.alerts}
        return [
            alert
            for alert in latest.values()
            if alert.status == "firing" and alert.labels["alertname"] == name
        ]

    def wait_for(self, name, seconds, since=0.0, **labels):
        """Return the first firing alert with this name and these labels."""
        wanted = {"alertname": name, **labels}

        def find():
            firing = self.list_firing(since)
            matching = [one for one in firing if wanted.items() <= one.labels.items()]
            return matching[0] if matching else None

        return waiting.wait_for(find, seconds, f"the alert {wanted}")


class _Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status = self.server.status if self.path == self.server.path else 404
        if status < 400:
            self.server.bodies.append(body)
            self.server.alerts += [
                Alert(
                    time.monotonic(),
                    alert["status"],
                    alert["labels"],
                    alert["annotations"],
                )
                for alert in body.get("alerts", [])
            ]
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_arguments):
        pass


def listen(address=home.CLIENT_ADDRESS):
    """Return the context of a running receiver. Its `url` is a value for the setting `notify`."""
    return serve(Receiver(address))


@contextlib.contextmanager
def serve(receiver):
    """Yield a receiver while it serves requests, and close it at the end."""
    with receiver:
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        try:
            yield receiver
        finally:
            receiver.shutdown()
