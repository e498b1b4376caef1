"""The routes of sites, as Traefik itself reads them through its http provider."""

import http.client
import json
import types

import pytest

from azure_swarm import sites
from azure_swarm.sites import options
from tests import waiting
from tests.client import real_traefik
from tests.unit.sites import cases

ACCEPTED = cases.read("accepted.yaml")

# A value for each type, and for the options that take only some values of their type.
SAMPLES = {
    "text": "a",
    "filled": "/a",
    "list": "a,b",
    "flag": "true",
    "group": "true",
    "number": "1",
    "count": "1",
    "port": "80",
    "duration": "1m30s",
    "scheme": "http",
    "strategy": "p2c",
    "pattern": "^a",
    "patterns": "^a,^b",
    "ranges": "10.0.0.0/8",
    "names": "zip",
    "encoding": "zstd",
    "encodings": "gzip,br",
    "statuses": "500-599,404",
    "routers.rule": "Host(`a.com`)",
    "routers.entryPoints": "web,websecure",
    "routers.service": "shop",
    "routers.tls.options": "default",
    "routers.observability.traceVerbosity": "minimal",
    "services.loadBalancer.server.url": "http://web:80",
    "services.loadBalancer.serversTransport": "default@internal",
    "services.loadBalancer.sticky.cookie.sameSite": "lax",
    "middlewares.basicAuth.users": "me:hash",
    "middlewares.digestAuth.users": "me:realm:hash",
    "middlewares.buffering.retryExpression": "Attempts() < 2",
    "middlewares.circuitBreaker.expression": "NetworkErrorRatio() > 0.5",
    "middlewares.compress.excludedContentTypes": "text/css",
    "middlewares.compress.includedContentTypes": "text/css",
    "middlewares.errors.service": "shop",
    "middlewares.errors.statusRewrites.*": "404",
    "middlewares.forwardAuth.address": "http://web",
    "middlewares.ipAllowList.rejectStatusCode": "404",
}
# The options that a middleware needs beside the one that is tried.
COMPANIONS = {
    "basicAuth": ["users"],
    "circuitBreaker": ["expression"],
    "digestAuth": ["users"],
    "errors": ["service"],
    "forwardAuth": ["address"],
    "headers": ["frameDeny"],
    "ipAllowList": ["sourceRange"],
    "redirectScheme": ["scheme"],
    "retry": ["attempts", "status"],
}


def ask(port, path, host="127.0.0.1"):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20)
    try:
        connection.request("GET", path, headers={"Host": host})
        response = connection.getresponse()
        response.text = response.read().decode()
        return response
    finally:
        connection.close()


def has_version(traefik, version):
    """True if all entry points have the routes. Traefik changes them one by one."""
    try:
        answers = [
            ask(port, sites.READY_PATH) for port in (traefik.web, traefik.websecure)
        ]
        state = ask(traefik.traefik, "/api/rawdata").text
    except ConnectionError:
        return False
    shown = {answer.getheader(sites.VERSION_HEADER) for answer in answers}
    return shown == {version} and version in state


@pytest.fixture(scope="module")
def traefik():
    real_traefik.build_image()
    with real_traefik.serve() as provider, real_traefik.run_proxy(provider) as ports:
        yield types.SimpleNamespace(provider=provider, **ports)


def serve(traefik, routes):
    """Give Traefik the routes, and return the errors that it has about their parts."""
    text = json.dumps({"http": routes.http})
    for service in ("certificates", "shop_web"):
        text = text.replace(
            f"{service}:8080", f"127.0.0.1:{traefik.provider.server_port}"
        )
    traefik.provider.answers["config"] = text
    waiting.wait_for(
        lambda: has_version(traefik, routes.version),
        20,
        "Traefik has the routes",
    )

    state = json.loads(ask(traefik.traefik, "/api/rawdata").text)
    errors = {}
    for section, parts in routes.http.items():
        for name in parts:
            part = state[section][f"{name}@http"]
            if part["status"] != "enabled":
                errors[name] = part["error"]
    return errors


