"""Prompts once for a stack's secrets passphrase, so that each `pulumi` call does not have to."""

import getpass
import os
import pathlib
import sys

_VARIABLE = "PULUMI_CONFIG_PASSPHRASE"
_FILE_VARIABLE = f"{_VARIABLE}_FILE"
MISSING = "passphrase must be set"
"""Part of Pulumi's error message when it needs a passphrase but has no terminal."""


def ask(stack: str) -> bool:
    """Prompt for the stack's passphrase and export it for all later `pulumi` calls.

    Return False if a passphrase is already configured or the user cannot be prompted.
    """
    if os.environ.keys() & {_VARIABLE, _FILE_VARIABLE} or not sys.stderr.isatty():
        return False
    try:
        os.environ[_VARIABLE] = getpass.getpass(f"Passphrase of stack {stack}: ")
    except EOFError:
        return False
    return True


def ask_if_used(stack: str, settings: pathlib.Path) -> None:
    """Prompt for the passphrase if the stack's settings file shows that it uses one."""
    if settings.exists() and b"\nencryptionsalt:" in b"\n" + settings.read_bytes():
        ask(stack)
