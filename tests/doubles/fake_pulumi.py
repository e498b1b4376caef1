"""A stand-in for `pulumi_cli.Cli`: it answers from memory, and runs nothing."""

import itertools
import pathlib

from azure_swarm.operate import clouds, projects, stacks
from azure_swarm.operate.stack import pulumi_cli
from tests.doubles import memory_swarm, virtual_time

PROJECT = projects.Project(pathlib.Path(__file__).resolve().parents[2])
SANDBOX = clouds.Sandbox(PROJECT)
AZURE = clouds.Azure(PROJECT)
_ROOT = "pulumi:pulumi:Stack"
_EMPTY_OUTPUTS = {
    "nodes": [],
    "registry": "",
    "ingress": {},
    "stacks": {},
    "images": {},
    "registryLogin": {},
}


def reach_no_host(_access, work):
    """Connect to hosts in memory, none of which responds."""
    return virtual_time.run(work(memory_swarm.Machines()))


def open_stack(pulumi, cloud=SANDBOX, connect=reach_no_host, project=PROJECT):
    """Return what a command gets. `pulumi` may be real. By default, no host is reachable."""
    return stacks.Stack(project, pulumi.stack, cloud, pulumi=pulumi, connect=connect)


def add_outputs(export, outputs):
    """Return a state whose root has these outputs, and the others of our program empty."""
    deployment = (export or {}).get("deployment") or {}
    resources = deployment.get("resources") or []
    if not outputs or any(item["type"] == _ROOT for item in resources):
        return export
    root = {"urn": "urn:root", "type": _ROOT, "outputs": _EMPTY_OUTPUTS | outputs}
    return {
        **(export or {}),
        "deployment": {**deployment, "resources": [*resources, root]},
    }


def _encrypt(value):
    if isinstance(value, list):
        return [_encrypt(item) for item in value]
    if not isinstance(value, dict):
        return value
    encrypted = {key: _encrypt(item) for key, item in value.items()}
    if encrypted.pop("plaintext", None):
        encrypted["ciphertext"] = "v1:AAAA"
    return encrypted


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
        self.exports = []
        """For each export so far, whether it showed secrets."""
        self.others = []
        """The other stacks of the project."""

    def list_stacks(self):
        own = [self] if add_outputs(self.export, self.outputs) is not None else []
        return [pulumi.stack for pulumi in [*own, *self.others]]

    def open_other(self, stack):
        return next(other for other in self.others if other.stack == stack)

    def run(self, *arguments):
        self.commands.append(" ".join(arguments))
        return 7 if arguments[0] == self.failing else 0

    def follow(self, _listener, *arguments):
        return self.run(*arguments)

    def run_with_report(self, *arguments, listener=None):
        self.commands.append(" ".join(arguments))
        code = 7 if arguments[0] == self.failing else 0
        return pulumi_cli.Report(code, self.errors)

    def read(self, *arguments):
        if arguments[1] == "history":
            options = dict(itertools.pairwise(arguments))
            size = int(options["--page-size"])
            page = int(options.get("--page", "1"))
            return self.history[size * (page - 1) : size * page]
        assert arguments[:2] == ("stack", "export")
        self.exports.append("--show-secrets" in arguments)
        export = add_outputs(self.export, self.outputs)
        return export if self.exports[-1] else _encrypt(export)

    def read_plan(self):
        raise NotImplementedError

    def write(self, data, *arguments):
        assert not self.read_only, "this command must not write the state"
        self.commands.append(" ".join(arguments))
        self.export = data
