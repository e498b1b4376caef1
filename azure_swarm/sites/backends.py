"""Resolves the services and middlewares that routers name, down to the swarm's services.

Only what a router needs gets into the configuration, and only that must be complete.
"""

import re
from collections.abc import Iterable, Sequence
from typing import Any

from azure_swarm.compose import errors
from azure_swarm.sites import labels

_PROVIDER = re.compile("@(docker|swarm)$")
_SERVER = "loadbalancer.server"
# The option without which Traefik turns off every router that has the middleware.
_REQUIRED = {
    "basicAuth": "users",
    "chain": "middlewares",
    "circuitBreaker": "expression",
    "digestAuth": "users",
    "errors": "service",
    "forwardAuth": "address",
    "ipAllowList": "sourceRange",
    "redirectScheme": "scheme",
    "retry": "attempts",
}
METRICS_PORT = 61083
"""The port at which each proxy serves its metrics on its own loopback address."""
GUARD = re.compile(
    r"\w+auth|ip\w+list|ratelimit|inflightreq|encodedchar|plugin|buffering\.max"
    r"|headers\.allowedhosts",
    re.IGNORECASE,
)


class Backends:
    """The services and middlewares of all applications."""

    def __init__(
        self,
        services: Sequence[labels.Service],
        definitions: Sequence[labels.Definition],
    ) -> None:
        self.services: dict[str, dict[str, Any]] = {}
        self.middlewares: dict[str, dict[str, Any]] = {}
        self.with_secrets: dict[str, labels.Definition] = {}
        """Those middlewares that have placeholders."""
        self.reached: set[str] = set()
        """The names on the swarm of the services that the proxies send requests to."""
        self._running = [service for service in services if not service.is_left_out]
        self._definitions = definitions
        self._chain: list[str] = []

    def get(self, section: str, name: str, user: labels.Label) -> labels.Definition:
        """Return the definition that a label names. Refuse a name with two meanings."""
        found = self.list_named(section, name)
        if not found:
            where = "that labels define"
            if section == "middlewares" and name.endswith(labels.IN_FILE):
                where = "that Traefik finds in a file of the project without templates"
            raise user.refuse(f"must name {section} {where}; got {errors.show(name)}.")

        first, *others = found
        for other in others:
            # By a mere coincidence of names, two applications would share requests.
            is_foreign = other.service.project is not first.service.project
            if (section == "services" and is_foreign) or other.read() != first.read():
                raise refuse_twin(other, first)
        return first

    def is_redirect(self, name: str) -> bool:
        """True if a middleware is one of the redirects."""
        found = self.list_named("middlewares", name)
        written = [option for each in found for option in each.labels]
        return any(option.lower().startswith("redirect") for option in written)

    def list_guards(
        self,
        user: labels.Definition,
        seen: Sequence[str] = (),
    ) -> set[str]:
        """List the middlewares of a router, service or chain that may refuse a request."""
        written = user.get_text("middlewares") or user.get_text("chain.middlewares")
        guards = set()
        for name in re.findall(r"[^,\s]+", written):
            guards |= self.find_guards(_qualify(name, user), seen)
        return guards

    def find_guards(self, name: str, seen: Sequence[str] = ()) -> set[str]:
        """Return a middleware if it may refuse a request, or such members of a chain."""
        found = self.list_named("middlewares", name)
        if not found or name in seen:
            return {name}
        if any(map(GUARD.match, found[0].labels)):
            return {found[0].name}
        return self.list_guards(found[0], [*seen, name])

    def list_named(self, section: str, name: str) -> list[labels.Definition]:
        """List the definitions that a name may mean."""
        name = _PROVIDER.sub("", name.strip().lower())
        named = [each for each in self._definitions if each.name == name]
        return [each for each in named if each.section == section]

    def list_own(self, service: labels.Service) -> list[labels.Definition]:
        """List the services that the labels of a compose service define."""
        own = [each for each in self._definitions if each.service is service]
        return [each for each in own if each.section == "services"]

    def add_service(self, definition: labels.Definition) -> str:
        """Add a service to the configuration, and return its name."""
        if definition.name in self.services:
            return definition.name
        tree = self.services[definition.name] = prune(definition.read())
        if "middlewares" in tree:
            label = definition.get_label("middlewares")
            tree["middlewares"] = self.add_middlewares(tree["middlewares"], label)

        balancer = tree.setdefault("loadBalancer", {})
        _drop_unsupported(balancer, definition)
        server = balancer.pop("server", {})
        alike = self.list_named("services", definition.name) or [definition]
        balancer["servers"] = [self._make_server(server, each) for each in alike]
        return definition.name

    def _make_server(
        self,
        written: dict[str, Any],
        definition: labels.Definition,
    ) -> dict[str, Any]:
        server = dict(written)
        port = server.pop("port", None)
        scheme = server.pop("scheme", "http")
        if "url" in server:
            label = definition.get_label(f"{_SERVER}.url")
            server["url"] = self._resolve_address(server["url"], label)
        else:
            host = self._reach(definition.service, definition.get_label(_SERVER))
            port = port or _get_only_port(definition.service)
            server["url"] = f"{scheme}://{host}:{port}"
        if scheme == "https":
            definition.get_label(f"{_SERVER}.scheme").warn(
                "fails unless the service has a certificate from a public CA for its name "
                "on the swarm. Use its plain HTTP port instead"
            )
        return server

    def add_middlewares(self, names: Iterable[str], user: labels.Label) -> list[str]:
        """Add the middlewares that a label names, and return their new names."""
        added = []
        for written in names:
            definition = self.get("middlewares", written, user)
            name = definition.name
            if name in self._chain:
                raise user.refuse(f"must not form a cycle; {name} does.")
            if name.endswith(labels.IN_FILE):
                # Our proxies get everything from one provider.
                name = labels.OWN_PREFIX + name.replace("@", "-")
            if name not in self.middlewares:
                self._chain.append(definition.name)
                self.middlewares[name] = self._make_middleware(definition)
                self._chain.pop()
                if definition.list_variables():
                    self.with_secrets[name] = definition
            added.append(name)
        return added

    def list_steps(self, names: Iterable[str]) -> list[dict[str, Any]]:
        """List middlewares that were added, with the members of chains in their place."""
        steps = []
        for name in names:
            step = self.middlewares[name]
            members = step.get("chain", {}).get("middlewares")
            steps += self.list_steps(members) if members else [step]
        return steps

    def _make_middleware(self, definition: labels.Definition) -> dict[str, Any]:
        tree = prune(definition.read())
        label = definition.origin
        if len(tree) != 1:
            got = " and ".join(tree) or "none"
            raise label.refuse(f"must belong to a middleware of one type; got {got}.")
        [(kind, settings)] = tree.items()
        if required := _REQUIRED.get(kind):
            if required not in settings:
                raise label.refuse(f"must come with the option {kind}.{required}.")
            label = definition.get_label(f"{kind}.{required}")

        if kind == "chain":
            members = [_qualify(name, definition) for name in settings["middlewares"]]
            settings["middlewares"] = self.add_middlewares(members, label)
        elif kind == "errors":
            name = _qualify(settings["service"], definition)
            settings["service"] = self.add_service(self.get("services", name, label))
        elif kind == "forwardAuth":
            settings["address"] = self._resolve_address(settings["address"], label)
        elif kind == "headers":
            if not any(settings.values()) and "stsSeconds" not in settings:
                raise label.refuse("must come with an option that sets a header.")
            if settings.get("sslHost"):
                label = definition.get_label("headers.sslhost")
                label.ignore("Traefik 3 does not have it; use redirectregex")
        return tree

    def _resolve_address(self, address: str, label: labels.Label) -> str:
        """Return a URL in which a service of an application has its name on the swarm."""
        # A URL may have a password, so no message shows it.
        parts = re.fullmatch(r"((?:https?|h2c)://(?:[^/@]*@)?)([^/:?#]+)(.*)", address)
        if not parts:
            raise label.refuse("must be a URL such as http://auth:4181/verify.")
        start, host, rest = parts.groups()
        # Any host name could resolve to the proxy itself.
        if re.search(rf":0*{METRICS_PORT}\b", re.split("[/?#]", rest)[0]):
            raise label.refuse(
                f"must not use port {METRICS_PORT}, at which the proxies serve their metrics."
            )

        named = [each for each in self._running if host in _list_host_names(each)]
        near = [each for each in named if each.project is label.service.project]
        match near or named:
            case [service]:
                return f"{start}{self._reach(service, label)}{rest}"
            case [] if "." in host or host.startswith("["):
                return address
        raise label.refuse(
            "must name one service of an application, or a host with its domain; "
            f"got {errors.show(host)}."
        )

    def _reach(self, service: labels.Service, label: labels.Label) -> str:
        """Note that the proxies must reach a service, and return its name."""
        if service.is_left_out:
            raise label.refuse(
                f"must not route to {service.key}, which is not deployed."
            )
        if "host" in service.list_networks():
            text = f"must not route to {service.key}, which is on the host's network."
            raise label.refuse(text)
        self.reached.add(service.name)
        return service.name


