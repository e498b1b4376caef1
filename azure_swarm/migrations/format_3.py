"""Format 3: azure-swarm 0.2.0 (commit 3997c0c).

Its release history is only a list on the swarm, with images and no configuration. It does not
record which values came from env files, and its sandbox shares the project's secret settings.
"""

import base64
import contextlib
import dataclasses
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

lazy from azure_swarm import compose, yaml_edits
lazy from azure_swarm.compose import (
    env_sources,
    interpolation,
    loader,
    secret_texts,
    stand_ins,
)
lazy from azure_swarm.engine_api import Service, comparison, names
lazy from azure_swarm.releases import record

PREVIEW_ENVIRONMENT = "preview"
"""The GitHub environment through which its workflow gave prod's credentials to previews."""

_Fields = Mapping[str, Any]
"""The values of a ServiceSpec by path. A reference has the data of its object."""

_BUILD = "docker:index/remoteImage:RemoteImage"
_SERVICE = "swarm:index:Service"
# For each resource type: the output that holds its ID, and the prefix of references to it.
_OBJECTS = {
    "swarm:index:Network": ("networkId", "net"),
    "swarm:index:Config": ("configId", "config"),
    "swarm:index:Secret": ("secretId", "secret"),
}
_CONTAINER = "TaskTemplate.ContainerSpec"
# A deployment rewrites these fields. The image's label and the IDs show the same changes.
_DERIVED = (f"{_CONTAINER}.Image", ".ConfigName", ".SecretName")
_PROFILES = "COMPOSE_PROFILES"


def prepend_history(listed: record.Record, stored: record.Record) -> record.Record:
    """Put the releases of the swarm's list before those of the release record.

    Return the record unchanged if the list is only its copy, or if the record has already
    dropped its first release.
    """
    origins = [release.origin for release in stored.releases]
    is_copy = any(release.origin in origins for release in listed.releases)
    if is_copy or not listed.releases or (stored.releases and not stored.find(1)):
        return stored

    for release in stored.releases:
        images = {name: version.image for name, version in listed.services.items()}
        services = record.add_digests(release.services, images)
        listed.add(release.origin, services, release.applications)
        listed.complete_current()
    return dataclasses.replace(
        stored,
        releases=listed.releases,
        services=listed.services,
        rolled_back=listed.rolled_back,
    )


def awaits_import(listed: record.Release, recorded: record.Release) -> bool:
    """True if the swarm's newest release is older than the record's, whatever their numbers."""
    return listed.origin.time < recorded.origin.time


def find_displaced_secrets(
    mirrored: yaml_edits.Values,
    foreign: Collection[yaml_edits.Path],
    is_own: Callable[[yaml_edits.Path, str], bool],
) -> yaml_edits.Values:
    """Return a sandbox's own settings that the `foreign` values of Azure have just replaced.

    This format wrote both into the project, so only the sandbox's mirror of that file still
    has them.
    """
    return {
        path: text
        for path, text in mirrored.items()
        if yaml_edits.overlaps(path, foreign) and is_own(path, text)
    }


