"""Validation of component inputs.

A field's annotation contains its type and its validation rules, and `check` applies both. A
rule is a function that returns None for a valid value, and otherwise a description of the
expected value:

    size: NotRequired[Annotated[str, validators.size]]

Plain inputs that several components share are declared once, in a TypedDict that each
component's arguments inherit. `select` extracts such a group to pass it to another component.

As in Pulumi's own SDKs, None selects an optional input's default, and a dictionary may stand for
an option group. `normalize` converts both.

An input of type `OrOutput[X]` may be a Pulumi output, which is validated as X once it is known.

ComponentError
└── InputError    a component rejects an input
"""

import dataclasses
import functools
import inspect
import types
import typing
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from typing import Annotated, Any, NamedTuple, NotRequired, Required, TypeAlias, TypeVar

import pulumi

from azure_swarm import failures, plugins, program_runs

_LONGEST_VALUE = 120
# Limit the length of the error message: a malformed list may have thousands of entries.
_MOST_SENTENCES = 20
_TYPES = {str: "a string", int: "a whole number", bool: "true or false"}
_LISTS = (tuple, Sequence)
_MAPS = (dict, Mapping)

_Plain = TypeVar("_Plain")

# The checks take hints apart, so this must be the union itself, which a `type` statement hides.
OrOutput: TypeAlias = _Plain | pulumi.Output[_Plain]  # noqa: UP040
"""A plain value, or an output that resolves to a value that is not empty.

The program must know at once whether an option is set, so an output always counts as set.
"""

Internal: TypeAlias = Annotated[_Plain, lambda _value: None]  # noqa: UP040
"""An input that only our own components and program pass, so the reference omits it."""


class Hidden(str):
    """A sensitive string whose `repr` is redacted, so that error messages do not show it."""

    def __repr__(self) -> str:
        return "a hidden value"


@dataclasses.dataclass(frozen=True)
class StackDefault:
    """An annotation that gives a stack setting a default when its field declares no default.

    List it among the field's validation rules. Without it, an optional TypedDict field defaults
    to 0, false or an empty value.
    """

    value: object

    def __call__(self, value: object) -> None:
        """Accept every value."""


class ComponentError(pulumi.RunError):
    """Base class of the errors that components raise.

    If such an error ends the program, Pulumi prints only its message, without a traceback.
    """

    def __init__(self, text: str) -> None:
        super().__init__(text)
        failures.print_alone()


class Conflict(NamedTuple):
    """A validation failure: a field's value is invalid, alone or combined with other fields."""

    field: str
    expected: str
    value: object


