"""Finds the base image, volumes, health check and files of a build, without building it."""

import contextlib
import dataclasses
import fnmatch
import itertools
import json
import os
import pathlib
import posixpath
import re
import shlex
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from azure_swarm.compose import conversion, errors, model, scalars
from azure_swarm.engine_api import Service

_VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)(?::?-([^}$]*))?\})")
_FLAGS = re.compile(r"^(--\S+\s+)+")
# The keyword, the flags, and the paths, which may continue on further lines.
_COPY = re.compile(r"(?im)^(COPY|ADD)[ \t]+((?:--\S+[ \t]+)*)((?:.*\\\n)*.+)")
_HEREDOC = re.compile(r"""\s<<-?["']?([A-Za-z_]\w*)""")
_HEALTH_TIMINGS = {
    "--interval": "Interval",
    "--timeout": "Timeout",
    "--start-period": "StartPeriod",
    "--start-interval": "StartInterval",
}


class Copy(NamedTuple):
    """A path or pattern in the build context, and its path in the image."""

    source: pathlib.PurePosixPath
    target: pathlib.PurePosixPath


@dataclasses.dataclass
class Stage:
    """A build stage, including everything that it inherits from earlier stages."""

    base: str = ""
    """The image that the stage starts from; empty for `scratch`."""
    volumes: frozenset[str] = frozenset()
    variables: dict[str, str] = dataclasses.field(default_factory=dict)
    is_complete: bool = True
    """False if the base image or a path depends on something outside the Dockerfile."""
    health_check: str = ""
    """The arguments of the Dockerfile's `HEALTHCHECK`. That of the base image is unknown."""
    launchers: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The arguments of the last `ENTRYPOINT` and of the last `CMD`, by keyword."""
    user: str = ""
    """The last `USER`, or empty if the base image decides."""
    workdir: str = "."
    """The working directory. It is relative while it depends on the base image."""
    copies: tuple[Copy, ...] = ()
    """The paths of the build context that reach this stage, also through other stages."""

    @property
    def command(self) -> str:
        """The entrypoint and the command as one line, without those of the base image."""
        texts = [self.launchers.get(keyword, "") for keyword in ("ENTRYPOINT", "CMD")]
        return " ".join(re.findall(r'[^\s\[\]",]+', " ".join(texts)))


def find_build(project: model.Project, name: str) -> conversion.Build | None:
    """Return the build of a service's image, which another service may define."""
    service = project.services[name]
    namesakes = [
        other
        for other in project.services.values()
        if "image" in service and other.get("image") == service["image"]
    ]
    build = next(
        (keys["build"] for keys in (service, *namesakes) if "build" in keys), None
    )
    if build is None:
        return None
    return conversion.Build(
        context=pathlib.Path(build["context"]),
        dockerfile=project.tree.choose_dockerfile(build),
        args={key: value for key, value in build.get("args", {}).items() if value},
        target=build.get("target", ""),
        dockerfile_inline=build.get("dockerfile_inline", ""),
        tree=project.tree,
    )


def read_text(build: conversion.Build) -> str:
    """Return the text of a build's Dockerfile, or an empty string if it is unreadable."""
    if build.dockerfile_inline:
        return build.dockerfile_inline
    try:
        content = build.tree.read(build.context / build.dockerfile)
    except OSError:
        return ""
    return re.sub("\r\n?", "\n", content.decode("utf-8-sig", errors="replace"))


def read_stage(build: conversion.Build) -> Stage:
    """Return the stage that becomes a build's image."""
    try:
        return _find_stage(read_text(build), build)
    except ValueError, IndexError:
        # The builder reports an invalid Dockerfile.
        return Stage(is_complete=False)


def read_service_stage(stack: conversion.StackSpec, key: str) -> Stage:
    """Return the stage that builds a service's image, or an empty stage on its pulled image."""
    build = stack.builds.get(stack.built_by.get(key, key))
    return read_stage(build) if build else Stage(Service(stack.services[key]).image)


