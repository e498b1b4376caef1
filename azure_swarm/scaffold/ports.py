"""Chooses the published ports that face the internet: only the application's entry point."""

import re
from collections.abc import Collection, Iterator, Mapping

from azure_swarm import compose
from azure_swarm.components.swarm.ports import port_lists
from azure_swarm.engine_api import Service, databases, names, roles
from azure_swarm.scaffold import choices, kinds, override

_STANDARD = (80, 443)
_NO_WEBSITE = "the service does not look like a website"
# If a service publishes several ports, the first of these is its website.
_PREFERRED_TARGETS = (80, 8080, 8000, 3000, 5000, 443)
_PROXY = re.compile(
    r"(^|[/_-])(nginx|caddy|traefik|httpd|haproxy|envoy|openresty)($|[/_-])"
)
_WEB_NAME = re.compile(
    r"(^|[_-])(web|www|site|app|api|frontend|backend|server)($|[_-])"
)
_INTERNAL = re.compile(
    r"(^|[/_-])(minio|azurite|localstack|grafana|prometheus|jaeger\w*|zipkin|kibana|loki|seq"
    r"|flower|portainer|dozzle|keycloak|meilisearch|typesense|solr|vault|consul|registry"
    r"|debug|exporter|collector|sonarqube|swagger-ui|storybook|selenium|greenmail"
    rf"|buggregator|{kinds.TOOL.pattern})($|[/_-])"
)
# Such a service may be the application, or a tool for its operators.
_DOUBTFUL = re.compile(r"(^|[/_-])(admin|dashboard|studio|docs|tests?)($|[/_-])")


def choose_public(
    model: compose.StackSpec, stand_ins: Mapping[str, str], ask: choices.Ask
) -> list[compose.PublishedPort]:
    """Return ports 80 and 443, or else one port of the only plausible web service."""
    possible = [
        port for port in model.published if not _explain(model, port, stand_ins)
    ]
    doubtful = {
        port.service for port in possible if _is_called(model, port.service, _DOUBTFUL)
    }
    certain = [port for port in possible if port.service not in doubtful]
    if standard := [port for port in certain if port.published in _STANDARD]:
        return standard

    tcp = [port for port in possible if port.protocol == "tcp"]
    by_service: dict[str, compose.PublishedPort] = {}
    for port in sorted(tcp, key=_rank):
        by_service.setdefault(port.service, port)
    plausible = _list_plausible(model, list(by_service))
    others = [key for key in plausible if key not in doubtful]
    public = []
    for key in plausible:
        port = by_service[key]
        is_clear = others == [key] and (plausible == [key] or _WEB_NAME.search(key))
        if is_clear or _confirm(port, ask):
            public.append(port)
    if public:
        return public

    # Names and local addresses are only signs, so they do not decide that nothing opens.
    remaining: dict[str, compose.PublishedPort] = {}
    for port in sorted(model.published, key=_rank):
        if port.service not in plausible and not _rule_out(model, port, stand_ins):
            remaining.setdefault(port.service, port)
    return next(([port] for port in remaining.values() if _confirm(port, ask)), [])


def _confirm(port: compose.PublishedPort, ask: choices.Ask) -> bool:
    question = f"Open port {port.published} of '{port.service}' to the internet?"
    return choices.confirm(ask, question, False)


def _rank(port: compose.PublishedPort) -> int:
    order = [*_PREFERRED_TARGETS, port.target]
    return order.index(port.target)


def _list_plausible(model: compose.StackSpec, services: list[str]) -> list[str]:
    """List the services that may be the entry point. A reverse proxy precedes all others."""
    if proxies := [key for key in services if _is_called(model, key, _PROXY)]:
        return proxies
    return [key for key in services if _may_be_website(model, key)]


def _may_be_website(model: compose.StackSpec, key: str) -> bool:
    """True if a web service seems to be for the application's users."""
    # Beside the team's own images, an unknown image is more likely a tool than the website.
    is_own = not model.builds or model.built_by.get(key, key) in model.builds
    return is_own or bool(_WEB_NAME.search(key) or _DOUBTFUL.search(key))


def _is_called(model: compose.StackSpec, key: str, pattern: re.Pattern[str]) -> bool:
    _, repository, _ = names.split_reference(Service(model.services[key]).image)
    return bool(pattern.search(key.lower()) or pattern.search(repository))


def publish_entry_point(model: compose.StackSpec) -> Iterator[override.Entry]:
    """Publish port 80 if the only plausible web service lets Docker choose its port."""
    if any(
        not _explain(model, port, {}) or port.published == 80
        for port in model.published
    ):
        return
    targets = {}
    for key, spec in model.services.items():
        unnumbered = [
            compose.PublishedPort(
                key, 0, port["TargetPort"], port.get("Protocol", "tcp"), "ingress"
            )
            for port in Service(spec).ports
            if not port.get("PublishedPort")
        ]
        if possible := [port for port in unnumbered if not _explain(model, port, {})]:
            targets[key] = min(possible, key=_rank).target
    match _list_plausible(model, list(targets)):
        case [key]:
            reason = (
                "Port 80 is published, because the service's port has no fixed number."
            )
            yield override.Entry(
                ("services", key, "ports"), [f"80:{targets[key]}"], reason
            )


def describe(port: compose.PublishedPort) -> str:
    """Return a port with its service, such as "80/tcp of web"."""
    return f"{port.published}/{port.protocol} of {port.service}"


def list_closed(
    model: compose.StackSpec,
    stand_ins: Mapping[str, str],
    public: Collection[port_lists.Port],
) -> Iterator[str]:
    """List the closed ports, each with the reason and the setting that opens it."""
    for port in model.published:
        if port.key in public:
            continue
        reason = _explain(model, port, stand_ins) or "it may not be the entry point"
        line = f"{describe(port)}, since {reason}"
        if port.protocol != "sctp" and str(port.published) not in stand_ins.values():
            opened = port_lists.format_list([*public, port.key])
            line += f". To open it, set publicPorts: {opened}"
        yield line


def _explain(
    model: compose.StackSpec, port: compose.PublishedPort, stand_ins: Mapping[str, str]
) -> str:
    """Return why a port does not seem to be the entry point, or an empty string if it may."""
    if port.is_local or (port.protocol != "tcp" and port.has_address):
        return f"the file binds it to {port.host_ip}"
    if reason := _rule_out(model, port, stand_ins):
        return reason
    if not roles.may_serve_web(model.services[port.service]):
        return _NO_WEBSITE
    if _is_called(model, port.service, _INTERNAL):
        return "it looks like an internal service"
    return ""


def _rule_out(
    model: compose.StackSpec, port: compose.PublishedPort, stand_ins: Mapping[str, str]
) -> str:
    """Return why `init` never opens a port, or an empty string if it may ask."""
    spec = model.services[port.service]
    for variable, value in stand_ins.items():
        if value == str(port.published):
            return f"its number is the variable {variable}"
    if port.protocol == "sctp":
        return "Azure does not forward SCTP"
    kind = databases.find_kind(spec, port.published, port.target)
    if use := kind or roles.find_other_use(port.target):
        return f"it looks like {use}"
    return _NO_WEBSITE if databases.is_database(spec) or Service(spec).is_job else ""
