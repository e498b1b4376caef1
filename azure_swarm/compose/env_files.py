"""Files with variables: `.env`, and the `env_file` of services.

The Compose Specification's files have quotes, escapes, comments and variables, exactly
as compose-go reads them:

    PLAIN=value # comment        DOUBLE="a\\n${PLAIN}"        SINGLE='literal ${TEXT}'        export ALSO=this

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
    r"""(["'])(?P<quoted>(?:\\.|(?!\1)[^\\])*)\1|(?P<plain>(?!["'])(?:(?! #)[^\n])*)[^\n]*""",
    re.DOTALL,
)
_ESCAPE = re.compile(r'\\(?:([abfnrtv$"\\])|0([0-3][0-7]{2})|0([0-9]{0,3}))')
_ESCAPES = dict(
    zip(
        'abfnrtv"\\$',
        ["\a", "\b", "\f", "\n", "\r", "\t", "\v", '"', "\\", "$$"],
        strict=True,
    )
)


def resolve(
    service: dict[str, Any], environment: Mapping[str, str], literal: bool
) -> None:
    """Replace a service's `env_file` by the variables in the files, which its own variables override.

    A variable without a value has that of `environment`. With `literal`, an empty one
    too, as with Docker.
    """
    own = service.get("environment", {})
    own = {
        name: environment.get(name) if value is None else value
        for name, value in own.items()
    }
    known = {name: value for name, value in own.items() if value is not None} | dict(
        environment
    )
    variables: dict[str, str] = {}
    for index, entry in enumerate(service.pop("env_file", [])):
        file = pathlib.Path(entry["path"])
        if not user_files.is_file(file):
            if entry.get("required", True):
                raise errors.Refusal(
                    f"must name a file that exists; {file.name} does not.",
                    ("env_file", index),
                )
        elif literal or entry.get("format") == "raw":
            variables |= _read_literal(file, environment)
        else:
            read_dotenv(file, variables, known)
    if variables or own:
        merged = variables | own
        service["environment"] = {
            name: environment.get(name, value) if literal and not value else value
            for name, value in merged.items()
        }


def _read_literal(
    file: pathlib.Path, environment: Mapping[str, str]
) -> Iterator[tuple[str, str]]:
    """Read `NAME=value` lines, without removing quotes or replacing variables."""
    for number, line in enumerate(_read(file).split("\n"), 1):
        stripped = line.removesuffix("\r").lstrip()
        if not stripped or stripped.startswith("#"):
            continue
        name, separator, value = stripped.partition("=")
        if not name or any(character.isspace() for character in name):
            raise errors.FileError(
                file,
                f"a variable must have a name without blanks; got {name!r}.",
                number,
            )
        if separator or name in environment:
            yield name, value if separator else environment[name]


def read_dotenv(
    file: pathlib.Path, variables: dict[str, str], environment: Mapping[str, str]
) -> None:
    """Add the variables of a file.

    Its values may use those of `environment`, of earlier files and of lines above.
    """
    text = _read(file)
    position = 0
    known = collections.ChainMap(dict(environment), variables)
    while (position := _BETWEEN.match(text, position).end()) < len(text):  # type: ignore[union-attr]
        line = text.count("\n", 0, position) + 1
        start = position
        named = _NAME.match(text, position)
        name = named[1].rstrip() if named else ""
        if named is None or not name or " " in name:
            found = errors.show(text[start:].partition("\n")[0])
            raise errors.FileError(file, f"must be NAME=value; got {found}.", line)
        position = named.end()
        if named[2] not in ("=", ":"):
            variables |= {name: known[name]} if name in known else {}
            continue
        value = _VALUE.match(text, position)
        if value is None:
            raise errors.FileError(file, "a quote must be closed.", line)
        position = value.end()
        try:
            variables[name] = _expand(value, known)
        except errors.Refusal as refusal:
            raise errors.FileError(file, f"{name} {refusal.text}", line) from refusal


def _expand(value: re.Match[str], known: Mapping[str, str]) -> str:
    quote = value[1]
    quoted = value["quoted"]
    if not quote:
        return interpolation.replace_variables(value["plain"].rstrip(), known)
    literal = quoted.replace(f"\\{quote}", quote)
    if quote == "'":
        return str(literal)
    return interpolation.replace_variables(_ESCAPE.sub(_unescape, literal), known)


def _unescape(match: re.Match[str]) -> str:
    """Return what an escape stands for.

    One that begins with 0 and is no character in octal digits loses the 0.
    """
    character, octal, other = match.groups()
    return (
        _ESCAPES[character]
        if character
        else chr(int(octal, 8))
        if octal
        else f"\\{other}"
    )


def _read(file: pathlib.Path) -> str:
    try:
        return user_files.read(file).decode("utf-8-sig")
    except OSError as error:
        raise errors.FileError(
            file, f"the file cannot be read: {error.strerror}."
        ) from error
    except UnicodeDecodeError as error:
        raise errors.FileError(file, "the file must be UTF-8 text.") from error
