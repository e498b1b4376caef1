"""Finds out whether a service's image contains a mounted folder, and adds the folder if not."""

import json
import os
import pathlib
from collections.abc import Iterator, Mapping

from azure_swarm import compose
from azure_swarm.compose import dockerfiles, dockerignore
from azure_swarm.scaffold import override
from azure_swarm.scaffold.override import Entry

CODE_SUFFIXES = (".py", ".js", ".mjs", ".ts", ".rb", ".php", ".jar", ".html")
# A development image often copies only these, to install its dependencies.
_NOT_CODE = (
    ".yarn",
    "bin",
    "config",
    "docker",
    "patches",
    "prisma",
    "requirements",
    "scripts",
    "vendor",
)


def contains(
    project: compose.Project, name: str, path: pathlib.Path, target: str
) -> bool:
    """True if a service's Dockerfile puts the files of a local path where they are mounted."""
    build = dockerfiles.find_build(project, name)
    if build is None:
        return False
    ignore_file = dockerignore.find_file(
        build.context, build.context / build.dockerfile
    )
    relative = os.path.relpath(path, build.context)
    if path != build.context and relative in dockerignore.Ignored(ignore_file):
        return False

    stage = dockerfiles.read_stage(build)
    service = project.services[name]
    # A service that mounts its whole context at an unused path runs the image's code.
    is_unused = path == build.context and target not in str(
        [service.get(key) for key in ("working_dir", "command", "entrypoint")]
    )
    for copy in stage.copies:
        source = build.context / copy.source
        if path.is_relative_to(source):
            if is_unused or _is_same(copy.target / path.relative_to(source), target):
                return True
        elif source.is_relative_to(path) and _is_code(source, path):
            mounted = f"{target}/{source.relative_to(path)}"
            if is_unused or _is_same(copy.target, mounted):
                return True
    return False


def _is_same(in_image: pathlib.PurePosixPath, target: str) -> bool:
    """Compare container paths. A relative path starts in the base image's working directory."""
    if in_image.is_absolute():
        return in_image == pathlib.PurePosixPath(target)
    return not in_image.parts or target.endswith(f"/{in_image}")


def _is_code(source: pathlib.Path, folder: pathlib.Path) -> bool:
    """True if a copied part of a folder is source code or build output, and not a manifest."""
    if source.relative_to(folder).parts[0] in _NOT_CODE:
        return False
    is_output = (
        not os.path.exists(source) and not source.suffix and "*" not in source.name
    )
    return os.path.isdir(source) or is_output or source.suffix in CODE_SUFFIXES


def add_copies(
    project: compose.Project, name: str, copies: Mapping[pathlib.Path, str]
) -> Iterator[Entry]:
    """List the entries of a build that adds local folders to a service's image."""
    service = project.services[name]
    path = ("services", name, "build")
    build = dockerfiles.find_build(project, name)
    root = pathlib.Path(os.path.commonpath(list(copies)))
    if build is None:
        lines = [f"FROM {service.get('image')}"]
        yield Entry(("services", name, "image"), None, tag=override.RESET)
        yield Entry((*path, "context"), _write_path(project, root))
        origin = ""
    elif "build" not in service or not _has_dockerfile(build):
        # The service that builds this image adds the folders, or is refused.
        return
    else:
        lines = dockerfiles.read_text(build).splitlines()
        lines += [f"FROM {build.target}"] if build.target else []
        for key in sorted({"dockerfile", "target"} & service["build"].keys()):
            yield Entry((*path, key), None, tag=override.RESET)
        origin = "" if root.is_relative_to(build.context) else "--from=mounted "
        if origin:
            yield Entry(
                (*path, "additional_contexts", "mounted"), _write_path(project, root)
            )
        else:
            root = build.context

    for folder, target in copies.items():
        paths = json.dumps([os.path.relpath(folder, root), target], ensure_ascii=False)
        lines.append(f"COPY {origin}{paths}")
    text = "\n".join(line for line in lines if line.strip())
    yield Entry((*path, "dockerfile_inline"), override.escape(text))


def _has_dockerfile(build: compose.Build) -> bool:
    return bool(build.dockerfile_inline) or (build.context / build.dockerfile).is_file()


def _write_path(project: compose.Project, folder: pathlib.Path) -> str:
    return override.escape(os.path.relpath(folder, project.directory))
