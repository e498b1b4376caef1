"""Replaces variables in the values of a file.

The forms are `$V ${V} ${V-default} ${V:-default} ${V?error} ${V+text} $$`. With a
colon, an empty variable counts as one that is not set. A dollar sign that starts no
variable stays as it is.

The Compose Specification replaces variables in defaults too. `docker stack deploy`
takes a default literally, up to the first brace, and `$V-x` without braces has a
default as well.
"""

import collections
import re
from collections.abc import Callable, Mapping
from typing import Any

from azure_swarm.compose import errors, secret_texts

_NAME = "[_a-zA-Z][_a-zA-Z0-9]*"
_START = re.compile(rf"\$(?:(?P<escaped>\$)|(?P<name>{_NAME})|(?P<brace>\{{))")
_LITERAL = re.compile(
    rf"\$(?:(?P<escaped>\$)|(?P<name>{_NAME}(?::?[-?][^}}]*)?)|(?P<brace>\{{))"
)
_VARIABLE = re.compile(rf"({_NAME})(?:(:?[-?+])(.*))?", re.DOTALL)
# `docker stack deploy` looks for them in this order: `A-b:-c` is the variable `A-b`
# with the default `c`.
_LITERAL_OPERATORS = (":-", "-", ":?", "?", ":+", "+")
_WITHOUT_DEFAULT = re.compile(
    rf"\$(?:\$|(?P<named>{_NAME})(?!:?[-?])|\{{(?P<braced>{_NAME})\}})"
)
_MAXIMUM_DEPTH = 20
# Twice the size of the largest config.
_MOST_CHARACTERS = 2**21

LEADING_PWD = re.compile(r"^\$(PWD|\{PWD\})(?=[/:]|$)")
PROJECT_FOLDER = "./$PWD"
"""What a mount's source begins with after `mark_project_folder` and interpolation."""

Notify = Callable[[str], None]
"""Gets the name of a variable that is not set and has no default."""


class Variables(collections.UserDict[str, str]):
    """Variables that remember which of them were looked up."""

    def __init__(self, values: Mapping[str, str] | None = None) -> None:
        super().__init__(values)
        self.used: set[str] = set()
        self.requested: set[str] = set()
        """The names that were asked for, including those that are not set."""
        self.outputs: dict[str, Any] = {}
        """By name, what a deployment puts in place of each placeholder."""

    def __contains__(self, name: object) -> bool:
        self.requested.add(str(name))
        return super().__contains__(name)

    def __getitem__(self, name: str) -> str:
        self.used.add(name)
        return super().__getitem__(name)


def chain(first: Mapping[str, str], second: Mapping[str, str]) -> Mapping[str, str]:
    """Return the variables of both; the first wins.

    Nothing is copied, so `Variables` see each lookup that reaches them.
    """
    return collections.ChainMap(first, second)  # type: ignore[arg-type]


def describe_unset(name: str) -> str:
    """Return the predicate of a warning about a value with a variable that is not set."""
    return f"uses the variable {name}, which is not set"


def list_unset(raw: Any, environment: Mapping[str, str]) -> list[str]:
    """List the variables in a value of a file that are not set and have no default."""
    matches = _WITHOUT_DEFAULT.finditer(raw) if isinstance(raw, str) else ()
    names = {match["named"] or match["braced"] for match in matches}
    return sorted(name for name in names if name and name not in environment)


def refuse(
    place: tuple[str, int],
    refusal: errors.Refusal,
    unset: list[str],
) -> errors.KeyRefused:
    """Return the error at a file and line. It names the `unset` variables of the value."""
    file, line = place
    text = refusal.text
    missing = refusal.missing
    if unset == ["PWD"]:
        text += " The variable PWD is not set, so use a relative path."
    elif unset:
        names = ", ".join(unset)
        subject = f"variables {names} are" if unset[1:] else f"variable {names} is"
        text = f"{text.removesuffix('.')}, since the {subject} not set."
        missing = missing or ("variable", unset[0])
    return errors.KeyRefused(file, text, line, refusal.path, missing)


