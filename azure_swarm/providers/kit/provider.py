"""A provider: a table of resource types, its schema, and the dispatch of Pulumi's requests to the types."""

import dataclasses
import json
import os
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any

import pulumi.provider.experimental.provider as experimental

from azure_swarm.providers.kit import wire
from azure_swarm.providers.kit.claims import Claims
from azure_swarm.providers.kit.engine_log import EngineLog
from azure_swarm.providers.kit.resource import (
    FORCE,
    Context,
    InitializationFailed,
    NoAnswer,
    Plain,
    Property,
    ReadResult,
    ResourceError,
    ResourceType,
    check_table,
)
from azure_swarm.values import (
    UNKNOWN,
    Change,
    ChangeKind,
    changed_paths,
    contains_unknown,
)

_KINDS: Mapping[tuple[ChangeKind, bool], Any] = {
    (ChangeKind.ADD, False): experimental.PropertyDiffKind.ADD,
    (ChangeKind.ADD, True): experimental.PropertyDiffKind.ADD_REPLACE,
    (ChangeKind.DELETE, False): experimental.PropertyDiffKind.DELETE,
    (ChangeKind.DELETE, True): experimental.PropertyDiffKind.DELETE_REPLACE,
    (ChangeKind.UPDATE, False): experimental.PropertyDiffKind.UPDATE,
    (ChangeKind.UPDATE, True): experimental.PropertyDiffKind.UPDATE_REPLACE,
}
# The engine adds the plugin's version to the configuration.
_VERSION = "version"


async def _nothing_to_close() -> None:
    return None


@dataclasses.dataclass(frozen=True)
class Plugin:
    """A provider: its name, version, resource types and configuration.

    `configure` gets the configuration once for each provider instance. It must not
    connect yet, since the engine also configures a default instance, with nothing.
    `complete` returns the wanted configuration with what it keeps of the present one.
    `remember` gets the configurations of other instances that resources of this one
    come from. `invoke` holds the functions by token. `close` runs when the engine ends
    the plugin. `uncovered` returns the error for an unknown token. If a create `adopts`
    what exists already, a delete leaves alone what another resource has adopted.
    """

    name: str
    version: str
    types: Sequence[ResourceType]
    config: Mapping[str, Property] = dataclasses.field(default_factory=dict)
    configure: Callable[[Plain], None] = lambda _config: None
    complete: Callable[[Plain, Plain], Plain] = lambda _present, wanted: wanted
    remember: Callable[[Plain], None] = lambda _config: None
    invoke: Mapping[str, Callable[[Plain], Awaitable[Plain]]] = dataclasses.field(
        default_factory=dict
    )
    close: Callable[[], Awaitable[None]] = _nothing_to_close
    uncovered: Callable[[str], str] = lambda token: (
        f"The provider has no resource type '{token}'."
    )
    adopts: bool = False

    def schema(self) -> dict[str, Any]:
        """Return the package schema (https://www.pulumi.com/docs/iac/build-with-pulumi/schema/)."""
        return {
            "name": self.name,
            "version": self.version,
            "provider": _describe_inputs(self.config),
            "resources": {
                type_.token: {
                    "description": type_.description,
                    **_describe_inputs(type_.inputs),
                    "properties": {
                        key: _describe(prop)
                        for key, prop in {**type_.inputs, **type_.outputs}.items()
                    },
                    "required": sorted(type_.outputs),
                }
                for type_ in self.types
            },
        }


def _describe_inputs(table: Mapping[str, Property]) -> dict[str, Any]:
    return {
        "inputProperties": {key: _describe(prop) for key, prop in table.items()},
        "requiredInputs": sorted(key for key, prop in table.items() if prop.required),
    }


def _describe(prop: Property) -> dict[str, Any]:
    anything = {"$ref": "pulumi.json#/Any"}
    types: dict[str, dict[str, Any]] = {
        "any": anything,
        "array": {"type": "array", "items": anything},
        "object": {"type": "object", "additionalProperties": anything},
    }
    schema: dict[str, Any] = {
        "description": prop.description,
        **types.get(prop.kind, {"type": prop.kind}),
    }
    if prop.secret:
        schema["secret"] = True
    if prop.replaces:
        schema["willReplaceOnChanges"] = True
    if isinstance(prop.default, (str, int, float, bool)):
        schema["default"] = prop.default
    return schema


