"""Finds services, and merges or follows their logs on all hosts at once."""

import asyncio
import contextlib
import itertools
from collections.abc import Sequence

from azure_swarm import operate
from azure_swarm.operate import settings_files, terminal
from azure_swarm.operate.access import tasks
from azure_swarm.operate.logs import entries, host_logs
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts, HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.releases import record

# Managers only help to resolve names, so do not wait for a lost quorum.
_MANAGER_SECONDS = 5


class ServiceLogs:
    """The logs on all hosts of a stack."""

    def __init__(self, stack: Stack, hosts: Hosts) -> None:
        self._stack = stack
        self._client = SwarmClient(hosts, stack.swarm.managers)
        self._logs = [host_logs.HostLogs(hosts, host) for host in stack.require_hosts()]

    @property
    def is_complete(self) -> bool:
        """True if no host has failed to deliver its logs."""
        return not any(logs.failure for logs in self._logs)

    async def select(self, names: Sequence[str]) -> host_logs.Selection:
        """Select the named services, or else all services except those of preview environments."""
        if names:
            found = [await self._find_service(name) for name in names]
            return host_logs.Selection(list(dict.fromkeys(found)))
        stack = self._stack
        services = list(stack.swarm.services)
        # The state does not have an application until its first `up` ends.
        configured = settings_files.list_applications(stack.name, stack.project.folder)
        applications = {*record.list_applications(services), *configured}
        return host_logs.Selection(services, sorted(applications))

    async def _find_service(self, name: str) -> str:
        """Return a service's full name, or raise an `OptionError`.

        The state is enough for most services. A preview environment's service is known to the
        managers, and a removed service only to the hosts that still have its logs.
        """
        with contextlib.suppress(operate.OptionError):
            return tasks.choose_service(self._stack, name)

        known: set[str] = set()
        with contextlib.suppress(operate.OptionError, kit.ResourceError, TimeoutError):
            async with asyncio.timeout(_MANAGER_SECONDS):
                known = set(await self._client.index_services())
            return tasks.choose_service(self._stack, name, known)

        on_hosts = await asyncio.gather(*(logs.list_services() for logs in self._logs))
        return tasks.choose_service(self._stack, name, known.union(*on_hosts))

    async def read(self, selection: host_logs.Selection, use: host_logs.Use) -> None:
        """Call `use` for each selected log entry on all hosts, in time order.

        Raise `HostUnreachable` if no host can be reached.
        """
        with contextlib.ExitStack() as cleanup:
            sorter = entries.Sorter(cleanup)
            await asyncio.gather(
                *(logs.read(selection, sorter.add) for logs in self._logs)
            )
            if not any(logs.has_connected for logs in self._logs):
                raise HostUnreachable("No host can be reached, so no logs were read.")

            tail = sorter.count if selection.tail is None else selection.tail
            for entry in itertools.islice(
                sorter.merge(), max(sorter.count - tail, 0), None
            ):
                use(entry)
        has_logs = sorter.count or any(logs.has_containers for logs in self._logs)
        if self.is_complete and not has_logs:
            await self._explain_absence(selection)

    async def follow(self, selection: host_logs.Selection, use: host_logs.Use) -> None:
        """Stream the selected new log entries on all hosts to `use`, until cancelled.

        The stream continues where `read` stopped.
        """
        try:
            async with asyncio.TaskGroup() as group:
                for logs in self._logs:
                    group.create_task(logs.follow(selection, use, group))
        except ExceptionGroup as errors:
            # The command line expects a plain error, such as the broken pipe of `logs | head`.
            raise errors.exceptions[0] from None

    async def _explain_absence(self, selection: host_logs.Selection) -> None:
        """Say why there are no logs. Raise a `ToolError` if the swarm has lost a named service."""
        named = () if selection.applications else selection.services
        for service in self._stack.swarm.services.keys() & named:
            with contextlib.suppress(kit.ResourceError, TimeoutError):
                async with asyncio.timeout(_MANAGER_SECONDS):
                    await tasks.require_service(self._stack, self._client, service)
        terminal.log(
            f"No host has a container of {', '.join(named) or 'this stack'}. "
            f"'{self._stack.hints.make('status')}' shows the state of its tasks."
        )
