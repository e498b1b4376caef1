"""Combines the live routes with the declared ones, while services may run either version."""

import dataclasses
import itertools
import json
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import names, routing
from azure_swarm.sites import backends, labels, routers, rules

_Object = Mapping[str, Any]
_Place = tuple[str, str]

# `rules.read` writes a rule on one line, so the added conditions can be told apart later.
_AND = " &&\n"
_HOST = re.compile(r"Host\([^)]*\)")
_ANY = "PathPrefix(`/`)"
_DENY = {"ipAllowList": {"sourceRange": ["255.255.255.255/32"]}}


@dataclasses.dataclass(frozen=True)
class Route:
    """A router that contains its middlewares and its backend, instead of their names."""

    name: str
    conditions: Sequence[str]
    """The router's own rule, followed by the rules that select a part of its requests."""
    options: _Object
    steps: Sequence[_Object] = dataclasses.field(repr=False)
    backend: _Object | str
    backend_name: str

    @property
    def priority(self) -> int:
        """Of the routes that match a request, the highest priority wins."""
        return int(self.options["priority"])

    @property
    def guards(self) -> list[_Object]:
        """The middlewares that may refuse a request."""
        # The only step of a router that blocks its requests is our retry.
        if self.backend == routers.NO_SERVICE and list(self.steps[0]) == ["retry"]:
            return [_DENY]
        return [step for step in self.steps if any(map(backends.GUARD.match, step))]

    @property
    def places(self) -> set[_Place]:
        """The host names and path prefixes that it may match. An empty name means any."""
        return _list_places(self.conditions)

    @property
    def hosts(self) -> set[str]:
        """The host names of its places."""
        return {host for host, _ in self.places}

    @property
    def services(self) -> set[str]:
        """The hosts that it sends requests to, which are usually services of the swarm."""
        return routing.list_services(json.dumps(self.backend)) or {""}


def read(http: _Object) -> list[Route]:
    """List the routes in the section `http` of Traefik's configuration, by falling priority."""

    def expand(user: _Object) -> Iterator[_Object]:
        for name in user.get("middlewares", ()):
            step = http["middlewares"][name]
            if errors := step.get("errors"):
                step = {"errors": errors | {"service": get_backend(errors)}}
            yield from expand(step["chain"]) if "chain" in step else [step]

    def get_backend(user: _Object) -> Any:
        service = http["services"].get(user["service"])
        return service["loadBalancer"] if service else user["service"]

    found = []
    for name, router in http["routers"].items():
        steps = [*expand(router), *expand(http["services"].get(router["service"], {}))]
        options = router | dict.fromkeys(["rule", "middlewares", "service"])
        rule = router["rule"]
        conditions = rule[1:-1].split(f"){_AND}(") if _AND in rule else [rule]
        name = name.partition("+")[0]
        service = router["service"].partition("+")[0]
        found.append(
            Route(name, conditions, options, steps, get_backend(router), service)
        )
    return sorted(found, key=lambda route: (-route.priority, route.conditions))


def write(routes: Sequence[Route]) -> dict[str, Any]:
    """Return the section `http`. Its names have hashes, so two versions never collide."""
    http: dict[str, Any] = {"routers": {}, "middlewares": {}, "services": {}}

    def add(section: str, entry: _Object, name: str = labels.OWN_PREFIX) -> str:
        name = names.add_hash(f"{name}+", entry)
        http[section][name] = entry
        return name

    def add_backend(backend: _Object | str, name: str = labels.OWN_PREFIX) -> str:
        if isinstance(backend, str):
            return backend
        return add("services", {"loadBalancer": backend}, name)

    def add_step(step: _Object) -> str:
        if errors := step.get("errors"):
            step = {"errors": errors | {"service": add_backend(errors["service"])}}
        return add("middlewares", step)

    for route in routes:
        rule = f"){_AND}(".join(route.conditions)
        router = {
            **route.options,
            "rule": f"({rule})" if _AND in rule else rule,
            "middlewares": list(map(add_step, route.steps)),
            "service": add_backend(route.backend, route.backend_name),
        }
        add("routers", router, route.name)
    return http


