"""Warns of an inline Dockerfile of `init` whose original has been edited since."""

import hashlib
import os
import re

from azure_swarm.compose import conversion, dockerfiles, model

_MARK = re.compile(
    r"(?m)^# Copied from (?P<path>.+) at version (?P<version>[0-9a-f]+)$"
)
_HASH_DIGITS = 8


def make_mark(project: model.Project, build: conversion.Build) -> str:
    """Return the comment that names the file and the version of a build's Dockerfile."""
    path = os.path.relpath(build.context / build.dockerfile, project.directory)
    return f"# Copied from {path} at version {_hash(build)}"


def warn_of_outdated(project: model.Project) -> None:
    """Warn of each inline Dockerfile whose mark names another version of an existing file."""
    for name, service in project.services.items():
        mark = _MARK.search(service.get("build", {}).get("dockerfile_inline", ""))
        if mark is None:
            continue
        original = conversion.Build(
            project.directory, mark["path"], {}, "", tree=project.tree
        )
        version = _hash(original)
        if dockerfiles.read_text(original) and version != mark["version"]:
            reason = (
                f"is an outdated copy of {mark['path']}, so the edits of that file are not "
                "deployed. Repeat them here, and change the version in the comment to "
                f"{version}. Or move the added COPY into that file, and delete this build"
            )
            project.warn(("services", name, "build", "dockerfile_inline"), reason)


def _hash(build: conversion.Build) -> str:
    text = dockerfiles.read_text(build)
    return hashlib.sha256(text.encode()).hexdigest()[:_HASH_DIGITS]
