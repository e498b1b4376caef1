"""Finds the services whose code is older than their compose file, and keeps their ports."""

import base64
import re

import pulumi

from azure_swarm import compose
from azure_swarm.components.host import present
from azure_swarm.components.swarm import env_values, release_record
from azure_swarm.compose import secret_texts
from azure_swarm.engine_api import Service, routing
from azure_swarm.releases import holds, versions


def is_kept(update: release_record.Update, service: holds.Candidate) -> bool:
    """True if a service keeps an image that may be older than its compose file."""
    working = update.record.list_working(service.name)
    if not working or update.request.promotion:
        return False
    is_promoted = service.is_built and update.record.promotion is not None
    is_unchanged = working[0].has_source(service.version.source)
    return update.keeps_images or (is_promoted and is_unchanged)


def keep_ports(
    model: compose.StackSpec, update: release_record.Update, service: holds.Candidate
) -> versions.Parts:
    """Return the deployed backend ports, unless the service is configured for the new ones."""
    deployed = Service(next(iter(present.list_specs(service.name)), None))
    # A service of 0.3.0 has no label with its ports.
    recorded = routing.index_ports(update.routes)
    ports = deployed.backend_ports or recorded.get(service.name, "")
    moved = routing.match_ports(ports, service.version.backend_ports)
    if _list_new_words(model, update, service).issuperset(moved.values()):
        return {}
    commands = env_values.make_hints()
    promotion = update.record.promotion
    command = commands.promote(promotion.stack) if promotion else commands.make("up")
    pulumi.warn(
        f"Service '{service.name}' keeps its backend port, because it keeps its image. "
        f"To change both, run '{command}'."
    )
    return {versions.BACKEND_PORT: ports}


def _list_new_words(
    model: compose.StackSpec, update: release_record.Update, service: holds.Candidate
) -> set[str]:
    """List the words and numbers in a service's changed commands, variables and configs."""
    working, *_ = update.record.list_working(service.name)
    parts = versions.split(service.spec.source, update.config_inputs)
    changed = {key: parts.get(key) for key in working.list_changes(service.version)}
    # Commands are lists, and variables are strings. A health check opens no port.
    texts = [str(part) for part in changed.values() if isinstance(part, list | str)]
    for config in versions.list_contents(changed):
        texts.append(base64.b64decode(config.get("data", "")).decode("latin-1"))
    known = {key: text for key, text in model.outputs.items() if isinstance(text, str)}
    text = secret_texts.replace_placeholders(" ".join(texts), known.get)
    return set(re.findall(r"\w+", text))
