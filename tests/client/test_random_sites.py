"""Random sites: our routes let nobody in whom Traefik keeps out.

The judge is a Traefik with the flags of the files, whose own provider reads the labels.
Unless we refuse the files, this holds for each request that our routes pass to a service:

- If it came to port 80, the judge admits it on its published port 80, without TLS.
- If it came to port 443, the judge admits it on its published port 80 or 443, with or
  without TLS. Sites serve under TLS what Traefik served without, and its guards go along.

The judge admits a request if it passes it to a service, or a router redirects it to HTTPS.
Sites that we refuse as too open are tried as running ones, to count the needless refusals.
"""

import base64
import collections
import contextlib
import http.client
import itertools
import json
import random
import ssl

import pytest
import yaml

from azure_swarm import compose, sites
from tests import waiting
from tests.client import conftest, random_sites, real_traefik
from tests.unit.sites import cases

_SITES_PER_TRAEFIK = 10
_PATHS = (*random_sites.PATHS, "/api/a%2Fb")
_USERS = ("", "ann", "bob")
# The redirect of an entry point is 301, and that of the routers is 302.
_ADMITTED = (200, 302)


class Door(contextlib.AbstractContextManager):
    """One connection to a port of a Traefik, with or without TLS."""

    def __init__(self, port, *, is_secure):
        self._connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
        if is_secure:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
            self._connection = http.client.HTTPSConnection(
                "127.0.0.1",
                port,
                timeout=20,
                context=context,
            )

    def __exit__(self, *error):
        self._connection.close()

    def ask(self, host, path="/", user=""):
        headers = {"Host": host}
        if user:
            account = base64.b64encode(f"{user}:secret".encode()).decode()
            headers["Authorization"] = f"Basic {account}"
        self._connection.request("GET", path, headers=headers)
        with self._connection.getresponse() as response:
            response.read()
            return response.status


def wait_for_name(ports, host):
    """Wait until each port has a router under TLS for a name. They change one by one."""

    def has_name(port):
        with contextlib.suppress(OSError), Door(port, is_secure=True) as door:
            return door.ask(host) != 404

    waiting.wait_for(lambda: all(map(has_name, ports)), 30, f"Traefik serves {host}")


def make_file(traefik, site):
    """Return the compose file of a site."""
    services = {"guards": make_guards()}
    for name, labels in site.services.items():
        services[name] = cases.make_service({"image": "shop"}, labels)
    if traefik.is_in_files:
        addresses = [
            f"--entrypoints.{name}.address=:{port}"
            for name, port in traefik.addresses.items()
        ]
        services["traefik"] = {
            "image": real_traefik.IMAGE,
            "command": ["--providers.swarm", *addresses, *traefik.flags],
            "ports": [f"{port}:{to}" for port, to in traefik.published.items()],
        }
    return {"services": services}


def make_guards(**more):
    labels = {
        "traefik.enable": "true",
        "traefik.zone": "a",
        "services.guards.loadbalancer.server.port": 8080,
    }
    return cases.make_service(
        {"image": "shop"},
        labels | random_sites.MIDDLEWARES | more,
    )


@contextlib.contextmanager
def run_judge(traefik, files):
    """Yield the doors of a Traefik that reads the files' labels, by published port."""
    ready = {
        "routers.ready.rule": "Host(`ready`)",
        "routers.ready.tls": "true",
        "routers.ready.entrypoints": ",".join(traefik.addresses),
    }
    services = {}
    for file in files:
        services |= file["services"]
    services.pop("traefik", None)
    services["guards"] = make_guards(**ready)

    with contextlib.ExitStack() as stack:
        docker = stack.enter_context(real_traefik.serve())
        docker.answers = make_answers_of_docker(services, docker.server_port)
        endpoint = f"--providers.swarm.endpoint=tcp://127.0.0.1:{docker.server_port}"
        flags = [endpoint, *traefik.flags]
        ports = stack.enter_context(real_traefik.run(traefik.addresses, flags))
        wait_for_name([ports[name] for name in traefik.addresses], "ready")

        names = {port: name for name, port in traefik.addresses.items()}
        doors = {}
        for port, is_secure in itertools.product((80, 443), (False, True)):
            if port in traefik.published:
                door = Door(ports[names[traefik.published[port]]], is_secure=is_secure)
                doors[port, is_secure] = stack.enter_context(door)
        yield doors


