"""Reads Pulumi.yaml and Pulumi.<stack>.yaml."""

import contextlib
import pathlib
from collections.abc import Iterable, Mapping
from typing import Any

import yaml

from azure_swarm import user_files
from azure_swarm.compose import documents, env_sources, errors, scalars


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