class InputError(ComponentError):
    """Raised when a component's inputs are invalid.

    The message has one sentence per invalid input, with the expected and the actual value.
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
    """A context manager that collects the validation failures of a component or option group.

    If there are any failures, leaving the `with` block raises them as a single `InputError`.
    """

    def __init__(self, owner: str) -> None:
        self._owner = owner
        self._conflicts: dict[str, Conflict] = {}
        self.outputs: dict[str, pulumi.Output[Any]] = {}
        """For each `OrOutput` field that is an output, a copy that resolves only if it is valid."""

    def __enter__(self) -> Checks:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: object,
    ) -> None:
        # A later check may crash on a value that was already rejected. Report the rejection
        # instead of that exception.
        if self._conflicts and (error is None or isinstance(error, Exception)):
            raise InputError(self._owner, self._conflicts.values()) from None

    def require(self, field: str, value: object, expected: str | None) -> bool:
        """Record a failure if `expected`, the result of a validation rule, is not None.

        Return whether the value is valid.
        """
        if expected is not None:
            self._conflicts.setdefault(field, Conflict(field, expected, value))
        return expected is None

    def refuse(self, conflicts: Iterable[Conflict]) -> None:
        """Record conflicts between values that are each valid on their own.

        Do nothing if a failure is already recorded, because cross-field checks assume valid
        values.
        """
        if not self._conflicts:
            for conflict in conflicts:
                self._conflicts.setdefault(conflict.field, conflict)

    def check(self, kind: Any, values: Mapping[str, Any]) -> None:
        """Validate values against a TypedDict or dataclass, and record each failure."""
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
                # An output is not resolved until deployment, so the rules cannot check it.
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

        # For a generic type such as `SshAccess[str]`, only the class can be checked at runtime.
        fits = isinstance(value, origin or hint)
        if hint is int and isinstance(value, bool):
            fits = False
        return self.require(field, value, None if fits else describe(hint))

    def _check_union(self, field: str, members: Sequence[Any], value: Any) -> bool:
        """Check a value against `OrOutput[X]`, `pulumi.Input[X]` or `X | None`.

        Other unions are not type-checked here. Only their validation rules apply.
        """
        plain = members[0]
        if typing.get_origin(members[1]) is pulumi.Output:
            return self._check_or_defer(field, plain, value)
        is_optional = types.NoneType in members
        if is_optional and value is None:
            return True
        is_input = any(typing.get_origin(member) is Awaitable for member in members)
        if not is_input:
            return not is_optional or self._check_value(field, plain, value)

        # These values are not resolved until deployment.
        if isinstance(value, pulumi.Output | Awaitable):
            return True
        valid = self._check_value(field, plain, value)
        if field in self._conflicts and value is not None:
            # Redact the value, because many of these inputs are secrets.
            self._conflicts[field] = self._conflicts[field]._replace(value=Hidden())
        return valid

    def _check_or_defer(self, field: str, hint: Any, value: Any) -> bool:
        """Check a plain value now, and an output, or a list with outputs, once it is known."""
        is_list = isinstance(value, list | tuple)
        if is_list and any(isinstance(item, pulumi.Output) for item in value):
            value = pulumi.Output.all(*value)
        if not isinstance(value, pulumi.Output):
            return self._check_value(field, hint, value)

        def list_conflicts(known: object) -> Iterable[Conflict]:
            checks = Checks(self._owner)
            if checks.require(
                field, known, None if known else "an output with a value"
            ):
                checks._check_value(field, hint, known)
            return checks._conflicts.values()

        self.outputs[field] = _defer(self._owner, value, list_conflicts)
        return True


@dataclasses.dataclass(frozen=True, kw_only=True)
class Options:
    """Base class of option groups, which validate their fields on construction.

    A field whose value is None gets its default.
    """

    def __post_init__(self) -> None:
        for field in dataclasses.fields(self):
            if getattr(self, field.name) is None:
                object.__setattr__(self, field.name, _make_default(field))
        with Checks(type(self).__name__) as checks:
            checks.check(type(self), vars(self))
            vars(self).update(checks.outputs)
            checks.refuse(self.list_conflicts())

    def list_conflicts(self) -> Iterator[Conflict]:
        """List the fields whose values are valid by themselves but not together."""
        return iter(())


def check(owner: str, kind: Any, values: Mapping[str, Any]) -> None:
    """Validate values against a TypedDict or dataclass, and raise an `InputError` on failure."""
    with Checks(owner) as checks:
        checks.check(kind, values)


def apply[Plain, Result](
    value: OrOutput[Plain],
    function: Callable[[Plain], Result],
) -> OrOutput[Result]:
    """Call a function with a plain value now, or with an output's value once it is known."""
    return (
        value.apply(function) if isinstance(value, pulumi.Output) else function(value)
    )


def refuse_when_known[Plain](
    owner: str,
    value: OrOutput[Plain],
    list_conflicts: Callable[[Plain], Iterable[Conflict]],
) -> None:
    """Refuse the conflicts of a plain value now, or those of an output once it is known."""
    if isinstance(value, pulumi.Output):
        _defer(owner, value, list_conflicts)
    elif conflicts := list(list_conflicts(value)):
        raise InputError(owner, conflicts)


def wait_for_checks() -> pulumi.ResourceOptions:
    """Return options that delay a resource until the outputs given so far are validated.

    An output that is unknown in a preview does not delay it.
    """
    pending = list(_get_pending())

    async def wait() -> list[pulumi.Resource]:
        for output in pending:
            await output.future()
        return []

    if not pending:
        return pulumi.ResourceOptions()
    after: pulumi.Output[list[pulumi.Resource]] = pulumi.Output.from_input(wait())
    return pulumi.ResourceOptions(depends_on=after)


