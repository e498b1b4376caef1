"""Runs a project against mocks, with stand-ins for missing secrets, variables and env files."""

import contextlib
import dataclasses
import json
import pathlib
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.components.swarm.variables import secret_values
from azure_swarm.compose import (
    env_files,
    env_sources,
    pulumi_files,
    secret_texts,
    stand_ins,
)
from azure_swarm.operate import program_values


@dataclasses.dataclass
class Application:
    """A compose file, and the stand-ins with which it was read."""

    project: compose.Project
    model: compose.StackSpec
    variables: dict[str, str]
    secrets: dict[str, str]
    absent: list[str]
    """The paths of the env files that do not exist."""
    passwords: list[str]
    """The variables with stand-ins that may be passwords."""


class _Reader:
    """Loads compose files again and again, each time with one more stand-in."""

    def __init__(
        self,
        name: str,
        files: Sequence[pathlib.Path],
        settings: Mapping[str, Any],
        stored: env_sources.StoredFiles | None = None,
    ) -> None:
        self._name = name
        self._files = files
        self._settings = settings
        self._stored = stored
        self.invented = stand_ins.StandIns()
        self.secrets: dict[str, str] = {}
        self.absent: list[str] = []

    def load(self) -> compose.Project:
        """Load the files with the stand-ins so far."""
        variables = pulumi_files.drop_unset(self._settings.get("variables", {}))
        given = {**self.invented.variables, **variables}
        given[env_files.ABSENT] = "\n".join(self.absent)
        return compose.load(
            self._files,
            self._name,
            environment=secret_values.make_environment(given),
            allow_outside=self._settings.get("composeAllowOutside") in (True, "true"),
            secrets={**self._settings.get("secrets", {}), **self.secrets},
            stored=self._stored,
        )

    def repeat[T](self, attempt: Callable[[], T]) -> T:
        """Call a function until it no longer fails because something is missing."""
        while True:
            try:
                return attempt()
            except compose.ComposeError as error:
                match error.missing:
                    case ("secret", secret) if secret not in self.secrets:
                        self.secrets[secret] = "stand-in"
                    case ("env_file", env_file) if env_file not in self.absent:
                        self.absent.append(env_file)
                    case _ if not self.invented.adjust(error):
                        error.args = (f"{error}{self.invented.explain(error)}",)
                        raise


def load(
    name: str, files: Sequence[pathlib.Path], settings: Mapping[str, Any]
) -> compose.Project:
    """Load compose files that a swarm may be unable to run. Raise a `ComposeError`."""
    reader = _Reader(name, files, settings)
    return reader.repeat(reader.load)


def read(
    name: str,
    file: pathlib.Path | Sequence[pathlib.Path],
    settings: Mapping[str, Any],
    stored: env_sources.StoredFiles | None = None,
    edit: Callable[[compose.Project], None] = lambda _project: None,
) -> Application:
    """Read one or more compose files with a stack's settings. Raise a `ComposeError`.

    `edit` changes the loaded project before its conversion.
    """
    files = [file] if isinstance(file, pathlib.Path) else file
    reader = _Reader(name, files, settings, stored)

    def convert() -> tuple[compose.Project, compose.StackSpec]:
        project = reader.load()
        edit(project)
        compose.attach_local_files(project)
        return project, compose.convert(project)

    project, model = reader.repeat(convert)
    passwords = [
        variable
        for path, (variable, _) in reader.invented.untried.items()
        if secret_texts.holds_passwords(path) or path[:1] == ("secrets",)
    ]
    variables = reader.invented.variables
    return Application(
        project, model, variables, reader.secrets, reader.absent, passwords
    )


def read_settings(folder: pathlib.Path, stack: str) -> dict[str, Any]:
    """Return what the files of a project set for a stack, if that has a file yet."""
    description = pulumi_files.read(folder / "Pulumi.yaml")
    settings = pulumi_files.list_declared(description)
    file = folder / f"Pulumi.{stack}.yaml"
    sections = pulumi_files.read(file) if file.exists() else None
    for key, value in ((sections or {}).get("config") or {}).items():
        settings[key.removeprefix(f"{description['name']}:")] = value
    for key in ("applications", "variables", "secrets"):
        # `pulumi config set` writes JSON as text.
        with contextlib.suppress(KeyError, TypeError, ValueError):
            settings[key] = json.loads(settings[key])
    if isinstance(own := settings.get("variables"), dict):
        # The program gets these settings, so they keep the entries that unset a variable.
        shared = pulumi_files.read_shared_variables(folder / "Pulumi.yaml")
        settings["variables"] = shared | own
    decrypted = {
        key: pulumi_files.decrypt_setting(key, value)
        for key, value in settings.items()
        if value is not None
    }
    return program_values.add_to_settings(folder, stack, decrypted)


def make_stand_ins(folder: pathlib.Path, settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings `variables` and `secrets`, with stand-ins for what is missing."""
    variables = dict(settings.get("variables", {}))
    secrets = dict(settings.get("secrets", {}))
    stored = env_sources.StoredFiles(settings.get(env_sources.SETTING), folder)
    absent = []
    for name, paths in pulumi_files.group_applications(
        settings["applications"]
    ).items():
        files = [folder.resolve() / path for path in paths]
        application = read(name, files, settings, stored)
        variables |= application.variables
        secrets |= application.secrets
        absent += application.absent
    if absent:
        variables[env_files.ABSENT] = "\n".join(absent)
    return {"variables": variables, "secrets": secrets}
