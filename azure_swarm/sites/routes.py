"""Makes the routes of a cluster: those of its applications, and those that it needs."""

import dataclasses
import hashlib
import json
import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.sites import (
    backends,
    labels,
    options,
    own_proxies,
    protection,
    proxy_flags,
    routers,
    rules,
)

APPLICATION = "sites"
NETWORK = "sites_public"
READY_PATH = "/-/ready"
VERSION_HEADER = "Azure-Swarm-Routes"
VERSION_LABEL = "azure-swarm.routes"

CHALLENGE = f"{labels.OWN_PREFIX}challenge"
READY = f"{labels.OWN_PREFIX}ready"
_EXISTING_NETWORKS = ("host", "bridge", "none", "ingress", NETWORK)
_RESERVED_NAME = re.compile(
    r"(.*\.)?(localhost|local|internal|lan|home\.arpa|test|invalid|example"
    r"|example\.(com|net|org))"
)


@dataclasses.dataclass(frozen=True, order=True)
class Site:
    """A host name with a path, and the name on the swarm of the service behind it."""

    name: str
    url: str
    service: str


@dataclasses.dataclass(frozen=True)
class Routes:
    """What the labels of a cluster's applications ask of its proxies."""

    http: dict[str, Any] = dataclasses.field(repr=False)
    """The section `http` of Traefik's configuration. It may hold secrets."""
    version: str
    """A short hash of `http`, which the proxies show at `READY_PATH`."""
    names: list[str]
    """The host names that need a certificate, in ASCII."""
    sites: list[Site]
    services: list[str]
    """The names on the swarm of the services that the proxies must reach."""
    networks: list[str]
    """The external networks that labelled files need, and no application declares."""
    exposed: list[str] = dataclasses.field(default_factory=list)
    """The running host names that lack some protection; "" for all without a certificate."""
    with_secrets: dict[str, labels.Definition] = dataclasses.field(
        default_factory=dict,
        repr=False,
    )
    """The middlewares that have placeholders in `http`."""

    def fill(self, values: Mapping[str, str]) -> dict[str, Any]:
        """Return `http` with the values of secret variables, or raise a `ComposeError`."""
        middlewares = dict(self.http["middlewares"])
        for name, definition in self.with_secrets.items():
            middlewares[name] = backends.prune(definition.fill(values).read())
        return self.http | {"middlewares": middlewares}


def make_routes(
    projects: Sequence[compose.Project],
    *,
    tolerated: Collection[str] = (),
    timeout_seconds: int = 60,
    trusted_proxies: Collection[str] = (),
) -> Routes:
    """Read the labels of all applications, which are loaded but not yet converted.

    Remove their own proxies from the projects, and add notices to them. Raise a
    `ComposeError` if a label cannot be followed, or a router would lose protection. That
    is only a notice if its host names are `tolerated`, since they already run so.
    """
    services = []
    for project in sorted(projects, key=lambda project: project.stack):
        services += labels.list_services(project)
    flags = own_proxies.leave_out(services)
    flags.warn_of_options(timeout_seconds, trusted_proxies)

    definitions = list(flags.middlewares)
    for service in services:
        definitions += _list_definitions(service, flags)
    known = backends.Backends(services, definitions)
    found = routers.make_routers(definitions, known, flags)
    exposed = protection.check(found, known, flags, tolerated, trusted_proxies)
    routed = {each.service for each in definitions if each.section == "routers"}
    for service in services:
        has_site = service in routed and service.name in known.reached
        own_proxies.free_ports(service, has_site=has_site)
    _warn_of_certificates(found)
    _warn_of_dead_ends(found)

    http = _make_own_routes()
    http["routers"] |= {router.name: router.options for router in found}
    http["services"] |= known.services
    http["middlewares"] |= known.middlewares
    text = json.dumps(http, sort_keys=True)
    version = hashlib.sha256(text.encode()).hexdigest()[:12]
    http = json.loads(text)
    headers = {"customResponseHeaders": {VERSION_HEADER: version}}
    http["middlewares"][READY] = {"headers": headers}

    sites = _list_sites(found)
    return Routes(
        http=http,
        version=version,
        names=list_certified(sites),
        sites=sites,
        services=sorted(known.reached),
        networks=_list_missing_networks(projects),
        exposed=exposed,
        with_secrets=known.with_secrets,
    )


def list_certified(sites: Collection[Site]) -> list[str]:
    """List the host names that need a certificate."""
    secure = {site.name for site in sites if site.url.startswith("https:")}
    return sorted(filter(rules.can_certify, secure))


