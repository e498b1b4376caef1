"""Explains the services whose tasks fail after a successful update."""

import dataclasses
from collections.abc import Sequence

from azure_swarm import operate, sites
from azure_swarm.engine_api import ApiObject, Service, databases, rollout_status
from azure_swarm.operate.health import failed_releases, replica_checks
from azure_swarm.operate.health.observations import Observation
from azure_swarm.operate.releases import rollback_plans
from azure_swarm.operate.stack import pulumi_cli, release_state, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import explanations
from azure_swarm.releases import record


@dataclasses.dataclass(frozen=True)
class Failure:
    """A service with failing tasks."""

    error: str
    advice: str
    """How to roll back; empty if that is not possible."""


def examine(
    stack: Stack, seen: Observation, report: pulumi_cli.Report, application: str
) -> list[Failure]:
    """Describe each of a cluster's services whose tasks fail, if it `counts`."""
    changed = {change.urn for change in report.changes}
    entries = release_state.index_services(stack.export)
    failures = []
    for service in seen.swarm.services if seen.swarm else ():
        name = Service(service).name
        if name not in stack.public.swarm.services or not counts(name, application):
            continue
        if tasks := replica_checks.list_failed_tasks(seen, service):
            is_changed = name in entries and entries[name]["urn"] in changed
            advice = (
                _suggest_rollback(stack, seen, service["Spec"]) if is_changed else ""
            )
            failures.append(Failure(_describe(stack, name, tasks), advice))
    return failures


def counts(service: str, application: str) -> bool:
    """True if a service decides the exit code of an update, which may be of one application."""
    deciding = (application, sites.APPLICATION)
    return not application or record.get_application(service) in deciding


def _describe(stack: Stack, name: str, tasks: Sequence[ApiObject]) -> str:
    """Quote the errors of a service's failed tasks, and the end of a task's log."""
    errors = rollout_status.quote_errors(tasks)
    errors = state.read_task_secrets(stack.export).hide(errors, tasks[0])
    cause = stack.ask_swarm(lambda client: explanations.explain(client, tasks))
    return f"The update was applied, but service {name} is failing{errors}.{cause}"


def _suggest_rollback(stack: Stack, seen: Observation, spec: ApiObject) -> str:
    """Return the advice to roll back, or "" if a rollback would not change the service."""
    name = spec["Name"]
    named = [name] if databases.is_database(spec) else []
    try:
        step = rollback_plans.Planner(stack).plan("", "", named).steps.get(name)
    except operate.ToolError, kit.ResourceError:
        return ""
    if step is None:
        return ""
    command, caution = failed_releases.suggest_rollback(seen, spec)
    return f"To return to release {step.release.number}, run '{command}'.{caution}"
