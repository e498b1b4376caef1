"""While a service may run either version, a request passes the access control of both."""

import json

import pytest

from azure_swarm import sites
from azure_swarm.engine_api import routing
from azure_swarm.sites import transition
from tests.team import proxy
from tests.unit.sites import cases

_HOST = "Host(`shop.acme.com`)"
_MIDDLEWARES = {
    "middlewares.staff.basicauth.users": "ann:hash",
    "middlewares.owners.basicauth.users": "bob:hash",
    "middlewares.office.ipallowlist.sourcerange": "198.51.100.0/24",
    "middlewares.all.ipallowlist.sourcerange": "0.0.0.0/0",
    "middlewares.both.chain.middlewares": "office,staff",
    "middlewares.auth.forwardauth.address": "http://auth.acme.com/",
    "middlewares.login.forwardauth.address": "http://login.acme.com/",
}
_STAFF = {"basicAuth": {"users": ["ann:hash"]}}
_OWNERS = {"basicAuth": {"users": ["bob:hash"]}}
_OFFICE = {"ipAllowList": {"sourceRange": ["198.51.100.0/24"]}}
_ALL = {"ipAllowList": {"sourceRange": ["0.0.0.0/0"]}}
_NOBODY = {"ipAllowList": {"sourceRange": ["255.255.255.255/32"]}}
_WAITING = {"", "certificates", "shop_web"}


def site(middlewares=None, rule=_HOST):
    return {"routers.shop.rule": rule, "routers.shop.middlewares": middlewares}


def path(prefix, middlewares=None, host=_HOST):
    return {
        "routers.part.rule": f"{host} && PathPrefix(`{prefix}`)",
        "routers.part.middlewares": middlewares,
    }


@pytest.fixture
def routes(tmp_path):
    def make(labels):
        projects = cases.load({"labels": _MIDDLEWARES | labels}, tmp_path)
        return transition.read(sites.make_routes(projects).http)

    return make


_BLOCKED = path("/a") | {"routers.part.service": "noop@internal"}
_TWO_HOSTS = f"({_HOST} || Host(`www.acme.com`))"
_NEW_HOST = "Host(`new.acme.com`)"
_IN_OFFICE = site(rule=f"{_HOST} && ClientIP(`198.51.100.0/24`)")
# The old labels, the new labels, and the middlewares of /a and /b in between.
_CHANGES = {
    "new router": ({}, path("/a", "staff"), [_STAFF], []),
    "chain": ({}, path("/a", "both"), [_OFFICE, _STAFF], []),
    "moved path": (path("/a", "staff"), path("/b", "staff"), [_STAFF], [_STAFF]),
    "removed exception": (
        site("staff") | path("/a"),
        site("staff"),
        [_STAFF],
        [_STAFF],
    ),
    "kept exception": (path("/a"), site("staff") | path("/a"), [], [_STAFF]),
    "other kind": (path("/a", "staff"), path("/a", "office"), [_OFFICE, _STAFF], []),
    "wider list": (path("/a", "office"), path("/a", "all"), [_ALL, _OFFICE], []),
    "other users": (
        site("staff"),
        site("staff") | path("/a", "owners"),
        [_OWNERS],
        [_STAFF],
    ),
    "moved host": ({}, site("staff", "Host(`new.acme.com`)"), [_STAFF], [_STAFF]),
    "moved host and router": (
        {},
        site(rule=None) | path("/", "staff", _NEW_HOST),
        [_STAFF],
        [_STAFF],
    ),
    "moved host and new router": (
        {},
        site(rule=_NEW_HOST) | path("/a", "staff", _NEW_HOST),
        [_STAFF],
        [],
    ),
    "excluded path": ({}, site(rule=f"{_HOST} && !PathPrefix(`/a`)"), [_NOBODY], []),
    "blocked path": ({}, _BLOCKED, [_NOBODY], []),
}


@pytest.mark.parametrize(("old", "new", "a", "b"), _CHANGES.values(), ids=_CHANGES)
def test_protection_is_added_once_and_not_removed(routes, old, new, a, b):
    http = transition.write(transition.combine(routes(old), routes(new), _WAITING))
    repeated = transition.combine(transition.read(http), routes(new), _WAITING)

    assert proxy.follow(http, "https://shop.acme.com/a") == ("shop_web:8080", a)
    assert proxy.follow(http, "https://shop.acme.com/b") == ("shop_web:8080", b)
    assert transition.write(repeated) == http


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (path("/a", "staff"), path("/a", "staff")),
        (path("/a", "staff"), {}),
        (site("staff"), site("staff") | path("/a")),
        ({}, site(rule=None) | path("/", host=_NEW_HOST)),
        (
            path("/", "staff", _NEW_HOST),
            site(rule=None) | path("/", "staff", _NEW_HOST),
        ),
        ({}, site(rule="Host(`new.acme.com`)")),
        ({}, path("/a", "staff", "Host(`new.acme.com`)")),
    ],
)
def test_other_changes_wait_for_the_service(routes, old, new):
    assert transition.combine(routes(old), routes(new), _WAITING) == routes(old)


@pytest.mark.parametrize(
    ("old", "new", "exposed"),
    [
        (path("/a", "staff"), {}, {"shop_web"}),
        (site("staff"), site("staff") | path("/a"), {"shop_web"}),
        (site("staff"), site("owners"), set()),
        (_IN_OFFICE, {}, {"shop_web"}),
        (_IN_OFFICE, site("office"), set()),
        (
            path("/a", "staff"),
            site(rule=_TWO_HOSTS) | path("/a", "staff", _TWO_HOSTS),
            set(),
        ),
        (site("staff"), site(rule=_NEW_HOST), {"shop_web"}),
        (site("staff"), site("staff", _NEW_HOST), set()),
        (path("/a", "staff"), site(rule=_NEW_HOST), {"shop_web"}),
        (
            path("/a", "staff"),
            site(rule=_NEW_HOST) | path("/a", "staff", _NEW_HOST),
            set(),
        ),
    ],
)
def test_only_a_lost_kind_of_protection_exposes_a_service(routes, old, new, exposed):
    assert transition.list_exposed(routes(old), routes(new)) == exposed


@pytest.mark.parametrize(
    ("old", "unreachable", "asked"),
    [
        ("auth", ["login.acme.com"], "auth.acme.com"),
        ("auth", [], "login.acme.com"),
        (None, ["login.acme.com"], "login.acme.com"),
    ],
)
def test_a_forwardauth_stays_while_its_successor_is_unreachable(
    routes, old, unreachable, asked
):
    live = routes(site(old))
    declared = routes(site("login"))

    http = transition.write(transition.combine(live, declared, _WAITING, unreachable))

    _, steps = proxy.follow(http, "https://shop.acme.com")
    assert routing.list_services(json.dumps(steps)) == {asked}


@pytest.mark.parametrize(
    ("ports", "moved"),
    [
        ("shop=80", "api=9000 shop=80"),
        ("api=8080 shop=9000", "api=8080 shop=9000"),
        ("api=9000 renamed=80", "api=9000 shop=80"),
        ("shop=8080", "api=9000 shop=8080"),
        ("renamed=80", "api=9000 shop=8080"),
    ],
)
def test_the_ports_of_interim_routes_move_by_name(routes, ports, moved):
    labels = path("/a") | {
        "routers.shop.service": "shop",
        "routers.part.service": "api",
        "services.api.loadbalancer.server.port": 9000,
    }
    text = json.dumps({"http": transition.write(routes(labels))})

    text = routing.move_ports(text, {"shop_web": ports})

    assert routing.index_ports(text)["shop_web"] == moved
