"""Records what applications require of shared resources, and checks it for `up APPLICATION`."""

import base64
import collections
import dataclasses
import json
from collections.abc import Collection, Mapping
from typing import Any

from azure_swarm import sites
from azure_swarm.boot import automation as host_automation
from azure_swarm.components.swarm import applications, compose_stack
from azure_swarm.components.swarm.ports import forwarding, readiness
from azure_swarm.compose import secret_texts
from azure_swarm.engine_api import Service, automation, mounts
from azure_swarm.migrations import format_4, older_defaults
from azure_swarm.releases import baselines, record, updates, versions
from azure_swarm.sites import routes

# These arguments of a `Cluster` take effect through the applications' own resources.
_APPLICATION_SETTINGS = {
    "allow_data_loss",
    "allow_outside",
    "applications",
    "defaults_version",
    "env_files",
    "image_digests",
    "mirrored_images",
    "registry_accounts",
    "replicas",
    "secrets",
    "variables",
}
_HOST_SETTINGS = {
    "host options",
    "hosts",
    "registry options",
    "zones",
}


def make_baseline(
    settings: Mapping[str, Any],
    parsed: applications.Applications,
    ports: forwarding.Forwarding,
) -> baselines.Baseline:
    """Summarize the settings, ports and routes that a cluster's shared resources depend on.

    A later `up APPLICATION` is checked against the result. `settings` are the arguments of the
    `Cluster`.
    """
    models = {name: parsed.models[name] for name in parsed.sources}
    external = set().union(*map(compose_stack.list_external, models.values()))
    uses = compose_stack.order_stacks(models)
    services = sorted(
        f"{name}_{key}" for name in models for key in models[name].services
    )
    return baselines.Baseline(
        settings=_hash_settings(settings),
        requirements={
            name: _hash_requirements(parsed, name, external) for name in models
        },
        services=services,
        dependents=[name for name in services if uses[record.get_application(name)]],
        external=sorted(external),
        routes=sorted(_hash_routes(parsed.routes)),
        tcp_ports=list(ports.tcp_ports),
        udp_ports=ports.udp_ports,
    )


def upgrade_baseline(
    update: updates.Update, settings: Mapping[str, Any]
) -> updates.Update:
    """Return an update whose baseline has today's hash of each unchanged argument of `Cluster`."""
    baseline = update.record.baseline
    if not baseline:
        return update
    hashes = older_defaults.upgrade_settings(
        baseline.settings, update.record.deployed_with
    )
    for name, value in _select_shared(settings).items():
        if format_4.has_setting(hashes.get(name), value):
            hashes[name] = _hash(value, {})
    stored = update.record.copy()
    stored.baseline = dataclasses.replace(baseline, settings=hashes)
    return dataclasses.replace(update, record=stored)


def list_changed_settings(
    baseline: baselines.Baseline, settings: Mapping[str, Any]
) -> list[str]:
    """List the arguments of a `Cluster` that have changed since the last full `up`."""
    return baselines.list_changes(baseline.settings, _hash_settings(settings))


def has_same_hosts(update: updates.Update, settings: Mapping[str, Any]) -> bool:
    """True if the arguments that specify a cluster's VMs are those of the last full `up`."""
    baseline = update.record.baseline
    return bool(
        baseline
        and _HOST_SETTINGS.isdisjoint(list_changed_settings(baseline, settings))
    )


def find_obstacle(
    baseline: baselines.Baseline,
    parsed: applications.Applications,
    name: str,
) -> str:
    """Return why an application needs a change of a shared resource, or an empty string."""
    deployed = {one for one in baseline.services if record.get_application(one) == name}
    if name not in parsed.models:
        return "the setting applications no longer lists it" if deployed else ""

    # Pulumi would silently keep a service that a lock or the backup schedule depends on.
    if removed := deployed - {f"{name}_{key}" for key in parsed.models[name].services}:
        return f"only a full update can remove {', '.join(sorted(removed))}"

    required = _hash_requirements(parsed, name, baseline.external)
    changed = baselines.list_changes(baseline.requirements.get(name, {}), required)
    if not changed and not _hash_routes(parsed.routes).issubset(baseline.routes):
        changed = ["routes"]
    if not changed:
        return ""
    return (
        f"its {' and '.join(changed)} differ from the last full update, "
        "which affects resources that all applications share"
    )


