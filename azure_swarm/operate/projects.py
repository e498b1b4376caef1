"""The Pulumi project that a command works on."""

import dataclasses
import functools
import pathlib
from typing import Any

import yaml

from azure_swarm import hints, operate

FILE = "Pulumi.yaml"
FOLDER = "deploy"
"""`init` writes the project into this folder of the application's repository."""


@dataclasses.dataclass(frozen=True)
class Project:
    """A folder with a Pulumi.yaml."""

    folder: pathlib.Path
    start: pathlib.Path = dataclasses.field(default=pathlib.Path(), compare=False)
    """The folder in which the user ran the command."""

    @functools.cached_property
    def description(self) -> dict[str, Any]:
        """The parsed contents of Pulumi.yaml.

        Raise a `ToolError` if the file is not valid YAML or has no project name.
        """
        file = self.folder / FILE
        try:
            found = yaml.load(file.read_bytes(), yaml.CSafeLoader)
        except yaml.YAMLError as error:
            problem = " ".join(str(error).split())
            raise operate.ToolError(f"{file} must be YAML; {problem}.") from error
        if not isinstance(found, dict) or not isinstance(found.get("name"), str):
            raise operate.ToolError(
                f"{file}: name must be the project's name; got none."
            )
        return found

    @property
    def name(self) -> str:
        """The project's name, which is also the namespace of its settings."""
        return str(self.description["name"])

    def find_settings_file(self, stack: str) -> pathlib.Path:
        """Return the path of a stack's settings file, whether or not it exists."""
        return self.folder / f"Pulumi.{stack}.yaml"

    def list_stacks(self) -> list[str]:
        """List the stacks that have a Pulumi.<stack>.yaml settings file."""
        files = self.folder.glob("Pulumi.*.yaml")
        return sorted(file.stem.removeprefix("Pulumi.") for file in files)


def find(start: pathlib.Path) -> Project:
    """Find the nearest Pulumi project, searching upwards from the `start` folder.

    Each folder's `deploy` subfolder is checked too. Raise a `ToolError` if no project
    is found.
    """
    for folder in (start, *start.parents):
        for place in (folder, folder / FOLDER):
            if (place / FILE).is_file():
                return Project(place.resolve(), start)
    raise operate.ToolError(
        f"There is no {FILE} or {FOLDER}/{FILE} in {start} or above it. "
        f"Run '{hints.current().program} init' beside your compose file."
    )
