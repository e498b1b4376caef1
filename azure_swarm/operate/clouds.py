"""Where a stack runs: on Azure, or in the sandbox that stands in for it."""

import asyncio
import contextlib
import http
import json
import os
import pathlib
import re
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol

from azure_swarm import hints, operate, setup
from azure_swarm.arm import catalogue
from azure_swarm.operate import messages, projects, settings_files
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.resource_manager import (
    RequestRefused,
    ResourceManager,
    read_reason,
)
from azure_swarm.sandbox import (
    environment,
    home,
    local_engine,
    private_settings,
    store,
    wrapper,
)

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


class Cloud(Protocol):
    """What the commands need from a cloud."""

    name: str
    is_real: bool
    """False if nothing there is worth protecting, so that nobody is asked."""

    def make_environment(self, variables: Mapping[str, str]) -> dict[str, str]:
        """Return the variables for working there. All other methods need them set."""

    def require_backend(self) -> None:
        """Raise a `ToolError` if Pulumi's backend belongs to the other cloud."""

    def confirm(self, question: str) -> bool:
        """Return whether a command may go on. Raise a `ToolError` if nobody can say."""

    async def list_stopped(self, ids: Sequence[str]) -> list[str]:
        """List which machines are stopped, by their Azure ids. Raise a `ToolError`."""

    async def start(self, ids: Sequence[str]) -> None:
        """Start machines, all at once. Raise a `ToolError`."""

    async def stop(self, ids: Sequence[str]) -> None:
        """Shut machines down, all at once. Raise a `ToolError`."""

    def open_manager(self) -> contextlib.AbstractAsyncContextManager[ResourceManager]:
        """Yield a client that sends requests to Azure Resource Manager."""

    def find_subscription(self, stack: str) -> str | None:
        """Return the subscription that a stack is deployed to."""

    def find_settings_file(self, stack: str) -> pathlib.Path:
        """Return the file of settings that Pulumi reads."""

    def find_site_roots(self) -> pathlib.Path | None:
        """Return the file that verifies sites; None if public authorities do."""


class Azure:
    """Azure, with the user's login. Any backend but the sandbox's counts as its own."""

    name = "azure"
    is_real = True

    def __init__(self, project: projects.Project) -> None:
        self._project = project

    def make_environment(self, variables: Mapping[str, str]) -> dict[str, str]:
        return setup.make_environment(variables, self._project.folder)

    def require_backend(self) -> None:
        if Sandbox(self._project).home.is_backend(os.environ):
            raise operate.ToolError(
                "Pulumi's backend is the sandbox's: "
                "leave the sandbox's shell to work on Azure."
            )

    def confirm(self, question: str) -> bool:
        return messages.confirm(question)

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

    def open_manager(self) -> contextlib.AbstractAsyncContextManager[ResourceManager]:
        return contextlib.nullcontext(ResourceManager())

    def find_subscription(self, stack: str) -> str | None:
        return settings_files.find_subscription(stack, self._project.folder)

    def find_settings_file(self, stack: str) -> pathlib.Path:
        return self._project.find_settings_file(stack)

    def find_site_roots(self) -> pathlib.Path | None:
        return None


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


class Sandbox:
    """The sandbox of a project. Its machines are containers on this computer."""

    name = "sandbox"
    is_real = False

    def __init__(self, project: projects.Project) -> None:
        self._project = project

    @property
    def home(self) -> home.Home:
        """Where the sandbox lives."""
        return home.find_home(os.environ, self._project.folder)

    def has_stack(self, name: str) -> bool:
        """True if somebody has worked on a stack here."""
        variables = environment.locate(os.environ, self._project.folder)
        return home.find_home(variables, self._project.folder).has_stack(name)

    def find_private_settings(self, stack: str) -> pathlib.Path:
        """Return the file with the sandbox's own secrets and digests, if it has any."""
        folder = environment.locate(os.environ, self._project.folder)["SANDBOX_HOME"]
        name = self._project.find_settings_file(stack).name
        return pathlib.Path(folder, private_settings.FOLDER, name)

    def make_environment(self, variables: Mapping[str, str]) -> dict[str, str]:
        return environment.enter(variables, self._project.folder)

    def require_backend(self) -> None:
        if not self.home.is_backend(os.environ):
            azure = hints.current().option("CLOUD", "azure")
            raise operate.ToolError(
                f"Pulumi's backend is not the sandbox's: use {azure} to work on Azure."
            )

    def confirm(self, question: str) -> bool:
        return True

    async def list_stopped(self, ids: Sequence[str]) -> list[str]:
        labels = [
            f"{home.LABEL}={self.home.prefix}",
            f"{home.ROLE_LABEL}=VirtualMachine",
        ]
        query = {
            "all": "true",
            "filters": json.dumps({"label": labels, "status": ["exited"]}),
        }
        engine = local_engine.LocalEngine(self.home.docker_socket)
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

        resources = store.Store(self.home.folder / "resources.json")
        return docker_driver.DockerDriver(self.home, resources)

    def open_manager(self) -> contextlib.AbstractAsyncContextManager[ResourceManager]:
        return contextlib.nullcontext(_SandboxManager(self.home))

    def find_subscription(self, stack: str) -> str | None:
        return home.SUBSCRIPTION

    def find_settings_file(self, stack: str) -> pathlib.Path:
        """Prefer the sandbox's own copy, which has its secrets and image digests."""
        file = self._project.find_settings_file(stack)
        is_entered = os.environ.get("SANDBOX_PROJECT") == str(self._project.folder)
        if not (is_entered and self.home.is_backend(os.environ) and file.exists()):
            return file
        return wrapper.update_mirror(self.home) / file.name

    def find_site_roots(self) -> pathlib.Path | None:
        return self.home.site_roots


class _SandboxManager(ResourceManager):
    """Hands requests to the sandbox without a connection or a login."""

    def __init__(self, place: home.Home) -> None:
        self._home = place

    def _ask(
        self,
        method: str,
        url: str,
        body: kit.Plain | None = None,
    ) -> tuple[int, Any, kit.Plain]:
        # Imported here because every command would wait for it.
        from azure_swarm.sandbox import docker_driver, driver, endpoint, types

        # Anew for each request: a driver skips what it has applied before, but Pulumi's
        # may have changed that since.
        records = store.Store(self._home.folder / "resources.json")
        chosen: driver.Driver = docker_driver.DockerDriver(self._home, records)
        if os.environ.get("SANDBOX_RECORD_ONLY") == "1":
            chosen = driver.Driver()
        covered = types.make_types(records, chosen, self._home)

        answering = endpoint.Resources("", covered).answer(method, url, body or {})
        status, headers, answer = operate.run(answering)
        if status >= http.HTTPStatus.BAD_REQUEST:
            raise RequestRefused(status, read_reason(answer["error"]), headers)
        return status, headers, answer


def choose(name: str, project: projects.Project, stack: str) -> Cloud:
    """Return the cloud of a name; for none, the sandbox. Raise a `ToolError`."""
    sandbox = Sandbox(project)
    option = hints.current().option("CLOUD")
    if name == Azure.name:
        return Azure(project)
    if name not in ("", Sandbox.name):
        raise operate.ToolError(f"{option} must be sandbox or azure; got '{name}'.")

    # Such a program may work on existing hosts, for which the sandbox is no stand-in.
    if (
        name
        or settings_files.runs_our_program(project.folder)
        or sandbox.has_stack(stack)
    ):
        return sandbox
    raise operate.ToolError(
        f"Project {project.name} has a program of its own, so say where stack {stack} "
        f"is: {option} sandbox on this machine, or {option} azure for your own login "
        "and state."
    )
