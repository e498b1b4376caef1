"""Decides whether the managers' built-in scheduler or swarm-cronjob starts scheduled jobs."""

from collections.abc import Iterator, Mapping, Sequence

import pulumi

from azure_swarm import compose
from azure_swarm.components import inputs, last_update, notes
from azure_swarm.engine_api import ApiObject, automation

_SERVICE = "swarm:index:Service"
_SOFTWARE = "swarm:index:HostSoftware"


def has_cronjob(
    projects: Sequence[compose.Project], kept: Mapping[str, compose.StackSpec]
) -> bool:
    """True if an application runs swarm-cronjob, or if it may be running outside this stack.

    An external swarm-cronjob is assumed if the last update deployed services with its
    labels that the managers do not start, but did not deploy swarm-cronjob itself.
    The `kept` applications stay as they are deployed.
    """
    if any(map(compose.runs_cronjob, projects)):
        return True
    if any(map(automation.runs_cronjob, list_specs(kept))):
        return True
    states = last_update.list_states(_SERVICE)
    deployed = {state["name"]: state["spec"] for state in states}
    if any(map(automation.runs_cronjob, deployed.values())):
        return False
    names = [f"{each.stack}_{key}" for each in projects for key in each.services]
    return any(_is_left_to_cronjob(deployed.get(name, {})) for name in names)


def _is_left_to_cronjob(spec: ApiObject) -> bool:
    return automation.is_enabled(spec) and not automation.awaits_schedule(spec)


def explain_cronjob(
    projects: Sequence[compose.Project],
    models: Mapping[str, compose.StackSpec],
) -> None:
    """Log which scheduled services rely on swarm-cronjob, and how to move them to the managers."""
    specs = list_specs(models)
    left = ", ".join(spec["Name"] for spec in specs if _is_left_to_cronjob(spec))
    if not left:
        return
    if any(map(compose.runs_cronjob, projects)):
        notes.report_once(
            f"swarm-cronjob starts {left}. If you remove swarm-cronjob, "
            "the managers schedule these jobs from the same labels, "
            "and no container needs Docker's socket for that."
        )
    else:
        pulumi.warn(
            f"The managers do not start {left}, because this stack has used swarm-cronjob "
            "for schedules so far. To switch to the built-in scheduler, "
            "remove swarm-cronjob if it runs, and write "
            "'mode: replicated-job' and 'replicas: 0' under deploy."
        )


def list_unstarted(
    project: compose.Project,
    model: compose.StackSpec,
) -> Iterator[compose.Notice]:
    """List warnings about schedule and autoscaling labels that nothing would act on.

    This applies to applications that are deployed without a `Cluster`.
    """
    cronjob = compose.runs_cronjob(project)
    managers = False
    for kind, state in last_update.read_resources():
        cronjob |= kind == _SERVICE and automation.runs_cronjob(state.get("spec", {}))
        managers |= kind == _SOFTWARE and bool(state.get("automation"))

    advice = "deploy it as an application of an Environment or a Cluster"
    for name, spec in model.services.items():
        if automation.needs_managers(spec) and not managers:
            is_job = automation.awaits_schedule(spec)
            never = "runs on its schedule" if is_job else "scales by its cpu-target"
            reason = f"never {never} unless the managers have automation; {advice}"
        elif _is_left_to_cronjob(spec) and not cronjob:
            reason = f"never runs on its schedule unless swarm-cronjob runs; {advice}"
        else:
            continue
        path = ("services", name)
        yield compose.Notice.at(*project.locate(path), path, reason)


def refuse_on_flatcar(models: Mapping[str, compose.StackSpec]) -> None:
    """Raise a `ComponentError` if a service needs built-in scheduling or autoscaling.

    Both require Python on the managers, and Flatcar does not include it.
    """
    for spec in filter(automation.needs_managers, list_specs(models)):
        is_job = automation.awaits_schedule(spec)
        label = automation.SCHEDULE if is_job else automation.CPU_TARGET
        raise inputs.ComponentError(
            f"The label {label} of service '{spec['Name']}' needs hosts with Python, "
            "such as Debian or Ubuntu; got Flatcar."
        )


def list_specs(models: Mapping[str, compose.StackSpec]) -> list[ApiObject]:
    """List the ServiceSpecs of all applications."""
    return [spec for model in models.values() for spec in model.services.values()]
