"""The Makefile's commands for one stack.

In the sandbox they ask no questions, since nothing there is worth protecting. On Azure
they run Pulumi's own commands, which show a preview and ask.
"""

import contextlib
import dataclasses
import enum
import json
import os
import shutil
import sys
import time
from collections.abc import Callable, Mapping
from typing import Any

import tools
from azure_swarm.boot import host_names
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.transport.hosts import Hosts
from tools.operate import backups, messages, sessions
from tools.operate.access import connections, forwarding, openssh
from tools.operate.azure import azure_requests, operator_role, shortages
from tools.operate.health import doctor, endpoints, inspection, local_machine, status
from tools.operate.hosts import power
from tools.operate.stack import pulumi_cli, state, takeover

__all__ = [
    "Cloud",
    "down",
    "preview",
    "print_findings",
    "print_names",
    "print_status",
    "print_urls",
    "refresh",
    "select_stack",
    "sleep",
    "up",
    "wake",
    "watch_status",
]

_ANSWER_SECONDS = 60.0
# Waking hosts first start their containers.
_WAKE_SECONDS = 300.0
_REFRESH_SECONDS = 2.0
# The first moves the cursor to the top, the second deletes the rest of a line, the
# third the rest of the screen.
_TOP = "\033[H"
_END_OF_LINE = "\033[K"
_END_OF_SCREEN = "\033[J"
# azure-native's words.
_EXISTS = "cannot create already existing resource"


class Cloud(enum.Enum):
    """Where a stack runs."""

    SANDBOX = "sandbox"
    AZURE = "azure"


def up(pulumi: pulumi_cli.Pulumi, cloud: Cloud, *, ask: bool = True) -> int:
    """Deploy the program, wait until the addresses answer, and show what changed and what runs.

    On Azure, Pulumi asks first. Pass `ask=False` if the user has agreed to a preview already.
    """
    started = time.monotonic()
    if cloud is Cloud.AZURE and (advice := operator_role.find_advice(pulumi.stack)):
        _log(advice)
    if code := select_stack(pulumi, cloud):
        return code
    make = messages.MakeCommands(pulumi.stack, cloud.value)
    export = pulumi.read("stack", "export")
    stopped = power.find_stopped(export, make)
    if stopped.blocks:
        raise tools.ToolError(f"{stopped.advice}.")
    if stopped.names:
        # Azure may have no capacity to start them, and then an update can replace them.
        _log(f"{stopped.advice}.")
    code = _resolve_interruption(pulumi, cloud, export)
    for urn in state.list_protected_machines(export):
        # Pulumi would refuse to replace it. What its services would lose, the swarm
        # provider refuses.
        code = code or pulumi.run("state", "unprotect", urn, "--yes")
    if code != 0:
        return code
    report = _update(pulumi, cloud, ask=ask and cloud is Cloud.AZURE)
    if report.code != 0:
        for suggestion in shortages.suggest_sizes(report.errors, make):
            _log(suggestion)
        return report.code
    sessions.update_ssh_config(pulumi)
    print(f"{status.make_changes(report.changes)}\n")
    code = _show_deployed(pulumi, _ANSWER_SECONDS)
    print(f"\nTook {time.monotonic() - started:.0f} s.")
    return code


def _show_deployed(pulumi: pulumi_cli.Pulumi, seconds: float) -> int:
    """Wait until the addresses answer, and show the stack's outputs."""
    started = time.monotonic()
    deployed = _get_status(pulumi)
    answers = tools.run(endpoints.wait_for_answers(deployed.urls, seconds))
    if time.monotonic() - started > 3:
        _log(
            f"Waited {time.monotonic() - started:.0f} s for the load balancer to use the hosts."
        )
    # An update has just compared the swarm with the program, so the outputs are enough.
    print(status.make_text(deployed, answers, state.DesiredSwarm(), None, ""))
    return _get_exit_code(answers)


