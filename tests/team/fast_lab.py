"""A lab in which a model replaces Pulumi's command line and engine.

The real azure-swarm commands, program and providers all run in this process. Pulumi's
display is not modelled, so assert only on messages of azure-swarm.
"""

import collections
import contextlib
import os
import signal
import subprocess
import threading
from unittest import mock

from tests.team import lab
from tests.team.model import cli, programs

_POPEN = subprocess.Popen


class FastLab(lab.Lab):
    """See `lab.Lab`."""

    def wait_for(self, coroutine):
        return programs.wait_for(coroutine)

    def _start_pulumi(self):
        self._backends = collections.defaultdict(dict)
        self._patch(subprocess, "Popen", _make_popen(self._run_pulumi))

    def _run_pulumi(self, arguments, stdin):
        stacks = self._backends[cli.find_backend()]
        return cli.Command(stacks, self.make_plugin, arguments, stdin).run()


def _make_popen(run_pulumi):
    class Popen(_POPEN):
        def __new__(cls, command, *arguments, **options):
            if command[0] == "pulumi":
                return _Process(run_pulumi, command, options)
            return _POPEN(command, *arguments, **options)

    return Popen


class _Process(contextlib.nullcontext):
    """Stands in for a `subprocess.Popen` of Pulumi, and runs when it is waited for."""

    def __init__(self, run, command, options):
        super().__init__(self)
        self.args = command
        self.returncode = None
        self._run = run
        self._options = options

    def communicate(self, stdin=None, timeout=None):
        # The caller ignores Ctrl-C, because a real child process would receive it.
        if threading.current_thread() is threading.main_thread():
            signal.signal(signal.SIGINT, signal.default_int_handler)
        variables = dict(self._options.get("env") or os.environ)
        with (
            contextlib.chdir(self._options.get("cwd") or "."),
            mock.patch.dict(os.environ, variables, clear=True),
        ):
            self.returncode, stdout, stderr = self._run(self.args[1:], stdin or "")
        for name, default, text in (("stdout", 1, stdout), ("stderr", 2, stderr)):
            descriptor = self._options.get(name) or default
            if descriptor not in (subprocess.PIPE, subprocess.DEVNULL):
                os.write(descriptor, text.encode())
        return stdout, stderr

    def wait(self, timeout=None):
        if self.returncode is None:
            self.communicate()
        return self.returncode

    def poll(self):
        return self.returncode

    def terminate(self):
        """Do nothing: the model has already returned or raised an error."""

    kill = terminate
