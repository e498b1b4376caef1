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
from azure_swarm.arm import temporary_rules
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
    renewer = _LeaseRenewer(stacks[0].cloud, address)
    for stack in stacks:
        renewer.ids += firewalls.list_ids(stack.whole_export, *tokens)
        renewer.exports += [cluster.export for cluster in stack.list_clusters()]
        sweep(stack)

    terminal.log(f"Allowing {address} through the firewall until this command ends.")
    with (
        tempfile.TemporaryDirectory() as folder,
        concurrent.futures.ThreadPoolExecutor() as thread,
    ):
        socket = f"{folder}/{renewer.rule.run}"
        renewal = thread.submit(operate.run, renewer.keep(socket))
        try:
            os.environ[temporary_rules.SOCKET] = socket
            next(concurrent.futures.as_completed([renewer.opened, renewal])).result()
            for export in renewer.exports:
                operate.run(_wait_for_effect(export, renewer.ids))
            yield
        finally:
            renewer.ending.set_result(None)
            os.environ.pop(temporary_rules.SOCKET, None)
            renewal.result()


def sweep(stack: Stack) -> list[temporary_rules.TemporaryRule]:
    """Remove expired temporary firewall rules, and return the remaining rules of other runs.

    Azure errors are ignored, because most commands do not require an Azure login.
    """
    ids = firewalls.list_ids(
        stack.public.whole_export, temporary_rules.GROUP, temporary_rules.REGISTRY
    )
    staying: set[temporary_rules.TemporaryRule] = set()

    async def ask_azure() -> None:
        azure = stack.cloud.make_manager()
        for resource_id in ids:
            if firewall := await firewalls.find(azure, resource_id):
                staying.update(await _remove_expired(firewall))

    if ids:
        with contextlib.suppress(kit.ResourceError):
            operate.run(ask_azure())
    own_run = os.path.basename(os.environ.get(temporary_rules.SOCKET, ""))
    others = [rule for rule in staying if rule.run != own_run]
    return sorted(others, key=lambda rule: rule.until)


async def _remove_expired(
    firewall: firewalls.Firewall,
) -> list[temporary_rules.TemporaryRule]:
    """Remove a firewall's expired temporary rules, and return the temporary rules that remain."""
    found = firewall.list_temporary_rules()
    expired = [rule for rule in found if rule.until < _get_time()]
    if not expired or firewall.is_busy:
        return found

    addresses = ", ".join(sorted({rule.address for rule in expired}))
    what = f"{firewall.found['name']}, which a killed run left open to {addresses}"
    try:
        await firewall.close(expired)
    except resource_manager.RequestRefused as error:
        terminal.log(f"Could not close {what}. {error}")
        return found
    terminal.log(f"Closed {what}.")
    return [rule for rule in found if rule not in expired]


class _LeaseRenewer:
    """Maintains this run's temporary rule in each firewall, from a background thread."""

    def __init__(self, cloud: clouds.Cloud, address: str) -> None:
        self.rule = temporary_rules.TemporaryRule(
            address, secrets.token_hex(4), _get_time()
        )
        self.ids: list[str] = []
        # The state of each cluster before the run.
        self.exports: list[Any] = []
        self.opened = concurrent.futures.Future[None]()
        self.ending = concurrent.futures.Future[None]()
        self._azure = cloud.make_manager()
        self._lock = asyncio.Lock()

    async def keep(self, socket: str) -> None:
        """Add the temporary firewall rules, renew their leases, and remove them on exit.

        This runs until the `ending` future completes.
        """
        ending = asyncio.wrap_future(self.ending)
        try:
            await self._change(self._open, self.ids)
            async with await asyncio.start_unix_server(self._handle_request, socket):
                self.opened.set_result(None)
                while not (await asyncio.wait([ending], timeout=CHECK_SECONDS))[0]:
                    # The lease is long enough to survive several failed renewals.
                    with contextlib.suppress(operate.ToolError):
                        await self._change(self._open, self.ids)
        finally:
            await self._change(self._close, self.ids)

    async def _handle_request(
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
        own = [rule for rule in firewall.list_temporary_rules() if rule == self.rule]
        if not own or own[0].until < _get_time() + LEASE / 2:
            until = _get_time() + LEASE
            await firewall.open(dataclasses.replace(self.rule, until=until))

    async def _close(self, firewall: firewalls.Firewall) -> None:
        if self.rule in firewall.list_temporary_rules():
            await firewall.close([self.rule])

    async def _change(self, change: firewalls.Change, ids: Sequence[str]) -> None:
        """Apply a change to all given firewalls, then raise a `ToolError` if any failed."""
        async with self._lock:
            changes = [firewalls.change(self._azure, each, change) for each in ids]
            errors = await asyncio.gather(*changes, return_exceptions=True)
        for error in filter(None, errors):
            if not isinstance(error, kit.ResourceError):
                raise error
            sentence = (
                f"The temporary firewall rule for {self.rule.address} cannot be changed. "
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
        has_group = set(firewalls.list_ids(export, temporary_rules.GROUP)) & set(ids)
        if has_group and access and access.jump_host:
            waiter = waiting.Waiter("the jump host", _EFFECT_SECONDS)
            while not await _is_open(access.jump_host, access.jump_port or ssh.PORT):
                await waiter.pause()

        login = state.find_push_login(export)
        has_registry = set(firewalls.list_ids(export, temporary_rules.REGISTRY)) & set(
            ids
        )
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