def refuse_twin(second: labels.Definition, first: labels.Definition) -> Exception:
    """Return the error about a name that two services use for different things."""
    return second.origin.refuse(
        f"must have a unique name, but {first.service.name} defines "
        f"{errors.show(first.name)} differently."
    )


def prune(tree: dict[str, Any]) -> dict[str, Any]:
    """Return options without the groups that are turned off."""
    return {
        key: prune(value) if isinstance(value, dict) else value
        for key, value in tree.items()
        if value is not None
    }


def _qualify(name: str, user: labels.Definition) -> str:
    """Return a name with its provider, if that is the file which uses it."""
    is_local = user.name.endswith(labels.IN_FILE) and "@" not in name
    return name + labels.IN_FILE if is_local else name


def _drop_unsupported(balancer: dict[str, Any], definition: labels.Definition) -> None:
    """Remove or refuse the options of a load balancer that sites cannot follow."""
    if balancer.pop("serversTransport", "default@internal") != "default@internal":
        label = definition.get_label("loadbalancer.serverstransport")
        raise label.refuse("is refused: the proxies have only the default transport.")
    for check in ("healthCheck", "passiveHealthCheck"):
        if balancer.pop(check, None):
            definition.get_label(f"loadbalancer.{check}").ignore(
                "one failed check would stop the traffic to all tasks. "
                "The swarm uses the service's healthcheck instead"
            )
    deploy = definition.service.keys.get("deploy", {})
    has_several = deploy.get("replicas", 1) > 1 or deploy.get("mode") == "global"
    if "sticky" in balancer and has_several:
        label = definition.get_label("loadbalancer.sticky")
        label.ignore("the swarm spreads the requests over the tasks")


def _list_host_names(service: labels.Service) -> list[str]:
    """List the names under which other containers would find a service."""
    names = [service.key, service.name]
    for attachment in service.keys.get("networks", {}).values():
        names += (attachment or {}).get("aliases", [])
    names += service.project.list_ignored((*service.path, "container_name"))
    return names + [f"tasks.{name}" for name in names]


def _get_only_port(service: labels.Service) -> int:
    """Return the port of a service whose labels name none."""
    project = service.project
    ports = {str(port.get("target")) for port in service.list_tcp_ports()}
    for port in project.list_ignored((*service.path, "expose")):
        if not port.endswith("/udp"):
            ports.add(port.removesuffix("/tcp"))

    listed = ", ".join(sorted(ports))
    if not re.fullmatch("[1-9][0-9]{0,4}", listed):
        text = (
            f"must have the label traefik.http.services.NAME.{_SERVER}.port, "
            f"or exactly one port under expose and ports; got {listed or 'none'}."
        )
        raise project.refuse(service.path, text)
    # The loader has said that `expose` has no effect.
    service.drop_notices("expose")
    return int(listed)
