"""Gives a running service the default start of its health check with its next restart.

A default is not worth a restart that nobody has asked for. The result depends on the previous
state. The provider defers the log driver in the same way (`comparison.defer_defaults`).
"""

from typing import Any

import pulumi

from azure_swarm.components import last_update
from azure_swarm.engine_api import ApiObject, Service, comparison
from azure_swarm.migrations import older_defaults
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import versions

_START = ("StartInterval", "StartPeriod")


def defer(resource: str, spec: dict[str, Any], written: ApiObject) -> None:
    """Keep the deployed start of a spec's health check, unless its tasks restart anyway.

    The spec may contain outputs. `written` is the health check in the compose file.
    """
    deployed = Service(last_update.find(sdk.Service.token, resource).get("spec", {}))
    wanted = Service(spec).health_check
    running = deployed.health_check
    changed = [field for field in _START if running.get(field) != wanted.get(field)]
    if not (deployed.is_readable and changed):
        return
    is_edited = any(running.get(field) != written.get(field) for field in changed)
    # The first update of a stack with older defaults has the user's consent to restarts.
    if is_edited or older_defaults.may_be_deployed(last_update.read_by_urn()):
        return

    kept = {field: wanted[field] for field in wanted if field not in changed}
    kept |= {field: running[field] for field in changed if field in running}
    container = {**Service(spec).container, "Healthcheck": kept}
    candidate: pulumi.Output[Any] = pulumi.Output.from_input(
        Service(spec).copy_with("ContainerSpec", container)["TaskTemplate"]
    )
    restarts = candidate.apply(
        lambda template: _restarts(template, deployed), run_with_unknowns=True
    )
    checks: dict[bool, Any] = {True: wanted, False: kept or None}
    check: pulumi.Output[Any] = pulumi.Output.unsecret(restarts).apply(
        lambda is_new: pulumi.Output.from_input(checks[is_new])
    )
    spec["TaskTemplate"]["ContainerSpec"]["Healthcheck"] = check


def _restarts(template: ApiObject, deployed: Service) -> bool:
    if pulumi.contains_unknowns(template):
        return True
    spec: ApiObject = {"TaskTemplate": template}
    if versions.is_same_image(Service(spec).image, deployed.image):
        spec = versions.replace_image(spec, deployed.image)
    wanted = comparison.defer_defaults(spec["TaskTemplate"], deployed.template)
    return bool(comparison.find_drift(wanted, deployed.template, "TaskTemplate"))
