"""The contract of a resource type: what its author writes, and the errors it may raise.

Types work on plain values: dict, list, str, int, float, bool and None, in previews also
`UNKNOWN`. The **state** of a resource is one flat dict with its outputs and its inputs
as last applied or, after a read, as found.

KitError
├── ResourceError          the operation failed, and the state stays as it was
│   └── NoAnswer           nobody answers who could say whether the resource exists
└── InitializationFailed   the resource exists but is incomplete; its state is kept, and the next `up` continues
"""

import abc
import dataclasses
from collections.abc import Callable, Mapping, Sequence
from typing import Any, ClassVar, Final

from azure_swarm.values import UNKNOWN, Change, changed_paths

Plain = dict[str, Any]

FORCE: Final = "AZURE_SWARM_FORCE"
"""The environment variable that lets a refresh drop what does not answer, if it is 1."""

_PYTHON_TYPES: Mapping[str, tuple[type, ...]] = {
    "string": (str,),
    "integer": (int,),
    "number": (int, float),
    "boolean": (bool,),
    "object": (dict,),
    "array": (list,),
}


class KitError(Exception):
    """Base of the errors that reach the user without a traceback; the text is a complete sentence."""


class ResourceError(KitError):
    """An operation on a resource failed."""


class NoAnswer(ResourceError):
    """Nobody answers who could say whether a resource exists, so it stays in the state."""

    may_be_gone = True
    """Whether it may be gone for good, which only the user knows."""


class InitializationFailed(KitError):
    """The resource exists but is incomplete.

    The engine keeps `resource_id` and `outputs` in the state, and updates the resource
    at the next `up`. A read also passes the `inputs` it found: the refresh goes on, and
    the engine warns that the resource is unhealthy.
    """

    def __init__(
        self,
        reason: str,
        *,
        resource_id: str,
        outputs: Plain,
        inputs: Plain | None = None,
        secret_keys: Sequence[str] = (),
    ) -> None:
        super().__init__(reason)
        self.resource_id = resource_id
        self.outputs = outputs
        self.inputs = inputs
        # The kit sets these, so that the state has no secret in clear.
        self.secret_keys = secret_keys


@dataclasses.dataclass(frozen=True)
class Property:
    """An input or output of a resource type; schema, checks and the default diff derive from it.

    `kind` is a JSON type name ("string", "integer", "number", "boolean", "object",
    "array") or "any". `choices` are all values that a string may have.
    """

    kind: str
    description: str
    required: bool = False
    secret: bool = False
    replaces: bool = False
    default: Any = None
    choices: Sequence[str] = ()


@dataclasses.dataclass(frozen=True)
class CheckFailure:
    """An invalid input: the property's path, and one sentence."""

    path: str
    reason: str


@dataclasses.dataclass(frozen=True)
class CheckResult:
    """Inputs with their defaults, and the invalid ones."""

    inputs: Plain = dataclasses.field(repr=False)
    failures: tuple[CheckFailure, ...] = ()

    def refuse(self, *failures: CheckFailure) -> "CheckResult":
        """Return the same inputs with more failures."""
        return CheckResult(self.inputs, (*self.failures, *failures))


@dataclasses.dataclass(frozen=True)
class CreateResult:
    """The result of a create: the id and the outputs."""

    id: str
    outputs: Plain = dataclasses.field(repr=False)


@dataclasses.dataclass(frozen=True)
class ReadResult:
    """The result of a read: the present outputs, and the inputs that describe the resource as it is."""

    id: str
    state: Plain = dataclasses.field(repr=False)
    inputs: Plain = dataclasses.field(repr=False)


@dataclasses.dataclass(frozen=True)
class Context:
    """The resource's identity, the timeout and the log of an operation.

    `progress` shows a line beside the resource while the operation runs. `warn` leaves
    a warning in the output, `info` a plain line. `timeout` is the user's customTimeouts
    in seconds, 0 if there is none. `inputs` are those in the state; only a read has
    them. `is_claimed` returns whether a resource of this type keeps an id: what it
    names must not be deleted. `former_configs` has the configurations of other
    providers that resources of this one come from.
    """

    name: str
    urn: str
    timeout: float
    progress: Callable[[str], None]
    warn: Callable[[str], None]
    info: Callable[[str], None] = lambda _line: None
    inputs: Plain = dataclasses.field(default_factory=dict, repr=False)
    is_claimed: Callable[[str], bool] = lambda _resource_id: False
    former_configs: Sequence[Plain] = ()


