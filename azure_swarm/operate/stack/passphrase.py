"""Finds the passphrase of each stack, and prompts once for a passphrase that is missing.

Pulumi knows only one passphrase. A stack's own passphrase takes precedence over that
default. It comes from AZURE_SWARM_PASSPHRASE_<STACK>, or else from the secret with the
stack's name in the key vault that AZURE_SWARM_VAULT names.
"""

import functools
import getpass
import os
import pathlib
import re
import sys

from azure_swarm import operate, pulumi_secrets, user_files
from azure_swarm.operate import programs, terminal

VARIABLE = "PULUMI_CONFIG_PASSPHRASE"
VAULT_VARIABLE = "AZURE_SWARM_VAULT"
_FILE_VARIABLE = f"{VARIABLE}_FILE"
_VAULT_ADVICE = (
    f"If that vault belongs to another project, run 'unset {VAULT_VARIABLE}', and remove "
    "the variable from your shell's profile."
)
MISSING = "passphrase must be set"
"""Part of Pulumi's error message when it needs a passphrase but has no terminal."""
INCORRECT = "incorrect passphrase"
"""Part of Pulumi's error message when the passphrase does not decrypt the stack."""


def make_variable(stack: str) -> str:
    """Return the name of the environment variable for a stack's own passphrase."""
    return "AZURE_SWARM_PASSPHRASE_" + re.sub(r"\W", "_", stack).upper()


def make_environment(stack: str) -> dict[str, str]:
    """Return the environment variables in which Pulumi decrypts a stack."""
    own = _find_own(stack)
    return dict(os.environ) if own is None else {**os.environ, VARIABLE: own}


def read(stack: str) -> str:
    """Return the passphrase that Pulumi uses for a stack; empty if there is none."""
    variables = make_environment(stack)
    if VARIABLE not in variables and (file := variables.get(_FILE_VARIABLE)):
        return pathlib.Path(file).read_text(encoding="utf-8").strip()
    return variables.get(VARIABLE, "")


def find_in_vault(vault: str, stack: str) -> str | None:
    """Return a stack's passphrase from a key vault, or raise a `ToolError`."""
    name = re.sub(r"[\W_]", "-", stack)
    try:
        secret = programs.az(
            "keyvault", "secret", "show", "--vault-name", vault, "--name", name
        )
    except programs.NotFoundError:
        return None
    return str(secret["value"])


_find_cached = functools.cache(find_in_vault)


def _find_own(stack: str) -> str | None:
    # The sandbox has a passphrase of its own, and does not contact Azure.
    is_sandbox = os.environ.get("CLOUD") == "sandbox"
    if is_sandbox and not os.environ.get("SANDBOX_STACK_PASSPHRASES"):
        return None
    own = os.environ.get(make_variable(stack))
    vault = os.environ.get(VAULT_VARIABLE)
    try:
        return _find_cached(vault, stack) if own is None and vault else own
    except operate.ToolError as error:
        raise operate.ToolError(
            f"The passphrase of stack {stack} cannot be read from key vault {vault}. "
            f"{_VAULT_ADVICE} {error}"
        ) from error


def explain_vault(stack: str) -> str:
    """Say which key vault supplies a stack's passphrase; empty if it has another source."""
    if make_variable(stack) in os.environ or _find_own(stack) is None:
        return ""
    vault = os.environ[VAULT_VARIABLE]
    return f"The passphrase of stack {stack} is from key vault {vault}. {_VAULT_ADVICE}"


def warn_of_wrong_vault(stack: str, settings: pathlib.Path) -> None:
    """Warn if the key vault's passphrase does not decrypt the stack's settings file.

    Pulumi's own error does not say where the passphrase is from.
    """
    source = explain_vault(stack)
    salt = pulumi_secrets.find_salt(settings) if source else ""
    if salt and not pulumi_secrets.fits(read(stack), salt):
        terminal.log(f"Warning: {settings.name} cannot be decrypted. {source}")


def ask(stack: str) -> bool:
    """Prompt for the stack's passphrase and export it for all later `pulumi` calls.

    Return False if a passphrase is already configured or the user cannot be prompted.
    """
    if make_environment(stack).keys() & {VARIABLE, _FILE_VARIABLE}:
        return False
    return _prompt(stack, VARIABLE)


def ask_for_own(stack: str) -> bool:
    """Prompt once for the passphrase of a stack that the default passphrase does not decrypt.

    Return False if the stack has its own passphrase or the user cannot be prompted.
    """
    return _find_own(stack) is None and _prompt(stack, make_variable(stack))


def _prompt(stack: str, variable: str) -> bool:
    if variable in os.environ or not sys.stderr.isatty():
        return False
    try:
        os.environ[variable] = getpass.getpass(f"Passphrase of stack {stack}: ")
    except EOFError:
        return False
    return True


def ask_if_used(stack: str, settings: pathlib.Path) -> None:
    """If the settings file uses a passphrase, prompt for it, or check the key vault's secret."""
    if "\nencryptionsalt:" in "\n" + user_files.read_for_search(settings):
        ask(stack)
        warn_of_wrong_vault(stack, settings)
