"""Builds azure-swarm-core from the files and the metadata of azure-swarm."""

import pathlib
from typing import Any

from hatchling.builders import sdist, wheel
from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

_HERE = pathlib.Path(__file__).resolve().parent
# An sdist cannot refer to the folder above it, so it has a copy.
_COPY = "azure-swarm"
_WHOLE = _HERE / _COPY if (_HERE / _COPY).is_dir() else _HERE.parent


class Metadata(MetadataHookInterface):
    """Fills the dynamic fields, without the requirements for Azure."""

    def update(self, metadata: dict[str, Any]) -> None:
        whole = wheel.WheelBuilder(str(_WHOLE)).metadata
        project = whole.core
        metadata["classifiers"] = project.classifiers
        metadata["dependencies"] = [
            package for package in project.dependencies if "azure" not in package
        ]
        metadata["keywords"] = project.keywords
        metadata["readme"] = {"text": project.readme, "content-type": "text/markdown"}
        metadata["requires-python"] = project.requires_python
        metadata["scripts"] = project.scripts
        metadata["version"] = whole.version


class Files(BuildHookInterface):
    """Adds what the wheel or the sdist of azure-swarm has."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        included = build_data["force_include"]
        if self.target_name == "wheel":
            for file in wheel.WheelBuilder(str(_WHOLE)).recurse_included_files():
                included[file.path] = file.distribution_path
            return

        whole = sdist.SdistBuilder(str(_WHOLE))
        paths = [file.relative_path for file in whole.recurse_included_files()]
        for path in ["pyproject.toml", whole.metadata.core.readme_path, *paths]:
            included[str(_WHOLE / path)] = f"{_COPY}/{path}"