class ResourceType(abc.ABC):
    """A resource type. Operations are idempotent: after an interruption, each can run again."""

    token: ClassVar[str]
    description: ClassVar[str]
    inputs: ClassVar[Mapping[str, Property]]
    outputs: ClassVar[Mapping[str, Property]] = {}
    applied: ClassVar[Sequence[str]] = ()
    """The inputs whose outputs of the same name say what was applied of them. `diff` gets these."""

    def check(self, inputs: Plain, old_inputs: Plain) -> CheckResult:
        """Fill in defaults and find invalid inputs, without any request. Unknown values stay."""
        return check_table(self.inputs, inputs)

    def diff(self, state: Plain, inputs: Plain) -> dict[str, Change]:
        """Return the changes from the state to the wanted inputs, by property path."""
        changes: dict[str, Change] = {}
        for key, prop in self.inputs.items():
            for path, change in changed_paths(
                state.get(key), inputs.get(key), key
            ).items():
                changes[path] = dataclasses.replace(change, replace=prop.replaces)
        return changes

    def deletes_first(self, state: Plain, inputs: Plain) -> bool:
        """True if the old resource must be deleted before its replacement is created, since both have the same name."""
        return False

    async def find_drift(
        self, context: Context, resource_id: str, state: Plain, inputs: Plain
    ) -> dict[str, Change]:
        """Return what the next `up` must repair although the program has not changed, by property path.

        Every preview and `up` calls this for every resource, so it must be fast. It is
        no error if nobody answers.
        """
        return {}

    def predict_create(self, inputs: Plain) -> Plain:
        """Return the outputs of a create that follow from the inputs; the others are unknown."""
        return dict.fromkeys(self.outputs, UNKNOWN)

    def predict_update(self, state: Plain, inputs: Plain) -> Plain:
        """Return the outputs of an update; by default those in the state."""
        return {key: state.get(key) for key in self.outputs}

    async def preview_create(self, context: Context, inputs: Plain) -> Plain:
        """Return, in a preview, the outputs of a create.

        May send requests that change nothing, and raise `KitError`s.

        It must not wait, and it is no error if nobody answers.
        """
        return self.predict_create(inputs)

    async def preview_update(
        self, context: Context, state: Plain, inputs: Plain
    ) -> Plain:
        """Return, in a preview, the outputs of an update; see `preview_create`."""
        return self.predict_update(state, inputs)

    @abc.abstractmethod
    async def create(self, context: Context, inputs: Plain) -> CreateResult:
        """Create the resource, or adopt the one that an interrupted run left.

        Raises `KitError`s.
        """

    @abc.abstractmethod
    async def read(
        self, context: Context, resource_id: str, state: Plain
    ) -> ReadResult | None:
        """Return the resource as it is, or None if it is certainly gone.

        `state` is empty in an import.

        Raises `NoAnswer` if nobody answers.
        """

    async def update(
        self, context: Context, resource_id: str, state: Plain, inputs: Plain
    ) -> Plain:
        """Change the resource in place and return its outputs; by default, only its inputs in the state change."""
        return self.predict_update(state, inputs)

    async def delete(self, context: Context, resource_id: str, state: Plain) -> None:  # noqa: B027
        """Delete the resource; it is no error if it is gone already.

        By default, there is nothing to delete.
        """


def check_table(table: Mapping[str, Property], inputs: Plain) -> CheckResult:
    """Fill in the defaults of a table of properties, and find unknown keys, missing ones and wrong values."""
    defaults = {
        key: prop.default for key, prop in table.items() if prop.default is not None
    }
    filled = defaults | {
        key: value for key, value in inputs.items() if value is not None
    }
    unknown = [
        CheckFailure(key, f"expected one of {', '.join(table)}; got '{key}'")
        for key in filled
        if key not in table
    ]
    missing = [
        CheckFailure(key, f"'{key}' is required")
        for key, prop in table.items()
        if prop.required and key not in filled
    ]
    wrong = [
        _find_wrong_value(key, table[key], value)
        for key, value in filled.items()
        if key in table
    ]
    return CheckResult(filled, (*unknown, *missing, *filter(None, wrong)))


def _find_wrong_value(key: str, prop: Property, value: Any) -> CheckFailure | None:
    if not _has_type(prop.kind, value):
        shown = "a secret of another type" if prop.secret else repr(value)
        return CheckFailure(key, f"'{key}' must be of type {prop.kind}; got {shown}")
    if prop.choices and value is not UNKNOWN and value not in prop.choices:
        return CheckFailure(
            key, f"'{key}' must be one of {', '.join(prop.choices)}; got {value!r}"
        )
    return None


def _has_type(kind: str, value: Any) -> bool:
    if value is UNKNOWN or kind == "any":
        return True
    # To Python, a bool is an int.
    return (
        kind == "boolean"
        if isinstance(value, bool)
        else isinstance(value, _PYTHON_TYPES[kind])
    )
