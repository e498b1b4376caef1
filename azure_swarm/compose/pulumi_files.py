"""Reads Pulumi.yaml and Pulumi.<stack>.yaml."""

import contextlib
import json
import pathlib
from collections.abc import Iterable, Mapping
from typing import Any

import yaml

from azure_swarm import user_files
from azure_swarm.compose import documents, env_sources, errors, scalars

UNSET = "<unset>"
"""The value with which a stack leaves one of the project's variables unset."""


def read(file: pathlib.Path) -> Any:
    """Return what a file of any program says. Raise an `OSError` or a `FileError`."""
    try:
        return read_strictly(file)
    except errors.FileError:
        with contextlib.suppress(yaml.YAMLError):
            return yaml.safe_load(file.read_bytes())
        raise


def read_strictly(file: pathlib.Path) -> Any:
    """Like `read`, but refuse what no setting of ours has, such as a number as a key."""
    text = user_files.read(file)
    values = documents.read_values(text, pathlib.Path(file.name), _resolve)
    return next(iter(values), None)


def _resolve(text: str) -> Any:
    """Return the value of an unquoted scalar. Pulumi keeps a date as it is written."""
    value = scalars.resolve(text)
    return text if isinstance(value, scalars.Timestamp) else value


def list_declared(project: Mapping[str, Any]) -> dict[str, Any]:
    """List the keys that a Pulumi.yaml declares, each with its default or None.

    The project's own keys lose their namespace.
    """
    declared = {}
    for key, entry in (project.get("config") or {}).items():
        name = key.removeprefix(f"{project.get('name')}:")
        declared[name] = entry
        if isinstance(entry, dict):
            # The project's own settings have a default; other settings have a value.
            declared[name] = entry.get("value", entry.get("default"))
    return declared


def parse_variables(setting: Any) -> Any:
    """Return the setting `variables`, decoded if it is a JSON string, or {} if it is absent."""
    with contextlib.suppress(TypeError, ValueError):
        return json.loads(setting)
    return {} if setting is None else setting


def read_shared_variables(project: pathlib.Path | None) -> dict[str, Any]:
    """Return the `variables` of a Pulumi.yaml, if there is one. Raise like `read`."""
    description = read(project) if project and project.exists() else None
    if not isinstance(description, dict):
        return {}
    return select_variables(list_declared(description))


def select_variables(declared: Mapping[str, Any]) -> dict[str, Any]:
    """Return the `variables` in the result of `list_declared`."""
    shared = parse_variables(declared.get("variables"))
    return shared if isinstance(shared, dict) else {}


def merge_variables(shared: Mapping[str, Any], own: Any) -> Any:
    """Add a stack's `variables` to the project's. Pulumi itself would replace the whole map.

    A setting that is no map, or that is encrypted as a whole, is returned as it is.
    """
    entries = parse_variables(own)
    if not isinstance(entries, dict) or entries.keys() == {"secure"}:
        return own
    return drop_unset({**shared, **entries})


def drop_unset(variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return the variables that a stack does not unset."""
    return {name: value for name, value in variables.items() if value != UNSET}


def group_applications(entries: Iterable[str]) -> dict[str, list[str]]:
    """Return each application's compose files, given the entries of `applications`."""
    files: dict[str, list[str]] = {}
    for entry in entries:
        name, path = entry.split("=", 1)
        files.setdefault(name, []).append(path)
    return files


def decrypt_setting(key: str, value: Any) -> Any:
    """Like `decrypt`, with a sample that is valid for the setting with this key."""
    match key.rpartition(":")[2]:
        case "alertmanagerConfig":
            return decrypt(value, "{route: {}, receivers: []}")
        case "notify":
            return decrypt(value, "https://example.org/hook")
        case env_sources.SETTING:
            sample = env_sources.encode(env_sources.ENCRYPTED)
            files = decrypt(value, sample)
            # With Pulumi ESC, the paths are hidden too.
            return {} if files == sample else files
    return decrypt(value)


def decrypt(value: Any, sample: str = "user:password") -> Any:
    """Return a setting with a sample in place of each encrypted value.

    Only Pulumi can really decrypt them.
    """
    if not isinstance(value, dict):
        return value
    if "secure" in value:
        return sample
    return {key: decrypt(item, sample) for key, item in value.items()}