def _update(
    pulumi: pulumi_cli.Pulumi, cloud: Cloud, *, ask: bool = False
) -> pulumi_cli.Report:
    """Run `pulumi up`; while it meets resources that exist but are not in the state, add them and repeat it."""
    adopted = set[str]()
    changes = list[pulumi_cli.Change]()
    while True:
        options = [] if ask else _choose_options(pulumi)
        report = pulumi.run_with_report("up", "--continue-on-error", *options)
        changes += report.changes
        existing = {
            error.urn for error in report.errors if _EXISTS in error.message
        } - adopted
        if report.code == 0 or not existing:
            return dataclasses.replace(report, changes=changes)
        adopted |= existing
        export = pulumi.read("stack", "export", "--show-secrets")
        subscription = azure_requests.find_subscription(pulumi.stack, cloud.value)
        try:
            pending = takeover.add_existing(
                export, pulumi.read_plan(), sorted(existing), subscription
            )
        except tools.ToolError:
            _replace_state(
                pulumi,
                export,
                takeover.forget(export, {change.urn for change in report.changes}),
            )
            raise
        _log(
            "The state is older than the environment, "
            f"and lacks {messages.count(len(existing), 'resource')}: adding."
        )
        if code := _confirm(
            pulumi, export, takeover.mark_unconfirmed(pending, subscription)
        ):
            return pulumi_cli.Report(code)


def preview(pulumi: pulumi_cli.Pulumi, cloud: Cloud) -> int:
    """Show what `up` would change."""
    return select_stack(pulumi, cloud) or pulumi.run("preview")


def refresh(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    force: bool = False,
    connect: connections.Connect = connections.connect,
) -> int:
    """Update the state to what exists.

    Unless forced, raise `ToolError` if the hosts are unreachable.
    """
    if code := select_stack(pulumi, cloud):
        return code
    export = pulumi.read("stack", "export", "--show-secrets")
    if force:
        # For the swarm provider: without this, what does not answer stays in the state.
        os.environ[kit.FORCE] = "1"
    else:
        _require_connection(
            pulumi, export, messages.MakeCommands(pulumi.stack, cloud.value), connect
        )
    options = ["--yes", "--skip-preview"] if cloud is Cloud.SANDBOX else []
    code = _resolve_interruption(pulumi, cloud, export)
    if code == 0:
        # The provider that forwards these ports may start later than the one that looks
        # for images there.
        with forwarding.forward_ports(export, connect):
            code = pulumi.run("refresh", *options)
    if code == 0:
        found = pulumi.read("stack", "export", "--show-secrets")
        if (wanted := state.drop_back_references(found)) != found:
            _replace_state(pulumi, found, wanted)
    return code


def _require_connection(
    pulumi: pulumi_cli.Pulumi,
    export: Mapping[str, Any],
    commands: messages.MakeCommands,
    connect: connections.Connect,
) -> None:
    names = state.list_hosts(export)
    if not names:
        return
    if (stopped := power.find_stopped(export, commands)).names:
        raise tools.ToolError(
            f"{stopped.advice}. Until then, a refresh cannot say what runs there."
        )
    access = state.make_access(pulumi_cli.read_outputs(pulumi), export)

    async def find_error(hosts: Hosts) -> str:
        return await inspection.find_connection_error(hosts, access, names)

    if error := connect(access, find_error):
        raise tools.ToolError(
            f"{error}, so a refresh cannot say what runs there. "
            "Check that operatorNetworks contains your address, and "
            "that the VPN and the jump host are up. If the jump host is lost for good: "
            f"'{commands.make('refresh', FORCE='1')}'."
        )


def down(pulumi: pulumi_cli.Pulumi, cloud: Cloud) -> int:
    """Destroy the stack's resources, and in the sandbox the stack itself. Its settings stay."""
    if code := select_stack(pulumi, cloud):
        return code
    export = pulumi.read("stack", "export", "--show-secrets")
    if code := _resolve_interruption(pulumi, cloud, export):
        return code
    options = _choose_options(pulumi) if cloud is Cloud.SANDBOX else []
    # Once it is destroyed, nothing tells this stack from another one of its name.
    keep_names = openssh.leads_elsewhere(
        openssh.name_domain(pulumi.stack), state.find_access(export or {})
    )
    code = pulumi.run("destroy", *options)
    if cloud is Cloud.SANDBOX:
        # Without --preserve-config, Pulumi would delete the stack's settings file,
        # which belongs to the repository.
        code = code or pulumi.run("stack", "rm", "--yes", "--preserve-config")
    return code if code or keep_names else sessions.remove_context(pulumi)


def sleep(pulumi: pulumi_cli.Pulumi, cloud: Cloud) -> int:
    """Stop all machines, the managers last."""
    make = messages.MakeCommands(pulumi.stack, cloud.value)
    export = pulumi.read("stack", "export")
    stopped = power.sleep(export, make, _log)
    print(
        f"Stopped {messages.count(len(stopped), 'machine')}."
        if stopped
        else "Nothing was stopped."
    )
    return 0


