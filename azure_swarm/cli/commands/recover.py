"""Restore service after a host has failed."""

from collections.abc import Collection, Sequence

from azure_swarm import operate
from azure_swarm.boot import host_names
from azure_swarm.operate import terminal
from azure_swarm.operate.azure import backups
from azure_swarm.operate.deployment import failover, runs
from azure_swarm.operate.health import deployed, inspection, outages, verdicts
from azure_swarm.operate.hosts import outage, power, recovery
from azure_swarm.operate.stack import state, storage_state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.volumes import managed_disk

_RETURN_SECONDS = 180.0


class _Declined(Exception):
    """The user has answered no."""


def run(stack: Stack, host: str = "", to: str = "", force_detach: bool = False) -> int:
    """Bring back the hosts that are down, fail the data disk over, and check the services."""
    swarm = stack.require_swarm()
    machines = state.list_machines(stack.export)
    if not machines:
        raise operate.ToolError(
            f"Stack {stack.name} has no VMs that azure-swarm created."
        )
    named = state.require_host(host, machines) if host else ""
    target = _require_target(stack, to) if to else ""

    try:
        survey, revived = _revive_hosts(stack, named, target)
        _require_majority(stack, survey)
        _wait_for_swarm(stack, revived)
        has_moved = _move_disk(stack, survey, target, may_force=force_detach)
    except _Declined:
        return 1
    except KeyboardInterrupt:
        terminal.log("Interrupted. Run the same command again to continue.")
        return 130

    managers = recovery.Managers(stack)
    nodes = [name for name in revived if name in swarm.nodes]

    async def check(hosts: Hosts) -> None:
        await managers.start_services(hosts, nodes, _RETURN_SECONDS)
        await managers.await_services(hosts, swarm.services, _RETURN_SECONDS)

    try:
        stack.connect(check)
    except operate.ToolError as error:
        terminal.report(error, as_json=False)
        deployed.show_verdict(stack)
        return 1
    if not survey.down and not revived and not has_moved:
        print("No host was down, so nothing was restarted or moved.")
    _advise_on_failed_starts(stack, survey)
    code = deployed.wait_and_show(stack, _RETURN_SECONDS)
    # A failover has replaced the work of the host that the disk has left.
    is_replaced = has_moved and all(
        storage_state.was_left(stack.swarm, name) for name in survey.down
    )
    return 1 if survey.down and not is_replaced else code


def _require_target(stack: Stack, name: str) -> str:
    """Return the full name of the host that `--to` names."""
    if stack.swarm.disk is None:
        raise operate.ToolError(f"Stack {stack.name} has no data disk to move.")
    return state.require_host(name, stack.swarm.nodes, option="TO")


def _ask(stack: Stack, steps: Sequence[str]) -> None:
    """Show a plan, and raise `_Declined` unless the user confirms it."""
    terminal.show("Plan:")
    for step in steps:
        terminal.say(f"  {step}")
    if not stack.cloud.confirm("Continue?"):
        raise _Declined


def _revive_hosts(
    stack: Stack, named: str, target: str
) -> tuple[outage.Survey, list[str]]:
    """Start or restart each host once. Return the last survey and the hosts that came back.

    Hosts behind a jump host that is down can be examined only after it is back.
    """
    storage_host = (stack.swarm.disk or {}).get("host", "")
    # Waiting for the host that the disk is leaving would only prolong the outage.
    leaving = storage_state.find_abandoned_host(stack.swarm)
    if target not in ("", storage_host):
        leaving = storage_host

    tried: list[str] = []
    while True:
        survey = _take_survey(stack)
        names = [
            name
            for name in survey.list_revivable(named)
            if name not in tried and (name != leaving or name in (named, target))
        ]
        if not names:
            return survey, [name for name in tried if name not in survey.down]

        if target and _has_majority(stack, survey):
            # Refuse the move before any host starts.
            _wait_for_swarm(stack, [])
            failover.Failover(stack, survey, names).plan(target)

        steps = [_describe_restart(name, survey.down[name]) for name in names]
        if storage_host in names:
            steps.append(
                f"If {storage_host} does not respond within {outage.RETURN_SECONDS:g} s, "
                "plan a move of the data disk."
            )
        _ask(stack, steps)
        outage.revive(stack, survey, names)
        tried += names


def _take_survey(stack: Stack) -> outage.Survey:
    """Find the hosts that are down. Unlike `status`, fail if Azure cannot be asked."""
    stopped = power.list_stopped(stack, state.list_machines(stack.export))
    return outages.make_survey(inspection.observe_hosts(stack, power.Stopped(stopped)))


def _describe_restart(host: str, condition: outage.Condition) -> str:
    verb = "Start" if condition is outage.Condition.STOPPED else "Restart"
    return f"{verb} {host}, which {condition}."


def _advise_on_failed_starts(stack: Stack, survey: outage.Survey) -> None:
    """Say when to try again for each host that is certainly still down."""
    command = stack.hints.make("recover")
    for host in () if survey.is_cut_off else survey.list_revivable(""):
        terminal.say(f"When Azure can run {host} again, run '{command}'.")


def _has_majority(stack: Stack, survey: outage.Survey) -> bool:
    """True if more than half of the managers respond."""
    missing = [name for name in stack.swarm.managers if name in survey.down]
    return not survey.is_cut_off and 2 * len(missing) < len(stack.swarm.managers)


def _require_majority(stack: Stack, survey: outage.Survey) -> None:
    """Raise an error with the next steps if the managers cannot elect a leader."""
    if not _has_majority(stack, survey):
        backups.refuse_deleted_disk(stack)
        problem = "cannot be reached" if survey.is_cut_off else "has no quorum"
        _advise_on_failed_starts(stack, survey)
        verdict = verdicts.make(inspection.observe_health(stack))
        raise operate.ToolError(f"The swarm {problem}.\n{verdict.make_text()}")


def _wait_for_swarm(stack: Stack, revived: Collection[str]) -> None:
    """Wait until the managers have a leader, and the revived hosts are back in the swarm."""
    managers = recovery.Managers(stack)
    nodes = [name for name in revived if name in stack.swarm.nodes]

    async def wait(hosts: Hosts) -> None:
        await managers.await_leader(hosts, _RETURN_SECONDS)
        await managers.await_nodes(hosts, nodes, _RETURN_SECONDS)

    stack.connect(wait)


def _move_disk(
    stack: Stack, survey: outage.Survey, target: str, *, may_force: bool
) -> bool:
    """Move the data disk if necessary, and return whether it has moved."""
    if stack.swarm.disk is None:
        return False
    move = failover.Failover(stack, survey)
    plan = move.plan(target)
    if plan is None:
        return False

    steps = plan.describe()
    if may_force and plan.must_stop_owner:
        steps.insert(1, "If Azure cannot stop it, detach the data disk by force.")
    _ask(stack, steps)
    # This also removes the sandbox's lock of a killed run.
    runs.prepare_stack(stack)
    try:
        move.perform(plan, may_force=may_force)
    except managed_disk.UnconfirmedStop as error:
        if may_force:
            raise
        command = stack.hints.make(
            "recover", TO=host_names.strip_generation(plan.target), FORCE_DETACH=True
        )
        raise operate.ToolError(
            f"{error} The data disk has not moved. A forced detach affects it like a power "
            f"failure, and may lose the latest writes. To accept that, run '{command}'."
        ) from error
    terminal.say(f"The data disk is on {plan.target}. Later updates keep it there.")
    return True
