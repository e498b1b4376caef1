"""Gives each router its ports, its middlewares and its service."""

import dataclasses
from collections.abc import Sequence
from typing import Any

from azure_swarm.compose import errors, secret_texts
from azure_swarm.sites import backends, labels, proxy_flags, rules

NO_SERVICE = "noop@internal"
REDIRECT = f"{labels.OWN_PREFIX}redirect"
RETRY = f"{labels.OWN_PREFIX}retry"


@dataclasses.dataclass(frozen=True)
class Router:
    """A router on one of our entry points."""

    name: str
    options: dict[str, Any] = dataclasses.field(repr=False)
    """As in Traefik's configuration."""
    definition: labels.Definition
    rule: rules.Rule = dataclasses.field(repr=False)
    places: list[tuple[str, str]]
    """The host names and paths that it serves; none if it only leads to HTTPS."""
    service: labels.Service
    """The service that answers, or else the one that has the labels."""

    @property
    def is_secure(self) -> bool:
        """True if it is served under TLS."""
        return "tls" in self.options

    @property
    def port(self) -> int:
        """The port that serves it."""
        return 443 if self.is_secure else 80

    @property
    def rank(self) -> tuple[int, str]:
        """Its priority and its rule."""
        return self.options["priority"], self.options["rule"]

    @property
    def label(self) -> labels.Label:
        """The label with its rule."""
        return self.definition.get_label("rule")


def make_routers(
    definitions: Sequence[labels.Definition],
    known: backends.Backends,
    flags: proxy_flags.Flags,
) -> list[Router]:
    """Return the routers that labels define, and add what they need to `known`."""
    kept = _drop_dashboards(definitions, known)
    served = [each for each in kept if _has_rule(each, known)]
    entry_points = {each: _list_entry_points(each, flags) for each in served}
    secure_rules = set()
    for definition, names in entry_points.items():
        if proxy_flags.HTTPS in names:
            secure_rules.add(definition.get_text("rule"))

    by_name: dict[str, tuple[labels.Definition, list[Router]]] = {}
    for definition, names in entry_points.items():
        draft = _Draft(definition, known, flags)
        is_plain = proxy_flags.HTTPS not in names
        if is_plain and definition.get_text("rule") in secure_rules:
            routers = [draft.make_plain_twin()]
        else:
            routers = draft.make(names or draft.choose_entry_points())
        first, twins = by_name.setdefault(definition.name, (definition, routers))
        if [each.options for each in twins] != [each.options for each in routers]:
            raise backends.refuse_twin(definition, first)

    found = [router for _, routers in by_name.values() for router in routers]
    _check_rules_differ(found)
    return found


class _Draft:
    """The definition of a router, on its way to a router for each of its ports."""

    def __init__(
        self,
        definition: labels.Definition,
        known: backends.Backends,
        flags: proxy_flags.Flags,
    ) -> None:
        self._definition = definition
        self._known = known
        self._flags = flags
        self._tree = definition.read()
        with definition.get_label("rule").blame():
            syntax = self._tree.get("ruleSyntax", "")
            self._rule = rules.read(self._tree["rule"], syntax)

    def choose_entry_points(self) -> list[str]:
        """Choose the entry points of a router that says nothing about ports and TLS."""
        if any(rules.can_certify(host) for host, _ in self._rule.places):
            return [proxy_flags.HTTPS]
        if any(map(_leads_to_https, self._known.list_steps(self._add_own()))):
            return [proxy_flags.HTTP]
        # Without a certificate, only port 80 works for browsers.
        return [proxy_flags.HTTP, proxy_flags.HTTPS]

    def make(self, entry_points: list[str]) -> list[Router]:
        """Return a router for each entry point. The last one keeps the name."""
        *plain, last = map(self._make_on, entry_points)
        name = f"{labels.OWN_PREFIX}plain-{last.name}"
        return [*(dataclasses.replace(each, name=name) for each in plain), last]

    def make_plain_twin(self) -> Router:
        """Return the router on port 80 for a rule that is also served under TLS."""
        for name in self._tree.get("middlewares", []):
            if not self._known.list_named("middlewares", name):
                reason = f"{errors.show(name)} is not defined, so this router redirects to HTTPS"
                self._definition.get_label("middlewares").ignore(reason)
                # Without the router, one with a wider rule might get its requests.
                return self._make_redirect([REDIRECT])
        return self._make_on(proxy_flags.HTTP)

    def _make_on(self, entry_point: str) -> Router:
        middlewares = []
        for flag in self._flags.guards[entry_point]:
            names = secret_texts.inherit_words(flag.value.split(","), flag.value)
            middlewares += self._known.add_middlewares(names, flag)
        middlewares += self._add_own()

        if entry_point == proxy_flags.HTTP:
            steps = self._known.list_steps(middlewares)
            if any(map(_leads_to_https, steps)):
                return self._make_redirect(middlewares)
            if self._flags.redirects or any(map(_has_old_redirect, steps)):
                return self._make_redirect([REDIRECT])

        router = self._make_router(entry_point, middlewares)
        if _leads_to_proxy(self._definition, self._known):
            return router
        target = _get_target(self._definition, self._known)
        router.options["service"] = self._known.add_service(target)
        return dataclasses.replace(router, service=target.service)

    def _add_own(self) -> list[str]:
        user = self._definition.get_label("middlewares")
        return self._known.add_middlewares(self._tree.get("middlewares", []), user)

    def _make_redirect(self, middlewares: list[str]) -> Router:
        router = self._make_router(proxy_flags.HTTP, middlewares)
        return dataclasses.replace(router, places=[])

    def _make_router(self, entry_point: str, middlewares: list[str]) -> Router:
        """Return a router that has no service yet."""
        options: dict[str, Any] = {
            "rule": self._rule.text,
            # Traefik's default is the length of the rule, which we may have rewritten.
            "priority": self._tree.get("priority") or len(self._tree["rule"]),
            "entryPoints": [entry_point],
            "middlewares": [*middlewares, RETRY],
            "service": NO_SERVICE,
            "tls": {} if entry_point == proxy_flags.HTTPS else None,
            "observability": self._tree.get("observability"),
        }
        return Router(
            name=self._definition.name,
            options=backends.prune(options),
            definition=self._definition,
            rule=self._rule,
            places=self._rule.places,
            service=self._definition.service,
        )


