"""Fetches the git submodules that a deployment reads, in a runner's fresh clone."""

import os
import pathlib
import subprocess
import urllib.parse
from collections.abc import Callable, Iterable, Mapping

from azure_swarm import compose, lookups, operate
from azure_swarm.compose import build_reads, conversion, file_trees
from azure_swarm.operate import terminal
from azure_swarm.operate.ci import steps

_TOKEN = "SUBMODULES_TOKEN"
# git's shell expands the variable, so the token is in no argument, URL or file.
_CREDENTIAL_HELPER = (
    f'!f() {{ echo username=x-access-token; echo "password=${_TOKEN}"; }}; f'
)

Reader = Callable[[file_trees.Tree], Iterable[conversion.Build]]
"""Reads a project's applications from a tree, and yields their builds."""


class _RecordingTree(file_trees.Tree):
    """This machine's files, with a record of the paths that a reader has asked for."""

    def __init__(self) -> None:
        super().__init__()
        self.paths: set[pathlib.Path] = set()

    def __contains__(self, path: pathlib.Path) -> bool:
        # Each question about a file or a mounted folder starts with this one.
        self.paths.add(path)
        return super().__contains__(path)

    def read(self, file: pathlib.Path) -> bytes:
        self.paths.add(file)
        return super().read(file)

    def choose_dockerfile(self, build: Mapping[str, str]) -> str:
        dockerfile = super().choose_dockerfile(build)
        self.paths.add(pathlib.Path(build["context"], dockerfile))
        return dockerfile

    def has_used(self, submodule: pathlib.Path) -> bool:
        """True if a submodule has a recorded path, or is in a mounted folder."""
        paths = [pathlib.Path(os.path.realpath(path)) for path in self.paths]
        # A folder with nothing but empty submodules is mistaken for a data folder.
        folders = map(os.path.realpath, [*self.mounted_folders, *self._data_folders])
        is_mounted = any(map(submodule.is_relative_to, folders))
        return is_mounted or any(path.is_relative_to(submodule) for path in paths)


def fetch_needed(folder: pathlib.Path, read: Reader) -> None:
    """Fetch the submodules of a folder's repository that `read` or its builds need.

    Raise a `ToolError` if one cannot be fetched.
    """
    top = lookups.git(folder, "rev-parse", "--show-toplevel") or bytes(folder)
    root = pathlib.Path(os.fsdecode(top).removesuffix("\n"))
    # A fetched submodule may have compose files, Dockerfiles and submodules of its own.
    while missing := _list_missing(root):
        tree = _RecordingTree()
        built: set[pathlib.Path] = set()
        failure = None
        try:
            for build in read(tree):
                built.update(_list_read(build))
        except (compose.ComposeError, operate.ToolError) as error:
            failure = error

        needed = [one for one in missing if one in built or tree.has_used(one)]
        for submodule in needed:
            _fetch(root, submodule)
        if not needed:
            if failure:
                _try_all(root, missing, failure)
            return


def _try_all(
    root: pathlib.Path, missing: Iterable[pathlib.Path], failure: Exception
) -> None:
    """Fetch whatever is available. The deployment reports the `failure`, if it has it too."""
    terminal.log(f"Fetching all submodules, because their use is unknown: {failure}")
    for submodule in missing:
        try:
            _fetch(root, submodule, "--recursive")
        except operate.ToolError as error:
            terminal.log(f"Warning: {error}")


def _list_missing(repository: pathlib.Path) -> list[pathlib.Path]:
    """List the submodules that are not checked out, also inside those that are."""
    submodules = lookups.list_submodules(repository)
    return [one for one in submodules if not (one / ".git").exists()]


def _list_read(build: conversion.Build) -> list[pathlib.Path]:
    """List the submodules that a build may read, assuming that no base image has `ONBUILD`."""
    reads = build_reads.find(build)
    paths = reads.list_relevant(dict.fromkeys(reads.bases, False))
    return build_reads.list_submodules(build, paths)


def _fetch(root: pathlib.Path, submodule: pathlib.Path, *options: str) -> None:
    server = steps.get_variable("GITHUB_SERVER_URL")
    host = urllib.parse.urlsplit(server).hostname
    # A runner has no SSH key.
    settings = [
        f"url.{server}/.insteadOf=git@{host}:",
        f"url.{server}/.insteadOf=ssh://git@{host}/",
    ]
    if os.environ.get(_TOKEN):
        # The empty value turns off the machine's own helpers, which could store the token.
        settings += [
            f"credential.{server}.helper=",
            f"credential.{server}.helper={_CREDENTIAL_HELPER}",
        ]
    git = ["git", *(word for setting in settings for word in ("-c", setting))]
    update = ["submodule", "update", "--init", "--checkout", "--depth=1", *options]
    done = subprocess.run(
        [*git, *update, "--", submodule.name],
        cwd=submodule.parent,
        env={**os.environ, "GIT_TERMINAL_PROMPT": "0"},
    )
    if done.returncode != 0 or not (submodule / ".git").exists():
        raise operate.ToolError(
            f"Submodule {submodule.relative_to(root)} cannot be fetched. If it is private, "
            f"store a token that can read it in the repository's secret {_TOKEN} "
            "(docs/ci.md#fetch-submodules). If a build copies it needlessly, "
            "exclude it in .dockerignore."
        )
