"""Decides what a Pulumi output without a value means for the compose files that use it.

An output resolves to None if, for example, another stack has renamed it. It then counts as a
variable that is not set. Pulumi runs none of these checks for a value that a preview does not know.
"""

import base64
import decimal
import fnmatch
import functools
import glob
import math
from collections.abc import Iterator, Sequence
from typing import Any

import pulumi

from azure_swarm import compose
from azure_swarm.components import inputs, last_update
from azure_swarm.compose import scalars, secret_texts
from azure_swarm.providers.swarm import sdk

_ADVICE = "Check the Pulumi output that the program passes for it."
_Parts = Sequence[str | secret_texts.Use]


def evaluate(use: secret_texts.Use, value: object) -> str:
    """Return the text that an output's value gives, with the file's default if that applies.

    Raise a `ComponentError` if the file requires a value that the output does not have.
    """
    text = scalars.format_scalar(value)
    if use.name.startswith("secrets.") and value is None:
        raise inputs.ComponentError(f"{use.name} has no value. {_ADVICE}")
    is_set = bool(text) if use.modifier.startswith(":") else value is not None
    if is_set or not use.modifier:
        return text

    modifier = use.modifier.removeprefix(":")
    if modifier.startswith("-"):
        return modifier.removeprefix("-")
    state = "has no value" if value is None else "is empty"
    reason = f" ({modifier[1:]})" if modifier[1:] else ""
    raise inputs.ComponentError(
        f"A compose file needs the variable {use.name}{reason}, which {state}. {_ADVICE}"
    )


def require_secret(key: str, value: pulumi.Input[str]) -> pulumi.Output[str]:
    """Return the value of a compose secret as an output that fails if there is no value."""
    use = secret_texts.Use(f"secrets.{key}", "")
    known: pulumi.Output[str] = pulumi.Output.from_input(value)
    return known.apply(functools.partial(evaluate, use))


def guard(model: compose.StackSpec) -> None:
    """Make each output of `model` fail if it has lost a value that the swarm has received.

    The result depends on the previous state.
    """
    for name, output in list(model.outputs.items()):
        if isinstance(output, pulumi.Output):
            model.outputs[name] = output.apply(functools.partial(_check, model, name))


def _check(model: compose.StackSpec, name: str, value: object) -> object:
    """Return an output's value, after refusing a lost value or saying what takes its place."""
    if value not in (None, ""):
        return _make_text(model, name, value)
    substitutes = set()
    for owner, text, deployed in _list_texts(model):
        parts = secret_texts.split(text)
        uses = [use for use in parts if not isinstance(use, str) and use.name == name]
        substitutes |= {evaluate(use, value) for use in uses}
        if value is None and uses and _replaces_value(name, parts, deployed):
            raise inputs.ComponentError(
                f"The variable {name} has no value, but the deployed {owner} has another "
                f"value in its place. {_ADVICE} If it is meant to have no value, add "
                ".apply(lambda value: value or '') to that output."
            )

    subject = f"The variable {name} has no value, so application '{model.name}' uses"
    if any(substitutes):
        pulumi.info(f"{subject} the default in its compose file.")
    if value is None and "" in substitutes:
        pulumi.warn(f"{subject} an empty string. {_ADVICE}")
    return value


def _make_text(model: compose.StackSpec, name: str, value: object) -> object:
    """Return a number without an exponent. Refuse a list or a map, unless it is deployed."""
    if isinstance(value, float) and math.isfinite(value):
        # Pulumi delivers every number as a float.
        return f"{decimal.Decimal(repr(value)).normalize():f}"
    if isinstance(value, list | dict):
        deployed = (text for _, _, texts in _list_texts(model) for text in texts)
        if not any(str(value) in text for text in deployed):
            raise inputs.ComponentError(
                f"The variable {name} must be a string or a number; got a "
                f"{'list' if isinstance(value, list) else 'map'}. "
                "To convert it, add .apply(json.dumps) to that output."
            )
    return value


def _replaces_value(name: str, parts: _Parts, deployed: Sequence[str]) -> bool:
    """True if a text without a value for `name` would replace a different deployed text.

    The part up to `=` identifies a text, because the same update may edit the rest.
    """
    key, equals, _ = str(parts[0]).partition("=")
    earlier = [text for text in deployed if text.startswith(key + equals)]
    if not any(text != key + equals for text in earlier):
        return False

    pattern = ""
    for part in parts:
        if isinstance(part, str):
            pattern += glob.escape(part)
        else:
            pattern += glob.escape(evaluate(part, None)) if part.name == name else "*"
    return not any(fnmatch.fnmatchcase(text, pattern) for text in earlier)


def _list_texts(model: compose.StackSpec) -> Iterator[tuple[str, str, list[str]]]:
    """Yield each text of a model with its owner, and the deployed texts at the same place."""
    for spec in model.services.values():
        states = last_update.find_states(sdk.Service.token, spec["Name"])
        for text, deployed in _pair(spec, [state.get("spec") for state in states]):
            yield f"service '{spec['Name']}'", text, deployed

    for kind, token, specs in [
        ("config", sdk.Config.token, model.configs),
        ("secret", sdk.Secret.token, model.secrets),
    ]:
        for spec in specs.values():
            states = last_update.find_states(token, spec["Name"])
            deployed = [_decode(state.get("data")) for state in states]
            yield f"{kind} '{spec['Name']}'", _decode(spec.get("Data")), deployed


def _pair(wanted: Any, deployed: Sequence[Any]) -> Iterator[tuple[str, list[str]]]:
    """Yield each string of `wanted` with those under the same keys, at any index of a list."""
    if isinstance(wanted, str):
        yield wanted, [old for old in deployed if isinstance(old, str)]
    elif isinstance(wanted, dict):
        maps = [old for old in deployed if isinstance(old, dict)]
        for key, item in wanted.items():
            yield from _pair(item, [old.get(key) for old in maps])
    elif isinstance(wanted, list):
        items = [item for old in deployed if isinstance(old, list) for item in old]
        for item in wanted:
            yield from _pair(item, items)


def _decode(data: str | None) -> str:
    return base64.b64decode(data or "").decode(errors="replace")
