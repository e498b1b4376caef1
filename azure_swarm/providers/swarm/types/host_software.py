"""HostSoftware: the files that we maintain on a host, such as its firewall."""

import shlex

from azure_swarm import boot
from azure_swarm.boot import automation, upkeep
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClientSource

# Packages may have to be installed.
_SECONDS = 600


class HostSoftware(kit.ResourceType):
    """The files of a host that booted with an older program or other settings."""

    token = "swarm:index:HostSoftware"
    description = (
        "Brings the firewall, the hardening and other files of a running host up to "
        "date. No task restarts."
    )
    inputs = {
        "host": kit.Property(
            "string",
            "The host's name.",
            required=True,
            replaces=True,
        ),
        "version": kit.Property(
            "string",
            "A hash of the files, so that other files are a change.",
            required=True,
        ),
        "bootVersion": kit.Property(
            "integer",
            "The version of what a host boots with, which only a new host can get.",
            default=0,
        ),
        "flatcar": kit.Property(
            "boolean",
            "Whether the host runs Flatcar.",
            default=False,
        ),
        "unattendedUpgrades": kit.Property(
            "boolean",
            "Whether the host installs security updates.",
            default=False,
        ),
        "monitoring": kit.Property(
            "boolean",
            "Whether the host writes metrics.",
            default=False,
        ),
        "metadataForContainers": kit.Property(
            "boolean",
            "Whether containers reach Azure's metadata service.",
            default=False,
        ),
        "automation": kit.Property(
            "boolean",
            "Whether the host helps to start jobs by the clock and to scale services.",
        ),
    }

    def __init__(self, client: SwarmClientSource) -> None:
        self._client = client

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Write the files that differ, and let their readers know."""
        wanted = boot.Software(
            unattended_upgrades=inputs["unattendedUpgrades"],
            monitoring=inputs["monitoring"],
            metadata_for_containers=inputs["metadataForContainers"],
            automation=bool(inputs.get("automation")),
        )
        script = upkeep.make_script(wanted, flatcar=inputs["flatcar"])
        command = shlex.join(["sudo", "sh", "-c", script])
        hosts = self._client.get().hosts
        output = await hosts.run(inputs["host"], command, seconds=_SECONDS)
        changed = output.split()
        if changed:
            context.info(f"changed on the host: {', '.join(changed)}")
        return kit.CreateResult(inputs["host"], {})

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Return the state. The next change undoes any edits by somebody else."""
        inputs = {
            key: state.get(key, prop.default) for key, prop in self.inputs.items()
        }
        return kit.ReadResult(resource_id, {}, inputs)

    async def update(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Write the files that differ, as `create` does."""
        if state.get("automation") and not inputs.get("automation"):
            command = shlex.join(["sudo", "sh", "-c", automation.REMOVE])
            hosts = self._client.get().hosts
            await hosts.run(inputs["host"], command, seconds=_SECONDS)
        return (await self.create(context, inputs)).outputs

    async def delete(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> None:
        """Do nothing: the files go with their host."""
