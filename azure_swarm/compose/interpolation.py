"""Replaces variables in the values of a file: `$V ${V} ${V-default} ${V:-default} ${V?error} ${V+text} $$`.

With a colon, an empty variable counts as one that is not set. A dollar sign that starts
no variable stays as it is.

The Compose Specification replaces variables in defaults too. `docker stack deploy`
takes a default literally, up to the first brace, and `$V-x` without braces has a
default as well.
"""

import re
from collections.abc import Callable, Mapping
from typing import Any

from azure_swarm.compose import errors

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

Notify = Callable[[str], None]
"""Gets the name of a variable that is not set and has no default."""


def explain_unset(text: str, raw: Any, environment: Mapping[str, str]) -> str:
    """Add to the text of a refusal which variables in the refused value are not set.

    `raw` is the value in the file.
    """
    matches = _WITHOUT_DEFAULT.finditer(raw) if isinstance(raw, str) else ()
    names = {match["named"] or match["braced"] for match in matches} - {None}
    unset = sorted(name for name in names if name not in environment)
    if not unset:
        return text
    subject = (
        f"the variable {unset[0]} is"
        if len(unset) == 1
        else f"the variables {', '.join(unset)} are"
    )
    return f"{text.removesuffix('.')}, since {subject} not set."


def interpolate(
    value: Any, replace: Callable[[errors.Path, str], str], path: errors.Path = ()
) -> Any:
    """Return a mapping or list in which `replace` got each text with a dollar sign.

    Keys stay as they are.

    What has no such text is shared with `value`, since copying a large file takes
    longer than reading its variables.
    """
    changed: dict[str | int, Any] = {}
    for key, item in value.items() if isinstance(value, dict) else enumerate(value):
        if type(item) is str:
            if "$" in item:
                changed[key] = replace((*path, key), item)
        elif isinstance(item, (dict, list)):
            inner = interpolate(item, replace, (*path, key))
            if inner is not item:
                changed[key] = inner
    if not changed:
        return value
    return (
        value | changed
        if isinstance(value, dict)
        else [changed.get(key, item) for key, item in enumerate(value)]
    )


def replace_variables(
    text: str,
    environment: Mapping[str, str],
    on_unset: Notify = lambda name: None,
    literal: bool = False,
    depth: int = 0,
) -> str:
    """Replace the variables of one string. With `literal`, defaults are taken literally."""
    if depth > _MAXIMUM_DEPTH:
        raise errors.Refusal(f"has variables nested more than {_MAXIMUM_DEPTH} deep.")
    parts = []
    position = 0
    while match := (_LITERAL if literal else _START).search(text, position):
        parts.append(text[position : match.start()])
        position = match.end()
        inner = match["name"]
        if match["brace"]:
            end = (
                text.find("}", position)
                if literal
                else _find_closing_brace(text, position)
            )
            inner = text[position:end]
            position = end + 1
        if match["escaped"]:
            parts.append("$")
            continue
        variable = _VARIABLE.fullmatch(inner)
        if variable is None or not position:
            hint = "write $$ for a dollar sign"
            raise errors.Refusal(
                f"has a ${{ that starts no variable in {errors.show(text)}; {hint}."
            )
        name, operator, argument = variable.groups()
        if literal and operator:
            operator = next(known for known in _LITERAL_OPERATORS if known in inner)
            name, _, argument = inner.partition(operator)
        value, uses_argument = _choose(name, operator, argument, environment, on_unset)
        nested = uses_argument and not literal
        parts.append(
            replace_variables(value, environment, on_unset, depth=depth + 1)
            if nested
            else value
        )
    return "".join([*parts, text[position:]])


def _choose(
    name: str,
    operator: str | None,
    argument: str,
    environment: Mapping[str, str],
    on_unset: Notify,
) -> tuple[str, bool]:
    """Return what a variable stands for, and whether that is the operator's argument."""
    value = environment.get(name)
    if operator is None:
        if value is None:
            on_unset(name)
        return value or "", False
    is_set = bool(value) if operator.startswith(":") else value is not None
    if operator.endswith("+"):
        return (argument, True) if is_set else ("", False)
    if is_set:
        return str(value), False
    if operator.endswith("?"):
        raise errors.Refusal(
            f"needs the variable {name}, which is not set{': ' + argument if argument else ''}."
        )
    return argument, True


def _find_closing_brace(text: str, start: int) -> int:
    """Return the place of the brace that closes the one before `start`, or of the last one if they do not match."""
    depth = 1
    for position in range(start, len(text)):
        depth += {"{": 1, "}": -1}.get(text[position], 0)
        if depth == 0:
            return position
    return text.rfind("}", start)
