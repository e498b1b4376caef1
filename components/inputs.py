"""Inputs of components.

The annotation of a field contains its type and its rules, and `check` applies them.

A rule is a function that returns what it expects in place of a value, or None if the
value is valid:

    size: NotRequired[Annotated[str, validators.size]]

Options that several components take as plain inputs are declared once, in a TypedDict
that the arguments of each inherit. `select` hands such a group on.

ComponentError
└── InputError    a component refuses an input
"""

import dataclasses
import functools
import types
import typing
from collections.abc import Awaitable, Iterable, Iterator, Mapping, Sequence
from typing import Annotated, Any, NamedTuple, NotRequired, Required, TypeVar

import pulumi

from azure_swarm import failures

_LONGEST_VALUE = 120
# A damaged list may have thousands of entries.
_MOST_SENTENCES = 20
_TYPES = {str: "a string", int: "a whole number", bool: "true or false"}
_LISTS = (tuple, Sequence)
_MAPS = (dict, Mapping)
_Group = TypeVar("_Group")


class Hidden(str):
    """Text that no message shows."""

    def __repr__(self) -> str:
        return "a hidden value"


@dataclasses.dataclass(frozen=True)
class StackDefault:
    """The default of a stack's setting whose field has none; else it is 0, false or empty.

    It stands among the rules of the field.
    """

    value: object

    def __call__(self, value: object) -> None:
        """Accept every value."""


class ComponentError(pulumi.RunError):
    """Base of the errors that components raise.

    If one ends the program, Pulumi prints its text and nothing else.
    """

    def __init__(self, text: str) -> None:
        super().__init__(text)
        failures.print_alone()


class Conflict(NamedTuple):
    """A field whose value is refused, by itself or because of others."""

    field: str
    expected: str
    value: object


class InputError(ComponentError):
    """A component refuses inputs.

    There is a sentence for each, with the expected value and the actual one.
    """

    def __init__(self, owner: str, conflicts: Iterable[Conflict]) -> None:
        self.conflicts = list(conflicts)
        sentences = [
            f"{owner}: {field} must be {expected}; got {show(value)}."
            for field, expected, value in self.conflicts[:_MOST_SENTENCES]
        ]
        more = len(self.conflicts) - _MOST_SENTENCES
        if more > 0:
            sentences.append(f"{owner}: {more} other values are wrong, too.")
        super().__init__("\n".join(sentences))