class Provider(experimental.Provider):
    """Dispatches the engine's requests to the resource types of a plugin."""

    def __init__(self, plugin: Plugin, log: EngineLog, claims: Claims) -> None:
        self._plugin = plugin
        self._log = log
        self._claims = claims
        # The resources that the program has declared in this run.
        self._declared: set[str] = set()
        self._types = {type_.token: type_ for type_ in plugin.types}
        # What the program asks for. A preview may run with the present configuration instead.
        self._wanted_config: Plain = {}
        self._former_configs: list[Plain] = []
        self._is_compared = False

    def _find_type(self, request: Any) -> ResourceType:
        token = _read_token(request)
        if token not in self._types:
            raise ResourceError(self._plugin.uncovered(token))
        return self._types[token]

    def _make_context(self, request: Any, timeout: float = 0) -> Context:
        return Context(
            name=request.name,
            urn=request.urn,
            timeout=timeout,
            progress=lambda message: self._log.progress(request.urn, message),
            warn=lambda message: self._log.warn(request.urn, message),
            info=lambda message: self._log.info(request.urn, message),
            is_claimed=lambda resource_id: self._claims.has(
                _read_token(request), resource_id
            ),
            former_configs=self._former_configs,
        )

    def _claim(self, request: Any, resource_id: str) -> None:
        if self._plugin.adopts:
            self._claims.add(_read_token(request), resource_id)

    async def get_schema(self, request: Any) -> Any:
        return experimental.GetSchemaResponse(schema=json.dumps(self._plugin.schema()))

    async def check_config(self, request: Any) -> Any:
        """Return the new configuration, or the present one while a preview does not know all of the new one.

        With unknown values, the engine would not ask the provider at all, and show
        every resource as updated. Maps may lack what is unknown.
        """
        present = wire.to_plain_map(request.old_inputs)
        wanted = wire.to_plain_map(request.new_inputs)
        self._wanted_config = self._plugin.complete(present, wanted)
        self._is_compared = not request.old_inputs
        failures = self._check_config(request.urn, present)
        used = {key: _drop_unknown(value) for key, value in self._wanted_config.items()}
        if request.old_inputs and contains_unknown(used):
            return experimental.CheckResponse(request.old_inputs, failures)
        changed = {
            key: value for key, value in used.items() if value != wanted.get(key)
        }
        return experimental.CheckResponse(
            {**request.new_inputs, **wire.to_wire_map(changed)}, failures
        )

    def _check_config(self, urn: str, present: Plain) -> list[Any]:
        """Find what is wrong with the wanted configuration.

        If it was so before, the program works: only warn of it.
        """
        table = self._plugin.config
        if not self._wanted_config.keys() & table:
            # The engine's default instance has no configuration.
            return []
        known = check_table(table, present).failures if present else ()
        refused = []
        for failure in check_table(table, self._wanted_config).failures:
            if failure in known:
                self._log.warn(urn, failure.reason)
            elif failure.path != _VERSION:
                refused.append(experimental.CheckFailure(failure.path, failure.reason))
        return refused

    async def configure(self, request: Any) -> Any:
        self._plugin.configure(wire.to_plain_map(request.args))
        return experimental.ConfigureResponse(
            accept_secrets=False,
            supports_preview=True,
            accept_resources=False,
            accept_outputs=False,
        )

    async def invoke(self, request: Any) -> Any:
        if request.tok not in self._plugin.invoke:
            raise ResourceError(f"The provider has no function '{request.tok}'.")
        answer = await self._plugin.invoke[request.tok](wire.to_plain_map(request.args))
        return experimental.InvokeResponse(return_value=wire.to_wire_map(answer))

    async def check(self, request: Any) -> Any:
        self._declared.add(request.urn)
        inputs = wire.to_plain_map(request.new_inputs)
        old_inputs = wire.to_plain_map(request.old_inputs)
        checked = self._find_type(request).check(inputs, old_inputs)
        failures = [
            experimental.CheckFailure(failure.path, failure.reason)
            for failure in checked.failures
        ]
        return experimental.CheckResponse(
            inputs=wire.to_wire_map(checked.inputs), failures=failures
        )

    async def diff(self, request: Any) -> Any:
        state = wire.to_plain_map(request.old_state)
        inputs = wire.to_plain_map(request.new_inputs)
        if _read_token(request) == f"pulumi:providers:{self._plugin.name}":
            # First with its own state, if it has one. Then for each resource that comes
            # from another provider.
            if self._is_compared:
                self._former_configs.append(state)
                self._plugin.remember(state)
            self._is_compared = True
            changes = changed_paths(state, self._wanted_config or inputs)
            return _make_diff(changes, request.ignore_changes, deletes_first=False)
        type_ = self._find_type(request)
        # An output may have the name of an input, and another value.
        old_inputs = wire.get_old_inputs(request.old_state)
        state |= {
            key: old_inputs.get(key)
            for key in type_.inputs
            if key not in state.keys() & type_.applied
        }
        changes = type_.diff(state, inputs)
        drift = await type_.find_drift(
            self._make_context(request), request.resource_id, state, inputs
        )
        # What is gone need not be deleted first.
        deletes_first = type_.deletes_first(state, inputs) and not any(
            change.replace for change in drift.values()
        )
        answer = _make_diff(
            changes | drift, request.ignore_changes, deletes_first=deletes_first
        )
        # A refresh compares as well, and also what the program does not declare any more.
        if request.urn in self._declared and not answer.replaces:
            self._claim(request, request.resource_id)
        return answer

    async def create(self, request: Any) -> Any:
        type_ = self._find_type(request)
        inputs = wire.to_plain_map(request.properties)
        resource_id = ""
        if request.preview:
            outputs = await type_.preview_create(self._make_context(request), inputs)
        else:
            try:
                created = await type_.create(
                    self._make_context(request, request.timeout), inputs
                )
            except InitializationFailed as error:
                self._claim(request, error.resource_id)
                raise _add_state(error, type_, inputs) from error
            self._claim(request, created.id)
            resource_id = created.id
            outputs = created.outputs
        return experimental.CreateResponse(
            resource_id=resource_id, properties=_wire_state(type_, inputs | outputs)
        )

    async def read(self, request: Any) -> Any:
        type_ = self._find_type(request)
        state = wire.to_plain_map(request.properties)
        context = dataclasses.replace(
            self._make_context(request), inputs=wire.to_plain_map(request.inputs)
        )
        try:
            observed = await _read(type_, context, request.resource_id, state)
        except InitializationFailed as error:
            raise _add_state(error, type_, error.inputs or {}) from error
        if observed is None:
            return experimental.ReadResponse(resource_id="")
        return experimental.ReadResponse(
            resource_id=observed.id,
            properties=_wire_state(type_, observed.inputs | observed.state),
            inputs=wire.to_wire_map(observed.inputs, _list_secrets(type_.inputs)),
        )

    async def update(self, request: Any) -> Any:
        type_ = self._find_type(request)
        state = wire.to_plain_map(request.olds)
        inputs = wire.to_plain_map(request.news)
        if request.preview:
            outputs = await type_.preview_update(
                self._make_context(request), state, inputs
            )
        else:
            context = self._make_context(request, request.timeout)
            try:
                outputs = await type_.update(
                    context, request.resource_id, state, inputs
                )
            except InitializationFailed as error:
                raise _add_state(error, type_, inputs) from error
        return experimental.UpdateResponse(
            properties=_wire_state(type_, inputs | outputs)
        )

    async def delete(self, request: Any) -> None:
        """Delete a resource, unless another one of the program has taken over what it had."""
        type_ = self._find_type(request)
        state = wire.to_plain_map(request.properties)
        context = self._make_context(request, request.timeout)
        if not context.is_claimed(request.resource_id):
            await type_.delete(context, request.resource_id, state)