def wake(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    connect: connections.Connect = connections.connect,
) -> int:
    """Start the machines that are stopped, managers first, and show what runs."""
    export = pulumi.read("stack", "export", "--show-secrets")
    make = messages.MakeCommands(pulumi.stack, cloud.value)
    key = state.find_unlock_key(pulumi_cli.read_outputs(pulumi), export)
    if not power.wake(export, make, key, _log, connect):
        _log("No machine was stopped.")
    return _show_deployed(pulumi, _WAKE_SECONDS)


def print_status(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    as_json: bool,
    connect: connections.Connect = connections.connect,
) -> int:
    """Show nodes, services, tasks, quorum, drift and addresses."""
    text, code = _describe_status(
        pulumi, cloud, _make_json if as_json else status.make_text, connect
    )
    print(text)
    return code


def watch_status(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    connect: connections.Connect = connections.connect,
) -> int:
    """Show the status, and refresh it in place until Ctrl-C."""
    if not sys.stdout.isatty():
        raise tools.ToolError("WATCH=1 needs a terminal.")
    with contextlib.suppress(KeyboardInterrupt):
        while True:
            try:
                text, _ = _describe_status(pulumi, cloud, status.make_text, connect)
            except (tools.ToolError, kit.ResourceError) as error:
                # An `up` may be deploying it at the moment.
                text = str(error)
            lines = [time.strftime("%X"), "", *text.splitlines()]
            size = shutil.get_terminal_size()
            shown = [
                f"{line[: size.columns]}{_END_OF_LINE}"
                for line in lines[: size.lines - 1]
            ]
            print(_TOP + "\n".join(shown) + _END_OF_SCREEN, flush=True)
            time.sleep(_REFRESH_SECONDS)
    return 0


def _make_json(*facts: Any) -> str:
    return json.dumps(status.make_report(*facts), indent=2)


def _describe_status(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    make: Callable[..., str],
    connect: connections.Connect,
) -> tuple[str, int]:
    """Return the text that `make` writes, and the exit code."""
    deployed = _get_status(pulumi)
    desired, swarm, error = inspection.inspect_swarm(
        pulumi, messages.MakeCommands(pulumi.stack, cloud.value), connect
    )
    if last_backup := backups.find_last(desired, cloud.value):
        deployed = dataclasses.replace(deployed, backup=str(last_backup))
    answers = tools.run(endpoints.probe_all(deployed.urls))
    return make(
        deployed, answers, desired, swarm, error
    ), 1 if error else _get_exit_code(answers)


def print_findings(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    as_json: bool,
    connect: connections.Connect = connections.connect,
) -> int:
    """Show what is wrong, why, and which command fixes it.

    In the sandbox this machine comes first: it may be the reason why nothing is deployed yet.
    """
    conditions = (
        local_machine.examine(local_machine.read(pulumi.stack))
        if cloud is Cloud.SANDBOX
        else []
    )
    if conditions and not as_json:
        print(f"{local_machine.make_text(conditions)}\n", flush=True)
    try:
        observation = inspection.observe(
            pulumi, messages.MakeCommands(pulumi.stack, cloud.value), connect
        )
    except (tools.ToolError, kit.ResourceError) as error:
        if not as_json:
            raise
        report = {
            "machine": [dataclasses.asdict(condition) for condition in conditions],
            "error": str(error),
        }
        print(json.dumps(report, indent=2))
        _log(f"azure-swarm: {error}")
        return 1
    observation = dataclasses.replace(
        observation, last_backup=backups.find_last(observation.desired, cloud.value)
    )
    findings = doctor.examine(observation)
    print(
        doctor.make_json(observation, findings, conditions)
        if as_json
        else doctor.make_text(observation, findings)
    )
    return 1 if findings or any(condition.command for condition in conditions) else 0


def print_urls(pulumi: pulumi_cli.Pulumi, as_json: bool) -> int:
    """Print the addresses, one per line."""
    urls = _get_status(pulumi).urls
    print(json.dumps(urls, indent=2) if as_json else "\n".join(urls.values()))
    return 0