class Checks:
    """Collects what is wrong with the inputs of one owner.

    The end of its `with` block raises one `InputError`.
    """

    def __init__(self, owner: str) -> None:
        self._owner = owner
        self._conflicts: dict[str, Conflict] = {}

    def __enter__(self) -> "Checks":
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: object,
    ) -> None:
        # If a check fails on a value that an earlier one refused, only that refusal matters.
        if self._conflicts and (error is None or isinstance(error, Exception)):
            raise InputError(self._owner, self._conflicts.values()) from None

    def require(self, field: str, value: object, expected: str | None) -> bool:
        """Refuse a value if a rule returned what it expects. Return whether it is valid."""
        if expected is not None:
            self._conflicts.setdefault(field, Conflict(field, expected, value))
        return expected is None

    def refuse(self, conflicts: Iterable[Conflict]) -> None:
        """Refuse values that are valid by themselves but not together.

        Such checks need valid values.
        """
        if not self._conflicts:
            for conflict in conflicts:
                self._conflicts.setdefault(conflict.field, conflict)

    def check(self, kind: Any, values: Mapping[str, Any]) -> None:
        """Refuse the values that do not fit the fields of `kind`, a TypedDict or a dataclass."""
        hints = read_hints(kind)
        for field in sorted(set(values) - set(hints)):
            expected = f"one of {', '.join(sorted(hints))}"
            self._conflicts[field] = Conflict("every input", expected, field)
        for field in sorted(getattr(kind, "__required_keys__", ())):
            self.require(field, None, "given" if values.get(field) is None else None)
        for field, hint in hints.items():
            if field in values:
                self._check_value(field, hint, values[field])

    def _check_value(self, field: str, hint: Any, value: Any) -> bool:
        origin = typing.get_origin(hint)
        arguments = typing.get_args(hint)
        if origin in (Required, NotRequired):
            return self._check_value(field, arguments[0], value)
        if origin is Annotated:
            kind, *rules = arguments
            if not self._check_value(field, kind, value):
                return False
            members: list[Any] = [*map(typing.get_origin, typing.get_args(kind))]
            if isinstance(value, pulumi.Output) and pulumi.Output in members:
                # Only a deployment knows this value.
                return True
            return all(self.require(field, value, rule(value)) for rule in rules)

        if origin in _LISTS:
            # Strings are sequences in Python, so reject them first.
            if isinstance(value, str) or not isinstance(value, Sequence):
                return self.require(field, value, describe(hint))
            valid = []
            for index, item in enumerate(value):
                place = f"{field}[{index}]"
                valid.append(self._check_value(place, arguments[0], item))
            return all(valid)

        if origin in _MAPS:
            if not isinstance(value, Mapping):
                return self.require(field, value, describe(hint))
            valid = []
            for key in value:
                valid.append(self._check_value(field, arguments[0], key))
            for key, item in value.items():
                place = f"{field}[{key!r}]"
                valid.append(self._check_value(place, arguments[1], item))
            return all(valid)

        if origin in (typing.Union, types.UnionType):
            return self._check_union(field, arguments, value)
        if hint is Any:
            return True
        if typing.is_typeddict(hint):
            self.check(hint, value)
            return True

        # Values only show the class of a generic type, such as `SshAccess[str]`.
        fits = isinstance(value, origin or hint)
        if hint is int and isinstance(value, bool):
            fits = False
        return self.require(field, value, None if fits else describe(hint))

    def _check_union(self, field: str, members: Sequence[Any], value: Any) -> bool:
        """Check a `pulumi.Input[X]` or an `X | None`. Other unions are left to their rules."""
        plain = members[0]
        is_optional = types.NoneType in members
        if is_optional and value is None:
            return True
        is_input = any(typing.get_origin(member) is Awaitable for member in members)
        if not is_input:
            return not is_optional or self._check_value(field, plain, value)

        # Only a deployment knows these values.
        if isinstance(value, pulumi.Output | Awaitable):
            return True
        valid = self._check_value(field, plain, value)
        if field in self._conflicts and value is not None:
            # Many of these inputs are secrets.
            self._conflicts[field] = self._conflicts[field]._replace(value=Hidden())
        return valid


@dataclasses.dataclass(frozen=True, kw_only=True)
class Options:
    """Base of a group of options, which checks itself when it is created."""

    def __post_init__(self) -> None:
        with Checks(type(self).__name__) as checks:
            checks.check(type(self), vars(self))
            checks.refuse(self.list_conflicts())

    def list_conflicts(self) -> Iterator[Conflict]:
        """List the fields whose values are valid by themselves but not together."""
        return iter(())


def check(owner: str, kind: Any, values: Mapping[str, Any]) -> None:
    """Raise an `InputError` if values do not fit `kind`, a TypedDict or a dataclass."""
    with Checks(owner) as checks:
        checks.check(kind, values)


def select(group: type[_Group], values: Mapping[str, Any]) -> _Group:
    """Return those of the values that are fields of a group, which is a TypedDict."""
    fields = group.__annotations__
    return group(**{key: value for key, value in values.items() if key in fields})


@functools.cache
def read_hints(kind: Any) -> dict[str, Any]:
    """Return the annotations of the fields, with their rules."""
    # `pulumi.Input` names its own types in strings, which Python looks up in the module of `kind`.
    names = {"Output": pulumi.Output, "T": Any}
    return typing.get_type_hints(kind, localns=names, include_extras=True)


def describe(hint: Any) -> str:
    """Return a type in words, for messages."""
    origin = typing.get_origin(hint)
    if origin is Annotated:
        return describe(typing.get_args(hint)[0])
    if origin in (*_LISTS, *_MAPS):
        return "a list" if origin in _LISTS else "a map"
    article = "an" if hint.__name__[0] in "AEIOU" else "a"
    return _TYPES.get(hint, f"{article} {hint.__name__}")


def show(value: object) -> str:
    """Return a value as text, for messages."""
    if value is None:
        return "nothing"
    if isinstance(value, pulumi.Output):
        return "an output, which a preview does not know"
    if isinstance(value, pulumi.Resource):
        return describe(type(value))
    text = repr(value)
    return text if len(text) <= _LONGEST_VALUE else f"{text[:_LONGEST_VALUE]}..."
