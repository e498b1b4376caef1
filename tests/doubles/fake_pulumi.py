"""A stand-in for `pulumi_cli.Cli`: it answers from memory, and runs nothing."""

import itertools

from azure_swarm.operate.stack import pulumi_cli


class FakePulumi:
    """One stack with its state, its outputs and its updates, the newest first.

    Without a state, there is no such stack. The command named in `failing` ends with
    exit code 7. A stack that is `read_only` fails the test when its state is written.
    """

    def __init__(
        self,
        export=None,
        outputs=None,
        history=(),
        *,
        stack="dev",
        failing="",
        read_only=False,
    ):
        self.stack = stack
        self.export = export
        self.outputs = outputs
        self.history = list(history)
        self.failing = failing
        self.read_only = read_only
        self.errors = []
        """What `run_with_report` reports."""
        self.commands = []
        """All commands so far, except those that only read."""

    def run(self, *arguments):
        self.commands.append(" ".join(arguments))
        return 7 if arguments[0] == self.failing else 0

    def run_with_report(self, *arguments):
        self.commands.append(" ".join(arguments))
        code = 7 if arguments[0] == self.failing else 0
        return pulumi_cli.Report(code, self.errors)

    def read(self, *arguments):
        if arguments[1] == "history":
            options = dict(itertools.pairwise(arguments))
            size = int(options["--page-size"])
            page = int(options.get("--page", "1"))
            return self.history[size * (page - 1) : size * page]
        return {"export": self.export, "output": self.outputs}[arguments[1]]

    def read_plan(self):
        raise NotImplementedError

    def write(self, data, *arguments):
        assert not self.read_only, "this command must not write the state"
        self.commands.append(" ".join(arguments))
        self.export = data
