"""The types of rules, and the decorators that turn a function into a rule.

Users see the function's name as the rule's name, and its docstring as the description.
"""

import dataclasses
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from azure_swarm import arm

Inputs = Mapping[str, Any]
_Find = Callable[[Inputs], Iterable[str]]
_FindInStack = Callable[[Sequence[arm.Resource]], Iterable[str]]


@dataclasses.dataclass(frozen=True)
class Rule:
    """A rule about each resource of some types.

    `find` returns a sentence for each breach: what to change.
    """

    name: str
    description: str
    tokens: Sequence[str]
    find: _Find


@dataclasses.dataclass(frozen=True)
class StackRule:
    """A rule about all resources of a stack together."""

    name: str
    description: str
    find: _FindInStack


@dataclasses.dataclass(frozen=True)
class Breach:
    """A breach of a rule. `resource` is empty for a rule about the whole stack."""

    rule: str
    resource: str
    sentence: str

    def __str__(self) -> str:
        resource = f" {self.resource}:" if self.resource else ""
        return f"[{self.rule}]{resource} {self.sentence}"


def for_types(*tokens: str) -> Callable[[_Find], Rule]:
    """Make a function a rule about each resource of these types."""
    return lambda find: Rule(_get_name(find), _get_description(find), tokens, find)


def for_stack(find: _FindInStack) -> StackRule:
    """Make a function a rule about all resources of a stack."""
    return StackRule(_get_name(find), _get_description(find), find)


def _get_name(function: Callable[..., object]) -> str:
    return function.__name__.replace("_", "-")


def _get_description(function: Callable[..., object]) -> str:
    """Return the docstring as one line."""
    return " ".join(str(function.__doc__).split())


def look_up(inputs: Any, path: str) -> Any:
    """Return the value at a dotted path, or None."""
    for key in path.split("."):
        if not isinstance(inputs, Mapping):
            return None
        inputs = inputs.get(key)
    return inputs


def list_of(inputs: Inputs, path: str) -> list[Any]:
    """Return the list at a dotted path, which is empty if there is none."""
    return list(look_up(inputs, path) or [])
