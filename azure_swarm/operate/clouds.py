"""Where a stack runs: on Azure, or in the sandbox that stands in for it."""

import asyncio
import contextlib
import os
import pathlib
from collections.abc import AsyncIterator
from typing import Protocol

from azure_swarm import hints, operate
from azure_swarm.operate import messages, projects, settings_files
from azure_swarm.operate.hosts import switches
from azure_swarm.providers.swarm.transport.resource_manager import ResourceManager
from azure_swarm.sandbox import certificates, home


class Cloud(Protocol):
    """What the commands need from a cloud. The process has its environment already."""

    name: str
    is_real: bool
    """False if nothing there is worth protecting, so that nobody is asked."""

    def require_backend(self) -> None:
        """Raise a `ToolError` if Pulumi's backend belongs to the other cloud."""

    def confirm(self, question: str) -> bool:
        """Return whether a command may go on. Raise a `ToolError` if nobody can say."""

    def make_switch(self) -> switches.Switch:
        """Return what stops and starts machines."""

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

    def require_backend(self) -> None:
        if Sandbox(self._project).home.is_backend(os.environ):
            raise operate.ToolError(
                "Pulumi's backend is the sandbox's: "
                "leave the sandbox's shell to work on Azure."
            )

    def confirm(self, question: str) -> bool:
        return messages.confirm(question)

    def make_switch(self) -> switches.Switch:
        return switches.AzureSwitch()

    def open_manager(self) -> contextlib.AbstractAsyncContextManager[ResourceManager]:
        return contextlib.nullcontext(ResourceManager())

    def find_subscription(self, stack: str) -> str | None:
        return settings_files.find_subscription(stack, self._project.folder)

    def find_settings_file(self, stack: str) -> pathlib.Path:
        return self._project.find_settings_file(stack)

    def find_site_roots(self) -> pathlib.Path | None:
        return None


class Sandbox:
    """The sandbox of a project."""

    name = "sandbox"
    is_real = False

    def __init__(self, project: projects.Project) -> None:
        self._project = project

    @property
    def home(self) -> home.Home:
        """Where the sandbox lives."""
        return home.find_home(os.environ, self._project.folder)

    def require_backend(self) -> None:
        if not self.home.is_backend(os.environ):
            azure = hints.current().option("CLOUD", "azure")
            raise operate.ToolError(
                f"Pulumi's backend is not the sandbox's: use {azure} to work on Azure."
            )

    def confirm(self, question: str) -> bool:
        return True

    def make_switch(self) -> switches.Switch:
        return switches.SandboxSwitch(self.home)

    @contextlib.asynccontextmanager
    async def open_manager(self) -> AsyncIterator[ResourceManager]:
        """Answer the requests in this process, from the sandbox's records."""
        # Imported here because every command would wait for it.
        from azure_swarm.sandbox import endpoint, plugin

        place = self.home
        certificates.ensure_bundle(place.folder / "ca")
        record_only = os.environ.get("SANDBOX_RECORD_ONLY") == "1"
        before = dict(os.environ)
        types = plugin.make_plugin(place, record_only=record_only).types
        server = endpoint.Endpoint(place, types)
        server.start()

        # Point the client at the sandbox, as its `pulumi` does for the provider.
        os.environ.update(place.make_environment({}))
        try:
            yield ResourceManager()
        finally:
            os.environ.clear()
            os.environ.update(before)
            await asyncio.to_thread(server.shutdown)
            server.server_close()

    def find_subscription(self, stack: str) -> str | None:
        return home.SUBSCRIPTION

    def find_settings_file(self, stack: str) -> pathlib.Path:
        """Prefer the sandbox's own copy, which also says how to decrypt its secrets."""
        file = self._project.find_settings_file(stack)
        copy = self.home.folder / "project" / file.name
        return copy if copy.exists() else file

    def find_site_roots(self) -> pathlib.Path | None:
        return self.home.site_roots
