"""Decides what the override file changes, so that a development setup can run on a swarm."""

import copy
import re
from collections.abc import Iterator

from azure_swarm import compose
from azure_swarm.compose import aliases, model
from azure_swarm.scaffold import choices, fixes, kinds, mounts, override
from azure_swarm.scaffold.kinds import Kind
from azure_swarm.scaffold.override import Entry

_PROFILE = "development"
_HOST_VARIABLE = re.compile("(?i)HOST|SERVER|ADDR|SMTP")
_JOB = "replicated-job"


def plan(
    project: compose.Project, ask: choices.Ask, is_new: bool
) -> override.Adaptation:
    """Return the entries that a loaded project needs. An adapted project needs none."""
    adaptation = override.Adaptation()
    # A team that has only tools wants to deploy them.
    has_application = not all(map(kinds.is_tool, project.services.values()))
    disabled = []
    for name in project.services if has_application else ():
        if _choose_kind(project, name, ask, adaptation) is Kind.DEVELOPMENT:
            disabled.append(name)

    remaining = copy.copy(project)
    remaining.services = {
        name: keys for name, keys in project.services.items() if name not in disabled
    }
    for name in disabled:
        adaptation.warnings += _list_callers(remaining, name)
    mounts.adapt(remaining, ask, adaptation, is_new)
    adaptation.entries += fixes.list_entries(remaining)
    adaptation.entries += _add_aliases(remaining)
    return adaptation


def _choose_kind(
    project: compose.Project,
    name: str,
    ask: choices.Ask,
    adaptation: override.Adaptation,
) -> Kind | None:
    """Add the entries of a tool or a doubtful service, and return its kind if that is known."""
    service = project.services[name]
    restarts = service.get("restart", "no") != "no"
    if kinds.is_tool(service) and not kinds.is_needed(project, name) and not restarts:
        adaptation.entries += _disable(project, name)
        return Kind.DEVELOPMENT
    if not kinds.is_doubtful(project, name):
        return None
    suggestion = kinds.suggest(project, name)
    question = f"Is '{name}' a server, a job that exits, or only for development?"
    answer = choices.select(ask, question, list(Kind), suggestion)
    entries = {
        Kind.SERVER: [Entry(("services", name, "deploy", "mode"), "replicated")],
        Kind.JOB: list(_make_job(project, name)),
        Kind.DEVELOPMENT: list(_disable(project, name)),
    }
    if answer:
        adaptation.entries += entries[answer]
    else:
        if suggestion:
            adaptation.entries += override.deactivate(entries[suggestion])
        hint = choices.describe_suggestion(suggestion)
        adaptation.open_choices.append(
            f"{question} {hint} Without an answer, it is deployed as written."
        )
    return answer


def _disable(project: compose.Project, name: str) -> Iterator[Entry]:
    """List the entries that disable a service, and that let others start without it."""
    reason = "The service is disabled, because it is for development."
    yield Entry(("services", name, "profiles"), [_PROFILE], reason)
    for other in project.services:
        if condition := project.dependencies.get(other, {}).get(name):
            optional = {"condition": condition, "required": False}
            yield Entry(("services", other, "depends_on", name), optional)


def _list_callers(project: compose.Project, disabled: str) -> Iterator[str]:
    """Warn of the services and environment variables that still use a disabled service."""
    host = re.compile(rf"(^|//|@){re.escape(disabled)}($|:\d|/)")
    uses = [
        f"{variable} of {name}"
        for name, service in project.services.items()
        for variable, value in service.get("environment", {}).items()
        if host.search(value or "")
        if value != disabled or _HOST_VARIABLE.search(variable)
    ]
    needs = project.dependencies
    uses += [name for name in project.services if disabled in needs.get(name, {})]
    if uses:
        yield (
            f"Service '{disabled}' is disabled, so connections to it fail, and an nginx that "
            f"names it does not start. Check these users of it: {', '.join(uses)}."
        )


def _make_job(project: compose.Project, name: str) -> Iterator[Entry]:
    """List the entries that make a service a job."""
    reason = (
        "The service is a job, which runs whenever its image or configuration changes. "
        "A service waits for its completion only if it lists the job in depends_on."
    )
    yield Entry(("services", name, "deploy", "mode"), _JOB, reason)
    if not project.services[name].get("restart"):
        yield Entry(("services", name, "restart"), "no")


def _add_aliases(project: compose.Project) -> Iterator[Entry]:
    for name, missing in aliases.list_missing(project).items():
        reason = (
            f"Other services connect to {', '.join(missing)}. A swarm resolves aliases, "
            "but not container names or links."
        )
        networks = project.services[name].get("networks") or [model.DEFAULT_NETWORK]
        for network in networks:
            path = ("services", name, "networks", network, "aliases")
            yield Entry(path, missing, reason)
            reason = ""
