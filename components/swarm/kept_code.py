"""Finds the services whose code is older than their compose file, and keeps what they need."""

import pulumi

from azure_swarm import compose
from azure_swarm.components.host import present
from azure_swarm.components.swarm import env_values, release_record
from azure_swarm.compose import secret_texts
from azure_swarm.engine_api import Service, routing
from azure_swarm.releases import holds, record, versions


def is_kept(update: release_record.Update, service: holds.Candidate) -> bool:
    """True if a service keeps an image that may be older than its compose file."""
    working = update.record.list_working(service.name)
    if not working:
        return False
    if promotion := update.request.promotion:
        return service.is_built and service.name in promotion.tested_ports
    is_unchanged = working[0].has_source(service.version.source)
    return update.keeps_images or (service.was_promoted and is_unchanged)


def keep_ports(
    model: compose.StackSpec,
    update: release_record.Update,
    service: holds.Candidate,
    hold: record.Hold | None = None,
) -> versions.Parts:
    """Return the deployed backend ports, unless the service's image or values need others."""
    deployed = Service(next(iter(present.list_specs(service.name)), None))
    # A service of 0.3.0 has no label with its ports.
    recorded = routing.index_ports(update.routes)
    ports = deployed.backend_ports or recorded.get(service.name, "")
    # After the loss of the swarm, only the release record has the ports.
    for working in update.record.list_working(service.name):
        ports = ports or working.backend_ports
    tested = ports
    if hold:
        tested = hold.target.backend_ports
    elif update.request.promotion:
        tested = update.request.promotion.tested_ports[service.name]
    moved = routing.match_ports(ports, service.version.backend_ports)
    if not moved or routing.list_numbers(tested) != routing.list_numbers(ports):
        return {}

    old = versions.split(deployed.source, {})
    for working in update.record.list_working(service.name)[:1]:
        old |= working.values
    new = versions.split(service.spec.source, update.config_inputs)
    new |= hold.list_parts(service.version) if hold else {}
    before = _list_numbers(model, old)
    after = _list_numbers(model, new)
    added = {number for _, number in after - before}
    removed = {number for _, number in before} - {number for _, number in after}
    if all(moved[one] in added or routing.list_numbers(one) & removed for one in moved):
        return {}

    commands = env_values.make_hints()
    promotion = update.record.promotion
    command = update.record.suggest_deployment(commands)
    if promotion and promotion.is_complete:
        command = commands.promote(promotion.stack)
    pulumi.warn(
        f"Service '{service.name}' keeps its backend port, because its code may be older "
        f"than its compose file. The port changes when '{command}' deploys the matching code."
    )
    return {versions.BACKEND_PORT: ports}


def keep_values(stored: record.Record, service: holds.Candidate) -> versions.Parts:
    """Return the last working values of a failed service that was lost, and so has no fallback.

    A service that still exists gets the compose file's values, which may be its fix.
    """
    changed = stored.list_working(service.name)[0].list_restorable(service.version)
    if not changed or service.name not in stored.failed:
        return {}
    parts = ", ".join(sorted(changed))
    if present.list_specs(service.name):
        pulumi.warn(
            f"Service '{service.name}' keeps its image, but gets values that may belong to "
            f"the failed update: {parts}."
        )
        return {}
    pulumi.warn(f"Service '{service.name}' is recreated with its last working {parts}.")
    return changed


def _list_numbers(
    model: compose.StackSpec, parts: versions.Parts
) -> set[tuple[str, str]]:
    """List the numbers in commands, variables and configs, each after the name of its part."""
    known = {key: text for key, text in model.outputs.items() if isinstance(text, str)}
    found = set()
    for name, part in parts.items():
        text = secret_texts.replace_placeholders(versions.get_text(part), known.get)
        found |= {(name, number) for number in versions.list_numbers(text)}
    return found
