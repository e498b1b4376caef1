"""An environment with two sites, and clients that verify their certificates."""

import contextlib
import http.client
import json
import pathlib
import shutil
import socket
import ssl

from tests.e2e import environment

DOMAIN = "test-site.org"
SHOP = f"shop.{DOMAIN}"
CHAT = f"chat.{DOMAIN}"
CHAT_FILE = "examples/chat/compose.yaml"


@contextlib.contextmanager
def create(folder, prefix, settings):
    """Yield an environment with the shop and the chat. It is not deployed yet."""
    build = environment.CHECKOUT / "azure_swarm/sandbox/images/sites/build"
    with environment.create(folder, prefix, settings) as env:
        env.shell(str(build))
        environment.check_health_seldom(env.folder / "examples/shop")
        chat = pathlib.Path(__file__).parent / "chat"
        shutil.copytree(chat, (env.folder / CHAT_FILE).parent)
        paths = {
            "applications[0]": "shop=examples/shop/compose.yaml",
            "applications[1]": f"chat={CHAT_FILE}",
            "variables.DOMAIN": DOMAIN,
        }
        for path, value in paths.items():
            env.pulumi("config", "set", "--path", path, value)
        yield env


class Connection(http.client.HTTPSConnection):
    """A connection to a site at the load balancer's address, whatever DNS says."""

    def __init__(self, env, address, name):
        self._trust = ssl.create_default_context(cafile=env.state / "ca/sites.pem")
        self._address = address
        super().__init__(name, timeout=40, context=self._trust)

    def connect(self):
        plain = socket.create_connection((self._address, 443), self.timeout)
        self.sock = self._trust.wrap_socket(plain, server_hostname=self.host)


def inspect_task(host, service):
    """Describe the only container of a service on a host."""
    docker = ["exec", host, "docker"]
    task = environment.docker(*docker, "ps", "--quiet", f"--filter=name={service}")
    return json.loads(environment.docker(*docker, "inspect", task.strip()))[0]


def read_serial(env, address, name):
    """Return the serial number of a site's certificate, which must verify."""
    with contextlib.closing(Connection(env, address, name)) as connection:
        connection.connect()
        return connection.sock.getpeercert()["serialNumber"]


@contextlib.contextmanager
def open_chat(env, address):
    """Open a WebSocket, and yield a function that sends a short line and returns the echo."""
    with contextlib.closing(Connection(env, address, CHAT)) as connection:
        headers = {
            "Connection": "Upgrade",
            "Upgrade": "websocket",
            "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA==",
        }
        connection.request("GET", "/", headers=headers)
        answer = connection.getresponse()
        assert answer.status == 101

        def say(line):
            # One text frame, whose mask is zero (RFC 6455, 5.2).
            head = bytes([0x81, 0x80 + len(line), 0, 0, 0, 0])
            connection.sock.sendall(head + line.encode())
            _, length = answer.fp.read(2)
            return answer.fp.read(length).decode()

        yield say
