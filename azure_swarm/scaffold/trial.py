"""Runs a project against mocks, with stand-ins for missing secrets, variables and env files."""

import contextlib
import dataclasses
import json
import pathlib
from collections.abc import Mapping
from typing import Any

from azure_swarm import compose, pulumi_files
from azure_swarm.components.swarm import secret_values
from azure_swarm.compose import env_files, env_sources, secret_texts, stand_ins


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


def read(
    name: str,
    file: pathlib.Path,
    settings: Mapping[str, Any],
    stored: env_sources.StoredFiles | None = None,
) -> Application:
    """Read a compose file with a stack's settings. Raise a `ComposeError`."""
    invented = stand_ins.StandIns()
    variables = invented.variables
    secrets: dict[str, str] = {}
    absent: list[str] = []
    while True:
        given = {**variables, **settings.get("variables", {})}
        given[env_files.ABSENT] = "\n".join(absent)
        try:
            project = compose.load(
                [file],
                name,
                environment=secret_values.make_environment(given),
                allow_outside=settings.get("composeAllowOutside") in (True, "true"),
                secrets={**settings.get("secrets", {}), **secrets},
                stored=stored,
            )
            compose.attach_local_files(project)
            model = compose.convert(project)
            break
        except compose.ComposeError as error:
            match error.missing:
                case ("secret", secret) if secret not in secrets:
                    secrets[secret] = "stand-in"
                    continue
                case ("env_file", env_file) if env_file not in absent:
                    absent.append(env_file)
                    continue
            if not invented.adjust(error):
                raise

    passwords = [
        variable
        for path, (variable, _) in invented.untried.items()
        if secret_texts.holds_passwords(path) or path[:1] == ("secrets",)
    ]
    return Application(project, model, variables, secrets, absent, passwords)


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
    return {
        key: pulumi_files.decrypt_setting(key, value)
        for key, value in settings.items()
        if value is not None
    }


def make_stand_ins(folder: pathlib.Path, settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings `variables` and `secrets`, with stand-ins for what is missing."""
    variables = dict(settings.get("variables", {}))
    secrets = dict(settings.get("secrets", {}))
    stored = env_sources.StoredFiles(settings.get(env_sources.SETTING), folder)
    absent = []
    for entry in settings["applications"]:
        name, _, file = entry.partition("=")
        application = read(name, folder.resolve() / file, settings, stored)
        variables |= application.variables
        secrets |= application.secrets
        absent += application.absent
    if absent:
        variables[env_files.ABSENT] = "\n".join(absent)
    return {"variables": variables, "secrets": secrets}
