"""Defines a provider plugin and its schema, and dispatches Pulumi's requests to its types."""

import dataclasses
import json
import os
import re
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
from azure_swarm.providers.kit.secrecy import Secrecy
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
    """The definition of a provider: its name, version, resource types and configuration.

    - `configure` is called once per provider instance with its configuration. It must not connect
      yet, because Pulumi also configures a default instance with no values.
    - `complete` receives the current and the desired configuration. It returns the desired
      configuration plus any current values that must be preserved.
    - `remember` is called with the configuration of each provider instance from which a resource
      moves to this instance.
    - `invoke` maps tokens to provider functions.
    - `name_package` receives the parameter of a parameterized package and returns the package's
      name. Such a package exposes the plugin's resource types.
    - `close` runs when Pulumi stops the plugin.
    - `uncovered` returns the error message for an unknown type token.
    - `adopts` means that creating a resource adopts an existing object. Deleting a resource then
      keeps the object if another resource has adopted it.
    - `ignores_changes` means that a diff omits the paths of `ignore_changes`. Pulumi applies that
      option itself in an update, but leaves it to the provider in a refresh.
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
    name_package: Callable[[bytes], str] = lambda _parameter: ""
    close: Callable[[], Awaitable[None]] = _nothing_to_close
    uncovered: Callable[[str], str] = lambda token: (
        f"The provider has no resource type '{token}'."
    )
    adopts: bool = False
    ignores_changes: bool = True

    def schema(self) -> dict[str, Any]:
        """Return the package schema (https://www.pulumi.com/docs/iac/build-with-pulumi/schema/)."""
        resources = {}
        for type_ in self.types:
            table = {**type_.inputs, **type_.outputs}
            resources[type_.token] = {
                "description": type_.description,
                **_describe_inputs(type_.inputs),
                "properties": {key: _describe(prop) for key, prop in table.items()},
                "required": sorted(type_.outputs),
            }
        return {
            "name": self.name,
            "version": self.version,
            "provider": _describe_inputs(self.config),
            "resources": resources,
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
    """Dispatches the Pulumi engine's requests to a plugin's resource types."""

    def __init__(self, plugin: Plugin, log: EngineLog, claims: Claims) -> None:
        self._plugin = plugin
        self._log = log
        self._claims = claims
        # The resources that the program has declared in this run.
        self._declared: set[str] = set()
        self._types = {type_.token: type_ for type_ in plugin.types}
        # The configuration that the program requests. A preview may use the current configuration
        # instead.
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
            is_claimed=lambda id_: self._claims.has(_read_token(request), id_),
            former_configs=self._former_configs,
        )

    def _claim(self, request: Any, resource_id: str) -> None:
        if self._plugin.adopts:
            self._claims.add(_read_token(request), resource_id)

    async def get_schema(self, request: Any) -> Any:
        schema = json.dumps(self._plugin.schema())
        return experimental.GetSchemaResponse(schema=schema)

    async def parameterize(self, request: Any) -> Any:
        package = self._plugin.name_package(request.parameters.value)
        self._types = {
            type_.token.replace(self._plugin.name, package, 1): type_
            for type_ in self._plugin.types
        }
        return experimental.ParameterizeResponse(package, self._plugin.version)

    async def check_config(self, request: Any) -> Any:
        """Validate the new provider configuration and return the configuration to use.

        Unknown entries are dropped from maps. If a preview still has unknown values, the current
        configuration is returned. Otherwise Pulumi would not call the provider at all, and would
        show every resource as updated.
        """
        present = wire.to_plain_map(request.old_inputs)
        wanted = wire.to_plain_map(request.new_inputs)
        self._wanted_config = self._plugin.complete(present, wanted)
        self._is_compared = not request.old_inputs

        table = self._plugin.config
        failures = []
        # The engine's default instance has no configuration.
        if self._wanted_config.keys() & table:
            known = check_table(table, present).failures if present else ()
            given = {**self._wanted_config}
            given.pop(_VERSION, None)
            for failure in check_table(table, given).failures:
                if failure in known:
                    # The current configuration worked despite the same failure, so only warn.
                    self._log.warn(request.urn, failure.reason)
                else:
                    refusal = experimental.CheckFailure(failure.path, failure.reason)
                    failures.append(refusal)

        used = dict(self._wanted_config)
        for key, value in self._wanted_config.items():
            if isinstance(value, dict):
                used[key] = {
                    name: item for name, item in value.items() if item is not UNKNOWN
                }
        if request.old_inputs and contains_unknown(used):
            return experimental.CheckResponse(request.old_inputs, failures)

        changed = {
            key: value for key, value in used.items() if value != wanted.get(key)
        }
        inputs = {**request.new_inputs, **wire.to_wire_map(changed)}
        return experimental.CheckResponse(inputs, failures)

    async def configure(self, request: Any) -> Any:
        self._plugin.configure(wire.to_plain_map(request.args))
        return experimental.ConfigureResponse(
            accept_secrets=True,
            supports_preview=True,
            accept_resources=False,
            accept_outputs=False,
        )

    async def invoke(self, request: Any) -> Any:
        if request.tok not in self._plugin.invoke:
            raise ResourceError(f"The provider has no function '{request.tok}'.")
        function = self._plugin.invoke[request.tok]
        answer = await function(wire.to_plain_map(request.args))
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
            inputs=wire.to_wire_map(Secrecy(request.new_inputs).mark(checked.inputs)),
            failures=failures,
        )

    async def diff(self, request: Any) -> Any:
        state = wire.to_plain_map(request.old_state)
        inputs = wire.to_plain_map(request.new_inputs)
        if not self._plugin.ignores_changes:
            request.ignore_changes = []
        if _read_token(request).startswith("pulumi:providers:"):
            # Pulumi first diffs a provider against its own state, if any. Later diffs are against
            # the previous provider of each resource that moves to this provider.
            if self._is_compared:
                self._former_configs.append(state)
                self._plugin.remember(state)
            self._is_compared = True
            changes = changed_paths(state, self._wanted_config or inputs)
            return _make_diff(changes, request, deletes_first=False)

        type_ = self._find_type(request)
        # An output may share an input's name but have a different value. Compare with the old
        # input, unless the output records the value that was applied.
        old_inputs = wire.get_old_inputs(request.old_state)
        applied = state.keys() & type_.applied
        state |= {
            key: old_inputs.get(key) for key in type_.inputs if key not in applied
        }
        changes = type_.diff(state, inputs)
        context = self._make_context(request)
        drift = await type_.find_drift(context, request.resource_id, state, inputs)

        deletes_first = type_.deletes_first(state, inputs)
        if any(change.replace for change in drift.values()):
            # A resource that is gone need not be deleted first.
            deletes_first = False
        answer = _make_diff(changes | drift, request, deletes_first=deletes_first)
        # A refresh also compares resources that the program no longer declares.
        if request.urn in self._declared and not answer.replaces:
            self._claim(request, request.resource_id)
        return answer

    async def create(self, request: Any) -> Any:
        type_ = self._find_type(request)
        inputs = wire.to_plain_map(request.properties)
        secrecy = Secrecy(request.properties)
        context = dataclasses.replace(
            self._make_context(request, request.timeout),
            secrets=secrecy.texts,
            plain_texts=secrecy.list_plain_texts(),
        )
        resource_id = ""
        if request.preview:
            outputs = await type_.preview_create(context, inputs)
        else:
            try:
                created = await type_.create(context, inputs)
            except InitializationFailed as error:
                self._claim(request, error.resource_id)
                raise _add_state(error, type_, inputs, secrecy) from error
            self._claim(request, created.id)
            resource_id = created.id
            outputs = created.outputs
        return experimental.CreateResponse(
            resource_id=resource_id,
            properties=_wire_state(type_, secrecy.mark(inputs | outputs)),
        )

    async def read(self, request: Any) -> Any:
        type_ = self._find_type(request)
        state = wire.to_plain_map(request.properties)
        of_inputs = Secrecy(request.inputs)
        context = dataclasses.replace(
            self._make_context(request),
            inputs=wire.to_plain_map(request.inputs),
            secrets=of_inputs.texts,
        )
        of_state = Secrecy(request.properties)
        try:
            observed = await _read(type_, context, request.resource_id, state)
        except InitializationFailed as error:
            found = error.inputs or {}
            failure = _add_state(error, type_, found, of_state)
            failure.inputs = of_inputs.mark(found)
            raise failure from error
        if observed is None:
            return experimental.ReadResponse(resource_id="")

        inputs = of_inputs.mark(observed.inputs)
        return experimental.ReadResponse(
            resource_id=observed.id,
            properties=_wire_state(
                type_, of_state.mark(observed.inputs | observed.state)
            ),
            inputs=wire.to_wire_map(inputs, _list_secrets(type_.inputs)),
        )

    async def update(self, request: Any) -> Any:
        type_ = self._find_type(request)
        state = wire.to_plain_map(request.olds)
        inputs = wire.to_plain_map(request.news)
        secrecy = Secrecy(request.news)
        context = dataclasses.replace(
            self._make_context(request, request.timeout),
            inputs=wire.get_old_inputs(request.olds),
            secrets=secrecy.texts | Secrecy(request.olds).texts,
            plain_texts=secrecy.list_plain_texts(),
        )
        if request.preview:
            outputs = await type_.preview_update(context, state, inputs)
        else:
            try:
                outputs = await type_.update(
                    context,
                    request.resource_id,
                    state,
                    inputs,
                )
            except InitializationFailed as error:
                raise _add_state(error, type_, inputs, secrecy) from error
        properties = _wire_state(type_, secrecy.mark(inputs | outputs))
        return experimental.UpdateResponse(properties=properties)

    async def delete(self, request: Any) -> None:
        """Delete a resource, unless another resource of the program has adopted its object."""
        type_ = self._find_type(request)
        state = wire.to_plain_map(request.properties)
        context = self._make_context(request, request.timeout)
        if not context.is_claimed(request.resource_id):
            await type_.delete(context, request.resource_id, state)


