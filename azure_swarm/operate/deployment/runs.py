"""Prepares a run of Pulumi: creates a missing stack, and chooses the options."""

import contextlib
import os
import re
import sys

from azure_swarm import operate, user_files
from azure_swarm.operate import terminal
from azure_swarm.operate.stack import backends, passphrase, pulumi_cli, state
from azure_swarm.operate.stacks import Stack

# Pulumi adds one of these keys to the stack's file when it creates the stack.
_CREATED = re.compile(r"\b(encryptionsalt|encryptedkey):")


def prepare_stack(stack: Stack) -> int:
    """Create the stack if it is missing, and return Pulumi's exit code.

    On Azure the creation needs confirmation, and a `ToolError` is raised if it is refused.
    The stack that the user has selected for plain Pulumi stays selected.
    """
    # An earlier step may have cached the state, and then waited minutes for a firewall.
    stack.forget_state()
    if _find_state(stack) is None and (code := _create(stack)):
        return code

    if stack.cloud.is_real:
        passphrase.ask_if_used(stack.name, stack.cloud.find_settings_file(stack.name))
    else:
        # A killed run leaves its lock behind, which blocks all later runs.
        locks = pulumi_cli.find_lock_folder(os.environ, stack.project.name, stack.name)
        if pulumi_cli.remove_stale_locks(locks):
            terminal.log("Removed the state lock that a killed command left behind.")
    return 0


def choose_unattended_options(stack: Stack) -> list[str]:
    """Return the options for a non-interactive `pulumi up` or `pulumi destroy`."""
    if state.list_protected(stack.public.whole_export):
        # Keep the preview: it fails before any change if a protected resource would be
        # deleted.
        return ["--yes"]
    # Without protected resources, the preview only takes time.
    return ["--yes", "--skip-preview"]


def record_backend(stack: Stack) -> None:
    """Record an Azure stack's state backend in the project, so other clones can find the state."""
    # A file that cannot be edited must not fail a command that has already succeeded.
    with contextlib.suppress(operate.ToolError):
        if stack.cloud.is_real:
            backends.record(stack.project)


def was_created(stack: Stack) -> bool:
    """True if the stack's settings file shows that Pulumi has created the stack before."""
    file = stack.project.find_settings_file(stack.name)
    return _CREATED.search(user_files.read_for_search(file)) is not None


def make_init_command(stack: Stack) -> str:
    """Return the command that creates the stack in the current backend."""
    # `stack init` takes the stack's name as an argument.
    command = stack.hints.pulumi("stack init")
    return command.replace(f" -s {stack.name}", f" {stack.name} --no-select")


def _create(stack: Stack) -> int:
    if stack.cloud.is_real:
        _confirm_creation(stack)
    elif stack.name == "dev" and not stack.pulumi.list_stacks():
        # A new sandbox has no selection to keep, and its plain Pulumi needs no --stack for dev.
        return stack.run("stack", "init")
    return stack.run("stack", "init", "--no-select")


def _find_state(stack: Stack) -> object:
    try:
        return stack.public.whole_export
    except operate.ToolError:
        # On a terminal, Pulumi lets a new user log in.
        if not sys.stdin.isatty() or stack.run("stack", "ls"):
            raise
        return stack.public.whole_export


def _confirm_creation(stack: Stack) -> None:
    """Raise a `ToolError` unless the user wants a new stack in this backend."""
    backend = backends.describe(stack.project)
    absence = f"Stack {stack.name} does not exist in {backend}."
    init = make_init_command(stack)
    advice = f"{backends.ADVICE} To create a new stack, run '{init}'."
    file = stack.project.find_settings_file(stack.name)
    if was_created(stack):
        raise operate.ToolError(
            f"{absence} {file.name} shows that it was created before. {advice}"
        )

    terminal.log(absence)
    # The command may print JSON on stdout.
    with contextlib.redirect_stdout(sys.stderr), contextlib.suppress(operate.ToolError):
        if stack.cloud.confirm("Create it?"):
            return
    raise operate.ToolError(f"Stack {stack.name} was not created. {advice}")
