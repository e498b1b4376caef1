"""Calls a provider of this process as Pulumi's engine calls a plugin.

Resources are entries in the format of Pulumi's state.
"""

import pulumi.provider.experimental.provider as protocol

from azure_swarm.providers import kit
from azure_swarm.providers.kit import provider, wire
from tests.team.model import values
from tests.team.model.values import from_properties, to_properties


class Claims:
    """The claims that the providers of one run share. See `kit.claims`."""

    def __init__(self):
        self._claimed = set()

    def add(self, token, resource_id):
        self._claimed.add((token, resource_id))

    def has(self, token, resource_id):
        return (token, resource_id) in self._claimed


class Instance:
    """The process of one provider resource during one run. Methods raise `KitError`."""

    def __init__(self, plugin, report, claims):
        self._provider = provider.Provider(plugin, report, claims)
        self._is_preview = report.is_preview
        # The engine does not call a provider whose configuration has unknown values.
        self._is_known = True

    async def check_config(self, urn, old, new):
        request = protocol.CheckRequest(urn, to_properties(old), self._send(new), b"")
        return _require_valid(await self._provider.check_config(request))

    async def configure(self, config):
        self._is_known = not values.has_unknown(config)
        if self._is_known:
            request = protocol.ConfigureRequest({}, to_properties(config), True, False)
            await self._provider.configure(request)

    async def invoke(self, token, arguments):
        if not self._is_known:
            return {}
        request = protocol.InvokeRequest(token, to_properties(arguments))
        return from_properties((await self._provider.invoke(request)).return_value)

    async def check(self, urn, old, new):
        if not self._is_known:
            return new
        request = protocol.CheckRequest(urn, to_properties(old), self._send(new), b"")
        return _require_valid(await self._provider.check(request))

    async def diff(self, old, new):
        if not self._is_known:
            return protocol.DiffResponse(changes=True)
        request = protocol.DiffRequest(
            new["urn"],
            old["id"],
            _make_old_state(old),
            to_properties(new["inputs"]),
            new.get("ignoreChanges", []),
        )
        return await self._provider.diff(request)

    async def create(self, new):
        """Return the fields of the entry that the provider decides."""
        if not self._is_known:
            return {"id": "", "outputs": {}}
        inputs = to_properties(new["inputs"])
        request = protocol.CreateRequest(new["urn"], inputs, 0, self._is_preview)
        try:
            created = await self._provider.create(request)
        except kit.InitializationFailed as error:
            return _read_failure(error)
        return {
            "id": created.resource_id,
            "outputs": from_properties(created.properties),
        }

    async def update(self, old, new):
        """Return the fields of the entry that the provider decides."""
        if not self._is_known:
            return {"outputs": {}}
        request = protocol.UpdateRequest(
            new["urn"],
            old["id"],
            _make_old_state(old),
            to_properties(new["inputs"]),
            0,
            new["ignoreChanges"],
            self._is_preview,
        )
        try:
            updated = await self._provider.update(request)
        except kit.InitializationFailed as error:
            return _read_failure(error) | {"id": old["id"]}
        return {"outputs": from_properties(updated.properties)}

    async def read(self, old):
        """Return the refreshed entry, which has no ID if the resource is gone."""
        request = protocol.ReadRequest(
            old["urn"],
            old["id"],
            to_properties(old["outputs"]),
            to_properties(old["inputs"]),
        )
        try:
            found = await self._provider.read(request)
        except kit.InitializationFailed as error:
            inputs = wire.to_wire_map(error.inputs or {}, error.secret_keys)
            return old | _read_failure(error) | {"inputs": from_properties(inputs)}
        return old | {
            "id": found.resource_id,
            "inputs": from_properties(found.inputs),
            "outputs": from_properties(found.properties),
            "initErrors": [],
        }

    async def delete(self, old):
        outputs = to_properties(old["outputs"])
        request = protocol.DeleteRequest(old["urn"], old["id"], outputs, 0)
        await self._provider.delete(request)

    def _send(self, inputs):
        return to_properties(
            inputs if self._is_preview else values.drop_unknowns(inputs)
        )


def _make_old_state(entry):
    return to_properties(entry["outputs"] | {wire.OLD_INPUTS: entry["inputs"]})


def _require_valid(checked):
    if checked.failures:
        raise kit.ResourceError(" ".join(item.reason for item in checked.failures))
    return from_properties(checked.inputs)


def _read_failure(error):
    outputs = from_properties(wire.to_wire_map(error.outputs, error.secret_keys))
    return {"id": error.resource_id, "outputs": outputs, "initErrors": [str(error)]}