async def _read(
    type_: ResourceType,
    context: Context,
    resource_id: str,
    state: Plain,
) -> ReadResult | None:
    """Read a resource, keeping it in the state as incomplete if it is unreachable.

    The user can confirm that an unreachable resource is gone by setting `AZURE_SWARM_FORCE=1`.
    """
    try:
        return await type_.read(context, resource_id, state)
    except NoAnswer as error:
        reason = str(error)
        if error.may_be_gone:
            if os.environ.get(FORCE) == "1":
                return None
            reason += f" If it is permanently lost, refresh with {FORCE}=1."
        if type_.outputs and not state.keys() & type_.outputs:
            # An import, or an interrupted create: the state has no id to keep.
            raise ResourceError(reason) from error
        raise InitializationFailed(
            reason,
            resource_id=resource_id,
            outputs=state,
            inputs=context.inputs,
        ) from error


def _read_token(request: Any) -> str:
    # A child of components has its parents' types before its own, separated by "$".
    return str(request.type.rsplit("$", 1)[-1])


def _list_secrets(*tables: Mapping[str, Property]) -> list[str]:
    secrets = []
    for table in tables:
        for key, prop in table.items():
            if prop.secret:
                secrets.append(key)
    return secrets


def _wire_state(type_: ResourceType, state: Plain) -> dict[str, Any]:
    return wire.to_wire_map(state, _list_secrets(type_.inputs, type_.outputs))


