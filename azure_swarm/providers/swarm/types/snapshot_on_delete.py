"""SnapshotOnDelete: keeps a data disk from going without a copy."""

from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.types import keys
from azure_swarm.providers.swarm.volumes import last_snapshot
from azure_swarm.releases import requests


class SnapshotOnDelete(keys.StateOnly):
    """Exists only in the state, and acts when Pulumi deletes it (docs/adr/backups.md)."""

    token = "swarm:index:SnapshotOnDelete"
    description = (
        "Takes a snapshot of a managed disk when this resource is deleted, and fails the deletion "
        "if it cannot. The snapshot stays with the disk's backups. It uses the same Azure login "
        "as azure-native."
    )
    inputs = {
        "diskId": kit.Property(
            "string", "The disk's Azure resource id.", required=True, replaces=True
        ),
        "volumes": kit.Property(
            "array", "The volumes that the disk has ever stored.", required=True
        ),
        "expendable": kit.Property(
            "boolean", "Whether the disk may go without a snapshot.", default=False
        ),
        "trial": kit.Property(
            "boolean",
            "Whether the snapshot is deleted at once, because it only shows that a later one "
            "can be taken.",
            default=False,
        ),
    }

    def __init__(self, azure: resource_manager.ResourceManager) -> None:
        self._azure = azure

    def diff(self, state: Plain, inputs: Plain) -> dict[str, kit.Change]:
        """Return the changed inputs. A trial may be protected, so it is never replaced."""
        changes = super().diff(state, inputs)
        if inputs["trial"] and "diskId" in changes:
            changes["diskId"] = kit.Change(kit.ChangeKind.UPDATE)
        return changes

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Store the inputs. The id lets a moved resource adopt the disk without a snapshot."""
        kind = "trial" if inputs["trial"] else "last"
        return kit.CreateResult(f"{kind}:{inputs['diskId']}", {})

    async def delete(
        self, context: kit.Context, resource_id: str, state: Plain
    ) -> None:
        """Take the snapshot, unless the loss of every volume is allowed."""
        volumes = state["volumes"]
        allowed = requests.read().allow_data_loss
        if state["expendable"] if allowed is None else set(volumes).issubset(allowed):
            return
        context.progress("taking a snapshot of the volumes")
        if state["trial"]:
            await last_snapshot.try_out(self._azure, state["diskId"], volumes)
        elif text := await last_snapshot.keep(self._azure, state["diskId"], volumes):
            context.warn(text)