def mark_project_folder(
    path: errors.Path, text: str, environment: Mapping[str, str]
) -> str:
    """Mark an unset `${PWD}` at the start of a mount's source as the project's folder.

    Elsewhere it stays unset, because its value would differ between machines.
    """
    is_mount = path[0] == "services" and path[2:3] == ("volumes",)
    has_source = path[4:] == ("source",) or (not path[4:] and ":" in text)
    if is_mount and has_source and LEADING_PWD.match(text) and "PWD" not in environment:
        return LEADING_PWD.sub(PROJECT_FOLDER.replace("$", "$$"), text)
    return text


def interpolate(
    value: Any,
    replace: Callable[[errors.Path, str], str],
    path: errors.Path = (),
) -> Any:
    """Return a mapping or list in which each text with a `$` went through `replace`.

    Keys stay as they are. Parts without such a text are shared with `value`, since
    copying a large file takes longer than reading its variables.
    """
    changed: dict[str | int, Any] = {}
    entries = value.items() if isinstance(value, dict) else enumerate(value)
    for key, item in entries:
        if type(item) is str:
            if "$" in item:
                changed[key] = replace((*path, key), item)
        elif isinstance(item, (dict, list)):
            inner = interpolate(item, replace, (*path, key))
            if inner is not item:
                changed[key] = inner

    if not changed:
        return value
    if isinstance(value, dict):
        return value | changed
    return [changed.get(index, item) for index, item in enumerate(value)]


def replace_variables(
    text: str,
    environment: Mapping[str, str],
    on_unset: Notify = lambda name: None,
    literal: bool = False,
    depth: int = 0,
) -> str:
    """Replace the variables of one string.

    With `literal`, defaults are taken literally.
    """
    if depth > _MAXIMUM_DEPTH:
        raise errors.Refusal(f"has variables nested more than {_MAXIMUM_DEPTH} deep.")

    pattern = _LITERAL if literal else _START
    parts = []
    position = 0
    while match := pattern.search(text, position):
        parts.append(text[position : match.start()])
        position = match.end()
        if match["escaped"]:
            parts.append("$")
            continue

        inner = match["name"]
        if match["brace"]:
            end = _find_closing_brace(text, position, literal)
            inner = text[position:end] if end >= 0 else ""
            position = end + 1
        variable = _VARIABLE.fullmatch(inner)
        if variable is None:
            raise errors.Refusal(
                "has a ${ that does not start a valid variable. Write $$ for a dollar sign."
            )

        name, operator, argument = variable.groups()
        if literal and operator:
            operator = next(known for known in _LITERAL_OPERATORS if known in inner)
            name, _, argument = inner.partition(operator)
        value, is_argument = _evaluate(name, operator, argument, environment, on_unset)
        if is_argument and not literal:
            value = replace_variables(value, environment, on_unset, depth=depth + 1)
        parts.append(value)

    parts.append(text[position:])
    if sum(map(len, parts)) > max(len(text), _MOST_CHARACTERS):
        raise errors.Refusal(
            f"must not grow beyond {_MOST_CHARACTERS} characters through its variables."
        )
    return secret_texts.inherit("".join(parts), *parts)


def _evaluate(
    name: str,
    operator: str | None,
    argument: str,
    environment: Mapping[str, str],
    on_unset: Notify,
) -> tuple[str, bool]:
    """Return a variable's value, and whether that is the operator's argument."""
    value = environment.get(name)
    if operator is None:
        if value is None:
            on_unset(name)
        return value or "", False

    is_set = bool(value) if operator.startswith(":") else value is not None
    if operator.endswith("+"):
        return (argument, True) if is_set else ("", False)
    if isinstance(value, secret_texts.OutputText):
        # A default with variables cannot be evaluated later, so the output must have a value.
        is_nested = operator.endswith("-") and "$" in argument
        return value.modify("?" if is_nested else operator + argument), False
    if is_set:
        return value or "", False
    if operator.endswith("?"):
        message = f": {argument}" if argument else ""
        text = f"needs the variable {name}, which is not set{message}."
        raise errors.Refusal(text, missing=("variable", name))
    return argument, True


def _find_closing_brace(text: str, start: int, literal: bool) -> int:
    """Return the index of the brace that closes the one before `start`, or -1.

    With `literal`, that is the first one. Otherwise braces nest, and if they do not
    match, it is the last one.
    """
    if literal:
        return text.find("}", start)

    depth = 1
    for position in range(start, len(text)):
        if text[position] == "{":
            depth += 1
        elif text[position] == "}":
            depth -= 1
        if depth == 0:
            return position
    return text.rfind("}", start)
