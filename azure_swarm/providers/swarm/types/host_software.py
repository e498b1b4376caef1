"""HostSoftware: the files that we maintain on a host, such as its firewall."""

import json
import shlex
from collections.abc import Mapping
from typing import Any

from azure_swarm import boot
from azure_swarm.boot import automation, host_config, upkeep
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport.hosts import HOST_INPUT
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClientSource

# Packages may have to be installed.
_SECONDS = 600


class HostSoftware(kit.ResourceType):
    """The files of a host that booted with an older program or other settings.

    A deletion does nothing: the files go with their host.
    """

    token = "swarm:index:HostSoftware"
    description = (
        "Brings the firewall, the hardening and other files of a running host up to "
        "date. No task restarts."
    )
    inputs = {
        "host": HOST_INPUT,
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
        "config": kit.Property(
            "object",
            "The files and packages of the user's cloud-config.",
            secret=True,
        ),
    }
    applied = ("config",)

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
        config = inputs.get("config")
        paths = _index_files(config)
        script = upkeep.make_script(wanted, flatcar=inputs["flatcar"], without=paths)
        command = shlex.join(["sudo", "sh", "-c", script])
        hosts = self._client.get().hosts
        output = await hosts.run(inputs["host"], command, seconds=_SECONDS)
        changed = output.split()
        if changed:
            context.info(f"changed on the host: {', '.join(changed)}")
        if config:
            await self._update_config(context, inputs["host"], config)
        return kit.CreateResult(inputs["host"], {})

    async def _update_config(
        self,
        context: kit.Context,
        host: str,
        config: Mapping[str, Any],
    ) -> None:
        """Give the host the user's files and packages, and take out the files of before."""
        command = shlex.join(["sudo", *upkeep.make_config_command()])
        hosts = self._client.get().hosts
        text = json.dumps(config)
        try:
            output = await hosts.run(host, command, seconds=_SECONDS, stdin=text)
        except kit.ResourceError as error:
            # Some files may have changed. This equals no input, so that the next `up`
            # runs again, even if the user has taken the change back.
            outputs = {"config": {**host_config.NO_UPDATE, "unfinished": True}}
            raise kit.InitializationFailed(
                str(error),
                resource_id=host,
                outputs=outputs,
            ) from error
        if output:
            context.info(f"hostConfig: {'; '.join(output.splitlines())}")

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

    async def preview_update(
        self,
        context: kit.Context,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Name the user's files and packages that change, which Pulumi hides as secret."""
        old = _index_files(state.get("config"))
        new = _index_files(inputs.get("config"))
        changes = [f"writes {path}" for path in new if new[path] != old.get(path)]
        changes += [f"takes out {path}" for path in old if path not in new]
        changes += [f"installs {name}" for name in _list_added(state, inputs)]
        if changes:
            context.info(f"hostConfig, in place: {'; '.join(changes)}")
        _warn_of_packages(context, state, inputs)
        return {}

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
        if state.get("config") and not inputs.get("config"):
            await self._update_config(context, inputs["host"], host_config.NO_UPDATE)
        _warn_of_packages(context, state, inputs)
        return (await self.create(context, inputs)).outputs


def _index_files(config: Plain | None) -> dict[str, str]:
    """Return the digests of the user's files by path."""
    files = config["files"] if config else []
    return {file["path"]: file["digest"] for file in files}


def _list_added(old: Plain, new: Plain) -> list[str]:
    """List the packages that only the new inputs have."""
    before = old.get("config") or host_config.NO_UPDATE
    after = new.get("config") or host_config.NO_UPDATE
    return [name for name in after["packages"] if name not in before["packages"]]


def _warn_of_packages(context: kit.Context, state: Plain, inputs: Plain) -> None:
    """Warn of packages that are taken out, unless another version takes their place."""
    added = {package.partition("=")[0] for package in _list_added(state, inputs)}
    dropped = {package.partition("=")[0] for package in _list_added(inputs, state)}
    if names := ", ".join(sorted(dropped - added)):
        context.warn(
            f"hostConfig no longer has {names}, but no package is removed from a "
            "running host. Use apt-get there, or replace the host."
        )
