"""Commands for people to copy, spelt as they have called ours.

After `azure-swarm status`, a hint says `azure-swarm up`; after `./azure-swarm status`
in a clone, it says `./azure-swarm up`. This module needs the standard library only.
"""

import dataclasses
import json
import os
import pathlib
import shlex

SCRIPT = "azure-swarm"
VARIABLE = "AZURE_SWARM_HINTS"
"""The command passes its `Hints` to the program and the providers in this variable."""
PROGRAM = "AZURE_SWARM_PROGRAM"
"""For plain Pulumi in the sandbox's shell: how the user has called the command."""
IS_CHECKOUT = pathlib.Path(__file__).with_name("components").is_symlink()
"""False if the package is installed: the wheel has a folder in place of the link."""


def _get_program() -> str:
    """Return the command's name under plain Pulumi. A clone does not have it on PATH."""
    if program := os.environ.get(PROGRAM):
        return program
    if not IS_CHECKOUT:
        return SCRIPT
    if os.path.isfile(SCRIPT):
        return f"./{SCRIPT}"
    # A program in another language uses the clone from its own folder.
    return shlex.quote(str(pathlib.Path(__file__).parents[1] / SCRIPT))


@dataclasses.dataclass(frozen=True)
class Hints:
    """Writes the commands for one stack."""

    stack: str = "dev"
    cloud: str = "sandbox"
    program: str = dataclasses.field(default_factory=_get_program)
    cluster: str = ""

    def make(self, command: str, **options: str | bool) -> str:
        """Return a command with options such as HOST="worker-0" or FORCE=True.

        The default stack and cloud are left out.
        """
        if self.cluster:
            options["CLUSTER"] = self.cluster
        if self.stack != "dev":
            options["STACK"] = self.stack
        if self.cloud != "sandbox":
            options["CLOUD"] = self.cloud
        words = [self.option(name, value) for name, value in options.items()]
        return " ".join([self.program, command, *words])

    def option(self, name: str, value: str | bool = "") -> str:
        """Return an option, with its value if it has one: HOST is `--host`."""
        flag = "-s" if name == "STACK" else f"--{name.lower().replace('_', '-')}"
        return f"{flag} {_quote(value)}" if value and value is not True else flag

    def up(self, **options: str | bool) -> str:
        """Return `up` with those options that are set. APPLICATION is its argument."""
        given = {name: value for name, value in options.items() if value}
        return self.make("up", **given).replace(" --application ", " ")

    def promote(self, source: str, release: int = 0) -> str:
        """Return the command that promotes a release, by default the running one."""
        options = {"RELEASE": str(release)} if release else {}
        return self.make("promote", FROM=source, **options)

    def pulumi(self, arguments: str) -> str:
        """Return a command of Pulumi's own, such as `config get workers`."""
        command = f"pulumi {arguments} -s {self.stack}"
        cloud = "" if self.cloud == "sandbox" else f" --cloud {self.cloud}"
        return f"{self.program} {command}{cloud}"

    def env(self, *words: str) -> str:
        """Return a command such as `env import .env`."""
        commands = dataclasses.replace(self, cluster="")
        return commands.make(" ".join(["env", *map(_quote, words)]))

    def exec(self, service: str, command: str) -> str:
        """Return the command that runs another one, already quoted, in a service's container."""
        return f"{self.make(f'exec {service}')} -- {command}"

    def configure(self, key: str, value: str) -> str:
        """Return the command that changes a setting."""
        return self.pulumi(f"config set {key} {_quote(value)}")

    def on(self, host: str, command: str) -> str:
        """Return the command that runs another one on a host."""
        return self.make("ssh", HOST=host, CMD=command)

    @property
    def repair(self) -> str:
        """The update that repairs hosts without releasing the code of the checkout."""
        return self.make("up", KEEP_IMAGES=True)

    @property
    def recreate(self) -> str:
        """The commands that drop lost resources from the state and recreate them."""
        return f"{self.make('refresh')} && {self.repair}"

    def publish(self) -> None:
        """Let `current` return these hints, here and in the processes that start later."""
        os.environ[VARIABLE] = self.to_json()

    def to_json(self) -> str:
        """Return these hints as the value of `VARIABLE`."""
        return json.dumps(dataclasses.asdict(self))


def current() -> Hints:
    """Return the hints of the command that runs, for code that knows no stack."""
    return Hints(**json.loads(os.environ.get(VARIABLE) or "{}"))


def make_pulumi(arguments: str) -> str:
    """Return a Pulumi command for code that may also run under plain `pulumi`."""
    if VARIABLE in os.environ:
        return current().pulumi(arguments)
    return f"pulumi {arguments}"


def _quote(value: str) -> str:
    if all(letter.isalnum() or letter in "-_./:" for letter in value):
        return value
    # Inside single quotes a shell leaves everything else alone.
    escaped = value.replace("'", "'\\''")
    return f"'{escaped}'"