def print_names(pulumi: pulumi_cli.Pulumi) -> int:
    """Print the hosts and services for the shell's completion, such as HOST=worker-0."""
    export = pulumi.read("stack", "export")
    hosts = dict.fromkeys(
        host_names.strip_generation(host) for host in state.list_hosts(export)
    )
    print(
        "\n".join(
            [
                *(f"HOST={host}" for host in hosts),
                *(f"SERVICE={name}" for name in state.read_swarm(export).services),
            ]
        )
    )
    return 0


def _get_status(pulumi: pulumi_cli.Pulumi) -> status.Status:
    outputs = pulumi.read("stack", "output", "--json")
    if not outputs:
        raise tools.ToolError(
            state.explain_absence(pulumi.stack, outputs, pulumi.read("stack", "export"))
        )
    return status.make_status(pulumi.stack, outputs)


def _get_exit_code(answers: Mapping[str, endpoints.Answer]) -> int:
    return 0 if all(answer.succeeded for answer in answers.values()) else 1


def _choose_options(pulumi: pulumi_cli.Pulumi) -> list[str]:
    """Return the options for a change in the sandbox.

    With protected resources, the preview fails before anything changes. Without them,
    it only takes time.
    """
    return (
        ["--yes"]
        if state.has_protected(pulumi.read("stack", "export"))
        else ["--yes", "--skip-preview"]
    )


def _log(sentence: str) -> None:
    print(sentence, file=sys.stderr, flush=True)


def select_stack(pulumi: pulumi_cli.Pulumi, cloud: Cloud) -> int:
    """Select the stack, which is created if there is none, and remove the lock of a killed run."""
    code = pulumi.run("stack", "select", "--create")
    # A killed run leaves its lock, and no other run may start.
    folder = (
        pulumi_cli.find_lock_folder(os.environ, pulumi.stack)
        if cloud is Cloud.SANDBOX
        else None
    )
    if code == 0 and pulumi_cli.remove_stale_locks(folder):
        _log("Removed the lock of a run that was killed.")
    return code


def _resolve_interruption(
    pulumi: pulumi_cli.Pulumi, cloud: Cloud, export: Mapping[str, Any]
) -> int:
    """Find out what an interrupted run did to the resources that it was working on."""
    if not takeover.was_interrupted(export):
        return 0
    _log("The last run was interrupted: checking the resources that it was working on.")
    # Secrets stay in this process and its pipes. Pulumi encrypts them in the state that it writes.
    revealed = pulumi.read("stack", "export", "--show-secrets")
    subscription = azure_requests.find_subscription(pulumi.stack, cloud.value)
    # Nobody shares a sandbox.
    groups = (
        takeover.list_new_groups(revealed, subscription) if cloud is Cloud.AZURE else []
    )
    # A run that was creating its resource group has created nothing in it: what is
    # there is somebody else's.
    foreign = [group for group in groups if tools.run(_is_used(group))]
    return _confirm(
        pulumi, revealed, takeover.mark_unconfirmed(revealed, subscription, foreign)
    )


async def _is_used(group: str) -> bool:
    """True if a resource group exists and is not empty."""
    try:
        return bool(
            (
                await resource_manager.ResourceManager().send(
                    "GET", f"{group}/resources"
                )
            )["value"]
        )
    except resource_manager.RequestRefused as error:
        if error.is_gone:
            return False
        raise


def _confirm(
    pulumi: pulumi_cli.Pulumi, export: Mapping[str, Any], marked: Mapping[str, Any]
) -> int:
    """Replace the state by one with marked resources, and find out whether they exist and what has changed."""
    _replace_state(pulumi, export, marked)
    if not takeover.was_interrupted(marked):
        return 0
    targets = [f"--target={urn}" for urn in takeover.list_unconfirmed(marked)]
    code = pulumi.run("refresh", "--yes", "--skip-preview", *targets) if targets else 0
    if code == 0:
        refreshed = pulumi.read("stack", "export", "--show-secrets")
        _replace_state(
            pulumi,
            refreshed,
            takeover.restore_inputs(state.drop_back_references(refreshed)),
        )
    return code


def _replace_state(
    pulumi: pulumi_cli.Pulumi, before: Mapping[str, Any], after: Mapping[str, Any]
) -> None:
    """Write a state, unless somebody else has written one.

    Pulumi itself refuses while another run holds the lock.
    """
    if pulumi.read("stack", "export", "--show-secrets") != before:
        raise tools.ToolError(
            f"Another run has just changed the state of stack {pulumi.stack}: try again."
        )
    pulumi.write(after, "stack", "import")
