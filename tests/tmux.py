"""A real terminal of 80 columns, in which tests run a command and read the screen."""

import contextlib
import subprocess
import uuid

from tests import checkout, waiting

_ENDED = "The command ended with "
_INSTALL = """
root=$1
. "$root/azure_swarm/setup/lib.sh"
command -v tmux >/dev/null || apt_install "tmux is missing" tmux
"""


class Terminal:
    """A tmux server with one window."""

    def __init__(self, variables):
        self._command = ["tmux", "-u", "-f", "/dev/null", "-L", uuid.uuid4().hex]
        self._variables = variables

    def call(self, *words):
        command = [*self._command, *words]
        return subprocess.check_output(command, env=self._variables, text=True)

    def read(self):
        """Return the text on the screen, including the rows that have scrolled away."""
        return self.call("capture-pane", "-p", "-S", "-")

    def wait_for(self, text, seconds=1200):
        waiting.wait_for(lambda: text in self.read(), seconds, f"{text!r} appears")

    def finish(self):
        """Wait for the command, and return its exit code and the screen."""
        self.wait_for(_ENDED)
        screen, _, code = self.read().rpartition(_ENDED)
        return int(code), screen


@contextlib.contextmanager
def start(command, folder, variables=None):
    """Yield a terminal in which bash runs a command line."""
    subprocess.run(["sh", "-ec", _INSTALL, "sh", checkout.ROOT], check=True)
    terminal = Terminal(variables)
    script = f'trap : INT; set -o pipefail; {command}; echo "{_ENDED}$?"; read'
    shell = ["env", "-u", "CI", "--default-signal=INT", "bash", "-c", script]
    terminal.call("new-session", "-d", "-x", "80", "-y", "24", "-c", folder, *shell)
    try:
        yield terminal
    finally:
        terminal.call("kill-server")
