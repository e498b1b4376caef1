"""Refuses a deployment if a missing env file would remove values from running services.

Each `ComposeStack` records the names of the entries that it took from each file. Older versions
of azure-swarm recorded nothing, so services that they deployed are compared with the new specs
instead.
"""

import base64
import contextlib
import dataclasses
import os
from collections.abc import Collection, Mapping
from typing import Any

from azure_swarm import compose, failures
from azure_swarm.components import inputs, last_update
from azure_swarm.components.swarm.services import upgrades
from azure_swarm.components.swarm.variables import env_values
from azure_swarm.compose import (
    behavior_changes,
    env_sources,
    interpolation,
    secret_texts,
    stand_ins,
)
from azure_swarm.engine_api import Service, names
from azure_swarm.providers.swarm import sdk

OUTPUT = "envEntries"
"""The output of a `ComposeStack` with the record, by application."""

_STACK = "azure-swarm:components:ComposeStack"
_SERVICE = "swarm:index:Service"
_BUILD = "docker:index/remoteImage:RemoteImage"
_CONTAINER = "TaskTemplate.ContainerSpec"
# A deployment rewrites these fields. The image's label and the IDs show the same changes.
_DERIVED = (f"{_CONTAINER}.Image", ".ConfigName", ".SecretName")
_PROFILES = "COMPOSE_PROFILES"
# The file, the service (empty for `${NAME}`), and the name of an entry.
_Entries = set[tuple[str, ...]]


def refuse_losses(project: compose.Project, model: compose.StackSpec) -> None:
    """Raise a `ComponentError` if the last update took values from a missing file."""
    recorded = _find_record(project.stack)
    for use in project.env_uses:
        if use.exists or (use.service and use.service not in model.services):
            continue
        if recorded is not None:
            lost = _list_recorded(project, use, recorded)
        elif use.service:
            lost = _list_changed_entries(model, use)
        else:
            lost = _list_changed_variables(project, model, use)
        if not lost:
            continue

        path = env_sources.show(use.file)
        raise inputs.ComponentError(
            f"ComposeStack '{project.stack}': {path} is missing, so running services "
            f"would lose their values of {', '.join(sorted(lost))}. "
            f"{env_values.advise_on_missing(use.file)} To drop these values on purpose, "
            f"deploy once with an empty {path}."
        )


async def make_record(
    model: compose.StackSpec,
    services: Mapping[str, sdk.Service],
) -> dict[str, list[list[str]]]:
    """Wait for an application's services, then list the env file entries in use for the state.

    Each entry consists of the file, the service and the variable's name, without its value.
    """
    entries: _Entries = set(model.env_entries)
    succeeded = await failures.list_succeeded(list(services.values()))
    if len(succeeded) < len(services):
        # A service whose update failed may still run with its earlier values.
        earlier = _find_record(model.name)
        if earlier is None and _list_running(model.name):
            return {}
        entries |= earlier or set()
    return {model.name: [list(entry) for entry in sorted(entries)]}


def _find_record(application: str) -> _Entries | None:
    outputs = [state.get(OUTPUT) or {} for state in last_update.list_states(_STACK)]
    records = [output[application] for output in outputs if application in output]
    if not records:
        return None
    return {tuple(entry) for record in records for entry in record}


def _list_running(application: str) -> set[str]:
    """List the deployed services of an application by their names in the compose file."""
    return {
        state["name"].removeprefix(f"{application}_")
        for state in last_update.list_states(_SERVICE)
        if Service(state.get("spec", {})).labels.get(names.STACK_LABEL) == application
    }


def _list_recorded(
    project: compose.Project,
    missing: env_sources.Use,
    recorded: _Entries,
) -> set[str]:
    """List the variables that the last update read from env files, and that are now missing."""
    # Removing an entry from a file that still exists is a deliberate change.
    existing = {
        os.path.relpath(use.file, project.directory)
        for use in project.env_uses
        if use.exists
    }
    return {
        name
        for file, service, name in recorded
        if file not in existing and service == missing.service and missing.needs(name)
    }


def _list_changed_entries(model: compose.StackSpec, use: env_sources.Use) -> set[str]:
    """List the variables of a running service that may come from a missing `env_file`."""
    prefix = f"{_CONTAINER}.Env["
    changed = {
        path.removeprefix(prefix).removesuffix("]")
        for path in _compare(model, use.service)
        if path.startswith(prefix)
    }
    return set(filter(use.needs, changed))


