"""Implements `--admit`, which adds temporary firewall rules while a command runs.

It also removes expired rules left behind by killed runs.
"""

import asyncio
import concurrent.futures
import contextlib
import dataclasses
import datetime
import ipaddress
import os
import secrets
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any

from azure_swarm import operate, ssh
from azure_swarm.arm import doors
from azure_swarm.operate import clouds, settings_files, terminal
from azure_swarm.operate.azure import firewalls, operator_role
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager, waiting
from azure_swarm.providers.swarm.types import registry_password
from azure_swarm.sandbox import home

LEASE = datetime.timedelta(minutes=5)
CHECK_SECONDS = 20.0
_EFFECT_SECONDS = 60
_FORBIDDEN = 403


def require_address(stack: Stack, text: str) -> None:
    """Raise a `ToolError` unless the `--admit` value is a single public IPv4 address.

    The sandbox also accepts its own client IP address. Stacks with `access: private` do
    not support `--admit`.
    """
    try:
        address = ipaddress.IPv4Address(text)
        is_public = address.is_global and not address.is_multicast
    except ValueError:
        is_public = False
    is_sandbox_operator = text == home.CLIENT_ADDRESS and not stack.cloud.is_real
    if not is_public and not is_sandbox_operator:
        expected = "one public IPv4 address, without a prefix length"
        if not stack.cloud.is_real:
            expected += f"; in the sandbox yours is {home.CLIENT_ADDRESS}"
        raise operate.OptionError("ADMIT", expected, text)

    is_ours = settings_files.runs_our_program(stack.project.folder)
    if is_ours and stack.settings["access"] == "private":
        raise operate.ToolError(
            f"Pulumi.{stack.name}.yaml: access must be jump or bastion for "
            f"{stack.hints.option('ADMIT')}; got private. Run the command from inside "
            "the stack's network instead."
        )


@contextlib.contextmanager
def admit(stacks: Sequence[Stack], address: str, *tokens: str) -> Iterator[None]:
    """Allow an IP address through the stacks' firewalls for the duration of the `with` block.

    `tokens` are the Pulumi resource types of the firewalls to open.
    """
    keeper = _Keeper(stacks[0].cloud, address)
    for stack in stacks:
        keeper.ids += firewalls.list_ids(stack.whole_export, *tokens)
        keeper.exports += [cluster.export for cluster in stack.list_clusters()]
        sweep(stack)

    terminal.log(f"Allowing {address} through the firewall until this command ends.")
    with (
        tempfile.TemporaryDirectory() as folder,
        concurrent.futures.ThreadPoolExecutor() as thread,
    ):
        socket = f"{folder}/{keeper.door.run}"
        keeping = thread.submit(operate.run, keeper.keep(socket))
        try:
            os.environ[doors.SOCKET] = socket
            next(concurrent.futures.as_completed([keeper.opened, keeping])).result()
            for export in keeper.exports:
                operate.run(_wait_for_effect(export, keeper.ids))
            yield
        finally:
            keeper.ending.set_result(None)
            os.environ.pop(doors.SOCKET, None)
            keeping.result()


def sweep(stack: Stack) -> list[doors.Door]:
    """Remove expired temporary firewall rules, and return the remaining rules of other runs.

    Azure errors are ignored, because most commands do not require an Azure login.
    """
    ids = firewalls.list_ids(stack.public.whole_export, doors.GROUP, doors.REGISTRY)
    staying: set[doors.Door] = set()

    async def ask_azure() -> None:
        async with stack.cloud.open_manager() as azure:
            for resource_id in ids:
                if firewall := await firewalls.find(azure, resource_id):
                    staying.update(await _close_ended(firewall))

    if ids:
        with contextlib.suppress(kit.ResourceError):
            operate.run(ask_azure())
    own_run = os.path.basename(os.environ.get(doors.SOCKET, ""))
    others = [door for door in staying if door.run != own_run]
    return sorted(others, key=lambda door: door.until)


async def _close_ended(firewall: firewalls.Firewall) -> list[doors.Door]:
    """Remove a firewall's expired temporary rules, and return the temporary rules that remain."""
    found = firewall.list_doors()
    ended = [door for door in found if door.until < _get_time()]
    if not ended or firewall.is_busy:
        return found

    addresses = ", ".join(sorted({door.address for door in ended}))
    what = f"{firewall.found['name']}, which a killed run left open to {addresses}"
    try:
        await firewall.close(ended)
    except resource_manager.RequestRefused as error:
        terminal.log(f"Could not close {what}. {error}")
        return found
    terminal.log(f"Closed {what}.")
    return [door for door in found if door not in ended]


