"""Evaluates a request against the routes on an in-memory swarm, as Traefik would."""

import base64
import ipaddress
import json
import re
import urllib.parse

_ENTRY_POINTS = {"http": "web", "https": "websecure"}
_OPERATORS = {"&&": " and ", "||": " or ", "!": " not "}
_CLIENT = ipaddress.ip_address("203.0.113.9")


def read_file(lab, stack="dev"):
    """Return the file of routes that the live spec of `sites_certificates` mounts."""
    container = lab.specs(stack)["sites_certificates"]["TaskTemplate"]["ContainerSpec"]
    ids = {mount["File"]["Name"]: mount["ConfigID"] for mount in container["Configs"]}
    config = lab.machines[stack].swarm.objects.stored["configs"][
        ids["/etc/sites/sites.json"]
    ]
    return json.loads(base64.b64decode(config["Spec"]["Data"]))


def request(lab, url, stack="dev"):
    """Return a URL's backend, such as `notes_web:80`, and the kinds of its middlewares."""
    backend, steps = follow(read_file(lab, stack)["http"], url)
    return backend, {kind for step in steps for kind in step}


def follow(http, url):
    """Return a URL's backend or None, and its middlewares other than the retry."""
    parts = urllib.parse.urlsplit(url)
    matching = [
        router
        for router in http["routers"].values()
        if _ENTRY_POINTS[parts.scheme] in router["entryPoints"]
        and _matches(router["rule"], parts.hostname, parts.path or "/")
    ]
    if not matching:
        return None, []
    # Between equal priorities, Traefik may choose the less protected router.
    router = max(matching, key=lambda one: (one["priority"], -len(one["middlewares"])))
    steps = [http["middlewares"][name] for name in router["middlewares"]]
    backend = None
    if service := http["services"].get(router["service"]):
        backend = service["loadBalancer"]["servers"][0]["url"].partition("//")[2]
    return backend, [step for step in steps if "retry" not in step]


def _matches(rule, host, path):
    matchers = {
        "Host": lambda value: host == value,
        "HostRegexp": lambda value: re.search(value, host),
        "Path": lambda value: path == value,
        "PathPrefix": path.startswith,
        "ClientIP": lambda value: _CLIENT in ipaddress.ip_network(value),
    }
    text = re.sub(
        r"(\w+)\(`([^`]*)`\)", lambda call: str(bool(matchers[call[1]](call[2]))), rule
    )
    return eval(f"({re.sub('&&|[|]{2}|!', lambda sign: _OPERATORS[sign[0]], text)})")
