"""Manages a disk's Azure Backup vault, with its policies, roles and single backup instance.

The vault is in the same resource group as its snapshots. No Pulumi stack manages that
group.
"""

import asyncio
import uuid

from azure_swarm.arm import disk_backup, regions, shares
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager, waiting
from azure_swarm.providers.swarm.volumes import managed_disk, snapshots

RUNNING = "ProtectionConfigured"
_STOPPED = "ProtectionStopped"
_CHANGING = ("ConfiguringProtection", "UpdatingProtection")
# The action that leads from each of these states to `RUNNING`.
_REPAIRS = {
    _STOPPED: "resumeProtection",
    # Azure's API specification has the first name, and its responses have the second.
    "BackupSchedulesSuspended": "resumeBackups",
    "BackupsSuspended": "resumeBackups",
    "ConfiguringProtectionFailed": "sync",
    "ProtectionError": "sync",
}
# The tests include Microsoft's own models of these API versions.
_VERSION = "2024-04-01"
_ROLES_VERSION = "2022-04-01"
_AUTHORIZATION = "providers/Microsoft.Authorization"
_SECONDS = 600
_FORBIDDEN = 403
_EXISTS = 409


class BackupVault:
    """The Azure Backup vault of a disk, with methods that are safe to retry after interruption."""

    def __init__(self, azure: resource_manager.ResourceManager, disk_id: str) -> None:
        self._azure = azure
        self._disk_id = disk_id
        self._group_id = snapshots.make_schedule_group(disk_id)
        vaults = f"{self._group_id}/providers/Microsoft.DataProtection/backupVaults"
        self.id = f"{vaults}/backups{shares.find_suffix(disk_id)}"
        self.instance_id = f"{self.id}/backupInstances/{disk_id.rpartition('/')[2]}"

    async def start(
        self,
        context: kit.Context,
        schedule: disk_backup.Schedule,
        keep_days: int,
    ) -> None:
        """Create any missing backup resources, and wait until the schedule is active on Azure."""
        disk = await managed_disk.ManagedDisk(self._azure, self._disk_id).read()
        place = managed_disk.get_place(disk)
        await snapshots.create_group(self._azure, self._group_id, self._disk_id)
        # The vault stores nothing: the snapshots are resources of the group.
        storage = {"datastoreType": "VaultStore", "type": "LocallyRedundant"}
        body = {
            **place,
            "identity": {"type": "SystemAssigned"},
            "properties": {"storageSettings": [storage]},
        }
        vault = await self._create(self.id, body)
        self._require_region(vault["location"], place["location"])
        ungranted = await self._grant(vault["identity"]["principalId"])

        # Azure cannot modify a backup policy, so the name encodes the policy's settings.
        name = f"{schedule.hour:02}{schedule.minute:02}-{schedule.hours}h-{keep_days}d"
        policy_id = f"{self.id}/backupPolicies/at-{name}"
        policy = disk_backup.make_policy(schedule, keep_days)
        await self._create(policy_id, {"properties": policy})
        instance = disk_backup.make_instance(
            self._disk_id,
            place["location"],
            policy_id,
            self._group_id,
        )

        waiter = waiting.Waiter("the roles of the Backup vault", _SECONDS)
        while refusal := await self._try_to_protect(instance):
            if ungranted:
                raise kit.ResourceError(
                    "No backups are scheduled: the Backup vault needs two roles, "
                    "which you do not have permission to assign. "
                    "Ask an owner of the subscription to run these commands, "
                    "and deploy again a few minutes later.\n" + "\n".join(ungranted)
                )
            context.progress("waiting for the roles of the Backup vault")
            await asyncio.sleep(resource_manager.POLL_SECONDS)
            await waiter.pause(refusal)

    async def stop(self) -> None:
        """Stop the schedule, and keep all backups until somebody deletes them."""
        if await self.find_state() not in ("", _STOPPED):
            await self._send("POST", f"{self.instance_id}/stopProtection")

    async def find_state(self) -> str:
        """Return the state of the backup instance; empty if there is none."""
        found = await resource_manager.ignore_gone(self._send("GET", self.instance_id))
        return str(found["properties"]["currentProtectionState"]) if found else ""

    def _require_region(self, vault_region: str, disk_region: str) -> None:
        """Raise a `ResourceError` if an earlier environment left the vault in another region."""
        if regions.normalize(vault_region) == regions.normalize(disk_region):
            return
        raise kit.ResourceError(
            "No backups are scheduled: an earlier environment left its Backup vault in "
            f"{vault_region}, which cannot protect a disk in {disk_region}. Deleting the "
            "vault also deletes its scheduled backups, so first copy the snapshots that "
            "you still need. Then an owner of the subscription runs these commands, and "
            "you deploy again.\n"
            f"az dataprotection backup-instance delete --ids '{self.instance_id}'\n"
            f"az dataprotection backup-vault delete --ids '{self.id}'"
        )

    async def _create(self, resource_id: str, body: kit.Plain) -> kit.Plain:
        """Create an Azure resource if it is missing, and return it.

        An existing resource is not modified, so an administrator's settings are preserved.
        """
        if await resource_manager.ignore_gone(self._send("GET", resource_id)) is None:
            await self._send("PUT", resource_id, body)
        return await self._send("GET", resource_id)

    async def _grant(self, principal: str) -> list[str]:
        """Assign the roles that the Backup vault's managed identity needs.

        Returns an `az` command for each role that the current login has no permission to
        assign.
        """
        subscription = resource_manager.read_subscription(self._disk_id)
        definitions = f"/subscriptions/{subscription}/{_AUTHORIZATION}/roleDefinitions"
        scopes = (self._disk_id, self._group_id)
        commands = []
        for (title, role), scope in zip(disk_backup.ROLES.items(), scopes, strict=True):
            name = uuid.uuid5(uuid.NAMESPACE_URL, f"{scope}/{principal}")
            path = f"{scope}/{_AUTHORIZATION}/roleAssignments/{name}"
            assignment = {
                "principalId": principal,
                "principalType": "ServicePrincipal",
                "roleDefinitionId": f"{definitions}/{role}",
            }
            body = {"properties": assignment}
            try:
                await self._azure.send("PUT", path, body, version=_ROLES_VERSION)
            except resource_manager.RequestRefused as error:
                if error.status == _FORBIDDEN:
                    commands.append(
                        f"az role assignment create --role '{title}' --scope '{scope}' "
                        f"--assignee-object-id {principal} "
                        "--assignee-principal-type ServicePrincipal"
                    )
                elif error.status != _EXISTS:
                    raise
        return commands

    async def _try_to_protect(self, instance: kit.Plain) -> str:
        """Try to enable backup protection for the disk.

        Returns Azure's error message if the vault is missing a role, or an empty string on
        success.
        """
        try:
            await self._protect(instance)
        except resource_manager.RequestRefused as error:
            # Azure has many error codes for a missing vault role, so match the text. Status
            # 403 means that our own login is missing a permission.
            if "permission" not in str(error).lower() or error.status == _FORBIDDEN:
                raise
            return str(error)
        return ""

    async def _protect(self, instance: kit.Plain) -> None:
        state = await self._wait_for_state()
        if not state:
            body = {"backupInstance": instance}
            await self._send("POST", f"{self.id}/validateForBackup", body)
        elif state in _REPAIRS:
            await self._send("POST", f"{self.instance_id}/{_REPAIRS[state]}")
            await self._wait_for_state()

        await self._send("PUT", self.instance_id, {"properties": instance})
        state = await self._wait_for_state()
        if state != RUNNING:
            found = await self._send("GET", self.instance_id)
            error = found["properties"].get("protectionErrorDetails") or {}
            reason = error.get("message", "Azure gave no reason.")
            text = f"{self.instance_id} is in the state {state}: {reason}"
            raise resource_manager.RequestRefused(0, text)

    async def _wait_for_state(self) -> str:
        """Wait until Azure has finished changing the backup instance, and return its state."""
        waiter = waiting.Waiter(f"Azure to change {self.instance_id}", _SECONDS)
        while (state := await self.find_state()) in _CHANGING:
            await asyncio.sleep(resource_manager.POLL_SECONDS)
            await waiter.pause(state)
        return state

    async def _send(
        self,
        method: str,
        path: str,
        body: kit.Plain | None = None,
    ) -> kit.Plain:
        return await self._azure.send(method, path, body, version=_VERSION)
