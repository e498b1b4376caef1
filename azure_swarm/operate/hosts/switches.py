"""Stops and starts machines: containers in the sandbox, virtual machines on Azure."""

import asyncio
import json
import re
from collections.abc import Sequence
from typing import TYPE_CHECKING, Protocol

from azure_swarm import operate
from azure_swarm.arm import catalogue
from azure_swarm.sandbox import home, local_engine, store

if TYPE_CHECKING:
    from azure_swarm.sandbox import docker_driver


_STOPPED = (
    "PowerState/stopping",
    "PowerState/stopped",
    "PowerState/deallocating",
    "PowerState/deallocated",
)
# A line of az's log begins with its level, and perhaps with the id of a machine.
_LOG_PREFIX = re.compile(r"^(ERROR|WARNING): (/subscriptions/\S+: )?", re.MULTILINE)
_PARTIAL = "Encountered more than one exception."


class Switch(Protocol):
    """Stops and starts machines, which it knows by their Azure ids."""

    async def list_stopped(self, ids: Sequence[str]) -> list[str]:
        """List which of these machines are stopped. Raise a `ToolError`."""

    async def start(self, ids: Sequence[str]) -> None:
        """Start machines, all at once. Raise a `ToolError`."""

    async def stop(self, ids: Sequence[str]) -> None:
        """Shut machines down, all at once. Raise a `ToolError`."""


class SandboxSwitch:
    """Machines that are containers on this computer."""

    def __init__(self, place: home.Home) -> None:
        self._home = place

    async def list_stopped(self, ids: Sequence[str]) -> list[str]:
        labels = [
            f"{home.LABEL}={self._home.prefix}",
            f"{home.ROLE_LABEL}=VirtualMachine",
        ]
        query = {
            "all": "true",
            "filters": json.dumps({"label": labels, "status": ["exited"]}),
        }
        engine = local_engine.LocalEngine(self._home.docker_socket)
        containers = await engine.request("GET", "/containers/json", query=query)
        stopped = [container["Labels"][home.RESOURCE_LABEL] for container in containers]
        return [machine_id for machine_id in ids if machine_id in stopped]

    async def start(self, ids: Sequence[str]) -> None:
        await self._make_driver().start_machines(ids)

    async def stop(self, ids: Sequence[str]) -> None:
        await self._make_driver().stop_machines(ids)

    def _make_driver(self) -> "docker_driver.DockerDriver":
        # Imported here because every `up` would wait for it.
        from azure_swarm.sandbox import docker_driver

        resources = store.Store(self._home.folder / "resources.json")
        return docker_driver.DockerDriver(self._home, resources)


class AzureSwitch:
    """Virtual machines on Azure, with the login of its CLI."""

    async def list_stopped(self, ids: Sequence[str]) -> list[str]:
        """List which machines are stopped, asking once for the whole subscription."""
        # https://learn.microsoft.com/rest/api/compute/virtual-machines/list-all
        subscription = "/".join(ids[0].split("/")[:3])
        machine = catalogue.TYPES[catalogue.MACHINE]
        query = f"api-version={machine.api_version}&statusOnly=true"
        url = f"{subscription}/providers/{machine.arm_type}?{query}"

        stopped = set()
        while url:
            output, _ = await _run_az("rest", "--url", url)
            page = json.loads(output)
            for item in page["value"]:
                view = item["properties"].get("instanceView") or {}
                statuses = view.get("statuses") or ()
                if any(status.get("code") in _STOPPED for status in statuses):
                    # Azure may return an id in another case than it was given.
                    stopped.add(item["id"].lower())
            url = page.get("nextLink") or ""
        return [machine_id for machine_id in ids if machine_id.lower() in stopped]

    async def start(self, ids: Sequence[str]) -> None:
        await self._change("start", ids)

    async def stop(self, ids: Sequence[str]) -> None:
        # Azure bills a machine that is only shut down.
        await self._change("deallocate", ids)

    async def _change(self, verb: str, ids: Sequence[str]) -> None:
        _, warnings = await _run_az("vm", verb, "--ids", *ids)
        # If only some machines fail, az exits with 0 and prints the errors as warnings.
        # The ids in those warnings may be wrong.
        if _PARTIAL in warnings:
            reason = warnings.replace(_PARTIAL, "").strip()
            raise operate.ToolError(f"'az vm {verb}' failed: {reason}")


async def _run_az(*arguments: str) -> tuple[bytes, str]:
    """Run Azure's CLI, and return its output and warnings. Raise a `ToolError`."""
    pipe = asyncio.subprocess.PIPE
    try:
        process = await asyncio.create_subprocess_exec(
            "az",
            *arguments,
            "--output",
            "json",
            stdout=pipe,
            stderr=pipe,
        )
    except OSError as error:
        raise operate.ToolError(
            "Azure's CLI 'az' must be installed, with 'az login'; it cannot be started."
        ) from error

    output, errors = await process.communicate()
    log = errors.decode(errors="replace")
    log = _LOG_PREFIX.sub("", log)
    reason = " ".join(log.split())
    if process.returncode != 0:
        command = " ".join(arguments[:2])
        raise operate.ToolError(f"'az {command}' failed: {reason}")
    return output, reason
