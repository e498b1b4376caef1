"""The types that declare a command, and the options that several commands share."""

import argparse
import dataclasses
import enum
import textwrap
from collections.abc import Sequence


class Subject(enum.StrEnum):
    """The headings of the help, in their order."""

    START = "Start"
    DEPLOY = "Deploy"
    LOOK = "Inspect"
    ENTER = "Connect"
    DATA = "Backups"
    MAINTAIN = "Maintain"
    PLAN = "Plan, without deploying"
    TOOLS = "Use other tools"


class Scope(enum.Enum):
    """The first argument of a command's `run` function: nothing, the project, or the stack."""

    NOTHING = enum.auto()
    PROJECT = enum.auto()
    STACK = enum.auto()


@dataclasses.dataclass(frozen=True)
class Option:
    """An option with a value, such as `--host worker-0`."""

    flag: str
    help: str
    default: str = ""
    parameter: str | None = None
    """The name of the `run` function's parameter, if it differs from the flag's name."""
    is_positional: bool = False
    """Whether the value is positional, as in `ssh worker-0`. The flag is then a hidden alias."""
    short: str = ""
    """The flag's one-letter form, such as `-s`."""

    @property
    def variable(self) -> str:
        """The placeholder of the value in the help, such as HOST for `--host`."""
        return self.flag.removeprefix("--").upper().replace("-", "_")

    def add_to(self, parser: argparse.ArgumentParser) -> None:
        """Add this option to an argument parser."""
        parameter = self.parameter or self.variable.lower()
        parser.add_argument(
            *filter(None, [self.flag, self.short]),
            dest=parameter,
            default=self.default,
            metavar=self.variable,
            help=argparse.SUPPRESS if self.is_positional else self.help,
        )
        if self.is_positional:
            parser.add_argument(
                parameter,
                nargs="?",
                default=argparse.SUPPRESS,
                metavar=self.variable,
                help=self.help,
            )


class Switch(Option):
    """An option that is on or off, such as `--force`."""

    def add_to(self, parser: argparse.ArgumentParser) -> None:
        """Add this boolean flag to an argument parser."""
        parser.add_argument(
            *filter(None, [self.flag, self.short]),
            dest=self.parameter,
            action="store_true",
            help=self.help,
        )


class Repeated(Option):
    """An option that may be given several times. Its parameter is a list."""

    def add_to(self, parser: argparse.ArgumentParser) -> None:
        """Add this repeatable option to an argument parser."""
        parser.add_argument(
            *filter(None, [self.flag, self.short]),
            dest=self.parameter,
            action="append",
            default=[],
            metavar=self.variable,
            help=self.help,
        )


class Names(Option):
    """A positional list, as in `restore data uploads`. None if it is empty."""

    def add_to(self, parser: argparse.ArgumentParser) -> None:
        """Add the positional arguments, and the hidden flag, to an argument parser."""
        parser.add_argument(
            self.flag,
            dest=self.parameter,
            action="extend",
            type=str.split,
            help=argparse.SUPPRESS,
        )
        parser.add_argument(
            str(self.parameter),
            action="extend",
            nargs="*",
            default=argparse.SUPPRESS,
            metavar=self.variable,
            help=self.help,
        )


JSON = Switch(
    "--json",
    "print the result, or an error, as JSON",
    parameter="as_json",
    short="-j",
)
PLAN = Switch("--json", "only print the plan, as JSON", parameter="as_json", short="-j")
SOURCE_STACK = Option("--from", "the stack whose images to run", parameter="source")
USE_CHECKOUT = Switch(
    "--use-checkout",
    "deploy the edited compose files and mounted files, even without their code",
)
IMAGE_OPTIONS = (
    Switch("--keep-images", "keep the running images, and build nothing"),
    Switch("--pull", "update each image tag to its current digest"),
    Switch("--build", "end a promotion, and build the images from this checkout"),
    USE_CHECKOUT,
)
SERVICE = Option("--service", "the service, such as web", is_positional=True)
HOST = Option("--host", "the host, such as worker-0", is_positional=True)
CMD = Option("--cmd", "a command to run instead of a shell; or write it after --")
STACK = Option(
    "--stack", "the environment, such as prod; default: dev", "dev", short="-s"
)
_CLOUD = Option("--cloud", "where the stack runs: sandbox or azure; default: sandbox")
_CLUSTER = Option("--cluster", "the cluster to use, if the stack has several")
_ADMIT = Option(
    "--admit",
    "allow this public IP address through the firewall while the command runs",
)
_YES = Switch("--yes", "do not ask for confirmation", short="-y")
GLOBAL_OPTIONS = (STACK, _CLOUD, _CLUSTER, _ADMIT, _YES)


@dataclasses.dataclass(frozen=True)
class Command:
    """The declaration of a command's help, options and prerequisites."""

    subject: Subject
    options: Sequence[Option] = ()
    scope: Scope = Scope.STACK
    words: str = ""
    """The usage placeholder for extra arguments, if `run` accepts them as `words`."""
    announces_stack: bool = False
    """Whether to print the cloud and stack name first, and to accept `--yes`.

    Commands that change a stack set this, so a forgotten `--cloud azure` is obvious.
    """
    changes_data: bool = False
    """Whether it may change a stack's volumes or services, although it does not announce it."""
    needs_settings: bool = False
    """Whether to validate the stack's settings first, as needed to run the Pulumi program."""
    deploys: bool = False
    """Whether the command deploys the stack.

    In the sandbox, such a command rejects settings that would lock the operator out.
    """
    needs_pulumi: bool = True
    """Install Pulumi first, if it is missing."""
    needs_docker: bool = False
    """Whether to set up Docker first, including the sandbox's images when using the sandbox."""
    takes_secret: bool = False
    """Whether errors hide unrecognized arguments, since a user may have typed a secret there."""
    summary: str = ""
    """One sentence for the list of commands."""
    details: str = ""
    """Further paragraphs for the command's own help. Their indentation is removed."""
    examples: Sequence[str] = ()
    """Command lines without the program's name, such as `logs web --follow`."""
    connects_without_secrets: bool = False
    """Whether a personal SSH key lets the command reach the hosts without reading secrets."""

    @property
    def description(self) -> str:
        """The summary, followed by the details."""
        details = textwrap.dedent(self.details).strip()
        return f"{self.summary}\n\n{details}".strip()

    def list_options(self) -> list[Option]:
        """List the command's own options, and those that it shares with others."""
        options = list(self.options)
        if self.scope is Scope.STACK:
            options += [STACK, _CLOUD, _CLUSTER, _ADMIT]
        if self.announces_stack:
            options.append(_YES)
        return options
