"""Brings the stacks into the workflow's backend, and their passphrases into its key vault."""

import os
import re
import secrets
from typing import Any

from azure_swarm import hints, operate, user_files
from azure_swarm.operate import process_variables, projects, settings_files, terminal
from azure_swarm.operate.ci import access
from azure_swarm.operate.programs import az
from azure_swarm.operate.releases import promotion
from azure_swarm.operate.stack import backends, passphrase, pulumi_cli, state

STACKS = ("prod", "test")
_SALT = re.compile(r"^encryptionsalt:", re.MULTILINE)
_OTHER_PROVIDER = re.compile(r"^secretsprovider: (?!passphrase)", re.MULTILINE)
_MOVABLE = ("azblob://", "file://", "gs://", "s3://")


def export_all(project: projects.Project, url: str) -> dict[str, Any]:
    """Return the encrypted state of each of the project's stacks in a backend."""
    if not url:
        return {}
    with process_variables.set_temporarily(backends.VARIABLE, url):
        pulumi = pulumi_cli.Cli("test", project.name)
        names = pulumi.list_stacks()
        return {name: pulumi.open_other(name).read("stack", "export") for name in names}


def require_usable(project: projects.Project, exports: dict[str, Any]) -> None:
    """Refuse stacks that the workflow cannot use, or whose state is missing from the backend."""
    backend = backends.describe(project)
    if exports and not backends.find_url(project).startswith(_MOVABLE):
        raise operate.ToolError(
            f"The stacks are in {backend}, from which this command cannot move them. Give "
            "each stack a passphrase, and move it to a file:// backend with 'pulumi stack "
            "export' and 'pulumi stack import'."
        )
    if settings_files.read_all("prod", project.folder)[promotion.FROM]:
        raise operate.ToolError(
            f"Pulumi.prod.yaml: {promotion.FROM} must be empty, because test gets another "
            "passphrase. Remove the setting: the workflow promotes the images."
        )

    for stack in STACKS:
        file = project.find_settings_file(stack)
        text = user_files.decode(file.read_bytes(), "replace")
        if _OTHER_PROVIDER.search(text):
            commands = hints.Hints(stack, "azure", hints.current().program)
            command = commands.pulumi("stack change-secrets-provider passphrase")
            raise operate.ToolError(
                f"{file.name}: secretsprovider must be passphrase for the workflow. "
                f"Run '{command}'."
            )
        was_created = stack not in exports and _SALT.search(text)
        is_empty = not state.count_deployed(exports.get(stack))
        if was_created or (is_empty and access.check_deployed(project, stack)):
            evidence = file.name if was_created else "Its resource group on Azure"
            raise operate.ToolError(
                f"The state of stack {stack} is not in {backend}. {evidence} shows that "
                f"the stack exists, so it is not created again. {backends.ADVICE}"
            )


def ask_for_passphrases(
    project: projects.Project,
    exports: dict[str, Any],
    vault: str,
) -> dict[str, str]:
    """Return the passphrase that decrypts each existing stack.

    Try the key vault first, then the user's environment variables, and then prompt.
    """
    known = {}
    for stack in exports:
        stored = passphrase.find_in_vault(vault, stack)
        if stored is not None and _check_passphrase(project, stack, stored):
            known[stack] = stored
            continue
        passphrase.ask_if_used(stack, project.find_settings_file(stack))
        _decrypt(project, stack)
        known[stack] = passphrase.read(stack)
    return known


def _check_passphrase(project: projects.Project, stack: str, text: str) -> bool:
    try:
        with process_variables.set_temporarily(passphrase.make_variable(stack), text):
            _decrypt(project, stack)
    except operate.ToolError as error:
        if passphrase.INCORRECT not in str(error):
            raise
        return False
    return True


def _decrypt(project: projects.Project, stack: str) -> None:
    pulumi = pulumi_cli.Cli(stack, project.name)
    pulumi.read("stack", "export", "--show-secrets")
    pulumi.read("config", "--show-secrets", "--json")


def move(
    project: projects.Project,
    exports: dict[str, Any],
    passphrases: dict[str, str],
    url: str,
) -> None:
    """Copy the stacks into a backend, and record that backend once all of them are there."""
    source = backends.describe(project)
    copies = access.wait_for(
        "your role on the state's storage account", lambda: export_all(project, url)
    )
    os.environ[backends.VARIABLE] = url
    for stack, export in exports.items():
        copied = state.list_entries(copies.get(stack))
        if copied and copied != state.list_entries(export):
            raise operate.ToolError(
                f"Stack {stack} has different states in {source} and in {url}. Set "
                f"{backends.VARIABLE} to the second backend if that is the current state. "
                "Otherwise remove the stack from it."
            )
        if stack in copies and copied == state.list_entries(export):
            continue
        pulumi = pulumi_cli.Cli(stack, project.name)
        with process_variables.set_temporarily(
            passphrase.make_variable(stack), passphrases[stack]
        ):
            if stack not in copies:
                pulumi.write_text("", "stack", "init", "--no-select")
            pulumi.write(export, "stack", "import")
        terminal.log(
            f"Copied stack {stack} from {source}. Do not use the old copy again."
        )
    backends.write(project, url)


def separate_passphrases(
    project: projects.Project,
    current: dict[str, str],
    vault: str,
) -> None:
    """Create missing stacks, and store a different passphrase for each in the key vault.

    If the stacks share a passphrase, test gets the new one. Pull requests must not learn
    the old passphrase, which also decrypts prod's secrets in the history of git.
    """
    taken = None
    for stack in STACKS:
        stored = passphrase.find_in_vault(vault, stack)
        # An interrupted run may have stored a passphrase that is not in use yet.
        candidates = (current.get(stack), stored, secrets.token_urlsafe(32))
        wanted = next(text for text in candidates if text and text != taken)
        if wanted != stored:
            options = (f"--vault-name={vault}", f"--name={stack}", "--file=/dev/stdin")
            az("keyvault", "secret", "set", *options, stdin=wanted)
        if stack not in current:
            with process_variables.set_temporarily(
                passphrase.make_variable(stack), wanted
            ):
                pulumi = pulumi_cli.Cli(stack, project.name)
                pulumi.write_text("", "stack", "init", "--no-select")
            terminal.log(f"Created stack {stack}.")
        elif wanted != current[stack]:
            _change_passphrase(project, stack, current[stack], wanted)

        stored = passphrase.find_in_vault(vault, stack)
        if stored != wanted or not _check_passphrase(project, stack, wanted):
            raise operate.ToolError(
                f"The secret {stack} in key vault {vault} does not decrypt stack {stack}. "
                "Run this command again."
            )
        taken = wanted


def _change_passphrase(
    project: projects.Project,
    stack: str,
    old: str,
    new: str,
) -> None:
    file = project.find_settings_file(stack)
    before = file.read_bytes()
    pulumi = pulumi_cli.Cli(stack, project.name)
    try:
        with process_variables.set_temporarily(passphrase.make_variable(stack), old):
            pulumi.write_text(
                f"{new}\n", "stack", "change-secrets-provider", "passphrase"
            )
    except operate.ToolError:
        # Pulumi rewrites the file before the state, which still has the old passphrase.
        user_files.edit(file, lambda _content: before)
        raise
    terminal.log(f"Stack {stack} has a new passphrase.")
