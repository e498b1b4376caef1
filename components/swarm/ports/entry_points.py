"""Recognizes the published ports that are an application's entry point, unlike those of tools."""

import re
from collections.abc import Callable, Mapping

from azure_swarm import compose
from azure_swarm.components.swarm.ports import port_lists
from azure_swarm.engine_api import Service, databases, names, roles

TOOL = re.compile(
    r"mail(pit|hog|catcher|dev|trap)|smtp4dev|papercut|inbucket|adminer|phpmyadmin"
    r"|pgadmin4?|pgweb|cloudbeaver|mongo-express|redis-?(commander|insight)|kafka-ui"
    r"|kafdrop|akhq|ngrok|stripe-cli|webgrind|aspire-dashboard"
)
"""The images that only developers use."""
UNCERTAIN = "it may not be the entry point"
"""The reason for a port that `choose` leaves out, although `explain` has no objection."""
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
    rf"|buggregator|logstash|fluentd|fluent-bit|{TOOL.pattern})($|[/_-])"
)
# Such a service may be the application, or a tool for its operators.
_DOUBTFUL = re.compile(r"(^|[/_-])(admin|dashboard|studio|docs|tests?)($|[/_-])")


def choose(
    model: compose.StackSpec,
    stand_ins: Mapping[str, str],
    confirm: Callable[[compose.PublishedPort], bool],
) -> list[compose.PublishedPort]:
    """Return ports 80 and 443, or else one port of the only plausible web service.

    `stand_ins` has the invented values of unset variables, and `confirm` decides doubtful ports.
    """
    possible = [port for port in model.published if not explain(model, port, stand_ins)]
    doubtful = {
        port.service for port in possible if _is_called(model, port.service, _DOUBTFUL)
    }
    certain = [port for port in possible if port.service not in doubtful]
    if standard := [port for port in certain if port.published in port_lists.OF_SITES]:
        return standard

    tcp = [port for port in possible if port.protocol == "tcp"]
    by_service: dict[str, compose.PublishedPort] = {}
    for port in sorted(tcp, key=rank):
        by_service.setdefault(port.service, port)
    plausible = list_plausible(model, list(by_service))
    others = [key for key in plausible if key not in doubtful]
    public = []
    for key in plausible:
        port = by_service[key]
        is_clear = others == [key] and (plausible == [key] or _WEB_NAME.search(key))
        if is_clear or confirm(port):
            public.append(port)
    if public:
        return public

    # Names and local addresses are only signs, so they do not decide that nothing opens.
    remaining: dict[str, compose.PublishedPort] = {}
    for port in sorted(model.published, key=rank):
        if port.service not in plausible and not _rule_out(model, port, stand_ins):
            remaining.setdefault(port.service, port)
    return next(([port] for port in remaining.values() if confirm(port)), [])


def rank(port: compose.PublishedPort) -> int:
    """Return a sort key that puts a service's most likely website first."""
    order = [*_PREFERRED_TARGETS, port.target]
    return order.index(port.target)


def list_plausible(model: compose.StackSpec, services: list[str]) -> list[str]:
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


def explain(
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
    """Return why a port is never the entry point, or an empty string if it may be."""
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