@pytest.mark.parametrize("case", ACCEPTED.values(), ids=ACCEPTED)
def test_traefik_enables_every_router_of_a_case(traefik, case, tmp_path):
    routes = sites.make_routes(cases.load(case, tmp_path))

    assert serve(traefik, routes) == {}


def make_labels_of_all_options():
    """Return labels that try each option in a router of its own."""
    known = dict(options.list_options().values())
    labels = {"middlewares.zip.compress": "true"}
    for index, (path, kind) in enumerate(known.items()):
        if kind == "file":
            continue
        name = f"n{index}"
        section, group, *_ = path.split(".")
        labels[f"routers.{name}.rule"] = f"Host(`{name}.com`)"
        labels[f"routers.{name}.service"] = name if section == "services" else "shop"
        if section == "services":
            labels[f"services.{name}.loadBalancer.server.port"] = 80
        if section == "middlewares":
            labels[f"routers.{name}.middlewares"] = name
        companions = [
            f"{section}.{group}.{other}" for other in COMPANIONS.get(group, [])
        ]
        for tried in (path, *companions):
            key = tried.replace(".", f".{name}.", 1).replace("*", "500")
            labels[key] = SAMPLES.get(tried) or SAMPLES[known[tried]]
    return labels


def test_traefik_takes_every_option_of_the_table(traefik, tmp_path):
    case = {"labels": make_labels_of_all_options()}
    projects = cases.load(case, tmp_path)
    routes = sites.make_routes(projects, trusted_proxies=["192.0.2.0/24"])

    assert serve(traefik, routes) == {}


def test_a_cluster_without_applications_is_ready_on_both_ports(traefik):
    serve(traefik, sites.make_routes([]))

    assert ask(traefik.web, sites.READY_PATH).status == 200
    assert ask(traefik.websecure, sites.READY_PATH, "10.0.0.4:443").status == 200


def test_port_80_leads_to_https_unless_a_router_serves_the_name(traefik, tmp_path):
    labels = {
        "routers.plain.rule": "Host(`plain.acme.com`)",
        "routers.plain.entrypoints": "web",
        "routers.plain.priority": -options.LARGEST_NUMBER,
    }
    serve(traefik, sites.make_routes(cases.load({"labels": labels}, tmp_path)))

    secure = ask(traefik.web, "/a?b", "shop.acme.com:8080")
    plain = ask(traefik.web, sites.READY_PATH, "plain.acme.com")

    assert (secure.status, secure.getheader("Location")) == (
        301,
        "https://shop.acme.com/a?b",
    )
    assert (plain.status, plain.text) == (200, sites.READY_PATH)


def test_no_router_hides_challenges_or_readiness(traefik, tmp_path):
    labels = {
        "routers.shop.rule": "PathPrefix(`/`)",
        "routers.shop.priority": options.LARGEST_NUMBER,
        "routers.shop.middlewares": "closed",
        "middlewares.closed.basicauth.users": "me:hash",
    }
    serve(traefik, sites.make_routes(cases.load({"labels": labels}, tmp_path)))
    challenge = "/.well-known/acme-challenge/token"

    assert ask(traefik.web, "/", "shop.acme.com").status == 401
    assert ask(traefik.web, challenge, "shop.acme.com").text == challenge
    assert ask(traefik.web, sites.READY_PATH).status == 200


def test_a_pattern_of_traefik_2_matches_the_same_names(traefik, tmp_path):
    labels = {"routers.shop.rule": "HostRegexp(`{user:[a-z]+}-x.acme.com`)"}
    serve(traefik, sites.make_routes(cases.load({"labels": labels}, tmp_path)))

    assert ask(traefik.web, "/", "Me-x.acme.com").status == 200
    assert ask(traefik.web, "/", "me-x.acme.com.other.org").status == 301