def _add_state(
    error: InitializationFailed,
    type_: ResourceType,
    inputs: Plain,
    secrecy: Secrecy,
) -> InitializationFailed:
    """Return a copy of the error that carries the full resource state for Pulumi to store."""
    return InitializationFailed(
        str(error),
        resource_id=error.resource_id,
        outputs=secrecy.mark(inputs | error.outputs),
        inputs=secrecy.mark(inputs),
        secret_keys=_list_secrets(type_.inputs, type_.outputs),
    )


def _make_diff(
    changes: Mapping[str, Change],
    request: Any,
    *,
    deletes_first: bool,
) -> Any:
    ignored = request.ignore_changes
    # If an entire output is secret, diff against the old input to show its non-secret parts.
    hidden = {key for key, value in request.old_state.items() if value.is_secret}
    below_ignored = tuple(f"{path}{mark}" for path in ignored for mark in ".[")
    details = {}
    top_keys = set()
    replaces = []
    for path, change in changes.items():
        if path in ignored or path.startswith(below_ignored):
            continue
        kind = _KINDS[change.kind, change.replace]
        top_key = re.split(r"[.\[]", path)[0]
        details[path] = experimental.PropertyDiff(kind, input_diff=top_key in hidden)
        top_keys.add(top_key)
        if change.replace:
            replaces.append(path)

    return experimental.DiffResponse(
        changes=bool(details),
        replaces=sorted(replaces),
        delete_before_replace=bool(replaces) and deletes_first,
        diffs=sorted(top_keys),
        detailed_diff=details,
    )
