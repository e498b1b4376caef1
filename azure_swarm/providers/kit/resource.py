"""The contract of a resource type: what its author writes, and the errors it may raise.

Types work on plain values: dict, list, str, int, float, bool and None, in previews also
`UNKNOWN`. The **state** of a resource is one flat dict with its outputs and its inputs
as last applied or, after a read, as found.

KitError
├── ResourceError          the operation failed, and the state stays as it was
│   └── NoAnswer           nobody answers who could say whether the resource exists
└── InitializationFailed   the resource exists but is incomplete; its state is kept,
                           and the next `up` continues
"""

import abc
import dataclasses
from collections.abc import Callable, Collection, Mapping, Sequence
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
    """An error that reaches the user without a traceback, as a complete sentence."""


class ResourceError(KitError):
    """An operation on a resource failed."""


class NoAnswer(ResourceError):
    """Nobody can say whether a resource exists, so it stays in the state."""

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
    """An input or output of a resource type.

    The schema, the checks and the default diff derive from it. `kind` is a JSON type
    name ("string", "integer", "number", "boolean", "object", "array") or "any".
    `choices` are all values that a string may have.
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
    """The result of a read: the outputs and inputs of the resource as it is now."""

    id: str
    state: Plain = dataclasses.field(repr=False)
    inputs: Plain = dataclasses.field(repr=False)


@dataclasses.dataclass(frozen=True)
class Context:
    """The resource's identity, the timeout and the log of an operation.

    - `timeout` is the user's customTimeouts in seconds, 0 if there is none.
    - `progress` shows a line beside the resource while the operation runs.
    - `warn` leaves a warning in the output, `info` a plain line.
    - `inputs` are those in the state; only a read and an update have them.
    - `is_claimed` returns whether a resource of this type keeps an id. Then the object
      with that id must not be deleted.
    - `former_configs` are the configurations of the providers that resources move here
      from.
    - `secrets` are the strings in the inputs that are secret by themselves. An update
      also gets the secret strings of the state.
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
    secrets: Collection[str] = dataclasses.field(default=(), repr=False)


class ResourceType(abc.ABC):
    """A resource type. After an interruption, each operation can run again."""

    token: ClassVar[str]
    description: ClassVar[str]
    inputs: ClassVar[Mapping[str, Property]]
    outputs: ClassVar[Mapping[str, Property]] = {}
    applied: ClassVar[Sequence[str]] = ()
    """Inputs with an output of the same name that holds the value really applied.

    For these, the state that `diff` gets has the output, not the old input.
    """

    def pick_inputs(self, state: Plain) -> Plain:
        """Return the inputs that a state has, without its outputs."""
        return {key: state[key] for key in self.inputs if key in state}

    def check(self, inputs: Plain, old_inputs: Plain) -> CheckResult:
        """Fill in defaults and find invalid inputs.

        It sends no request, and leaves unknown values alone.
        """
        return check_table(self.inputs, inputs)

    def diff(self, state: Plain, inputs: Plain) -> dict[str, Change]:
        """Return the changes from the state to the wanted inputs, by property path."""
        changes: dict[str, Change] = {}
        for key, prop in self.inputs.items():
            found = changed_paths(state.get(key), inputs.get(key), key)
            for path, change in found.items():
                changes[path] = dataclasses.replace(change, replace=prop.replaces)
        return changes

    def deletes_first(self, state: Plain, inputs: Plain) -> bool:
        """True if the old resource must go before its replacement of the same name."""
        return False

    async def find_drift(
        self,
        context: Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> dict[str, Change]:
        """Return what the next `up` must repair although the program has not changed.

        The keys are property paths. Every preview and `up` calls this for every
        resource, so it must be fast. It is no error if nobody answers.
        """
        return {}

    def predict_create(self, inputs: Plain) -> Plain:
        """Return the outputs of a create; unknown unless they follow from the inputs."""
        return dict.fromkeys(self.outputs, UNKNOWN)

    def predict_update(self, state: Plain, inputs: Plain) -> Plain:
        """Return the outputs of an update; by default those in the state."""
        return {key: state.get(key) for key in self.outputs}

    async def preview_create(self, context: Context, inputs: Plain) -> Plain:
        """Return, in a preview, the outputs of a create.

        May send requests that change nothing, and raise `KitError`s. It must not wait,
        and it is no error if nobody answers.
        """
        return self.predict_create(inputs)

    async def preview_update(
        self,
        context: Context,
        state: Plain,
        inputs: Plain,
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
        self,
        context: Context,
        resource_id: str,
        state: Plain,
    ) -> ReadResult | None:
        """Return the resource as it is, or None if it is certainly gone.

        `state` is empty in an import. Raises `NoAnswer` if nobody answers.
        """

    async def update(
        self,
        context: Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Change the resource in place and return its outputs.

        By default, only its inputs in the state change.
        """
        return self.predict_update(state, inputs)

    async def delete(self, context: Context, resource_id: str, state: Plain) -> None:  # noqa: B027
        """Delete the resource; it is no error if it is gone already.

        By default, there is nothing to delete.
        """


def check_table(table: Mapping[str, Property], inputs: Plain) -> CheckResult:
    """Fill in the defaults, and find unknown keys, missing keys and wrong values."""
    filled = {}
    for key, prop in table.items():
        if prop.default is not None:
            filled[key] = prop.default
    for key, value in inputs.items():
        if value is not None:
            filled[key] = value

    failures = []
    for key in filled:
        if key not in table:
            reason = f"expected one of {', '.join(table)}; got '{key}'"
            failures.append(CheckFailure(key, reason))

    for key, prop in table.items():
        if prop.required and key not in filled:
            failures.append(CheckFailure(key, f"'{key}' is required"))

    for key, value in filled.items():
        if key not in table or value is UNKNOWN:
            continue
        prop = table[key]
        if prop.kind == "any":
            has_type = True
        elif isinstance(value, bool):
            # To Python, a bool is an int.
            has_type = prop.kind == "boolean"
        else:
            has_type = isinstance(value, _PYTHON_TYPES[prop.kind])

        if not has_type:
            shown = "a secret of another type" if prop.secret else repr(value)
            reason = f"'{key}' must be of type {prop.kind}; got {shown}"
            failures.append(CheckFailure(key, reason))
        elif prop.choices and value not in prop.choices:
            choices = ", ".join(prop.choices)
            reason = f"'{key}' must be one of {choices}; got {value!r}"
            failures.append(CheckFailure(key, reason))

    return CheckResult(filled, tuple(failures))
