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

    Refuse files that cannot travel as configs, and builds whose files are missing.
    """
    for name, service in project.services.items():
        if "build" in service:
            build = service["build"]
            context = pathlib.Path(build["context"])
            if "dockerfile_inline" in build:
                wanted = "a folder"
                exists = context.is_dir()
            else:
                dockerfile = build.get("dockerfile", "Dockerfile")
                wanted = f"a folder with the file {dockerfile}"
                exists = (context / dockerfile).is_file()
            if not exists:
                text = f"must be {wanted}; got '{build['context']}'."
                raise project.refuse(("services", name, "build", "context"), text)

        volumes = []
        for index, volume in enumerate(service.get("volumes", [])):
            if not isinstance(volume.get("source"), model.LocalPath):
                volumes.append(volume)
                continue
            try:
                volumes += _replace_mount(project, service, volume)
            except errors.Refusal as refusal:
                path = ("services", name, "volumes", index)
                raise project.refuse(path, refusal.text) from refusal
        service["volumes"] = volumes

    for key, volume in project.volumes.items():
        device = volume.get("driver_opts", {}).get("device")
        if isinstance(device, model.LocalPath):
            text = (
                "must be an absolute path, "
                "since the folder is on the nodes and not beside this file."
            )
            raise project.refuse(("volumes", key, "driver_opts", "device"), text)


def _replace_mount(
    project: model.Project,
    service: dict[str, Any],
    volume: dict[str, Any],
) -> list[dict[str, Any]]:
    """Add a mount's files to a service's configs; return the volumes that remain."""
    source = pathlib.Path(volume["source"])
    sections.check_inside(source, project.directory, project.options)
    if not volume.get("read_only"):
        raise errors.Refusal(
            f"must be read-only, since the nodes only get a copy of {source}; "
            "end it with :ro, or use a named volume for data."
        )
    if not source.exists():
        text = f"must name a file or folder that exists; {source} does not."
        raise errors.Refusal(text)

    files = [source]
    if not source.is_file():
        files = sorted(file for file in source.rglob("*") if file.is_file())
    if len(files) > _MOST_FILES:
        text = f"must have at most {_MOST_FILES} files; {source} has {len(files)}."
        raise errors.Refusal(text)

    limit = conversion.MAXIMUM_DATA["configs"]
    configs = []
    for file in files:
        status = file.stat()
        if not 1 <= status.st_size <= limit:
            raise errors.Refusal(
                f"must have files of 1 to {limit} bytes, "
                f"since they travel as configs; {file} has {status.st_size}."
            )

        # The key is short, and its hash tells it from that of any other file.
        path = os.path.relpath(file, project.directory)
        name = re.sub(r"[^A-Za-z0-9]+", "-", pathlib.Path(path).name)
        name = name.strip("-")[:_NAME_LENGTH]
        digest = hashlib.sha256(path.encode()).hexdigest()[:8]
        key = f"{name}-{digest}" if name else digest
        project.configs[key] = {"file": str(file)}

        relative = file.relative_to(source).as_posix()
        target = posixpath.normpath(posixpath.join(volume["target"], relative))
        mode = (status.st_mode & 0o777) | 0o444
        configs.append({"source": key, "target": target, "mode": mode})
    service["configs"] = [*service.get("configs", []), *configs]

    if source.is_file():
        return []
    return [{"type": "tmpfs", "target": volume["target"]}]
