"""Finds, stops and starts the machines of a stack.

They are containers in the sandbox, and virtual machines on Azure. A stopped machine is
not gone: it keeps its disk, its addresses and its place in the swarm.
"""

import asyncio
import contextlib
import dataclasses
import json
import os
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol

from azure_swarm import operate
from azure_swarm.arm import catalogue
from azure_swarm.hints import Hints
from azure_swarm.operate import messages, settings_files
from azure_swarm.operate.access import connections
from azure_swarm.operate.hosts import recovery
from azure_swarm.operate.stack import pulumi_cli, state
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import absence
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.sandbox import home, local_engine, store

if TYPE_CHECKING:
    from azure_swarm.sandbox import docker_driver


_BOOT_SECONDS = 600.0
_RETURN_SECONDS = 180.0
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


def choose_switch(cloud: str) -> Switch:
    """Return the switch for a cloud."""
    return AzureSwitch() if cloud == "azure" else SandboxSwitch()


@dataclasses.dataclass(frozen=True)
class Stopped:
    """The stopped machines of a stack, and advice on how to start them.

    `blocks` is true if the swarm cannot be changed without them.
    """

    names: Sequence[str] = ()
    advice: str = ""
    blocks: bool = False


def find_stopped(
    export: Mapping[str, Any] | None,
    commands: Hints,
) -> Stopped:
    """Return the stopped machines of a stack; none if Azure's CLI does not answer."""
    names = []
    with contextlib.suppress(operate.ToolError):
        switch = choose_switch(commands.cloud)
        names = _list_stopped(switch, state.list_machines(export))
    if not names:
        return Stopped()

    command = commands.make("wake")
    if len(names) == 1:
        advice = f"{names[0]} is stopped: '{command}' starts it"
    else:
        advice = f"{', '.join(names)} are stopped: '{command}' starts them"

    managers = state.read_swarm(export).managers
    running = [name for name in managers if name not in names]
    lacks_majority = 2 * len(running) <= len(managers)
    blocks = lacks_majority or state.find_jump_name(export) in names
    return Stopped(names, advice, blocks)


@contextlib.contextmanager
def explain_silence(pulumi: pulumi_cli.Pulumi, cloud: str) -> Iterator[None]:
    """If the swarm does not answer because machines are stopped, say that instead.

    Asking Azure takes seconds, so this asks only after a failure.
    """
    try:
        yield
    except (kit.NoAnswer, absence.QuorumLost) as error:
        commands = Hints(pulumi.stack, cloud)
        stopped = find_stopped(pulumi.read("stack", "export"), commands)
        if stopped.blocks:
            raise operate.ToolError(f"{stopped.advice}.") from error
        raise


def _list_stopped(switch: Switch, machines: Mapping[str, str]) -> list[str]:
    """List the names of the stopped machines. `machines` maps names to ids."""
    if not machines:
        return []
    stopped_ids = operate.run(switch.list_stopped(list(machines.values())))
    return sorted(name for name in machines if machines[name] in stopped_ids)


def wake(
    export: Mapping[str, Any],
    commands: Hints,
    unlock_key: str,
    report: Callable[[str], None],
    connect: connections.Connect,
) -> list[str]:
    """Start the stopped machines of a stack and return their names.

    The managers start together, since the swarm needs most of them, and the workers
    once a manager answers. Then services start that swarm leaves down. After a failure,
    start the other machines anyway, and raise a `ToolError` at the end.
    """
    run = _Run(export, commands, report)
    workers = [name for name in run.stopped if name in run.swarm.workers]
    managers = recovery.Managers(run.swarm.managers, unlock_key, commands, report)
    access = state.find_access(export)

    def ask(work: Callable[[Hosts], Any]) -> bool:
        return access is not None and run.attempt(lambda: connect(access, work))

    run.start([name for name in run.stopped if name not in workers])
    has_leader = False
    if managers.names and not run.find_asleep().blocks:
        seconds = _BOOT_SECONDS if run.stopped else _RETURN_SECONDS
        has_leader = ask(lambda hosts: managers.await_leader(hosts, seconds))

    run.start(workers)
    asleep = run.find_asleep()
    if has_leader:
        nodes = [
            name
            for name in run.stopped
            if name in run.swarm.nodes and name not in asleep.names
        ]

        async def bring_back(hosts: Hosts) -> None:
            await managers.await_nodes(hosts, nodes, _RETURN_SECONDS)
            await managers.start_services(hosts, nodes, _RETURN_SECONDS)

        ask(bring_back)

    run.finish(f"{asleep.advice}." if asleep.advice else "")
    return run.stopped


def sleep(
    export: Mapping[str, Any],
    commands: Hints,
    report: Callable[[str], None],
) -> list[str]:
    """Shut the machines of a stack down, the managers last, and return their names.

    Ask first on Azure, and raise a `ToolError` if the stack is protected. After a
    failure, stop the other machines anyway, and raise one at the end.
    """
    run = _Run(export, commands, report)
    if state.has_protected(export):
        raise operate.ToolError(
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
        commands: Hints,
        report: Callable[[str], None],
    ) -> None:
        self.machines = state.list_machines(export)
        if not self.machines:
            raise operate.ToolError(state.explain_absence(commands.stack, None, export))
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
        except (operate.ToolError, kit.ResourceError) as error:
            self._failures.append(str(error))
            return False
        return True

    def start(self, names: Sequence[str]) -> None:
        """Start machines."""
        if names:
            self._report(f"Starting {', '.join(names)}.")
            ids = [self.machines[name] for name in names]
            self.attempt(lambda: operate.run(self._switch.start(ids)))

    def stop(self, names: Sequence[str]) -> None:
        """Shut machines down."""
        if names:
            self._report(f"Stopping {', '.join(names)}.")
            ids = [self.machines[name] for name in names]
            self.attempt(lambda: operate.run(self._switch.stop(ids)))

    def find_asleep(self) -> Stopped:
        """Return the machines that are still stopped after a failure."""
        if not self._failures:
            return Stopped()
        return find_stopped(self._export, self._commands)

    def finish(self, advice: str) -> None:
        """Raise a `ToolError` if anything has failed."""
        if self._failures:
            message = " ".join([*self._failures, advice])
            raise operate.ToolError(message.rstrip())
