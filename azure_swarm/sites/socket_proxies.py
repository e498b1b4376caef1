"""Recognizes proxies that ask Docker for containers, and so see only those of one host."""

import base64
import re

from azure_swarm import compose
from azure_swarm.engine_api import ApiObject, Service

_IMAGE = re.compile(
    r"(.*/)?(traefik|nginx-proxy|docker-gen|caddy-docker-proxy|caddy-gen)([:@][^/]*)?"
)
_DOCKER_PROVIDER = re.compile(r"providers[._]docker(?!=false)", re.IGNORECASE)
_SWARM_PROVIDER = re.compile(
    r"providers[._]swarm|swarmmode(?!\W*false)|^\s+swarm:",
    re.IGNORECASE | re.MULTILINE,
)
_ROUTING_LABEL = re.compile(r"traefik\.|caddy(_[0-9]+)?(\.|$)")


def sees_one_host(model: compose.StackSpec, spec: ApiObject) -> bool:
    """True for a proxy that finds its backends among the containers of one Docker Engine."""
    service = Service(spec)
    settings = _join_settings(model, service)
    if _SWARM_PROVIDER.search(settings):
        return False
    if _DOCKER_PROVIDER.search(settings):
        return True

    sources = [str(mount.get("Source")) for mount in service.mounts]
    has_socket = any(source.endswith("/docker.sock") for source in sources)
    # Only a proxy that asks the swarm reads the labels under `deploy`.
    labels = [key for other in model.services.values() for key in other["Labels"]]
    reads_services = any(map(_ROUTING_LABEL.match, labels))
    return has_socket and bool(_IMAGE.fullmatch(service.image)) and not reads_services


def _join_settings(model: compose.StackSpec, service: Service) -> str:
    """Return the command line, environment variables and configs of a service as one text."""
    container = service.container
    texts = [*container.get("Command", ()), *container.get("Args", ())]
    texts += service.environment
    mounted = {reference["ConfigName"] for reference in container.get("Configs", ())}
    for config in model.configs.values():
        if config["Name"] in mounted:
            texts.append(base64.b64decode(config["Data"]).decode(errors="replace"))
    return "\n".join(texts)
