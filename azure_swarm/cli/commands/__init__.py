"""One file for each command: `clean_registry.py` is `make clean-registry`.

The Makefile and the command line find the files by themselves. Each file has:

- a docstring, whose first line is the help and names the command's variables;
- `COMMAND`, which declares the options and what must happen first;
- `run(stack, ...)`, which gets each option by name and returns the exit code.

In make, each option is the variable of the same name: `--host` is HOST.
"""

import argparse
import dataclasses
import importlib
import pkgutil
import types
from collections.abc import Callable, Sequence

_OFF = ("0", "no", "No", "NO", "false", "False", "FALSE")


@dataclasses.dataclass(frozen=True)
class Option:
    """An option with a value: `--host worker-0`, or HOST=worker-0."""

    flag: str
    help: str
    default: str = ""
    parameter: str | None = None
    """The parameter of `run`, if it has another name than the flag."""
    convert: Callable[[str], object] = str
    """Turns the text into what `run` gets."""

    @property
    def variable(self) -> str:
        """The name of the option in make."""
        return self.flag.removeprefix("--").upper()

    def add_to(self, parser: argparse.ArgumentParser) -> None:
        """Let a parser accept the option."""
        parser.add_argument(
            self.flag,
            dest=self.parameter,
            type=self.convert,
            default=self.default,
            help=self.help,
        )

    def make_arguments(self, value: str) -> list[str]:
        """Return the arguments that stand for a value of the variable."""
        if value.startswith("-"):
            # As a word of its own, argparse would take it for another option.
            return [f"{self.flag}={value}"]
        return [self.flag, value] if value else []


class Switch(Option):
    """An option that is on or off: `--force`, or FORCE=1."""

    def add_to(self, parser: argparse.ArgumentParser) -> None:
        """Let a parser accept the switch."""
        parser.add_argument(
            self.flag,
            dest=self.parameter,
            action="store_true",
            help=self.help,
        )

    def make_arguments(self, value: str) -> list[str]:
        """Return the flag, unless the variable is empty, 0, no or false."""
        is_on = any(word not in _OFF for word in value.split())
        return [self.flag] if is_on else []


JSON = Switch("--json", "print the result as JSON", parameter="as_json")
"""With this switch, errors are printed as JSON too."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class Command:
    """The options of a command, and what must happen before it runs."""

    options: Sequence[Option] = ()
    announces_stack: bool = False
    """For commands that change a stack: print cloud and stack first, so that a
    forgotten CLOUD=azure shows at once, and work on Azure only if it is named."""
    needs_settings: bool = False
    """Refuse broken settings. Only commands that run the program read them."""
    deploys: bool = False
    """In the sandbox, refuse settings that would lock the operator out."""

    # The Makefile has no Python yet when it needs these two. It greps for `name=True`.
    needs_full_setup: bool = False
    """Run `make setup` first. Other commands install only the venv and Pulumi."""
    is_internal: bool = False
    """Install nothing first, and leave the command out of `make help`."""


def list_names() -> list[str]:
    """List the commands in alphabetical order."""
    return [module.name.replace("_", "-") for module in pkgutil.iter_modules(__path__)]


def load(name: str) -> types.ModuleType:
    """Return the module of a command."""
    return importlib.import_module(f"{__name__}.{name.replace('-', '_')}")