def find_health_timings(
    stage: Stage, by_image: Mapping[str, Mapping[str, int]]
) -> Mapping[str, int] | None:
    """Return the timings that an image's `HEALTHCHECK` sets, or None if they are unknown.

    `by_image` has those of the base images. They are in nanoseconds, by Docker's field.
    """
    if not stage.health_check:
        is_from_scratch = not stage.base and stage.is_complete
        return {} if is_from_scratch else by_image.get(stage.base)

    flags = _FLAGS.match(stage.health_check)
    timings = {}
    for flag in flags[0].split() if flags else ():
        name, _, text = flag.partition("=")
        if name not in _HEALTH_TIMINGS:
            continue
        try:
            timings[_HEALTH_TIMINGS[name]] = scalars.read_duration(text.strip("\"'"))
        except errors.Refusal:
            # The builder reports an invalid Dockerfile.
            return None
    return {field: value for field, value in timings.items() if value}


def is_copied(project: model.Project, context: pathlib.Path, path: str) -> bool:
    """True if a `COPY` or `ADD` in a build of this context names a path, or a pattern for it."""
    builds = filter(None, [find_build(project, name) for name in project.services])
    patterns: set[str] = set()
    for build in builds:
        if build.context == context:
            patterns.update(list_sources(build))
            # A `COPY --from` may name a file that an earlier stage copied with its folder.
            patterns.update(str(copy.source) for copy in read_stage(build).copies)
    return any(fnmatch.fnmatch(path, pattern) for pattern in patterns - {"*"})


def list_sources(build: conversion.Build) -> Iterator[str]:
    """List the paths and patterns in the build context that any stage copies."""
    with contextlib.suppress(ValueError, IndexError):
        for keyword, arguments in list_instructions(read_text(build)):
            if keyword in ("COPY", "ADD") and not re.search(
                "--from=|<<|://", arguments
            ):
                *sources, _ = _split_paths(_FLAGS.sub("", arguments), Stage())
                yield from (posixpath.normpath(path).lstrip("/") for path in sources)


def move_sources(text: str, folder: str) -> str:
    """Return a Dockerfile for a wider context, in which `folder` is its former context."""

    def move(match: re.Match[str]) -> str:
        arguments = match[3].replace("\\\n", " ").strip()
        if re.search("--from=|<<|://", match[0]):
            return match[0]
        *sources, destination = _split_paths(arguments, Stage())
        paths = [posixpath.normpath(f"{folder}/{source}") for source in sources]
        return f"{match[1]} {match[2]}{json.dumps([*paths, destination], ensure_ascii=False)}"

    return _COPY.sub(move, text)


def _find_stage(text: str, build: conversion.Build) -> Stage:
    preamble = Stage(is_complete=False)
    stage = preamble
    contexts = build.options.get("additional_contexts", ())
    stages = dict.fromkeys(contexts, Stage(is_complete=False)) | {"scratch": Stage()}
    numbers = map(str, itertools.count())
    for keyword, arguments in list_instructions(text):
        if keyword == "FROM":
            words = [
                word for word in shlex.split(arguments) if not word.startswith("--")
            ]
            base = expand(words[0], preamble.variables)
            image = Stage(is_complete=False) if "$" in base else Stage(base)
            parent = stages.get(base.lower(), image)
            stage = dataclasses.replace(parent, variables=dict(parent.variables))
            stages |= {name.lower(): stage for name in [next(numbers), *words[2:]]}
        elif keyword == "ARG":
            for word in shlex.split(arguments):
                name, _, default = word.partition("=")
                value = expand(default, stage.variables) or preamble.variables.get(
                    name, ""
                )
                stage.variables[name] = build.args.get(name, value)
        elif keyword == "ENV":
            stage.variables |= _read_environment(arguments, stage.variables)
        elif keyword == "VOLUME":
            paths = _split_paths(arguments, stage)
            known = [path for path in paths if path.startswith("/") and "$" not in path]
            stage.volumes |= set(map(posixpath.normpath, known))
            stage.is_complete &= known == paths
        elif keyword == "HEALTHCHECK":
            stage.health_check = "" if arguments.upper() == "NONE" else arguments
        elif keyword in ("ENTRYPOINT", "CMD"):
            stage.launchers = {**stage.launchers, keyword: arguments}
        elif keyword == "USER":
            stage.user = expand(arguments, stage.variables)
        elif keyword == "WORKDIR":
            folder = expand(arguments.strip("\"'"), stage.variables)
            stage.workdir = posixpath.join(stage.workdir, folder)
        elif keyword in ("COPY", "ADD"):
            # The builder accepts quotes that a shell does not.
            with contextlib.suppress(ValueError):
                _add_copy(arguments, stage, stages, build)
    return stages.get(build.target.lower(), stage)


