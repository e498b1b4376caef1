"""MachineSettings: the tags and managed identities of an existing VM.

azure-native updates a VM with a PUT of all its inputs. That restarts a VM that somebody has
resized, and does not remove an identity, because Microsoft.Compute keeps whatever a request omits
(https://learn.microsoft.com/previous-versions/azure/virtual-machines/put-calls-create-or-update).
This type sends a PATCH without `properties`, which by the same rule changes neither the size nor
the data disks. Azure's tags API would need a permission that the operator's role may not have.
"""

from azure_swarm import wording
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.volumes import managed_disk

_VERSION = managed_disk.MACHINES_VERSION


class MachineSettings(kit.ResourceType):
    """Keeps the two properties of a VM that change without a restart."""

    token = "swarm:index:MachineSettings"
    description = (
        "Sets the tags and the user-assigned managed identities of a VM, without restarting "
        "it. Deleting this resource does not change the VM."
    )
    inputs = {
        "machineId": kit.Property("string", "The VM's id.", required=True),
        "tags": kit.Property("object", "The VM's tags.", default={}),
        "identityIds": kit.Property("array", "The ids of its identities.", default=[]),
        "overrides": kit.Property(
            "object",
            "How the new VM differed from its specification, for example because of a "
            "transform. This is only recorded, so that it is not mistaken for drift.",
        ),
    }

    def __init__(self, azure: resource_manager.ResourceManager) -> None:
        self._azure = azure

    async def preview_update(
        self,
        context: kit.Context,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Refuse `pulumi up --replace`, which makes the id of an existing VM unknown."""
        if inputs["machineId"] is kit.UNKNOWN and await self._find(state["machineId"]):
            name = state["machineId"].rpartition("/")[2]
            raise kit.ResourceError(
                f"Pulumi cannot replace the VM {name}, because its successor needs another "
                f"name. Add {name} to {wording.spell('replaceHosts')}, and run 'up' without "
                "--replace."
            )
        return self.predict_create(inputs)

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Add the tags and identities that the VM is missing. A new VM already has them."""
        machine_id = inputs["machineId"]
        if inputs["tags"] or inputs["identityIds"]:
            await self.update(context, machine_id, inputs, inputs)
        return kit.CreateResult(machine_id, {})

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Read the tags and identities that the state lists. Others may be Azure Policy's."""
        try:
            machine = await self._find(resource_id)
        except resource_manager.RequestRefused as error:
            context.warn(str(error))
            return kit.ReadResult(resource_id, state, context.inputs)
        if machine is None:
            return None

        # Azure ignores the case of tag names, and changes the case of ids.
        tags = {name.lower(): text for name, text in _get_tags(machine).items()}
        ids = _list_identities(machine)
        inputs = self.pick_inputs(state) | {
            "tags": {
                name: tags[name.lower()]
                for name in state["tags"]
                if name.lower() in tags
            },
            "identityIds": [id_ for id_ in state["identityIds"] if id_.lower() in ids],
        }
        return kit.ReadResult(resource_id, {}, inputs)

    async def update(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Replace the state's tags and identities with the new ones, and keep all others."""
        machine = await self._azure.send("GET", resource_id, version=_VERSION)
        if body := _make_patch(machine, _list_names(state), inputs):
            await self._azure.send("PATCH", resource_id, body, version=_VERSION)
        return {}

    async def _find(self, machine_id: str) -> Plain | None:
        request = self._azure.send("GET", machine_id, version=_VERSION)
        return await resource_manager.ignore_gone(request)


def _make_patch(machine: Plain, former: set[str], inputs: Plain) -> Plain:
    """Return the request that gives a VM these inputs; empty if it has them."""
    own = former | _list_names(inputs)
    body: Plain = {}
    current_tags = _get_tags(machine)
    tags = {
        name: text for name, text in current_tags.items() if name.lower() not in own
    }
    if tags | inputs["tags"] != current_tags:
        body["tags"] = tags | inputs["tags"]

    current = set(_list_identities(machine))
    wanted = (current - own) | {id_.lower() for id_ in inputs["identityIds"]}
    if wanted != current:
        has_system = "System" in (machine.get("identity") or {}).get("type", "")
        kinds = ["SystemAssigned"] * has_system + ["UserAssigned"] * bool(wanted)
        body["identity"] = {"type": ", ".join(kinds) or "None"}
        if wanted:
            # Azure removes an identity whose value is null.
            changes: Plain = dict.fromkeys(current - wanted)
            changes |= {id_: {} for id_ in wanted - current}
            body["identity"]["userAssignedIdentities"] = changes
    return body


def _list_names(settings: Plain) -> set[str]:
    """List the tag names and the identities' ids in lowercase. Azure ignores their case."""
    return {name.lower() for name in [*settings["tags"], *settings["identityIds"]]}


def _get_tags(machine: Plain) -> dict[str, str]:
    return machine.get("tags") or {}


def _list_identities(machine: Plain) -> list[str]:
    ids = (machine.get("identity") or {}).get("userAssignedIdentities") or ()
    return sorted(id_.lower() for id_ in ids)
