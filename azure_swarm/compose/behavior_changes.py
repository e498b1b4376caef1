"""What a compose file means now, and did not mean to an earlier release.

Each `Reading` can change a running service although its file is unchanged. The preview
names it, and tests/upgrade demands one for each change of a service.
"""

import dataclasses
import itertools
import re
from collections.abc import Callable, Mapping
from typing import Any

from azure_swarm.compose import (
    conversion,
    errors,
    loader,
    local_files,
    local_folders,
    model,
)
from azure_swarm.engine_api import comparison, names

Fields = Mapping[str, Any]
"""The values of a ServiceSpec by path. A reference has the data of its object."""

_JOB = r"^Mode\.\w+Job"
_OBJECTS = (("networks",), ("volumes",), ("configs",), ("secrets",))
_MODES_OF_GIT = (0o644, 0o755)


@dataclasses.dataclass(frozen=True)
class Service:
    """A service as it runs, and as its file is read now."""

    project: model.Project
    name: str
    running: Fields
    wanted: Fields
    without_dotenv: Fields
    """The fields that `.env` decides, with the values that they have without it."""

    def list_changed(self, pattern: str) -> list[str]:
        """List the paths that match a pattern, and whose values change."""
        return [
            path
            for path in {**self.running, **self.wanted}
            if re.search(pattern, path)
            and self.running.get(path) != self.wanted.get(path)
        ]

    def gains(self, pattern: str) -> bool:
        """True if it gets a field that matches a pattern, and has run without any."""
        had = any(re.search(pattern, path) for path in self.running)
        return not had and bool(self.list_changed(pattern))

    @property
    def keys(self) -> Mapping[str, Any]:
        """Its keys in the project."""
        return self.project.services[self.name]

    @property
    def variables(self) -> str:
        """The variables of `.env` that its keys mention, or else the file's objects."""
        own: list[errors.Path] = [("services", self.name)]
        for paths in (own, _OBJECTS):
            pairs = itertools.product(self.project.files, paths)
            written = [file.get(path) for file, path in pairs]
            words = set(re.findall(r"\w+", str(written)))
            if found := sorted(words & _list_dotenv(self.project)):
                return ", ".join([*found[:-2], " and ".join(found[-2:])])
        return "variables"


@dataclasses.dataclass(frozen=True)
class Reading:
    """One difference from an earlier release."""

    cause: str
    """What the preview says, with how to keep the service as it runs."""
    fields: str
    """A pattern for the paths of a spec that it may change."""
    applies: Callable[[Service], bool]
    """Whether a service runs as the earlier release has read it."""


def _runs_without_dotenv(service: Service) -> bool:
    changed = service.without_dotenv.keys() & service.list_changed("")
    earlier = service.without_dotenv
    return any(service.running.get(path) == earlier[path] for path in changed)


def _has_mode_of_umask(service: Service) -> bool:
    return any(
        service.running.get(path) not in (None, *_MODES_OF_GIT)
        and service.wanted.get(path) in _MODES_OF_GIT
        for path in service.list_changed(r"Configs\[.*File\.Mode$")
    )


def _has_leftover(service: Service) -> bool:
    paths = service.list_changed(r"Configs\[.*File\.Name$")
    targets = "/".join(service.running.get(path, "") for path in paths)
    return any(map(local_folders.is_leftover, targets.split("/")))


# Add new ones at the end: a state has the number of those that each service has got.
READINGS = (
    Reading(
        ".env now sets {variables} of {name}; delete the lines that are not meant for it",
        "",
        _runs_without_dotenv,
    ),
    Reading(
        "security_opt now applies to {name}; to keep the previous behavior, remove the key",
        "Privileges",
        lambda service: service.gains(r"Privileges\.(?!CredentialSpec)"),
    ),
    Reading(
        'restart: "no" now leaves {name} down when it ends; for a server, remove the key',
        "RestartPolicy",
        lambda service: (
            service.keys.get("restart", "").startswith("no")
            and service.gains("RestartPolicy")
            and not service.gains(_JOB)
        ),
    ),
    Reading(
        "service_completed_successfully now replaces {name} by a job, which runs once; "
        "for a server, wait with service_started",
        "^Mode|^UpdateConfig|RestartPolicy",
        lambda service: (
            service.name
            in service.project.list_awaited("service_completed_successfully")
            and service.gains(_JOB)
        ),
    ),
    Reading(
        "entrypoint: [] now runs the command of {name} without the image's entrypoint; "
        "to keep that, remove the key",
        r"ContainerSpec\.(Command|Args)$",
        lambda service: (
            service.keys.get("entrypoint") == [] and service.gains(r"\.Command$")
        ),
    ),
    Reading(
        "exec now lets {name} run programs from its tmpfs; to forbid that, remove the word",
        "TmpfsOptions",
        lambda service: service.gains(r"TmpfsOptions\.Options"),
    ),
    Reading(
        "the local files of {name} now have the mode 0644 or 0755, whatever your umask",
        r"Configs\[.*File\.Mode$",
        _has_mode_of_umask,
    ),
    Reading(
        "the local folders of {name} are now deployed without leftovers such as .DS_Store",
        r"Configs\[",
        _has_leftover,
    ),
)


def flatten(stack: conversion.StackSpec, name: str) -> Fields:
    """Return the fields of a service."""
    contents = {}
    for kind, objects in (("config", stack.configs), ("secret", stack.secrets)):
        for spec in objects.values():
            reference = f"{kind}:{spec['Name']}"
            contents[reference] = reference + spec["Data"]
    service = names.replace_references(stack.services[name], contents)
    return dict(comparison.flatten(service))


def find_dotenv_fields(project: model.Project) -> dict[str, Fields]:
    """Return `Service.without_dotenv` by service. Files with version 3 did not read `.env`."""
    if project.dialect is not model.Dialect.STACK or not _list_dotenv(project):
        return {}
    try:
        now = convert_again(project, project.given)
        earlier = convert_again(
            project, dataclasses.replace(project.given, dotenv=False)
        )
    except errors.ComposeError:
        # These files have never run without `.env`.
        return {}

    fields: dict[str, Fields] = {}
    for name in now.services.keys() & earlier.services.keys():
        old = flatten(earlier, name)
        new = flatten(now, name)
        changed = [path for path in {**old, **new} if old.get(path) != new.get(path)]
        fields[name] = {path: old.get(path) for path in changed}
    return fields


def _list_dotenv(project: model.Project) -> set[str]:
    return set(project.options.environment) - set(project.given.environment)


def convert_again(
    project: model.Project, options: model.Options
) -> conversion.StackSpec:
    """Load and convert the files of a project with other options."""
    again = loader.load_documents(
        project.named_files, project.stack, options, project.dialect
    )
    again.has_cronjob = project.has_cronjob
    local_files.attach(again)
    return conversion.convert(again)
