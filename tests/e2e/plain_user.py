"""A user who is new to this machine: not root, in the group docker, and with a copy of
the checkout in the home.
"""

import contextlib
import dataclasses
import grp
import os
import pathlib
import shlex
import signal
import subprocess
from collections.abc import Generator, Iterator, Sequence

from azure_swarm.sandbox import home
from tests.e2e import environment

NAME = "plain"
# Tests edit the user's files, so a developer who is not root lends their own ID.
UID = os.getuid() or 47110
CHECKOUT = "azure-swarm"
# The command finds its project from any folder of the checkout.
COMMAND = f"env --chdir={CHECKOUT}/docs ../azure-swarm"
# What a new user has on Debian.
PATH = "/usr/local/bin:/usr/bin:/bin"
# The commands that need root.
ROOT = ["sudo", "--non-interactive"] if os.getuid() else []


@dataclasses.dataclass(frozen=True)
class PlainUser:
    """The user. Commands run in the home, as in a new terminal, without a virtual environment."""

    home: pathlib.Path

    def run(self, line: str, text: str = "", *, codes: Sequence[int] = (0,)) -> str:
        """Run a command line with this text as its input, and return its output without
        messages.
        """
        command = self._make_command(line)
        done = subprocess.run(
            command,
            cwd=self.home,
            input=text,
            capture_output=True,
            text=True,
            timeout=environment.SECONDS,
        )
        assert done.returncode in codes, (
            f"{line} ended with {done.returncode}:\n{done.stdout}{done.stderr}"
        )
        return done.stdout

    def command(self, *words: str, text: str = "") -> str:
        """Run a command of azure-swarm."""
        return self.run(f"{COMMAND} {shlex.join(words)}", text)

    def follow(self, line: str) -> Generator[str]:
        """Yield the lines that a command writes, and press Ctrl-C when the caller wants no more."""
        with subprocess.Popen(
            self._make_command(line),
            cwd=self.home,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        ) as process:
            try:
                yield from process.stdout or ()
            finally:
                os.killpg(process.pid, signal.SIGINT)

    def _make_command(self, line: str) -> list[str]:
        """Return the command of another user, whom only its own mount namespace knows,
        so nothing stays behind.

        It may read all files, since the Python and the Pulumi of these tests may be in
        the home of root.
        """
        mount = 'mount --bind "$0" /etc/passwd && exec "$@"'
        rights = "+dac_read_search"
        user = [
            f"--reuid={UID}",
            f"--regid={grp.getgrnam('docker').gr_gid}",
            "--clear-groups",
        ]
        user += [f"--inh-caps={rights}", f"--ambient-caps={rights}"]
        variables = [
            f"HOME={self.home}",
            f"USER={NAME}",
            f"PATH={PATH}",
            "TERM=xterm",
            "SHELL=/bin/bash",
        ]
        words = [
            "unshare",
            "--mount",
            "sh",
            "-c",
            mount,
            str(self.home.parent / "passwd"),
            "setpriv",
            *user,
        ]
        # Tests that run in the background ignore Ctrl-C, and so would the command.
        return [
            *ROOT,
            *words,
            "env",
            "-i",
            "--default-signal=INT",
            *variables,
            "bash",
            "-c",
            line,
        ]


class Environment(environment.Environment):
    """The stack dev in a user's checkout. Its commands run as that user."""

    def __init__(self, user: PlainUser) -> None:
        copy = user.home / CHECKOUT
        super().__init__(copy, copy / ".sandbox", home.find_home({}, copy).prefix)
        self._user = user

    def _as_user(self, command: list[str]) -> list[str]:
        return self._user._make_command(shlex.join(command))


@contextlib.contextmanager
def create(folder: pathlib.Path) -> Iterator[PlainUser]:
    """Yield a user whose home is in a folder, and remove what is left of the sandbox at the end."""
    user = PlainUser(folder / "home")
    cache = pathlib.Path(
        os.environ.get("AZURE_SWARM_CACHE")
        or pathlib.Path.home() / ".cache/azure-swarm"
    )
    copy = environment.copy_checkout(user.home).rename(user.home / CHECKOUT)
    environment.check_health_seldom(copy / "examples/shop")
    own = user.home / ".cache/azure-swarm"
    own.mkdir(parents=True)
    for name in ("toolchain", "images"):
        (own / name).symlink_to(cache / name)
    entry = f"{NAME}:x:{UID}:{grp.getgrnam('docker').gr_gid}::{user.home}:/bin/bash\n"
    (folder / "passwd").write_text(entry + pathlib.Path("/etc/passwd").read_text())
    subprocess.run(
        [*ROOT, "chown", "--recursive", "--no-dereference", str(UID), user.home],
        check=True,
    )
    try:
        yield user
    finally:
        environment.sweep(Environment(user))
