"""Brings files of this machine to the nodes.

`./nginx.conf:/etc/nginx/nginx.conf:ro` names a file that is here, while its container
runs on a node. So the content travels as a config, and a change of it updates the
service. A folder becomes a config for each of its files, in an empty folder of the
container. Images are built here, so their files only have to exist.
"""

import hashlib
import os
import pathlib
import posixpath
import re
from typing import Any

from azure_swarm.compose import conversion, errors, model, sections

_MOST_FILES = 50
_NAME_LENGTH = 12


def attach(project: model.Project) -> None:
    """Replace the mounts of local files by configs.

    Refuse what cannot travel, and builds without files.
    """
    for name, service in project.services.items():
        if "build" in service:
            _check_build(project, name)
        volumes = []
        for index, volume in enumerate(service.get("volumes", [])):
            if not isinstance(volume.get("source"), model.LocalPath):
                volumes.append(volume)
                continue
            try:
                volumes += _attach(project, service, volume)
            except errors.Refusal as refusal:
                raise project.refuse(
                    ("services", name, "volumes", index), refusal.text
                ) from refusal
        service["volumes"] = volumes
    for key, volume in project.volumes.items():
        if isinstance(volume.get("driver_opts", {}).get("device"), model.LocalPath):
            text = (
                "must be an absolute path, since the folder is on the nodes and not "
                "beside this file."
            )
            raise project.refuse(("volumes", key, "driver_opts", "device"), text)


def _check_build(project: model.Project, name: str) -> None:
    build = project.services[name]["build"]
    context = pathlib.Path(build["context"])
    dockerfile = build.get("dockerfile", "Dockerfile")
    inline = "dockerfile_inline" in build
    if not (context.is_dir() if inline else (context / dockerfile).is_file()):
        wanted = "a folder" if inline else f"a folder with the file {dockerfile}"
        raise project.refuse(
            ("services", name, "build", "context"),
            f"must be {wanted}; got '{build['context']}'.",
        )


def _attach(
    project: model.Project, service: dict[str, Any], volume: dict[str, Any]
) -> list[dict[str, Any]]:
    """Add the files of a mount to a service's configs, and return the volume that remains."""
    source = sections.check_inside(
        pathlib.Path(volume["source"]), project.directory, project.options
    )
    if not volume.get("read_only"):
        hint = "end it with :ro, or use a named volume for data"
        raise errors.Refusal(
            f"must be read-only, since the nodes only get a copy of {source}; {hint}."
        )
    if not source.exists():
        raise errors.Refusal(
            f"must name a file or folder that exists; {source} does not."
        )
    files = (
        [source]
        if source.is_file()
        else sorted(file for file in source.rglob("*") if file.is_file())
    )
    if len(files) > _MOST_FILES:
        raise errors.Refusal(
            f"must have at most {_MOST_FILES} files; {source} has {len(files)}."
        )
    configs = []
    for file in files:
        size = file.stat().st_size
        if not 1 <= size <= conversion.MAXIMUM_DATA["configs"]:
            limit = conversion.MAXIMUM_DATA["configs"]
            raise errors.Refusal(
                f"must have files of 1 to {limit} bytes, "
                f"since they travel as configs; {file} has {size}."
            )
        key = _make_key(os.path.relpath(file, project.directory))
        project.configs[key] = {"file": str(file)}
        target = posixpath.normpath(
            posixpath.join(volume["target"], file.relative_to(source).as_posix())
        )
        configs.append(
            {
                "source": key,
                "target": target,
                "mode": file.stat().st_mode & 0o777 | 0o444,
            }
        )
    service["configs"] = [*service.get("configs", []), *configs]
    return [] if source.is_file() else [{"type": "tmpfs", "target": volume["target"]}]


def _make_key(path: str) -> str:
    """Return a short name for the config of a file, which differs from that of any other file."""
    name = re.sub(r"[^A-Za-z0-9]+", "-", pathlib.Path(path).name).strip("-")[
        :_NAME_LENGTH
    ]
    return f"{name}-{hashlib.sha256(path.encode()).hexdigest()[:8]}".removeprefix("-")
