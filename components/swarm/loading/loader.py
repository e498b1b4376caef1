"""Loads the compose files of a cluster's applications with the stack's settings."""

import dataclasses
from collections.abc import Collection, Mapping, Sequence

import pulumi

from azure_swarm import compose
from azure_swarm.components import inputs, upgrade_consent
from azure_swarm.components.swarm import compose_stack
from azure_swarm.components.swarm.loading import (
    application_files,
    file_records,
    moved_settings,
)
from azure_swarm.components.swarm.variables import env_values, secret_values
from azure_swarm.compose import env_sources, interpolation
from azure_swarm.releases import deployed_files


@dataclasses.dataclass(frozen=True)
class Settings:
    """The inputs of a `Cluster` with which its compose files are loaded."""

    allow_outside: bool = False
    variables: secret_values.Variables = dataclasses.field(
        default_factory=dict, repr=False
    )
    secrets: Mapping[str, pulumi.Input[str]] = dataclasses.field(
        default_factory=dict, repr=False
    )
    env_files: Mapping[str, str] = dataclasses.field(default_factory=dict, repr=False)
    replicas: Mapping[str, int] = dataclasses.field(default_factory=dict)


class Loader:
    """Loads each application from its chosen files, or raises a `ComponentError`."""

    def __init__(
        self,
        files: Mapping[str, application_files.ApplicationFiles],
        settings: Settings,
    ) -> None:
        self._files = files
        self._settings = settings
        self._environments: list[interpolation.Variables] = []
        self._needs: dict[str, moved_settings.Needs] = {}
        # The checkout's projects, whose settings may already be there; None if one cannot load.
        self._upcoming: list[compose.Project | None] = []
        self.projects: list[compose.Project] = []
        self.guards: list[moved_settings.Guard] = []
        """One for each application whose edits wait."""
        for name, own in files.items():
            project, self._needs[name] = self._load(name, own.paths, own.stored)
            own.check_unrecorded(project)
            own.keep_tags(project)
            upgrade_consent.refuse_job_runs(project)
            env_values.report_unread(project)
            self.projects.append(project)
            if own.waiting:
                self._add_guard(name, own)

    def _load(
        self, name: str, paths: Sequence[str], stored: env_sources.StoredFiles
    ) -> tuple[compose.Project, moved_settings.Needs]:
        settings = self._settings
        environment = secret_values.make_environment(dict(settings.variables))
        self._environments.append(environment)
        project = compose_stack.load_project(
            name,
            paths,
            environment,
            allow_outside=settings.allow_outside,
            secrets=settings.secrets,
            stored=stored,
            replicas=settings.replicas,
        )
        return project, moved_settings.read_needs(project, environment)

    def _add_guard(self, name: str, files: application_files.ApplicationFiles) -> None:
        stored = env_sources.StoredFiles(self._settings.env_files)
        try:
            project, needs = self._load(name, files.listed, stored)
        except inputs.ComponentError:
            # The next release may need a setting that this stack does not have yet.
            project = None
            needs = moved_settings.Needs()
        self._upcoming.append(project)
        way = files.advise_using_checkout()
        self.guards.append(moved_settings.Guard(name, self._needs[name], needs, way))

    def report_unused(self, deployed: Collection[str], *, is_complete: bool) -> None:
        """After the conversion, warn of unused secrets and variables, and refuse such replicas.

        `deployed` are the services that run. `is_complete` is false if an application waits.
        """
        settings = self._settings
        projects = [*self.projects, *filter(None, self._upcoming)]
        unknown = compose_stack.explain_unknown_replicas(settings.replicas, projects)
        if None in self._upcoming or not is_complete:
            # Any setting may be meant for the files that were not loaded.
            if unknown:
                pulumi.warn(unknown)
            return
        # The key of a service that this release removes had to stay until now.
        former = {*deployed, *(name.partition("_")[2] for name in deployed)}
        others = {
            key: settings.replicas[key] for key in settings.replicas.keys() - former
        }
        if refusal := compose_stack.explain_unknown_replicas(others, projects):
            raise inputs.ComponentError(refusal)
        if unknown:
            pulumi.warn(unknown)
        used = {name for project in projects for name in project.outputs}
        for name in sorted(settings.secrets):
            if f"secrets.{name}" not in used:
                pulumi.warn(
                    f"secrets.{name} has no effect: no compose file declares such a secret "
                    f"of its own. If it is a variable, set variables.{name} instead."
                )
        # An encrypted env file may use any variable.
        if not env_sources.StoredFiles(settings.env_files).is_encrypted:
            used = {name for one in self._environments for name in one.used}
            for name in sorted(settings.variables.keys() - used):
                pulumi.warn(f"variables.{name} has no effect: no compose file uses it.")

    def describe_files(
        self, models: Mapping[str, compose.StackSpec]
    ) -> dict[str, deployed_files.DeployedFiles]:
        """Return the files that each application has read, after its conversion to a model."""
        described = {}
        for project in self.projects:
            name = project.stack
            variables = sorted(self._needs[name].supplied)
            described[name] = file_records.describe(
                self._files[name], project, models[name], variables
            )
        return described
