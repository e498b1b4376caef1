"""Decides what the override file changes, so that a development setup can run on a swarm."""

import copy
import re
from collections.abc import Collection, Iterator

from azure_swarm import compose
from azure_swarm.compose import aliases, model
from azure_swarm.scaffold import choices, kinds, mounts, override
from azure_swarm.scaffold.kinds import Kind
from azure_swarm.scaffold.override import Entry

_PROFILE = "development"
_JOB = "replicated-job"


def plan(project: compose.Project, ask: choices.Ask) -> override.Adaptation:
    """Return the entries that a loaded project needs. An adapted project needs none."""
    found = {name: kinds.find_kind(project, name) for name in project.services}
    disabled = {
        name: kind
        for name, kind in found.items()
        if kind and _is_unwanted(name, kind, ask)
    }
    if len(disabled) == len(found):
        # The team wants to deploy exactly these services.
        disabled = {}
    remaining = copy.copy(project)
    remaining.services = {
        name: keys for name, keys in project.services.items() if name not in disabled
    }

    adaptation = mounts.plan(remaining, ask)
    for name, kind in disabled.items():
        adaptation.entries += _disable(remaining, name, kind)
        adaptation.warnings += _list_callers(remaining, name)
    for name in remaining.services:
        if found[name] in (Kind.MIGRATION, Kind.SETUP):
            adaptation.entries += _make_job(remaining, name, found[name], ask)
    adaptation.entries += _add_aliases(remaining)
    adaptation.entries += _create_external_networks(remaining)
    return adaptation


def _is_unwanted(name: str, kind: Kind, ask: choices.Ask) -> bool:
    if kind in (Kind.TEST, Kind.SEED):
        return ask(f"Service '{name}' looks like {kind.value}. Disable it?", True)
    return kind is Kind.TOOL


def _disable(project: compose.Project, name: str, kind: Kind) -> Iterator[Entry]:
    """List the entries that disable a service, which `project` no longer contains."""
    reason = f"The service is disabled, because it looks like {kind.value}."
    yield Entry(("services", name, "profiles"), [_PROFILE], reason)
    for other in project.services:
        if condition := project.dependencies.get(other, {}).get(name):
            optional = {"condition": condition, "required": False}
            yield Entry(("services", other, "depends_on", name), optional)


def _list_callers(project: compose.Project, disabled: str) -> Iterator[str]:
    """Warn of the environment variables that still name a disabled service as a host."""
    host = re.compile(rf"(^|//|@){re.escape(disabled)}($|:\d|/)")
    uses = [
        f"{variable} of {name}"
        for name, service in project.services.items()
        for variable, value in service.get("environment", {}).items()
        if host.search(value or "") and (value != disabled or _names_host(variable))
    ]
    if uses:
        yield (
            f"Service '{disabled}' is disabled, so connections to it fail. Set another "
            f"host in the override file for: {', '.join(uses)}."
        )


def _names_host(variable: str) -> bool:
    return bool(re.search("HOST|SERVER|ADDR|SMTP", variable.upper()))


def _make_job(
    project: compose.Project, name: str, kind: Kind | None, ask: choices.Ask
) -> Iterator[Entry]:
    """List the entries that make a service a job, and that let its application wait for it."""
    service = project.services[name]
    if kind is None or service.get("deploy", {}).get("mode"):
        return
    if not ask(f"Service '{name}' looks like {kind.value}. Run it as a job?", True):
        return
    reason = (
        f"The service is a job, because it looks like {kind.value}. "
        "It runs to completion whenever its image or configuration changes."
    )
    yield Entry(("services", name, "deploy", "mode"), _JOB, reason)
    if not service.get("restart", "").startswith(("no", "on-failure")):
        yield Entry(("services", name, "restart"), "no")
    if kind is not Kind.MIGRATION:
        return

    earlier = _list_dependencies(project, name)
    for other, keys in project.services.items():
        has_same_code = _identify_code(keys) == _identify_code(service)
        is_job = kinds.find_kind(project, other) is not None
        is_ordered = other in earlier or name in project.dependencies.get(other, {})
        if has_same_code and not is_job and not is_ordered:
            condition = {"condition": "service_completed_successfully"}
            reason = f"A release waits for the job '{name}'."
            yield Entry(("services", other, "depends_on", name), condition, reason)


def _identify_code(service: dict[str, object]) -> object:
    build = service.get("build")
    return build["context"] if isinstance(build, dict) else service.get("image")


def _list_dependencies(project: compose.Project, name: str) -> Collection[str]:
    """List the services that a service waits for, directly or indirectly."""
    found = [name]
    for service in found:
        found += [
            key for key in project.dependencies.get(service, {}) if key not in found
        ]
    return found


def _add_aliases(project: compose.Project) -> Iterator[Entry]:
    for name, missing in aliases.list_missing(project).items():
        reason = (
            f"Other services connect to {', '.join(missing)}. A swarm resolves aliases, "
            "but not container names or links."
        )
        for network in project.services[name].get("networks") or [
            model.DEFAULT_NETWORK
        ]:
            path = ("services", name, "networks", network, "aliases")
            yield Entry(path, missing, reason)
            reason = ""


def _create_external_networks(project: compose.Project) -> Iterator[Entry]:
    for key in project.list_used_networks():
        network = project.networks.get(key, {})
        if network.get("external") and network["name"] != "host":
            reason = (
                "The network is created, because a new swarm has no external networks."
            )
            yield Entry(("networks", key, "external"), False, reason)
            yield Entry(("networks", key, "name"), override.escape(network["name"]))
