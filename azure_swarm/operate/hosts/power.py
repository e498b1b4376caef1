"""Finds, stops and starts the VMs of a stack.

A stopped VM is not deleted: it keeps its disk, its IP addresses and its swarm membership.
"""

import contextlib
import dataclasses
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import operate
from azure_swarm.operate import terminal
from azure_swarm.operate.hosts import recovery
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import manager_errors
from azure_swarm.providers.swarm.transport.hosts import Hosts

_BOOT_SECONDS = 600.0
_RETURN_SECONDS = 180.0


@dataclasses.dataclass(frozen=True)
class Stopped:
    """The stopped VMs of a stack, and advice on how to start them.

    `blocks` is true if the swarm cannot be managed, because the jump host or at least half of the
    managers are stopped.
    """

    names: Sequence[str] = ()
    advice: str = ""
    blocks: bool = False


def find_stopped(stack: Stack) -> Stopped:
    """Return the stopped VMs of a cluster. The result is empty if the Azure CLI fails."""
    export = stack.public.export
    names = []
    with contextlib.suppress(operate.ToolError):
        names = list_stopped(stack, state.list_machines(export))
    if not names:
        return Stopped()

    is_asleep = len(names) == len(state.list_machines(export))
    command = stack.hints.make("wake" if is_asleep else "recover")
    if len(names) == 1:
        advice = f"{names[0]} is stopped. Run '{command}' to start it"
    else:
        advice = f"{', '.join(names)} are stopped. Run '{command}' to start them"

    managers = state.read_swarm(export).managers
    running = [name for name in managers if name not in names]
    lacks_majority = 2 * len(running) <= len(managers)
    blocks = lacks_majority or state.find_jump_name(export) in names
    return Stopped(names, advice, blocks)


@contextlib.contextmanager
def explain_stopped_hosts(stack: Stack) -> Iterator[None]:
    """Replace a connection or quorum error with advice to start the VMs, if stopped VMs caused it.

    Querying Azure takes seconds, so the VMs' power state is checked only after a failure.
    """
    try:
        yield
    except (kit.NoAnswer, manager_errors.QuorumLost) as error:
        for stopped in map(find_stopped, stack.public.list_chosen()):
            if stopped.blocks:
                raise operate.ToolError(f"{stopped.advice}.") from error
        raise


def list_stopped(stack: Stack, machines: Mapping[str, str]) -> list[str]:
    """List the names of the stopped machines. `machines` maps names to ids."""
    if not machines:
        return []
    stopped_ids = stack.cloud.list_stopped(list(machines.values()))
    return sorted(name for name in machines if machines[name] in stopped_ids)


def wake(stack: Stack) -> list[str]:
    """Start the stopped VMs of a stack and return their names.

    The managers start together, because the swarm needs a quorum. The workers start once a manager
    responds. Finally, start the services that swarm does not restart by itself. After a failure,
    still start the remaining VMs, and raise `ToolError` at the end.
    """
    _require_machines(stack)
    return _run_each(stack, _wake_cluster)


def _wake_cluster(stack: Stack) -> list[str]:
    run = _Run(stack)
    workers = [name for name in run.stopped if name in run.swarm.workers]
    managers = recovery.Managers(stack)

    def ask(work: Callable[[Hosts], Any]) -> bool:
        has_access = state.find_access(stack.export) is not None
        return has_access and run.attempt(lambda: stack.connect(work))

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


def sleep(stack: Stack) -> list[str]:
    """Shut down the VMs of a stack, the managers last, and return their names.

    Raise `ToolError` if the stack is protected. On Azure, ask for confirmation first. After a
    failure, still stop the remaining VMs, and raise `ToolError` at the end.
    """
    _require_machines(stack)
    for cluster in stack.list_chosen():
        # Ignore protected resources that the user's program adds, such as a database.
        if any(map(state.is_ours, state.list_protected(cluster.export))):
            raise operate.ToolError(
                f"Stack {stack.name} is protected. "
                f"Set protect to false, and run '{stack.hints.repair}' first."
            )
    part = f"cluster {stack.cluster} of " if stack.cluster else ""
    question = (
        f"Stop all machines of {part}stack {stack.name}? "
        f"All services will be down until you run '{stack.hints.make('wake')}'."
    )
    return _run_each(stack, _stop_cluster) if stack.cloud.confirm(question) else []


def _stop_cluster(stack: Stack) -> list[str]:
    run = _Run(stack)
    running = sorted(name for name in run.machines if name not in run.stopped)
    workers = [name for name in running if name in run.swarm.workers]
    run.stop(workers)
    run.stop([name for name in running if name not in workers])
    again = stack.hints.make("sleep")
    run.finish(
        f"Machines that are still running cost money. Run '{again}' to try again."
    )
    return running


def _require_machines(stack: Stack) -> None:
    chosen = stack.list_chosen()
    if not any(state.list_machines(cluster.export) for cluster in chosen):
        raise operate.ToolError(chosen[0].explain_absence())


def _run_each(stack: Stack, work: Callable[[Stack], list[str]]) -> list[str]:
    """Call `work` for each selected cluster, and return the combined VM names.

    Continue after a `ToolError`, and raise all such errors together at the end.
    """
    names = []
    failures = []
    for cluster in stack.list_chosen():
        try:
            names += work(cluster)
        except operate.ToolError as error:
            failures.append(str(error))
    if failures:
        raise operate.ToolError(" ".join(failures))
    return names


class _Run:
    """One run of `wake` or `sleep` on a cluster, which records failures and continues."""

    def __init__(self, stack: Stack) -> None:
        self.machines = state.list_machines(stack.export)
        self.swarm = stack.swarm
        self.stopped = list_stopped(stack, self.machines)
        self._stack = stack
        self._failures: list[str] = []

    def attempt(self, work: Callable[[], None]) -> bool:
        """Call `work` and return whether it succeeded. Record any error for `finish` to raise."""
        try:
            work()
        except (operate.ToolError, kit.ResourceError) as error:
            self._failures.append(str(error))
            return False
        return True

    def start(self, names: Sequence[str]) -> None:
        """Start machines."""
        if names:
            terminal.log(f"Starting {', '.join(names)}.")
            ids = [self.machines[name] for name in names]
            self.attempt(lambda: self._stack.cloud.start(ids))

    def stop(self, names: Sequence[str]) -> None:
        """Shut machines down."""
        if names:
            terminal.log(f"Stopping {', '.join(names)}.")
            ids = [self.machines[name] for name in names]
            self.attempt(lambda: self._stack.cloud.stop(ids))

    def find_asleep(self) -> Stopped:
        """Return the VMs that are still stopped. The result is empty if no step has failed."""
        if not self._failures:
            return Stopped()
        return find_stopped(self._stack)

    def finish(self, advice: str) -> None:
        """Raise a `ToolError` if anything has failed."""
        if self._failures:
            message = " ".join([*self._failures, advice])
            raise operate.ToolError(message.rstrip())