class _Keeper:
    """Maintains this run's temporary rule in each firewall, from a background thread."""

    def __init__(self, cloud: clouds.Cloud, address: str) -> None:
        self.door = doors.Door(address, secrets.token_hex(4), _get_time())
        self.ids: list[str] = []
        # The state of each cluster before the run.
        self.exports: list[Any] = []
        self.opened = concurrent.futures.Future[None]()
        self.ending = concurrent.futures.Future[None]()
        self._cloud = cloud
        self._turn = asyncio.Lock()

    async def keep(self, socket: str) -> None:
        """Add the temporary firewall rules, renew their leases, and remove them on exit.

        This runs until the `ending` future completes.
        """
        ending = asyncio.wrap_future(self.ending)
        async with self._cloud.open_manager() as self._azure:
            try:
                await self._change(self._open, self.ids)
                async with await asyncio.start_unix_server(self._answer, socket):
                    self.opened.set_result(None)
                    while not (await asyncio.wait([ending], timeout=CHECK_SECONDS))[0]:
                        # The lease is long enough to survive several failed renewals.
                        with contextlib.suppress(operate.ToolError):
                            await self._change(self._open, self.ids)
            finally:
                await self._change(self._close, self.ids)

    async def _answer(
        self,
        reader: asyncio.StreamReader,
        writer: asyncio.StreamWriter,
    ) -> None:
        """Handle the Pulumi program's request to add the temporary rule to a firewall.

        The program sends it after creating a firewall or overwriting its rules.
        """
        resource_id = (await reader.readline()).decode().strip()
        if resource_id not in self.ids:
            self.ids.append(resource_id)
        with contextlib.closing(writer):
            try:
                await self._change(self._open, [resource_id])
                for export in self.exports:
                    await _wait_for_effect(export, [resource_id])
            except operate.ToolError as error:
                writer.write(str(error).encode())

    async def _open(self, firewall: firewalls.Firewall) -> None:
        own = [door for door in firewall.list_doors() if door == self.door]
        if not own or own[0].until < _get_time() + LEASE / 2:
            until = _get_time() + LEASE
            await firewall.open(dataclasses.replace(self.door, until=until))

    async def _close(self, firewall: firewalls.Firewall) -> None:
        if self.door in firewall.list_doors():
            await firewall.close([self.door])

    async def _change(self, change: firewalls.Change, ids: Sequence[str]) -> None:
        """Apply a change to all given firewalls, then raise a `ToolError` if any failed."""
        async with self._turn:
            changes = [firewalls.change(self._azure, each, change) for each in ids]
            errors = await asyncio.gather(*changes, return_exceptions=True)
        for error in filter(None, errors):
            if not isinstance(error, kit.ResourceError):
                raise error
            sentence = (
                f"The temporary firewall rule for {self.door.address} cannot be changed. "
                f"{error}"
            )
            if getattr(error, "status", 0) == _FORBIDDEN:
                subscription = resource_manager.read_subscription(ids[0])
                command = operator_role.make_update_command(subscription)
                sentence += f" If the operator's role is out of date, run: {command}"
            raise operate.ToolError(sentence) from error


async def _wait_for_effect(export: Any, ids: Sequence[str]) -> None:
    """Wait until the new temporary firewall rules let this machine connect.

    A timeout is ignored, because the command itself then reports the connection
    failure.
    """
    with contextlib.suppress(waiting.DeadlineReached):
        access = state.find_access(export)
        has_group = set(firewalls.list_ids(export, doors.GROUP)) & set(ids)
        if has_group and access and access.jump_host:
            waiter = waiting.Waiter("the jump host", _EFFECT_SECONDS)
            while not await _is_open(access.jump_host, access.jump_port or ssh.PORT):
                await waiter.pause()

        login = state.find_push_login(export)
        has_registry = set(firewalls.list_ids(export, doors.REGISTRY)) & set(ids)
        if has_registry and login:
            server = login["serveraddress"]
            terminal.log(f"Waiting for the firewall of registry {server}.")
            await registry_password.wait_until_admitted(server, login)


async def _is_open(address: str, port: int) -> bool:
    try:
        _, writer = await asyncio.wait_for(asyncio.open_connection(address, port), 5)
    except OSError:
        return False
    writer.close()
    return True


def _get_time() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)
