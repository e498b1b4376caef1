"""Prepares the environment and checks prerequisites, then runs a command on a stack.

Modules that are only needed after the command, or for an option, are imported lazily. They
would add a fifth to the time until `status` and `logs` start Pulumi.
"""

import contextlib
import os
import re
import sys
from typing import Any

from azure_swarm import operate, setup, user_files
from azure_swarm.arm import temporary_rules
from azure_swarm.cli import commands, declarations, schema
from azure_swarm.operate import clouds, projects, settings_files, terminal
from azure_swarm.operate.deployment import runs
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
lazy from azure_swarm.operate.azure import admission
lazy from azure_swarm.operate.hosts import power
lazy from azure_swarm.operate.releases import promotion


def run(name: str, project: projects.Project, options: dict[str, Any]) -> int:
    """Set up the selected cloud's environment, install missing tools, and run a command."""
    module = commands.load(name)
    command = declarations.COMMANDS[name]
    stack_name = _require_name(options.pop("stack"))
    cloud = clouds.choose(options.pop("cloud"), project, stack_name)
    stack = Stack(project, stack_name, cloud, options.pop("cluster"))
    address = options.pop("admit")
    if command.announces_stack or command.changes_data:
        stack.refuse_newer_format()

    _enter_project(stack, skips_questions=options.pop("yes", False))
    if code := _prepare(stack, command, address):
        return code

    with contextlib.ExitStack() as contexts:
        if address:
            source = options["source"] if schema.SOURCE_STACK in command.options else ""
            contexts.enter_context(_admit(stack, address, command, source))
        try:
            code = int(module.run(stack, **options))
        except kit.ResourceError:
            with power.explain_stopped_hosts(stack):
                raise
    if not address:
        _sweep(stack, command)
    is_plan_only = schema.PLAN in command.options and options["as_json"]
    if command.deploys and code == 0 and not is_plan_only:
        runs.record_backend(stack)
    if code and command.needs_docker:
        try:
            _require_readable_secrets(stack)
        except operate.ToolError as error:
            # The command has already printed its JSON result.
            return terminal.report(error, as_json=False)
    return code


def _enter_project(stack: Stack, *, skips_questions: bool) -> None:
    """Give this process and its children the project's folder and the cloud's variables."""
    variables = stack.cloud.make_environment(os.environ)
    os.environ.clear()
    os.environ.update(variables)
    if skips_questions:
        os.environ["PULUMI_SKIP_CONFIRMATIONS"] = "true"
    os.chdir(stack.project.folder)
    stack.hints.publish()


def _prepare(stack: Stack, command: schema.Command, address: str) -> int:
    """Install the tools and check the settings that a command needs, and return an exit code."""
    cloud = stack.cloud
    cloud.require_backend()
    parts = ["toolchain"] if command.needs_pulumi else []
    if command.needs_docker:
        parts.append("docker" if cloud.is_real else "images")
    if code := setup.provide(parts):
        return code

    if command.announces_stack:
        terminal.log(f"{cloud.name}: {stack.name}")
    if command.needs_docker and stack.cluster:
        terminal.log(
            f"This command affects the whole stack, not only cluster {stack.cluster}."
        )
    if command.needs_settings:
        settings_files.read(stack.name, stack.project.folder)
    if command.deploys and not cloud.is_real and not address:
        # On Azure, the program checks this itself, and only for a new environment.
        settings_files.require_operator(stack.name, stack.project.folder)
    return 0


def _sweep(stack: Stack, command: schema.Command) -> None:
    """Remove expired temporary firewall rules, if the command has shown that it has access."""
    needs_only_state = command.deploys or command.connects_without_secrets
    if stack.has_read_secrets or (needs_only_state and stack.has_read_state):
        # The sweep asks Azure, which must not delay the result in a pipe.
        sys.stdout.flush()
        admission.sweep(stack)


def _admit(
    stack: Stack,
    address: str,
    command: schema.Command,
    source: str,
) -> contextlib.AbstractContextManager[None]:
    """Return a context manager that temporarily allows an IP address through the firewalls.

    Only the firewalls that the command needs are opened. These may include the
    firewalls of the stack that images are promoted from.
    """
    admission.require_address(stack, address)
    if command.subject in (schema.Subject.LOOK, schema.Subject.ENTER):
        # The registry's firewall takes minutes to open, and only Docker needs it.
        registry = [temporary_rules.REGISTRY] if command.needs_docker else []
        return admission.admit([stack], address, temporary_rules.GROUP, *registry)

    stacks = [stack]
    if not source and settings_files.runs_our_program(stack.project.folder):
        source = stack.settings[promotion.FROM]
    if source not in ("", stack.name):
        stacks.append(stack.open_other(source))
    return admission.admit(
        stacks, address, temporary_rules.GROUP, temporary_rules.REGISTRY
    )


def _require_readable_secrets(stack: Stack) -> None:
    """Raise an explanatory `ToolError` if a secret setting was encrypted with a different key.

    Pulumi's own error only mentions the cipher.
    """
    file = stack.project.find_settings_file(stack.name)
    if "secure:" not in user_files.read_for_search(file):
        return
    try:
        stack.pulumi.read("config", "--show-secrets", "--json")
    except operate.ToolError as error:
        if "message authentication failed" in str(error):
            raise operate.ToolError(
                f"{file.name} has a secret that was encrypted with a different key. Azure and "
                "each sandbox use their own keys. Set the secret again here, or use a "
                "separate stack."
            ) from error


def _require_name(stack: str) -> str:
    """Return the stack name if it is valid, or raise an `OptionError`.

    The name is used in file names.
    """
    if re.fullmatch(r"\w[\w.-]*", stack, re.ASCII):
        return stack
    expected = "a name, such as prod"
    if "/" in stack:
        expected += "; choose its organization with 'pulumi org set-default'"
    raise operate.OptionError("STACK", expected, stack)
