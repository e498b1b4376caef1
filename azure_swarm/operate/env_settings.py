"""Reads and writes the env files in a stack's encrypted settings."""

import json
import os
import pathlib
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import compose, operate, user_files
from azure_swarm.compose import env_files, env_sources, pulumi_files, scalars, stand_ins
from azure_swarm.operate import settings_files
from azure_swarm.operate.stacks import Stack
lazy from azure_swarm.operate import program_values

# The program refuses a setting of more than 65,536 characters, and base64 adds a third.
_MAXIMUM_BYTES = 45_000


def read(stack: Stack) -> env_sources.StoredFiles:
    """Decrypt the env files in a stack's settings, or raise a `ToolError`."""
    return decode(stack, stack.pulumi.read("config", "--show-secrets", "--json") or {})


def read_if_set(stack: Stack) -> env_sources.StoredFiles:
    """Decrypt a stack's env files, but do not start Pulumi if `envFiles` is not set."""
    # The sandbox has its secrets in its own copy of the stack's file.
    file = stack.cloud.find_settings_file(stack.name)
    is_in_file = env_sources.SETTING in user_files.read_for_search(file)
    if is_in_file or stack.settings.get(env_sources.SETTING):
        return read(stack)
    return env_sources.StoredFiles()


def decode(stack: Stack, config: Mapping[str, Any]) -> env_sources.StoredFiles:
    """Parse the env files in the output of `pulumi config`, or raise a `ToolError`."""
    key = f"{stack.project.name}:{env_sources.SETTING}"
    setting = config.get(key, {}).get("objectValue") or {}
    for path, value in setting.items():
        if expected := env_sources.check_value(str(value)):
            raise operate.ToolError(
                f"Pulumi.{stack.name}.yaml: {key}[{path!r}] must be {expected}; "
                "upgrade azure-swarm, or delete the entry and import the file again."
            )
    return env_sources.StoredFiles(setting, stack.project.folder)


def check(
    stack: Stack,
    stored: env_sources.StoredFiles,
    changes: Mapping[pathlib.Path, bytes],
) -> None:
    """Raise a `ToolError` or a `ComposeError` if changed env files cannot be stored."""
    changed = env_sources.StoredFiles()
    changed.contents = {**stored.contents, **changes}
    size = sum(map(len, changed.contents.values()))
    if size > _MAXIMUM_BYTES:
        raise operate.ToolError(
            f"The env files of a stack must have at most {_MAXIMUM_BYTES} bytes in "
            f"total; got {size}. Remove comments, or move large values into secrets."
        )
    # Loading the compose files refuses contents that a deployment could not read.
    list_uses(stack, changed)


def write(
    stack: Stack,
    stored: env_sources.StoredFiles,
    changes: Mapping[pathlib.Path, bytes],
) -> None:
    """Validate changed env files, and then store them encrypted in the stack's settings."""
    check(stack, stored, changes)
    for file, content in changes.items():
        path = os.path.relpath(file, stack.project.folder)
        key = f"{env_sources.SETTING}[{json.dumps(path, ensure_ascii=False)}]"
        value = env_sources.encode(content)
        stack.pulumi.write_text(value, "config", "set", "--secret", "--path", key)


def list_uses(stack: Stack, stored: env_sources.StoredFiles) -> list[env_sources.Use]:
    """List each use of an env file by a stack's compose files, or raise a `ComposeError`."""
    folder = stack.project.folder
    passed = program_values.read(folder, stack.name, stack.settings).plain_variables
    uses = []
    for name, paths in settings_files.list_compose_files(stack.name, folder).items():
        files = [folder / path for path in paths]
        uses += _load(name, files, stack.settings, passed, stored).env_uses
    for use in uses:
        use.file = env_sources.normalize(use.file)
    return uses


def _load(
    name: str,
    files: Sequence[pathlib.Path],
    settings: Mapping[str, Any],
    passed: Mapping[str, str | int],
    stored: env_sources.StoredFiles,
) -> compose.Project:
    """Load an application, even if required variables or env files are missing."""
    given = pulumi_files.decrypt(settings_files.parse(settings["variables"]))
    # With Pulumi ESC, one secret variable hides the whole setting.
    entries = [*(given.items() if isinstance(given, dict) else ()), *passed.items()]
    variables = {key: scalars.format_scalar(value) for key, value in entries}
    invented = stand_ins.StandIns()
    absent: list[str] = []
    while True:
        variables[env_files.ABSENT] = "\n".join(absent)
        try:
            return compose.load(
                files,
                name,
                environment=invented.variables | variables,
                allow_outside=str(settings["composeAllowOutside"]).lower() == "true",
                stored=stored,
            )
        except compose.ComposeError as error:
            match error.missing:
                case ("env_file", path) if path not in absent:
                    absent.append(path)
                case _ if not invented.adjust(error):
                    raise
