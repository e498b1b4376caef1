"""Files with variables: `.env`, and the `env_file` of services.

The Compose Specification's files have quotes, escapes, comments and variables, exactly
as compose-go reads them:

    PLAIN=value # comment
    DOUBLE="a\\n${PLAIN}"
    SINGLE='literal ${TEXT}'
    export ALSO=this

`docker stack deploy` takes each line literally. In both, a line with a name alone takes
the caller's value, or is left out.
"""

import collections
import pathlib
import re
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm import user_files
from azure_swarm.compose import errors, interpolation

_BLANK = r"\t\v\f\r \x85\xa0"
_BETWEEN = re.compile(r"(?:\s|#[^\n]*)*")
_NAME = re.compile(
    rf"(?:export(?=\s)[{_BLANK}]*)?([\w.\-\[\]{_BLANK}]*)([=:\n]|\Z)[{_BLANK}]*"
)
_VALUE = re.compile(
    r"""(["'])(?P<quoted>(?:\\.|(?!\1)[^\\])*)\1"""
    r"""|(?P<plain>(?!["'])(?:(?! #)[^\n])*)[^\n]*""",
    re.DOTALL,
)
_ESCAPE = re.compile(r'\\(?:([abfnrtv$"\\])|0([0-3][0-7]{2})|0([0-9]{0,3}))')
_ESCAPES = {
    "a": "\a",
    "b": "\b",
    "f": "\f",
    "n": "\n",
    "r": "\r",
    "t": "\t",
    "v": "\v",
    '"': '"',
    "\\": "\\",
    "$": "$$",
}


def resolve(
    service: dict[str, Any],
    environment: Mapping[str, str],
    literal: bool,
) -> None:
    """Replace a service's `env_file` by the variables in those files.

    The service's own variables override them. A variable without a value takes the one
    in `environment`. With `literal`, so does an empty variable, as with Docker.
    """
    own = {
        name: environment.get(name) if value is None else value
        for name, value in service.get("environment", {}).items()
    }
    known = {name: value for name, value in own.items() if value is not None}
    known.update(environment)

    variables: dict[str, str] = {}
    for index, entry in enumerate(service.pop("env_file", [])):
        file = pathlib.Path(entry["path"])
        if not user_files.is_file(file):
            if entry.get("required", True):
                text = f"must name a file that exists; {file.name} does not."
                raise errors.Refusal(text, ("env_file", index))
        elif literal or entry.get("format") == "raw":
            variables.update(_read_literal(file, environment))
        else:
            read_dotenv(file, variables, known)

    if merged := variables | own:
        service["environment"] = {
            name: environment.get(name, value) if literal and not value else value
            for name, value in merged.items()
        }


def _read_literal(
    file: pathlib.Path,
    environment: Mapping[str, str],
) -> Iterator[tuple[str, str]]:
    """Read `NAME=value` lines, without removing quotes or replacing variables."""
    lines = _read(file).split("\n")
    for number, line in enumerate(lines, 1):
        stripped = line.removesuffix("\r").lstrip()
        if not stripped or stripped.startswith("#"):
            continue

        name, separator, value = stripped.partition("=")
        if not name or any(character.isspace() for character in name):
            text = f"a variable must have a name without blanks; got {name!r}."
            raise errors.FileError(file, text, number)
        if separator:
            yield name, value
        elif name in environment:
            yield name, environment[name]


def read_dotenv(
    file: pathlib.Path,
    variables: dict[str, str],
    environment: Mapping[str, str],
) -> None:
    """Add the variables of a file to `variables`.

    Its values may use those of `environment`, of earlier files and of lines above.
    """
    text = _read(file)
    known = collections.ChainMap(dict(environment), variables)
    position = 0
    while True:
        start = _BETWEEN.match(text, position).end()  # type: ignore[union-attr]
        if start == len(text):
            return
        line = text.count("\n", 0, start) + 1

        named = _NAME.match(text, start)
        name = named[1].rstrip() if named else ""
        if named is None or not name or " " in name:
            found, _, _ = text[start:].partition("\n")
            sentence = f"must be NAME=value; got {errors.show(found)}."
            raise errors.FileError(file, sentence, line)
        position = named.end()
        if named[2] not in ("=", ":"):
            if name in known:
                variables[name] = known[name]
            continue

        match = _VALUE.match(text, position)
        if match is None:
            raise errors.FileError(file, "a quote must be closed.", line)
        position = match.end()

        quote = match[1]
        if quote:
            value = match["quoted"].replace(f"\\{quote}", quote)
            if quote == '"':
                value = _ESCAPE.sub(_unescape, value)
        else:
            value = match["plain"].rstrip()
        if quote != "'":
            try:
                value = interpolation.replace_variables(value, known)
            except errors.Refusal as refusal:
                sentence = f"{name} {refusal.text}"
                raise errors.FileError(file, sentence, line) from refusal
        variables[name] = value


def _unescape(match: re.Match[str]) -> str:
    """Return what an escape stands for."""
    character, octal, other = match.groups()
    if character:
        return _ESCAPES[character]
    if octal:
        return chr(int(octal, 8))
    # The escape begins with 0 but is not a character in octal digits. It loses the 0.
    return f"\\{other}"


def _read(file: pathlib.Path) -> str:
    try:
        return user_files.read(file).decode("utf-8-sig")
    except OSError as error:
        text = f"the file cannot be read: {error.strerror}."
        raise errors.FileError(file, text) from error
    except UnicodeDecodeError as error:
        raise errors.FileError(file, "the file must be UTF-8 text.") from error