def _list_definitions(
    service: labels.Service,
    flags: proxy_flags.Flags,
) -> list[labels.Definition]:
    """List what the labels of a service define, if they count."""
    switch = labels.find_switch(service)
    if switch is False:
        return []
    reason = ""
    if service.list_labels() and not flags.admits(service):
        reason = (
            "is not served as a site, because the constraints of your replaced Traefik "
            "exclude it"
        )
    elif service.list_labels() and switch is None and flags.needs_switch:
        reason = (
            "is not served as a site without the label traefik.enable=true, "
            "because your replaced Traefik has exposedByDefault=false"
        )
    if reason:
        if not service.is_left_out:
            service.warn(reason)
        return []

    definitions = labels.list_definitions(service)
    # A proxy also has middlewares that only its dashboard needed.
    if not service.is_left_out:
        labels.warn_of_unread(service)
        for definition in definitions:
            definition.read()
    return definitions


def _make_own_routes() -> dict[str, Any]:
    """Return the routes that every cluster needs, still without the version."""
    above_all = options.LARGEST_NUMBER + 1
    return {
        "routers": {
            CHALLENGE: {
                "rule": "PathPrefix(`/.well-known/acme-challenge/`)",
                "priority": above_all,
                "entryPoints": [proxy_flags.HTTP],
                "middlewares": [CHALLENGE],
                "service": CHALLENGE,
            },
            READY: {
                "rule": rf"Path(`{READY_PATH}`) && HostRegexp(`^[0-9]+(\.[0-9]+){{3}}$`)",
                "priority": above_all,
                "entryPoints": [proxy_flags.HTTP, proxy_flags.HTTPS],
                "middlewares": [READY],
                "service": "ping@internal",
            },
            routers.REDIRECT: {
                "rule": "PathPrefix(`/`)",
                "priority": -above_all,
                "entryPoints": [proxy_flags.HTTP],
                "middlewares": [routers.REDIRECT],
                "service": routers.NO_SERVICE,
            },
        },
        "services": {
            CHALLENGE: {
                "loadBalancer": {"servers": [{"url": "http://certificates:8080"}]}
            },
        },
        "middlewares": {
            # About 5 s in all: the authority asks when `certificates` has just started.
            CHALLENGE: {"retry": {"attempts": 8, "initialInterval": "500ms"}},
            routers.REDIRECT: {
                "redirectScheme": {"scheme": "https", "port": "443", "permanent": True},
            },
            # Without `status`, Traefik only repeats a request that it has not sent yet.
            routers.RETRY: {"retry": {"attempts": 4, "initialInterval": "100ms"}},
        },
    }


def _list_sites(found: Sequence[routers.Router]) -> list[Site]:
    """List a site for each host name and path. TLS wins, and then the higher priority."""
    sites = {}
    by_priority = sorted(found, key=lambda router: router.options["priority"])
    for router in sorted(by_priority, key=lambda router: router.is_secure):
        scheme = "https" if router.is_secure else "http"
        service = router.service
        name = f"{APPLICATION}_proxy" if service.is_left_out else service.name
        for host, path in router.places:
            if host and "*" not in host:
                authority = f"[{host}]" if ":" in host else host
                sites[host, path] = Site(host, f"{scheme}://{authority}{path}", name)
    return sorted(sites.values())


def _warn_of_certificates(found: Sequence[routers.Router]) -> None:
    """Warn of routers under TLS that browsers will not trust."""
    private: dict[str, labels.Label] = {}
    for router in found:
        if not router.is_secure:
            continue
        hosts = [host for host, _ in router.places]
        if any(not host or "*" in host for host in hosts):
            router.label.warn(
                "gets certificates only for complete hostnames in a Host matcher"
            )
        for host in hosts:
            is_public = rules.can_certify(host) and not _RESERVED_NAME.fullmatch(host)
            if host and "*" not in host and not is_public:
                private.setdefault(host, router.label)

    if private:
        first, *others = private
        more = f" and {len(others)} more" if others else ""
        private[first].warn(
            f"has {first}{more}, for which no public CA issues certificates"
        )


def _warn_of_dead_ends(found: Sequence[routers.Router]) -> None:
    """Warn of routers on port 80 that a flag or a header keeps from being served."""
    secure = [router for router in found if router.is_secure]
    secure_rules = {router.options["rule"] for router in secure}
    secure_services = {router.service for router in secure}
    for router in found:
        has_twin = router.options["rule"] in secure_rules
        is_served = has_twin or router.service in secure_services
        if routers.REDIRECT in router.options["middlewares"] and not is_served:
            reason = "port 80 redirects to HTTPS, where the service has no router"
            router.label.ignore(reason)


def _list_missing_networks(projects: Sequence[compose.Project]) -> list[str]:
    """List the networks of labelled files and of proxies that nobody creates."""
    declared = set(_EXISTING_NETWORKS)
    needed = set()
    for project in projects:
        has_labels = any(each.list_labels() for each in labels.list_services(project))
        for key in project.list_used_networks():
            name = project.object_name("networks", key)
            if not project.networks.get(key, {}).get("external"):
                declared.add(name)
            elif has_labels or key in project.kept_networks:
                needed.add(name)
    return sorted(needed - declared)