def _defer[Plain](
    owner: str,
    output: pulumi.Output[Plain],
    list_conflicts: Callable[[Plain], Iterable[Conflict]],
) -> pulumi.Output[Plain]:
    """Return a copy of an output that ends the program instead of resolving to an invalid value."""

    async def refuse(known: Plain) -> Plain:
        conflicts = list(list_conflicts(known))
        if await output.is_secret():
            conflicts = [conflict._replace(value=Hidden()) for conflict in conflicts]
        if not conflicts:
            return known
        error = InputError(owner, conflicts)
        if plugins.is_run_by_pulumi():
            failures.explain(str(error))
        # A unit test gets the same exception as for a plain value.
        raise error

    checked: pulumi.Output[Plain] = output.apply(refuse)
    _get_pending().append(checked)
    return checked


@program_runs.once
def _get_pending() -> list[pulumi.Output[Any]]:
    """Return the list of the outputs that this run is validating."""
    return []


def normalize[Group](owner: str, kind: type[Group], values: Group) -> Group:
    """Return a component's arguments in the form that its TypedDict `kind` declares.

    Optional inputs that are None are left out, and dictionaries become option groups. Other
    values are left to `check`.
    """
    hints = read_hints(typing.cast(Any, kind))
    normal = {}
    for field, value in typing.cast(Mapping[str, Any], values).items():
        hint = hints.get(field)
        if value is not None or typing.get_origin(hint) is not NotRequired:
            normal[field] = _convert(f"{owner}: {field}", hint, value)
    return typing.cast(Group, normal)


def _convert(owner: str, hint: Any, value: Any) -> Any:
    """Convert a dictionary, or each one in a list, if `hint` asks for an option group."""
    origin = typing.get_origin(hint)
    inner = next(iter(typing.get_args(hint)), None)
    if origin in (NotRequired, Annotated):
        return _convert(owner, inner, value)
    if origin in _LISTS and isinstance(value, list | tuple) and _is_group(inner):
        return [
            _convert(f"{owner}[{at}]", inner, item) for at, item in enumerate(value)
        ]
    if not isinstance(value, Mapping) or not _is_group(hint):
        return value

    fields = {field.name: None for field in dataclasses.fields(hint)}
    unknown = sorted(value.keys() - fields.keys())
    expected = f"one of {', '.join(sorted(fields))}"
    if unknown:
        raise InputError(owner, [Conflict("every key", expected, unknown[0])])
    return hint(**{**fields, **value})


def _is_group(hint: Any) -> bool:
    return inspect.isclass(hint) and issubclass(hint, Options)


def _make_default(field: dataclasses.Field[Any]) -> Any:
    """Return a field's default value, or None if the field is required."""
    if field.default_factory is not dataclasses.MISSING:
        return field.default_factory()
    return None if field.default is dataclasses.MISSING else field.default


def select[Group](group: type[Group], values: Mapping[str, Any]) -> Group:
    """Return the entries of `values` whose keys are fields of the TypedDict `group`."""
    fields = group.__annotations__
    return group(**{key: value for key, value in values.items() if key in fields})


@functools.cache
def read_hints(kind: Any) -> dict[str, Any]:
    """Return the type annotations of a class's fields, including their validation rules."""
    # `pulumi.Input` contains forward references, which Python would look up in the module of
    # `kind`.
    names = {"Output": pulumi.Output, "T": Any}
    return typing.get_type_hints(kind, localns=names, include_extras=True)


def describe(hint: Any) -> str:
    """Describe a type in words for an error message, such as "a list"."""
    origin = typing.get_origin(hint)
    if origin is Annotated:
        return describe(typing.get_args(hint)[0])
    if origin in (*_LISTS, *_MAPS):
        return "a list" if origin in _LISTS else "a map"
    article = "an" if hint.__name__[0] in "AEIOU" else "a"
    return _TYPES.get(hint, f"{article} {hint.__name__}")


def show(value: object) -> str:
    """Format a value for an error message, truncating long values."""
    if value is None:
        return "nothing"
    if isinstance(value, pulumi.Output):
        return "an output, whose value is unknown during a preview"
    if isinstance(value, pulumi.Resource):
        return describe(type(value))
    text = repr(value)
    return text if len(text) <= _LONGEST_VALUE else f"{text[:_LONGEST_VALUE]}..."