async def _read(
    type_: ResourceType, context: Context, resource_id: str, state: Plain
) -> ReadResult | None:
    """Read a resource.

    If nobody answers, it stays in the state as incomplete, unless the user says that it
    is gone.
    """
    try:
        return await type_.read(context, resource_id, state)
    except NoAnswer as error:
        reason = str(error)
        if error.may_be_gone:
            if os.environ.get(FORCE) == "1":
                return None
            reason += f" If it is gone for good, refresh with {FORCE}=1."
        if type_.outputs and not state.keys() & type_.outputs:
            # An import, or an interrupted create. The state has no id that could be kept.
            raise ResourceError(reason) from error
        raise InitializationFailed(
            reason, resource_id=resource_id, outputs=state, inputs=context.inputs
        ) from error


def _drop_unknown(value: Any) -> Any:
    """Return a map without its unknown entries, and any other value as it is."""
    if not isinstance(value, dict):
        return value
    return {key: item for key, item in value.items() if item is not UNKNOWN}


def _read_token(request: Any) -> str:
    # A child of components has its parents' types before its own, separated by "$".
    return str(request.type.rsplit("$", 1)[-1])


def _list_secrets(*tables: Mapping[str, Property]) -> list[str]:
    return [key for table in tables for key, prop in table.items() if prop.secret]


def _wire_state(type_: ResourceType, state: Plain) -> dict[str, Any]:
    return wire.to_wire_map(state, _list_secrets(type_.inputs, type_.outputs))


def _add_state(
    error: InitializationFailed, type_: ResourceType, inputs: Plain
) -> InitializationFailed:
    """Return the error with the whole state, which the engine keeps."""
    return InitializationFailed(
        str(error),
        resource_id=error.resource_id,
        outputs=inputs | error.outputs,
        inputs=inputs,
        secret_keys=_list_secrets(type_.inputs, type_.outputs),
    )


def _make_diff(
    changes: Mapping[str, Change], ignored: Sequence[str], *, deletes_first: bool
) -> Any:
    beneath = tuple(f"{path}{separator}" for path in ignored for separator in ".[")
    kept = {
        path: change
        for path, change in changes.items()
        if path not in ignored and not path.startswith(beneath)
    }
    replaces = sorted(path for path, change in kept.items() if change.replace)
    return experimental.DiffResponse(
        changes=bool(kept),
        replaces=replaces,
        delete_before_replace=bool(replaces) and deletes_first,
        diffs=sorted({path.split(".", 1)[0].split("[", 1)[0] for path in kept}),
        detailed_diff={
            path: experimental.PropertyDiff(
                kind=_KINDS[change.kind, change.replace], input_diff=False
            )
            for path, change in kept.items()
        },
    )
