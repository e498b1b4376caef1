"""Recognizes the stacks that 0.5.0 or an earlier release deployed with older defaults.

These releases had three sets of defaults, which the setting `defaultsVersion` selected. Only the
third remains.
"""

import json
from collections.abc import Mapping
from typing import Any

from azure_swarm.engine_api import Service, one_off_jobs
from azure_swarm.migrations import format_4
from azure_swarm.releases import storage
lazy from azure_swarm import compose
lazy from azure_swarm.compose import data_folders

CURRENT = 3
"""The value of the setting that stands for today's behaviour."""

Resources = Mapping[str, Mapping[str, Any]]
"""The `type` and the `outputs` of each resource of a stack, by URN."""

_COMPOSE_SERVICE = "azure-swarm:components:ComposeStack$swarm:index:Service::"


def may_be_deployed(resources: Resources) -> bool:
    """True unless the state shows that all services have today's defaults."""
    # Only version 3 has set this input.
    has_older = any(
        _COMPOSE_SERVICE in urn and "watchSeconds" not in resource["outputs"]
        for urn, resource in resources.items()
    )
    return has_older and is_first_update(resources)


def is_first_update(resources: Resources) -> bool:
    """True if a swarm of the stack has had no update by a release after 0.5.0."""
    records = [
        json.loads(resource["outputs"].get("data", "{}"))
        for resource in resources.values()
        if resource["type"] == storage.TYPE
    ]
    releases = [record.get("deployed_with", "") for record in records]
    return not releases or any(map(format_4.is_before_0_6, releases))


def list_overridden(
    project: compose.Project, deployed: data_folders.Deployed, *, only_jobs: bool
) -> list[str]:
    """List the deployed entries of env files that the variables would change.

    Variables used to override these files only in a `Cluster` with version 2 or 3.
    """
    variables = project.given.environment
    return [
        f"{name} of service '{use.service}'"
        for use in project.env_uses
        for spec in deployed(f"{project.stack}_{use.service}")
        if not only_jobs or one_off_jobs.may_be_job(Service(spec))
        for name in use.list_supplied()
        if name in variables
        if project.outputs.get(name, variables[name]) != use.values[name]
        if f"{name}={use.values[name]}" in Service(spec).environment
    ]


def list_renamed(
    project: compose.Project, model: compose.StackSpec, deployed: data_folders.Deployed
) -> list[str]:
    """List the deployed services that would gain their `container_name` as an alias."""
    return [
        spec["Name"]
        for key, spec in model.services.items()
        if (alias := project.services.get(key, {}).get("container_name"))
        for running in deployed(spec["Name"])
        if alias in Service(spec).aliases - Service(running).aliases
    ]


def find_reusable(
    running: str, digest: str, build: Mapping[str, Any], platform: str
) -> str:
    """Return the running image if it is the state's build of the whole, unchanged context.

    Today's hash has only the files that a Dockerfile reads, so the image is built once more. The
    releases before 0.3.0 have no record, which would keep the service on its image.
    """
    built_for = (build.get("build") or {}).get("platform") or platform
    is_same = digest and running.endswith(f"@{digest}") and built_for == platform
    return running if is_same else ""