def combine(
    live: Sequence[Route],
    declared: Sequence[Route],
    waiting: Collection[str],
    unreachable: Collection[str] = (),
) -> list[Route]:
    """Return the live routes of the `waiting` services, and the declared routes of the others.

    Every request also passes the access-control middlewares that the declared routes give it.
    However, a live `forwardAuth` stays if its successor asks an `unreachable` service.
    """
    due = [route for route in declared if route.services.isdisjoint(waiting)]
    replaced = {route.name for route in due}
    postponed = {route.name for route in declared} - replaced
    kept = [
        route
        for route in live
        if route.name not in replaced
        and (route.name in postponed or not route.services.isdisjoint(waiting))
    ]
    routes = kept + due
    usable = [_drop_steps(route, unreachable) for route in declared]
    parts = []
    for route in routes:
        has_login = "forwardAuth" in _list_kinds(route.steps)
        parts += _protect(route, routes, usable if has_login else declared)
    return parts


def keep(
    live: Sequence[Route], declared: Sequence[Route], services: Collection[str]
) -> list[Route]:
    """Return exactly the live routes of some services, and the declared routes of all others.

    A route without a service, such as a redirect, stays if only those services use its host names.
    """
    serving = [route for route in (*live, *declared) if route.services != {""}]
    own = [route for route in serving if not route.services.isdisjoint(services)]
    hosts = {host for route in own for host in route.hosts} - {""}
    hosts -= {host for route in serving if route not in own for host in route.hosts}

    def stays(route: Route) -> bool:
        return route in own or bool(route.hosts and route.hosts <= hosts)

    return [*filter(stays, live), *itertools.filterfalse(stays, declared)]


def list_exposed(live: Sequence[Route], declared: Sequence[Route]) -> set[str]:
    """List the services at whose host names or paths a kind of protection would disappear."""
    exposed: set[str] = set()
    for host, path in set().union(*(route.places for route in (*live, *declared))):
        if not (old := _find_route(live, (host, path))):
            continue
        # A router of one path may be gone, while the router of the whole site has moved.
        site = [
            one for one in live if host in one.hosts and one.services == old.services
        ]
        for name in {host}.union(
            *(_list_new_hosts(one, live, declared) for one in site)
        ):
            new = _find_route(declared, (name, path))
            if new and _list_protection(old) - _list_protection(new):
                exposed |= new.services
    return exposed


def list_former(
    live: Sequence[Route], declared: Sequence[Route], services: Collection[str]
) -> set[str]:
    """List the services from which the given services would take over a router or a URL."""
    former: set[str] = set()
    for old, new in itertools.product(live, declared):
        is_successor = old.name == new.name or old.places & new.places
        if is_successor and new.services.intersection(services):
            former |= old.services - {""}
    return former


def _protect(
    route: Route, neighbors: Sequence[Route], declared: Sequence[Route]
) -> list[Route]:
    """Split a route by the declared routes that match its requests, if any adds protection."""
    if isinstance(route.backend, str):
        return [route]
    rivals = _list_rivals(route, neighbors)
    above = {one.conditions[0] for one in rivals if one.priority > route.priority}
    rest = list(route.conditions)
    parts = []
    others = _list_rivals(route, declared)
    for other in others + _list_moved(route, rivals, others):
        (rule,) = other.conditions
        if rule in rest:
            parts.append(_add_guards(route, rest, other.guards))
            break
        is_taken = rule in above or f"!({rule})" in rest
        if not is_taken and _list_places([*rest, rule]):
            parts.append(_add_guards(route, [*rest, rule], other.guards))
            rest = [*rest, f"!({rule})"]
    else:
        parts.append(_add_guards(route, rest, _guard_dropped(route, declared)))
    return parts if any(part.steps != route.steps for part in parts) else [route]