def make_answers_of_docker(services, port):
    """Return what Traefik asks a manager, with every task at this port of loopback."""
    listed = []
    for name, service in services.items():
        written = [
            label.replace("server.port=8080", f"server.port={port}")
            for label in service["deploy"]["labels"]
        ]
        labels = dict(label.split("=", 1) for label in written)
        listed.append({"ID": name, "Spec": {"Name": name, "Labels": labels}})
    attachment = {"Network": {"ID": "n"}, "Addresses": ["127.0.0.1/8"]}
    task = {"Status": {"State": "running"}, "NetworksAttachments": [attachment]}
    answers = {
        "version": {"Version": "28.0.0", "ApiVersion": "1.44"},
        "services": listed,
        "networks": [{"Id": "n", "Name": "n"}],
        "tasks": [task],
    }
    return {name: json.dumps(answer) for name, answer in answers.items()}


def make_config(all_routes, port, ready):
    """Return the routes of several sites as one, with a router for the name `ready`."""
    config = collections.defaultdict(dict)
    for routes in all_routes:
        for section, parts in routes.http.items():
            config[section] |= parts
    for service in config["services"].values():
        service["loadBalancer"]["servers"] = [{"url": f"http://127.0.0.1:{port}"}]
    config["routers"]["ready"] = {
        "rule": f"Host(`{ready}`)",
        "entryPoints": ["web", "websecure"],
        "service": "noop@internal",
        "tls": {},
    }
    return json.dumps({"http": config})


def list_passed(site, doors):
    """List the requests that our routes pass to a service, each with its port."""
    requests = itertools.product(doors, site.hosts, _PATHS, _USERS)
    return [
        (port, request)
        for port, *request in requests
        if doors[port].ask(*request) == 200
    ]


def find_breach(passed, judge):
    """Describe the first of these requests that the judge keeps out."""
    for port, request in passed:
        doors = [key for key in judge if port == 443 or key == (80, False)]
        if not any(judge[key].ask(*request) in _ADMITTED for key in doors):
            answers = {key: door.ask(*request) for key, door in judge.items()}
            return f"{request} passes on port {port}; Traefik answers {answers}"
    return None


@pytest.fixture(scope="module")
def proxy():
    real_traefik.build_image()
    with real_traefik.serve() as provider, real_traefik.run_proxy(provider) as ports:
        yield provider, ports


def make_routes(file, site, folder):
    """Return the routes of a site as if it were running; None if even that is refused."""
    project = cases.load_text(yaml.safe_dump(file), folder)
    with contextlib.suppress(compose.ComposeError):
        return sites.make_routes([project], tolerated=["", *site.hosts])
    return None


def is_refused_as_new(file, folder):
    try:
        sites.make_routes([cases.load_text(yaml.safe_dump(file), folder)])
    except compose.ComposeError:
        return True
    return False


def compare(seed, proxy, folder):
    """Yield the verdict on each site of a random Traefik, and the file of that site."""
    chance = random.Random(seed)
    traefik = random_sites.make_traefik(chance)
    accepted = []
    for number in range(_SITES_PER_TRAEFIK):
        site = random_sites.make_site(chance, traefik, number)
        file = make_file(traefik, site)
        if routes := make_routes(file, site, folder):
            accepted.append((site, file, routes))
        else:
            yield "refused: cannot be followed", file
    if not accepted:
        return

    provider, ports = proxy
    _, files, all_routes = zip(*accepted, strict=True)
    ready = f"ready-{seed}"
    provider.answers["config"] = make_config(all_routes, provider.server_port, ready)
    with (
        run_judge(traefik, files) as judge,
        Door(ports["web"], is_secure=False) as plain,
        Door(ports["websecure"], is_secure=True) as secure,
    ):
        wait_for_name([ports["web"], ports["websecure"]], ready)
        for site, file, _ in accepted:
            passed = list_passed(site, {80: plain, 443: secure})
            breach = find_breach(passed, judge)
            if is_refused_as_new(file, folder):
                yield "refused: open" if breach else "refused: in doubt", file
            else:
                yield breach or ("agreed" if passed else "agreed: closed"), file


@pytest.mark.parametrize("size", [60, pytest.param(500, marks=pytest.mark.long)])
def test_no_request_passes_that_traefik_keeps_out(size, proxy, tmp_path):
    count = size // _SITES_PER_TRAEFIK
    verdicts = collections.Counter()
    breaches = []

    for seed in range(conftest.SEED, conftest.SEED + count):
        for verdict, file in compare(seed, proxy, tmp_path):
            verdicts[verdict] += 1
            if not verdict.startswith(("agreed", "refused")):
                breaches.append(f"seed {seed}: {verdict}\n{yaml.safe_dump(file)}")

    print(dict(verdicts))
    assert not breaches, "\n".join(breaches)
    # To refuse all files, or to pass no request, would keep the law as well.
    assert verdicts["agreed"] > verdicts.total() / 3
    # The judge does notice a site that is open.
    assert verdicts["refused: open"] > verdicts["refused: in doubt"]