def _split_paths(arguments: str, stage: Stage) -> list[str]:
    """Return the paths of an instruction, which may be written as a JSON list."""
    words = json.loads(arguments) if arguments[:1] == "[" else shlex.split(arguments)
    return [expand(str(word), stage.variables) for word in words]


def _add_copy(
    arguments: str,
    stage: Stage,
    stages: Mapping[str, Stage],
    build: conversion.Build,
) -> None:
    """Record the paths that a `COPY` or `ADD` brings into a stage."""
    *sources, destination = _split_paths(_FLAGS.sub("", arguments), stage)
    target = _normalize(posixpath.join(stage.workdir, destination))
    origin = re.search(r"--from=(\S+)", arguments)
    for source in map(_normalize, sources):
        if not origin:
            source = source.relative_to(source.anchor)
            is_file = not os.path.isdir(build.context / source)
            name = source.name if is_file and destination.endswith(("/", ".")) else ""
            stage.copies += (Copy(source, target / name),)
        elif other := stages.get(origin[1].lower()):
            stage.copies += tuple(_follow(other.copies, "/" / source, target))


def _follow(
    copies: tuple[Copy, ...],
    source: pathlib.PurePosixPath,
    target: pathlib.PurePosixPath,
) -> Iterator[Copy]:
    """List another stage's copies that a `COPY --from` moves from `source` to `target`."""
    for copy in copies:
        if copy.target.is_relative_to(source):
            yield Copy(copy.source, target / copy.target.relative_to(source))
        elif source.is_relative_to(copy.target):
            yield Copy(copy.source / source.relative_to(copy.target), target)


def _normalize(path: str) -> pathlib.PurePosixPath:
    return pathlib.PurePosixPath(posixpath.normpath(path))


def _read_environment(arguments: str, variables: Mapping[str, str]) -> dict[str, str]:
    """Read the arguments of `ENV NAME=VALUE...`, or of the older `ENV NAME VALUE`."""
    words = shlex.split(arguments)
    if "=" not in words[0]:
        words = [f"{words[0]}={' '.join(words[1:])}"]
    pairs = [word.partition("=") for word in words]
    return {name: expand(value, variables) for name, _, value in pairs}


def expand(text: str, variables: Mapping[str, str]) -> str:
    """Replace variables. An undeclared variable stays, because the base image may set it."""

    def find_value(match: re.Match[str]) -> str:
        name = match[1] or match[2]
        return variables.get(name) or match[3] or variables.get(name, match[0])

    return _VARIABLE.sub(find_value, text)


def list_instructions(text: str) -> Iterator[tuple[str, str]]:
    """List each instruction's keyword and arguments, without comments and here-documents."""
    escape = "`" if re.search(r"(?im)^#\s*escape\s*=\s*`", text) else "\\"
    lines = [line.rstrip() for line in text.split("\n")]
    code = [line for line in lines if line and not line.lstrip().startswith("#")]
    joined = [
        line.strip() for line in "\n".join(code).replace(f"{escape}\n", "").split("\n")
    ]
    # In a quoted string, `<<` does not start a here-document, and no line ends it.
    all_lines = set(joined)
    delimiters: list[str] = []
    for line in joined:
        if not delimiters:
            delimiters = [word for word in _HEREDOC.findall(line) if word in all_lines]
            keyword, *arguments = line.split(maxsplit=1)
            yield keyword.upper(), "".join(arguments)
        elif line == delimiters[0]:
            delimiters.pop(0)
