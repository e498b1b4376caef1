"""Finds out whether a service's image contains a mounted folder, and adds the folder if not."""

import json
import os
import pathlib
import re
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm import compose
from azure_swarm.compose import dockerfile_copies, dockerfiles, dockerignore
from azure_swarm.scaffold import override
from azure_swarm.scaffold.override import Entry


def read_stage(project: compose.Project, name: str) -> dockerfiles.Stage:
    """Return the stage that a service builds, or an empty stage based on its pulled image."""
    build = dockerfiles.find_build(project, name)
    pulled = dockerfiles.Stage(project.services[name].get("image", ""))
    return dockerfiles.read_stage(build) if build else pulled


def contains(
    project: compose.Project, name: str, path: pathlib.Path, target: str
) -> bool:
    """True if a service's Dockerfile puts the files of a local path where they are mounted."""
    build = dockerfiles.find_build(project, name)
    if build is None:
        return False
    dockerfile = build.context / build.dockerfile
    ignore_file = dockerignore.find_file(build.context, dockerfile)
    relative = os.path.relpath(path, build.context)
    if path != build.context and relative in dockerignore.Ignored(ignore_file):
        return False

    return any(
        _is_same(copy.target / path.relative_to(build.context / copy.source), target)
        for copy in dockerfiles.read_stage(build).copies
        if path.is_relative_to(build.context / copy.source)
    )


def _is_same(in_image: pathlib.PurePosixPath, target: str) -> bool:
    """Compare container paths. A relative path starts in the base image's working directory."""
    if in_image.is_absolute():
        return in_image == pathlib.PurePosixPath(target)
    return not in_image.parts or target.endswith(f"/{in_image}")


def add_copies(
    project: compose.Project, name: str, copies: Mapping[str, pathlib.Path]
) -> Iterator[Entry]:
    """List the entries of a build that adds local folders, given by target, to an image."""
    service = project.services[name]
    path = ("services", name, "build")
    build = dockerfiles.find_build(project, name)
    if build and ("build" not in service or not dockerfiles.read_text(build)):
        # The service that builds this image adds the folders, or is refused.
        return

    folders = [*copies.values(), build.context] if build else list(copies.values())
    context = pathlib.Path(os.path.commonpath(folders))
    if build is None:
        text = f"FROM {get_written(project, name, 'image')}"
        yield Entry(("services", name, "image"), None, tag=override.RESET)
    else:
        text = override.escape(_move_dockerfile(build, context))
        if build.target:
            text += f"\nFROM {get_written(project, name, 'build', 'target')}"
        for key in sorted({"dockerfile", "target"} & service["build"].keys()):
            yield Entry((*path, key), None, tag=override.RESET)
    relative = os.path.relpath(context, project.directory)
    yield Entry((*path, "context"), override.escape(relative))

    lines = [line for line in text.splitlines() if line.strip()]
    # On a laptop, the service can write to the mounted files.
    user = _find_user(project, name)
    owner = f"--chown={user} " if user else ""
    for target, folder in copies.items():
        paths = [os.path.relpath(folder, context), target]
        copy = f"COPY {owner}{json.dumps(paths, ensure_ascii=False)}"
        lines.append(override.escape(copy))
    if build and not build.dockerfile_inline:
        lines.append(override.escape(dockerfile_copies.make_mark(project, build)))
    yield Entry((*path, "dockerfile_inline"), "\n".join(lines))


def get_written(project: compose.Project, name: str, *keys: str) -> object:
    """Return a service's value with its variables, which may differ between stacks."""
    for document in reversed(project.files):
        if written := document.get(("services", name, *keys)):
            return written
    # The value comes from `extends`.
    value: Any = project.services[name]
    for key in keys:
        value = value.get(key)
    if isinstance(value, list):
        return [override.escape(word) for word in value]
    return value


def _move_dockerfile(build: compose.Build, context: pathlib.Path) -> str:
    """Return a Dockerfile's text for another context."""
    text = dockerfiles.read_text(build)
    if context != build.context:
        # Docker 20.10 cannot build with additional contexts.
        text = dockerfiles.move_sources(text, os.path.relpath(build.context, context))
    return text


def check_owner(
    project: compose.Project, name: str, folder: pathlib.Path, target: str
) -> Iterator[str]:
    """Warn if a new volume belongs to root, because Docker takes the owner from the image."""
    user = _find_user(project, name)
    build = dockerfiles.find_build(project, name)
    has_owner = build and "chown" in dockerfiles.read_text(build) and folder.is_dir()
    if user and not has_owner:
        yield (
            f"Service '{name}' runs as {user}, and may be unable to write to the volume at "
            f"{target}. The image must contain that folder with this owner."
        )


def _find_user(project: compose.Project, name: str) -> str:
    """Return the user that a service runs as, or an empty string for root or if unknown."""
    user = project.services[name].get("user") or read_stage(project, name).user
    is_known = user and re.fullmatch(r"[\w.-]+(:[\w.-]+)?", user)
    return str(user) if is_known and user not in ("root", "0") else ""
