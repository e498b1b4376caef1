"""Writes the Pulumi project. Whatever can be refused is refused before the first write."""

import dataclasses
import importlib.metadata
import json
import os
import pathlib
import string
from collections.abc import Mapping
from typing import Any

import yaml

from azure_swarm import compose, hints, operate, pulumi_files
from azure_swarm.components import cluster_settings, inputs
from azure_swarm.components.swarm import port_lists
from azure_swarm.compose import sections
from azure_swarm.operate import projects
from azure_swarm.scaffold import choices, ignores, pins, review, shapes, trial

_TEMPLATES = pathlib.Path(__file__).with_name("templates")
_STACKS = ("dev", "test", "prod")
_PROGRAM = ("__main__.py", "requirements.txt", "test_stacks.py")
# By Pulumi.yaml, the next run knows the folder as ours. So it comes first.
_FILES = (projects.FILE, *(f"Pulumi.{stack}.yaml" for stack in _STACKS), *_PROGRAM)
_UNFINISHED = ".unfinished"
_LOCAL = (".venv", ".sandbox", ".pulumi", ".pytest_cache", "__pycache__")
_PACKAGES = ("pulumi", "pulumi-azure-native", "pulumi-docker")
_OUTSIDE = "  composeAllowOutside:\n    default: true"


@dataclasses.dataclass
class Report:
    """What was done and found. Paths are relative to the working folder."""

    name: str
    location: str
    created: list[str] = dataclasses.field(default_factory=list)
    kept: list[str] = dataclasses.field(default_factory=list)
    appended: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    public_ports: list[int | str] = dataclasses.field(default_factory=list)
    closed_ports: list[str] = dataclasses.field(default_factory=list)
    stacks: dict[str, dict[str, Any]] = dataclasses.field(default_factory=dict)
    warnings: list[str] = dataclasses.field(default_factory=list)
    missing: list[str] = dataclasses.field(default_factory=list)


def create(
    folder: pathlib.Path,
    file: str = "",
    name: str = "",
    location: str = "",
    pin: str = "",
) -> Report:
    """Write what the project lacks. `folder` is the working one. Raise a `ToolError`."""
    try:
        return _create(folder.resolve(), file, name, location, pin)
    except (compose.ComposeError, inputs.ComponentError) as error:
        raise operate.ToolError(str(error)) from error
    except OSError as error:
        raise operate.ToolError(f"{error.filename}: {error.strerror}.") from error


def _create(folder: pathlib.Path, file: str, name: str, location: str, pin: str) -> Report:
    source = folder / file
    if not file and not (folder / projects.FOLDER / projects.FILE).exists():
        source = choices.find_compose_file(folder)
    root = source.parent if not file and source.is_file() else folder
    target = root / projects.FOLDER

    if _has_project(target):
        description = projects.Project(target).description
        settings = pulumi_files.list_declared(description)
        application_name, _, path = settings["applications"][0].partition("=")
        source = pathlib.Path(os.path.normpath(target / path))
        report = Report(description["name"], settings.get("location", ""))
    else:
        application_name = choices.choose_name(name, source, root)
        report = Report(application_name, choices.choose_region(location))
