"""Runs the command `azure-swarm` in the process of a test, which stays as it was."""

import contextlib
import os
import signal
from unittest import mock

from azure_swarm import setup
from azure_swarm.cli import main as command_line
from tests import checkout


def main(
    words, folder=checkout.ROOT, *, program="azure-swarm", provide=lambda _parts: 0
):
    """Run a command line in a folder and return its exit code. It installs nothing."""
    with (
        contextlib.chdir(folder),
        mock.patch.dict(os.environ),
        mock.patch.object(setup, "provide", provide),
        contextlib.ExitStack() as handlers,
    ):
        for ending in (signal.SIGHUP, signal.SIGTERM):
            handlers.callback(signal.signal, ending, signal.getsignal(ending))
        return command_line.main(words, program)