def _list_rivals(route: Route, others: Sequence[Route]) -> list[Route]:
    """List the routes on the same entry point that serve or block requests."""
    return [
        other
        for other in others
        if other.options["entryPoints"] == route.options["entryPoints"]
        and (other.backend != routers.NO_SERVICE or other.guards)
    ]


def _list_moved(
    route: Route, live: Sequence[Route], declared: Sequence[Route]
) -> list[Route]:
    """List the declared routes at a route's new host names, as if they matched any host name."""
    hosts = _list_new_hosts(route, live, declared)
    return [
        dataclasses.replace(one, conditions=[_HOST.sub(_ANY, one.conditions[0])])
        for one in declared
        if one.services == route.services and one.hosts & hosts
    ]


def _list_new_hosts(
    route: Route, live: Sequence[Route], declared: Sequence[Route]
) -> set[str]:
    """List the host names that a route gains, under its own name or under a new name."""
    own = [one for one in declared if one.services == route.services]
    known = {one.name for one in live}
    named = [one for one in own if one.name == route.name]
    successors = named or [one for one in own if one.name not in known]
    return {host for one in successors for host in one.hosts} - route.hosts


def _guard_dropped(route: Route, declared: Sequence[Route]) -> list[_Object]:
    """Return the protection for the requests that the declared routes no longer serve."""
    rule = route.conditions[0]
    for successor in declared:
        if successor.name == route.name:
            # The rule has not moved, so it has another condition, such as a client's IP address.
            has_moved = successor.places != _list_places([rule])
            is_narrowed = rule not in successor.conditions and not has_moved
            return [_DENY] if is_narrowed else successor.guards
    return []


def _add_guards(
    route: Route, conditions: Sequence[str], guards: Sequence[_Object]
) -> Route:
    added = [guard for guard in guards if guard not in route.steps]
    # A client cannot send two passwords, so a new login replaces the old one of its kind.
    logins = {kind for kind in _list_kinds(added) if kind.endswith("Auth")}
    kept = [step for step in route.steps if step in guards or logins.isdisjoint(step)]
    return dataclasses.replace(route, conditions=conditions, steps=added + kept)


def _drop_steps(route: Route, services: Collection[str]) -> Route:
    """Return a route without the middlewares that ask any of the given services."""
    steps = [
        step
        for step in route.steps
        if routing.list_services(json.dumps(step)).isdisjoint(services)
    ]
    return dataclasses.replace(route, steps=steps)


def _list_protection(route: Route) -> set[str]:
    """List a route's kinds of protection. A condition on the client counts as an allow list."""
    kinds = _list_kinds(route.guards)
    return kinds | {"ipAllowList"} if "ClientIP(" in route.conditions[0] else kinds


def _list_kinds(steps: Sequence[_Object]) -> set[str]:
    return {kind for step in steps if step != _DENY for kind in step}


def _find_route(routes: Sequence[Route], place: _Place) -> Route | None:
    """Return the route that serves a host name and path, judging only by those."""
    matching = [
        route
        for route in routes
        if not isinstance(route.backend, str)
        and place in _intersect(route.places, [place])
    ]
    return max(matching, key=lambda one: (one.priority, len(one.guards)), default=None)


def _list_places(conditions: Sequence[str]) -> set[_Place]:
    places = {("", "")}
    for rule in conditions:
        places = _intersect(places, rules.list_places(rule))
    return places


def _intersect(places: Collection[_Place], others: Collection[_Place]) -> set[_Place]:
    both = set()
    for pair in itertools.product(places, others):
        hosts, paths = zip(*pair, strict=True)
        literal = {host for host in hosts if host and "*" not in host}
        if len(literal) < 2 and max(paths).startswith(min(paths)):
            both.add(("".join(literal), max(paths)))
    return both
