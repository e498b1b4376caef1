"""Finds, stops and starts the machines of a stack: containers in the sandbox, virtual machines on Azure.

A stopped machine is not gone: it keeps its disk, its addresses and its place in the swarm.
"""

import asyncio
import contextlib
import dataclasses
import json
import os
import re
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol

import tools
from azure_swarm.arm import catalogue
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts
from sandbox import home, local_engine, store
from tools import settings_files
from tools.operate import messages
from tools.operate.access import connections
from tools.operate.hosts import recovery
from tools.operate.stack import state

if TYPE_CHECKING:
    from sandbox import docker_driver

__all__ = ["Stopped", "Switch", "choose_switch", "find_stopped", "sleep", "wake"]


"""Runs a coroutine function on the hosts that these settings lead to."""

_BOOT_SECONDS = 600.0
_RETURN_SECONDS = 180.0
_STOPPED = ("stopping", "stopped", "deallocating", "deallocated")
# The level of a line in az's log, and the machine.
_LOG_PREFIX = re.compile(r"^(ERROR|WARNING): (/subscriptions/\S+: )?", re.MULTILINE)
_PARTIAL = "Encountered more than one exception."


class Switch(Protocol):
    """Stops and starts machines, which it knows by their Azure ids."""

    async def list_stopped(self, ids: Sequence[str]) -> list[str]:
        """List the stopped ones of these machines. Raise a `ToolError`."""

    async def start(self, ids: Sequence[str]) -> None:
        """Start machines, all at once. Raise a `ToolError`."""

    async def stop(self, ids: Sequence[str]) -> None:
        """Shut machines down, all at once. Raise a `ToolError`."""


class SandboxSwitch:
    """Machines that are containers on this computer."""

    def __init__(self) -> None:
        self._home = home.find_home(os.environ, settings_files.ROOT)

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
        # Imported here because every `make up` would wait for it.
        from sandbox import docker_driver

        return docker_driver.DockerDriver(
            self._home, store.Store(self._home.folder / "resources.json")
        )


class AzureSwitch:
    """Virtual machines on Azure, with the login of its CLI."""

    async def list_stopped(self, ids: Sequence[str]) -> list[str]:
        """List the stopped ones of these machines, with one request for the whole subscription."""
        # https://learn.microsoft.com/rest/api/compute/virtual-machines/list-all
        subscription = "/".join(ids[0].split("/")[:3])
        machine = catalogue.TYPES[catalogue.MACHINE]
        url = f"{subscription}/providers/{machine.arm_type}?api-version={machine.api_version}&statusOnly=true"
        stopped = set[str]()
        while url:
            output, _ = await _run_az("rest", "--url", url)
            page = json.loads(output)
            # Azure returns ids in other letters than it got.
            stopped |= {
                item["id"].lower() for item in page["value"] if _is_stopped(item)
            }
            url = page.get("nextLink") or ""
        return [machine_id for machine_id in ids if machine_id.lower() in stopped]

    async def start(self, ids: Sequence[str]) -> None:
        await self._change("start", ids)

    async def stop(self, ids: Sequence[str]) -> None:
        # Azure bills a machine that is only shut down.
        await self._change("deallocate", ids)

    async def _change(self, verb: str, ids: Sequence[str]) -> None:
        _, warnings = await _run_az("vm", verb, "--ids", *ids)
        # If it works for some machines, the exit code is 0, and warnings have the
        # errors. Their ids may be wrong.
        if _PARTIAL in warnings:
            raise tools.ToolError(
                f"'az vm {verb}' failed: {warnings.replace(_PARTIAL, '').strip()}"
            )


def _is_stopped(machine: Mapping[str, Any]) -> bool:
    statuses = (machine["properties"].get("instanceView") or {}).get("statuses") or ()
    return any(
        status.get("code") in [f"PowerState/{word}" for word in _STOPPED]
        for status in statuses
    )


async def _run_az(*arguments: str) -> tuple[bytes, str]:
    """Return the output and the warnings of Azure's CLI. Raise a `ToolError` if it fails."""
    pipe = asyncio.subprocess.PIPE
    try:
        process = await asyncio.create_subprocess_exec(
            "az", *arguments, "--output", "json", stdout=pipe, stderr=pipe
        )
    except OSError as error:
        raise tools.ToolError(
            "Azure's CLI 'az' must be installed, with 'az login'; it cannot be started."
        ) from error
    output, errors = await process.communicate()
    reason = " ".join(_LOG_PREFIX.sub("", errors.decode(errors="replace")).split())
    if process.returncode != 0:
        raise tools.ToolError(f"'az {' '.join(arguments[:2])}' failed: {reason}")
    return output, reason


def choose_switch(cloud: str) -> Switch:
    """Return the switch for a cloud."""
    return AzureSwitch() if cloud == "azure" else SandboxSwitch()


@dataclasses.dataclass(frozen=True)
class Stopped:
    """The stopped machines of a stack, how to start them, and whether the swarm cannot be changed without them."""

    names: Sequence[str] = ()
    advice: str = ""
    blocks: bool = False