def _drop_dashboards(
    definitions: Sequence[labels.Definition],
    known: backends.Backends,
) -> list[labels.Definition]:
    """List the routers, without those for the pages of a proxy. These are not checked."""
    routers = [each for each in definitions if each.section == "routers"]
    to_proxy = [each for each in routers if _leads_to_proxy(each, known)]
    pages = {each.get_text("rule") for each in to_proxy if _is_page(each, known)}
    for router in to_proxy:
        # A redirect with the rule of a page leads to that page.
        if router.get_text("rule") in pages:
            reason = (
                "sites do not serve Traefik's dashboard or its other internal services"
            )
            router.get_label("rule").ignore(reason)
            routers.remove(router)
    return routers


def _leads_to_proxy(router: labels.Definition, known: backends.Backends) -> bool:
    """True if the service of a router is the proxy itself."""
    name = router.get_text("service")
    if name.endswith("@internal"):
        return True
    if name:
        targets = known.list_named("services", name)
    else:
        targets = known.list_own(router.service)
    if not targets:
        return not name and router.service.is_left_out
    has_url = any(each.get_text("loadbalancer.server.url") for each in targets)
    return not has_url and all(each.service.is_left_out for each in targets)


def _is_page(router: labels.Definition, known: backends.Backends) -> bool:
    """True if a router to the proxy itself needs more than its middlewares."""
    service = router.get_text("service")
    if service.endswith("@internal"):
        return service != NO_SERVICE
    # Many redirects have some port of the proxy as their service, which they never ask.
    return not any(map(known.is_redirect, router.get_text("middlewares").split(",")))


def _has_rule(router: labels.Definition, known: backends.Backends) -> bool:
    """True if a router has a rule. The name of one without is probably misspelt."""
    tree = router.read()
    missing = f"traefik.http.routers.{router.name}.rule"
    if "rule" in tree:
        return True
    if not all(map(known.is_redirect, tree.get("middlewares", []))):
        # They may be meant to protect another router.
        raise router.get_label("middlewares").refuse(f"must come with {missing}.")
    router.origin.ignore(f"there is no label {missing}")
    return False


def _list_entry_points(
    router: labels.Definition,
    flags: proxy_flags.Flags,
) -> list[str]:
    """List our entry points for what a router says about ports and TLS, port 80 first."""
    tree = router.read()
    found = set()
    for name in tree.get("entryPoints", []):
        if name.lower() not in flags.entry_points:
            names = flags.entry_points
            known = ", ".join(
                each for each in names if not secret_texts.is_secret(each)
            )
            text = f"must be among {known} (ports 80 and 443); got {errors.show(name)}."
            raise router.get_label("entrypoints").refuse(text)
        found.add(flags.entry_points[name.lower()])

    if "tls" not in tree:
        return sorted(found)
    if tree["tls"] is None:
        return sorted(found) or [proxy_flags.HTTP]
    if "options" in tree["tls"]:
        flags.check_tls(router.get_label("tls.options"))
    return [proxy_flags.HTTPS]


def _get_target(
    router: labels.Definition,
    known: backends.Backends,
) -> labels.Definition:
    """Return the service of a router."""
    label = router.get_label("service")
    own = [each.name for each in known.list_own(router.service)]
    if name := router.get_text("service"):
        return known.get("services", name, label)
    if router.name in own:
        return known.get("services", router.name, label)
    if len(own) == 1:
        return known.get("services", own[0], label)
    if own:
        raise label.refuse(
            f"must come with traefik.http.routers.{router.name}.service, since the "
            f"labels define several: {', '.join(own)}."
        )
    # Like Traefik, define one with the default of each option.
    name = f"{labels.OWN_PREFIX}to-{router.service.name}"
    return labels.Definition(router.service, "services", name, label)


def _check_rules_differ(routers: Sequence[Router]) -> None:
    """Refuse two routers between which Traefik would choose by chance."""
    by_rule: dict[tuple[int, tuple[int, str]], Router] = {}
    for router in routers:
        twin = by_rule.setdefault((router.port, router.rank), router)
        if twin.options != router.options and (twin.places or router.places):
            raise router.label.refuse(
                "must differ from the rules of other routers on its port; "
                f"{twin.label.key} of {twin.label.service.name} is the same."
            )


def _leads_to_https(step: dict[str, Any]) -> bool:
    """True if a middleware redirects every plain request to HTTPS."""
    return bool(step.get("redirectScheme", {}).get("scheme") == "https")


def _has_old_redirect(step: dict[str, Any]) -> bool:
    """True for Traefik 2's redirect among the headers, which Traefik 3 does not follow."""
    headers = step.get("headers", {})
    return bool(headers.get("sslRedirect") or headers.get("sslTemporaryRedirect"))