class UnrecordedEntries:
    """Infers which values a running application took from an env file that is missing now.

    It compares the running services with the new specs. `resources` has the type and the outputs
    of each resource in the previous state.
    """

    def __init__(
        self,
        project: compose.Project,
        model: compose.StackSpec,
        resources: Sequence[tuple[str, Mapping[str, Any]]],
    ) -> None:
        self._project = project
        self._model = model
        self._services = []
        self._build_arguments = []
        self._references = {}
        for kind, outputs in resources:
            if kind == _SERVICE:
                spec = Service(outputs.get("spec", {}))
                self._services.append((str(outputs.get("name")), spec))
            elif kind == _BUILD:
                build = outputs.get("build") or {}
                self._build_arguments.append(build.get("buildArgs") or {})
            elif kind in _OBJECTS:
                field, prefix = _OBJECTS[kind]
                reference = f"{prefix}:{outputs.get('name')}{outputs.get('data', '')}"
                self._references[outputs.get(field, "")] = reference

    def list_lost(self, missing: env_sources.Use) -> set[str]:
        """List the variables whose values would change without a file."""
        if missing.service:
            return self._list_changed_entries(missing)
        return self._list_changed_variables(missing)

    def _list_changed_entries(self, missing: env_sources.Use) -> set[str]:
        """List the variables of a running service that may come from an `env_file`."""
        prefix = f"{_CONTAINER}.Env["
        changed = {
            path.removeprefix(prefix).removesuffix("]")
            for path in self._compare(missing.service)
            if path.startswith(prefix)
        }
        return set(filter(missing.needs, changed))

    def _list_changed_variables(self, missing: env_sources.Use) -> set[str]:
        """List the unset `${NAME}` variables whose absence changes a running service or build."""
        application = self._project.stack
        running = {
            name.removeprefix(f"{application}_")
            for name, spec in self._services
            if spec.labels.get(names.STACK_LABEL) == application
        }
        unset = list(filter(missing.needs, missing.requested))
        if not running or not unset:
            return set()

        baseline = self._convert({})
        kept = running & baseline.services.keys() & self._model.services.keys()
        changes = {service: self._compare(service) for service in kept}
        lost = set()
        for name in unset:
            probe = self._probe(name, baseline)
            if running & (probe.services.keys() - baseline.services.keys()):
                lost.add(name)
            if self._changes_build(baseline, probe):
                lost.add(name)
            for service, paths in changes.items():
                if _differ(baseline, probe, service, paths):
                    lost.add(name)
        return lost

    def _convert(self, invented: Mapping[str, str]) -> compose.StackSpec:
        """Load and convert the compose files again, with additional variables."""
        project = self._project
        environment = interpolation.chain(invented, project.given.environment)
        options = dataclasses.replace(project.given, environment=environment)
        again = loader.load_documents(
            project.named_files, project.stack, options, project.dialect
        )
        again.has_cronjob = project.has_cronjob
        compose.attach_local_files(again)
        return compose.convert(again)

    def _probe(self, name: str, baseline: compose.StackSpec) -> compose.StackSpec:
        """Convert the compose files with a dummy value for a variable, to find what it affects.

        `baseline` is the conversion without the variable. It is returned if no value has an effect.
        """
        forms = ["*"] if name == _PROFILES else [*stand_ins.FORMS, "false"]
        for form in forms:
            with contextlib.suppress(compose.ComposeError):
                probe = self._convert({name: form.format(7)})
                if probe != baseline:
                    return probe
        return baseline

    def _changes_build(
        self, baseline: compose.StackSpec, probe: compose.StackSpec
    ) -> bool:
        """True if a probed variable would change a build argument of a previously built image."""
        for service, build in baseline.builds.items():
            for name, _ in probe.builds[service].args.items() - build.args.items():
                values = [one[name] for one in self._build_arguments if name in one]
                if values and build.args.get(name) not in values:
                    return True
        return False

    def _compare(self, service: str) -> set[str]:
        """List the paths of the fields in which the update would replace a running value."""
        wanted = _flatten(_fill_secrets(self._model), service)
        changes = set()
        for name, spec in self._services:
            if name != self._model.services[service]["Name"] or not spec.is_readable:
                continue
            resolved = names.replace_references(spec.source, self._references)
            running = dict(comparison.flatten(resolved))
            changes |= {path for path in running if running[path] != wanted.get(path)}
            # The path of a port has its number, so a changed port is a removal and an addition.
            shortened = {_get_list(path) for path in running.keys() - wanted.keys()}
            shortened.discard(f"{_CONTAINER}.Env")
            added = wanted.keys() - running.keys()
            changes |= {path for path in added if _get_list(path) in shortened}
        return {path for path in changes if not path.endswith(_DERIVED)}


def _differ(
    first: compose.StackSpec,
    second: compose.StackSpec,
    service: str,
    paths: Collection[str],
) -> bool:
    """True if two models of an application differ in any of the given fields of a service."""
    old = _flatten(first, service)
    new = _flatten(second, service)
    return any(old.get(path) != new.get(path) for path in paths)


def _flatten(model: compose.StackSpec, service: str) -> _Fields:
    contents = {}
    for kind, objects in (("config", model.configs), ("secret", model.secrets)):
        for spec in objects.values():
            reference = f"{kind}:{spec['Name']}"
            contents[reference] = reference + spec["Data"]
    resolved = names.replace_references(model.services[service], contents)
    return dict(comparison.flatten(resolved))


def _fill_secrets(model: compose.StackSpec) -> compose.StackSpec:
    """Return a model with secret settings in place of their placeholders."""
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
    return filled


def _get_list(path: str) -> str:
    return path.partition("[")[0]
