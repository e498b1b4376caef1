"""What a .dockerignore file keeps from a build, and what it should keep from it."""

import os
import pathlib
import posixpath
import re

from azure_swarm import lookups
from azure_swarm.compose import characters, dockerfiles, errors, model

_WILDCARDS = {"**": "(.*/)?", "**/": "(.*/)?", "*": "[^/]*", "?": "[^/]"}
# Wildcards, a set of characters, an escaped character, or any other one.
_TOKEN = re.compile(r"\*\*/?|\[[^]]*\]|\\?.")
# What is private at the top of a context, or one folder below it.
_PRIVATE = {
    ".env": "variables that may be passwords",
    ".git": "git's history, which makes the image differ between clones",
    ".sandbox": "the sandbox's keys and state, which change with each update",
}


class Ignored:
    """The paths that a .dockerignore file excludes.

    The last pattern that fits a path or a folder above it decides.
    """

    def __init__(self, file: pathlib.Path) -> None:
        try:
            content = file.read_text(encoding="utf-8-sig") if file.is_file() else ""
        except UnicodeDecodeError as error:
            raise errors.FileError(file, f"{characters.NOT_UTF_8}.") from error
        self._patterns: list[tuple[re.Pattern[str], bool]] = []
        # How the paths of exceptions begin, up to the first wildcard.
        self._exceptions: list[str] = []
        for line in content.splitlines():
            text = line.strip()
            if not text or line.startswith("#"):
                continue
            is_exception = text.startswith("!")
            text = text.removeprefix("!")
            self._patterns.append((_compile(file, text), not is_exception))
            if is_exception:
                folder = f"{_normalize(text)}/"
                start, *_ = re.split(r"[*?[\\]", folder)
                self._exceptions.append(start)

    def __contains__(self, path: str) -> bool:
        for pattern, ignores in reversed(self._patterns):
            if pattern.fullmatch(path):
                return ignores
        return False

    def may_keep_some_of(self, folder: str) -> bool:
        """True if an exception may be for something below an excluded folder.

        Like Docker, do not read any other.
        """
        start = f"{folder}/"
        return any(
            start.startswith(text) or text.startswith(start)
            for text in self._exceptions
        )


def _normalize(text: str) -> str:
    return posixpath.normpath(text.strip()).lstrip("/").strip()


def _compile(file: pathlib.Path, text: str) -> re.Pattern[str]:
    """Return the expression for the paths that a pattern means, and for everything below them."""
    tokens = _TOKEN.findall(_normalize(text))
    end = ""
    if tokens[-1:] == ["**"]:
        tokens.pop()
        end = ".*"
    parts = []
    for token in tokens:
        if token in _WILDCARDS:
            parts.append(_WILDCARDS[token])
        elif len(token) > 2:
            # A set of characters.
            parts.append(token)
        else:
            parts.append(re.escape(token[-1]))

    try:
        return re.compile("".join(parts) + end + "(/.*)?", re.DOTALL)
    except re.error as error:
        sentence = f"every line must be a pattern such as '**/*.log'; got {text!r}."
        raise errors.FileError(file, sentence) from error


def find_file(context: pathlib.Path, dockerfile: pathlib.Path | None) -> pathlib.Path:
    """Return the .dockerignore file of a build, which need not exist.

    As in BuildKit, one of the Dockerfile's own takes the place of the one in the context.
    """
    own = dockerfile and dockerfile.with_name(f"{dockerfile.name}.dockerignore")
    return own if own and own.is_file() else context / ".dockerignore"


def list_contexts(
    project: model.Project,
) -> dict[tuple[pathlib.Path, pathlib.Path], str]:
    """Return the first service that builds with each context and .dockerignore file."""
    builders: dict[tuple[pathlib.Path, pathlib.Path], str] = {}
    for name, service in sorted(project.services.items()):
        if "build" not in service:
            continue
        build = service["build"]
        context = pathlib.Path(build["context"])
        dockerfile = None
        if "dockerfile_inline" not in build:
            dockerfile = context / project.tree.choose_dockerfile(build)
        builders.setdefault((context, find_file(context, dockerfile)), name)
        for place in build.get("additional_contexts", {}).values():
            if os.path.isdir(place):
                other = pathlib.Path(place)
                builders.setdefault((other, find_file(other, None)), name)
    return builders


def warn_of_private_files(project: model.Project) -> None:
    """Name the private files that a build gets, each with the line that excludes it."""
    for (context, file), name in list_contexts(project).items():
        try:
            ignored = Ignored(file)
        except errors.FileError, OSError, ValueError:
            # That only matters where the image is built, which refuses it.
            continue
        for path, content in _list_private(project, context).items():
            if path not in ignored:
                advice = f"add the line '{escape(path)}' to {file}"
                if dockerfiles.is_copied(project, context, path):
                    advice = f"remove it from the Dockerfile's COPY, and then {advice}"
                is_env_file = content == _PRIVATE[".env"]
                if is_env_file and lookups.git(context, "ls-files", "--", path):
                    # Symfony does not start without its committed defaults.
                    advice = (
                        "keep passwords out of this committed file, or exclude it once "
                        "the build does not need it and each service that reads it mounts it"
                    )
                reason = f"can copy {path} into the image, with {content}; {advice}"
                project.warn(("services", name, "build"), reason)


def _list_private(project: model.Project, context: pathlib.Path) -> dict[str, str]:
    """Return what the private files in a context hold, by their path there."""
    files = {}
    for name, content in _PRIVATE.items():
        for file in (context / name, *context.glob(f"*/{name}")):
            files[file] = content
    for file in sorted(project.env_files):
        files[file] = _PRIVATE[".env"]
    for key, secret in project.secrets.items():
        # A file counts even if a setting gives the value.
        source = secret.get("file") or secret.get("build_file")
        if source and not source.endswith(".example"):
            files[pathlib.Path(source)] = f"the secret {key}"

    root = os.path.realpath(context)
    inside = {}
    for file, content in files.items():
        # A build gets a link, and not what it leads to.
        real = pathlib.Path(os.path.realpath(file))
        if os.path.exists(real) and real.is_relative_to(root):
            inside[real.relative_to(root).as_posix()] = content
    return inside


def escape(path: str) -> str:
    """Return the pattern that means only this path."""
    return re.sub(r"[*?[\\]|^[#!]", r"\\\g<0>", path)