def _list_changed_variables(
    project: compose.Project,
    model: compose.StackSpec,
    use: env_sources.Use,
) -> set[str]:
    """List the unset `${NAME}` variables whose absence would change a running service or build."""
    running = _list_running(project.stack)
    unset = list(filter(use.needs, use.requested))
    if not running or not unset:
        return set()

    baseline = behavior_changes.convert_again(project, project.given)
    kept = running & baseline.services.keys() & model.services.keys()
    changes = {service: _compare(model, service) for service in kept}
    lost = set()
    for name in unset:
        probe = _convert_with(project, name, baseline)
        if running & (probe.services.keys() - baseline.services.keys()):
            lost.add(name)
        if _changes_build(baseline, probe):
            lost.add(name)
        for service, paths in changes.items():
            if _differ(baseline, probe, service, paths):
                lost.add(name)
    return lost


def _convert_with(
    project: compose.Project,
    name: str,
    baseline: compose.StackSpec,
) -> compose.StackSpec:
    """Convert the compose files with a dummy value for a variable, to find what it affects.

    `baseline` is the conversion without the variable. It is returned if no value has an effect.
    """
    forms = ["*"] if name == _PROFILES else [*stand_ins.FORMS, "false"]
    for form in forms:
        invented = {name: form.format(7)}
        environment = interpolation.chain(invented, project.given.environment)
        options = dataclasses.replace(project.given, environment=environment)
        with contextlib.suppress(compose.ComposeError):
            probe = behavior_changes.convert_again(project, options)
            if probe != baseline:
                return probe
    return baseline


def _changes_build(baseline: compose.StackSpec, probe: compose.StackSpec) -> bool:
    """True if an unset variable would change a build argument of a previously built image.

    `baseline` is the application's model without the variable, and `probe` with a dummy value.
    """
    builds = [state.get("build") or {} for state in last_update.list_states(_BUILD)]
    built = [build.get("buildArgs") or {} for build in builds]
    for service, build in baseline.builds.items():
        for name, _ in probe.builds[service].args.items() - build.args.items():
            values = [arguments[name] for arguments in built if name in arguments]
            if values and build.args.get(name) not in values:
                return True
    return False


def _differ(
    first: compose.StackSpec,
    second: compose.StackSpec,
    service: str,
    paths: Collection[str],
) -> bool:
    """True if two models of an application differ in any of the given fields of a service."""
    old = behavior_changes.flatten(first, service)
    new = behavior_changes.flatten(second, service)
    return any(old.get(path) != new.get(path) for path in paths)


def _compare(model: compose.StackSpec, service: str) -> set[str]:
    """List the paths of the fields in which the update would replace a running value."""
    wanted = _flatten_with_secrets(model, service)
    changes = set()
    for spec in last_update.list_specs(model.services[service]["Name"]):
        running = upgrades.flatten_running(spec)
        changes |= {path for path in running if running[path] != wanted.get(path)}
        # The path of a port has its number, so a changed port is a removal and an addition.
        shortened = {_get_list(path) for path in running.keys() - wanted.keys()}
        shortened.discard(f"{_CONTAINER}.Env")
        added = wanted.keys() - running.keys()
        changes |= {path for path in added if _get_list(path) in shortened}
    return {path for path in changes if not path.endswith(_DERIVED)}


def _flatten_with_secrets(
    model: compose.StackSpec, service: str
) -> behavior_changes.Fields:
    """Return the fields of a service, with secret settings in place of placeholders."""
    known = {key: text for key, text in model.outputs.items() if isinstance(text, str)}

    def fill(value: Any) -> Any:
        if isinstance(value, dict):
            return {name: fill(item) for name, item in value.items()}
        if isinstance(value, list):
            return [fill(item) for item in value]
        if isinstance(value, str):
            return secret_texts.replace_placeholders(value, known.get)
        return value

    filled = dataclasses.replace(
        model,
        services=fill(model.services),
        configs=fill(model.configs),
        secrets=fill(model.secrets),
    )
    for spec in (*filled.configs.values(), *filled.secrets.values()):
        text = fill(base64.b64decode(spec["Data"]).decode(errors="surrogateescape"))
        spec["Data"] = base64.b64encode(text.encode(errors="surrogateescape")).decode()
    return behavior_changes.flatten(filled, service)


def _get_list(path: str) -> str:
    return path.partition("[")[0]
