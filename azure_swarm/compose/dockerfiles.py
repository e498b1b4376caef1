"""Finds the base image and the `VOLUME` paths of a build, without building it."""

import dataclasses
import json
import posixpath
import re
import shlex
from collections.abc import Iterator, Mapping

from azure_swarm.compose import conversion

_VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)(?::?-([^}$]*))?\})")
_HEREDOC = re.compile(r"""\s<<-?["']?([A-Za-z_]\w*)""")


@dataclasses.dataclass
class Stage:
    """A build stage, including everything that it inherits from earlier stages."""

    base: str = ""
    """The image that the stage starts from; empty for `scratch`."""
    volumes: frozenset[str] = frozenset()
    variables: dict[str, str] = dataclasses.field(default_factory=dict)
    is_complete: bool = True
    """False if the base image or a path depends on something outside the Dockerfile."""


def read_stage(build: conversion.Build) -> Stage:
    """Return the stage that becomes a build's image."""
    try:
        file = build.context / build.dockerfile
        text = build.dockerfile_inline or file.read_text("utf-8-sig", errors="replace")
        return _find_stage(text, build)
    except (OSError, ValueError, IndexError):
        # The builder reports an invalid Dockerfile.
        return Stage(is_complete=False)


def _find_stage(text: str, build: conversion.Build) -> Stage:
    preamble = Stage()
    stage = preamble
    contexts = build.options.get("additional_contexts", ())
    stages = dict.fromkeys(contexts, Stage(is_complete=False)) | {"scratch": Stage()}
    for keyword, arguments in _list_instructions(text):
        if keyword == "FROM":
            words = [
                word for word in shlex.split(arguments) if not word.startswith("--")
            ]
            base = _expand(words[0], preamble.variables)
            image = Stage(is_complete=False) if "$" in base else Stage(base)
            parent = stages.get(base.lower(), image)
            stage = dataclasses.replace(parent, variables=dict(parent.variables))
            stages |= {name.lower(): stage for name in words[2:]}
        elif keyword == "ARG":
            for word in shlex.split(arguments):
                name, _, default = word.partition("=")
                value = _expand(default, stage.variables) or preamble.variables.get(
                    name, ""
                )
                stage.variables[name] = build.args.get(name, value)
        elif keyword == "ENV":
            stage.variables |= _read_environment(arguments, stage.variables)
        elif keyword == "VOLUME":
            words = (
                json.loads(arguments) if arguments[0] == "[" else shlex.split(arguments)
            )
            paths = [_expand(str(word), stage.variables) for word in words]
            known = [path for path in paths if path.startswith("/") and "$" not in path]
            stage.volumes |= set(map(posixpath.normpath, known))
            stage.is_complete &= known == paths
    return stages.get(build.target.lower(), stage)


def _read_environment(arguments: str, variables: Mapping[str, str]) -> dict[str, str]:
    """Read the arguments of `ENV NAME=VALUE...`, or of the older `ENV NAME VALUE`."""
    words = shlex.split(arguments)
    if "=" not in words[0]:
        words = [f"{words[0]}={' '.join(words[1:])}"]
    pairs = [word.partition("=") for word in words]
    return {name: _expand(value, variables) for name, _, value in pairs}


def _expand(text: str, variables: Mapping[str, str]) -> str:
    """Replace variables. An undeclared variable stays, because the base image may set it."""

    def find_value(match: re.Match[str]) -> str:
        name = match[1] or match[2]
        return variables.get(name) or match[3] or variables.get(name, match[0])

    return _VARIABLE.sub(find_value, text)


def _list_instructions(text: str) -> Iterator[tuple[str, str]]:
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