def find_stopped(
    export: Mapping[str, Any] | None, commands: messages.MakeCommands
) -> Stopped:
    """Return the stopped machines of a stack; none if Azure's CLI does not answer."""
    names = []
    with contextlib.suppress(tools.ToolError):
        names = _list_stopped(
            choose_switch(commands.cloud), state.list_machines(export)
        )
    if not names:
        return Stopped()
    be, them = ("is", "it") if len(names) == 1 else ("are", "them")
    managers = state.read_swarm(export).managers
    running = [name for name in managers if name not in names]
    return Stopped(
        names=names,
        advice=f"{', '.join(names)} {be} stopped: '{commands.make('wake')}' starts {them}",
        blocks=2 * len(running) <= len(managers)
        or state.find_jump_name(export) in names,
    )


def _list_stopped(switch: Switch, machines: Mapping[str, str]) -> list[str]:
    """List the names of the stopped ones of these machines, which are ids by name."""
    stopped = (
        tools.run(switch.list_stopped(list(machines.values()))) if machines else []
    )
    return sorted(
        name for name, machine_id in machines.items() if machine_id in stopped
    )


def wake(
    export: Mapping[str, Any],
    commands: messages.MakeCommands,
    unlock_key: str,
    report: Callable[[str], None],
    connect: connections.Connect,
) -> list[str]:
    """Start the stopped machines of a stack and return their names.

    The managers start together, since the swarm needs most of them, and the workers
    once a manager answers. What fails keeps no other machine asleep: raise a
    `ToolError` at the end.
    """
    run = _Run(export, commands, report)
    workers = [name for name in run.stopped if name in run.swarm.workers]
    managers = recovery.Managers(run.swarm.managers, unlock_key, commands, report)
    access = state.find_access(export)

    def ask(work: Callable[[Hosts], Any]) -> bool:
        return access is not None and run.attempt(lambda: connect(access, work))

    run.start([name for name in run.stopped if name not in workers])
    answers = False
    if managers.names and not run.find_asleep().blocks:
        seconds = _BOOT_SECONDS if run.stopped else _RETURN_SECONDS
        answers = ask(lambda hosts: managers.await_leader(hosts, seconds))
    run.start(workers)
    asleep = run.find_asleep()
    if answers:
        nodes = [
            name
            for name in run.stopped
            if name in run.swarm.nodes and name not in asleep.names
        ]
        ask(lambda hosts: managers.await_nodes(hosts, nodes, _RETURN_SECONDS))
    run.finish(f"{asleep.advice}." if asleep.advice else "")
    return run.stopped


def sleep(
    export: Mapping[str, Any],
    commands: messages.MakeCommands,
    report: Callable[[str], None],
) -> list[str]:
    """Shut the machines of a stack down, the managers last, and return their names.

    Ask first on Azure, and raise a `ToolError` if the stack is protected. What fails
    keeps no other machine awake: raise one at the end.
    """
    run = _Run(export, commands, report)
    if state.has_protected(export):
        raise tools.ToolError(
            f"Stack {commands.stack} is protected: set protect to false, "
            f"then {commands.make('up')}."
        )
    question = (
        f"Stop all machines of stack {commands.stack}? Nothing answers until "
        f"'{commands.make('wake')}'."
    )
    if commands.cloud == "azure" and not messages.confirm(question):
        return []
    running = sorted(name for name in run.machines if name not in run.stopped)
    workers = [name for name in running if name in run.swarm.workers]
    run.stop(workers)
    run.stop([name for name in running if name not in workers])
    run.finish(f"What still runs costs money: '{commands.make('sleep')}' tries again.")
    return running


class _Run:
    """One run of `wake` or `sleep`. A failure does not end it."""

    def __init__(
        self,
        export: Mapping[str, Any],
        commands: messages.MakeCommands,
        report: Callable[[str], None],
    ) -> None:
        self.machines = state.list_machines(export)
        if not self.machines:
            raise tools.ToolError(state.explain_absence(commands.stack, None, export))
        self.swarm = state.read_swarm(export)
        self._switch = choose_switch(commands.cloud)
        self.stopped = _list_stopped(self._switch, self.machines)
        self._export = export
        self._commands = commands
        self._report = report
        self._failures: list[str] = []

    def attempt(self, work: Callable[[], None]) -> bool:
        """Return whether something succeeds, and remember the reason if it does not."""
        try:
            work()
        except (tools.ToolError, kit.ResourceError) as error:
            self._failures.append(str(error))
            return False
        return True

    def start(self, names: Sequence[str]) -> None:
        """Start machines."""
        if names:
            self._report(f"Starting {', '.join(names)}.")
            self.attempt(
                lambda: tools.run(
                    self._switch.start([self.machines[name] for name in names])
                )
            )

    def stop(self, names: Sequence[str]) -> None:
        """Shut machines down."""
        if names:
            self._report(f"Stopping {', '.join(names)}.")
            self.attempt(
                lambda: tools.run(
                    self._switch.stop([self.machines[name] for name in names])
                )
            )

    def find_asleep(self) -> Stopped:
        """Return the machines that are still stopped after a failure."""
        return (
            find_stopped(self._export, self._commands) if self._failures else Stopped()
        )

    def finish(self, advice: str) -> None:
        """Raise a `ToolError` if anything has failed."""
        if self._failures:
            raise tools.ToolError(" ".join([*self._failures, advice]).rstrip())