def _hash_settings(settings: Mapping[str, Any]) -> dict[str, str]:
    return {name: _hash(value, {}) for name, value in _select_shared(settings).items()}


def _select_shared(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the arguments that shared resources depend on, by their names in messages."""
    return {
        key.replace("_", " "): value
        for key, value in settings.items()
        if key not in _APPLICATION_SETTINGS
    }


def _hash_requirements(
    parsed: applications.Applications,
    name: str,
    external: Collection[str],
) -> dict[str, str]:
    model = parsed.models[name]
    specs = list(model.services.values())
    objects = compose_stack.index_objects(model)
    parts: dict[str, list[Any]] = collections.defaultdict(list)
    ports = sorted(model.published, key=repr)
    parts["published ports"] = list(map(dataclasses.astuple, ports))
    parts["shared networks, configs or secrets"] = [
        {key: _decode_data(objects[key]) for key in objects if key in external},
        sorted(compose_stack.list_external(model) - {f"net:{sites.NETWORK}"}),
    ]
    parts["schedules or autoscaling rules"] = [
        host_automation.is_needed(specs),
        any(map(automation.awaits_schedule, specs)),
    ]
    for key, spec in sorted(model.services.items()):
        for part, value in _describe_service(parsed, spec).items():
            parts[part].append((key, value))
    return {part: _hash(value, model.outputs) for part, value in parts.items()}


def _describe_service(
    parsed: applications.Applications,
    spec: Mapping[str, Any],
) -> dict[str, Any]:
    """Return the parts of a service spec that shared resources depend on."""
    service = Service(spec)
    parts: dict[str, Any] = {}
    if service.ports:
        # The hosts that serve a port in host mode are the load balancer's backends.
        has_host_port = "host" in service.publish_modes
        placement = service.placement if has_host_port else None
        parts["published ports"] = [
            service.labels.get(readiness.LABEL),
            placement,
        ]
    if service.mounts:
        parts["mounts"] = [mounts.extract(spec), service.name in parsed.on_disk]
    if reserved := service.reservations:
        # The default update order depends on the capacity that other applications leave.
        parts["reservations"] = [reserved, service.update.get("Order")]

    labels = {**service.container.get("Labels", {}), **service.labels}
    routing = {key: labels[key] for key in labels if key.lower().startswith("traefik.")}
    if parsed.routes and routing:
        parts["routes"] = [routing, service.name in parsed.routes.services]
    return parts


def _decode_data(spec: Mapping[str, Any]) -> dict[str, Any]:
    """Decode a config's or secret's base64 data, so that `_hash` finds placeholders in it."""
    return {**spec, "Data": base64.b64decode(spec.get("Data", "")).decode("latin-1")}


def _hash_routes(planned: sites.Routes | None) -> set[str]:
    """Hash each entry of the proxy's configuration, except the entry with its overall version."""
    sections = planned.http.values() if planned else []
    return {
        versions.make_hash([name, entry])
        for section in sections
        for name, entry in section.items()
        if name != routes.READY
    }


def _hash(value: Any, outputs: Mapping[str, Any]) -> str:
    """Hash a value, together with the secret settings that its placeholders stand for."""
    known = {key: text for key, text in outputs.items() if isinstance(text, str)}
    text = json.dumps(value, sort_keys=True, default=_make_plain)
    return versions.make_hash(secret_texts.replace_placeholders(text, known.get))


def _make_plain(value: Any) -> Any:
    """Return a value in a form that JSON supports; None for a Pulumi output or resource."""
    if not dataclasses.is_dataclass(type(value)):
        return dict(value) if isinstance(value, Mapping) else None
    options = {}
    for field in dataclasses.fields(value):
        item = getattr(value, field.name)
        # A later version may add an option that is off by default, and keeps the same hash.
        if item or item != field.default:
            options[field.name] = item
    # This is a request for one update, which the user removes afterwards.
    options.pop("replace_hosts", None)
    return options
