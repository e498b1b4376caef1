"""A clone of the team's repository on one machine, and the commands that run in it."""

import contextlib
import dataclasses
import io
import json
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile
from unittest import mock

import yaml

from azure_swarm.cli import main as cli


@dataclasses.dataclass(frozen=True)
class Result:
    """How a command ended."""

    code: int
    text: str
    """Everything on the terminal, including Pulumi's output."""
    stdout: str
    """What azure-swarm itself printed on stdout."""
    asked: list[str]
    """For each question of azure-swarm, the terminal's text up to that question."""
    raw: bytes = dataclasses.field(default=b"", repr=False)
    """The same as `text`, with the carriage returns that a terminal needs."""

    @property
    def last(self):
        """The last line on the terminal."""
        return self.text.strip().rpartition("\n")[2]

    @property
    def json(self):
        """The output of a command with `--json`."""
        return json.loads(self.stdout or self.text)


class Checkout:
    """A person's or a CI runner's clone, on a machine with its own Docker images."""

    def __init__(self, lab, name):
        self.lab = lab
        self.name = name
        self.folder = lab.folder / name / "notes"
        self.images = {}
        """The images in this machine's Docker engine, by name."""
        self.builds = []
        """The versions that this machine has built or tried to build."""
        self.build_inputs = []
        """The input `build` of each of those builds."""
        self.variables = {"GITHUB_ACTOR": name}
        """Additional environment variables of its commands."""

    def git(self, *words):
        """Run git and return its output."""
        user = ["-c", f"user.name={self.name}", "-c", "user.email=a@example.org"]
        # Newer versions of git maintain in the background, while files are copied.
        command = ["git", *user, "-c", "maintenance.auto=false", *words]
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    def write(self, name, text):
        """Write a file, given relative to the repository."""
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def compose(self, services, **sections):
        """Write the compose file."""
        content = {"services": services, **sections}
        self.write("compose.yaml", json.dumps(content, indent=2))

    def code(self, version, folder="web"):
        """Write a build context. "typo" does not build, and "broken" does not start."""
        self.write(f"{folder}/Dockerfile", "FROM scratch\nCOPY version /\n")
        self.write(f"{folder}/version", version)

    def set(self, stack, **settings):
        """Change settings in a stack's file. None removes a setting."""
        file = self.folder / f"deploy/Pulumi.{stack}.yaml"
        content = yaml.safe_load(file.read_text())
        for key, value in settings.items():
            content["config"][f"notes:{key}"] = value
            if value is None:
                del content["config"][f"notes:{key}"]
        file.write_text(yaml.safe_dump(content))

    def commit(self):
        """Commit all changes and return the commit's hash."""
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=Change")
        return self.git("rev-parse", "HEAD")

    def clone(self, name):
        """Return a clone on a new machine, without ignored files or Docker images."""
        other = Checkout(self.lab, name)
        self.git("clone", ".", str(other.folder))
        other.install()
        return other

    def install(self):
        """Give the Pulumi project the virtual environment of the tests."""
        (self.folder / "deploy/.venv").symlink_to(sys.prefix)

    def pull(self, other):
        """Fetch the commits of another checkout."""
        self.git("pull", "--ff-only", str(other.folder), "main")

    def run(self, line, answer=None, cloud="azure"):
        """Run `azure-swarm LINE --cloud azure`.

        `answer` is the reply to questions, or a function that returns it. Without an
        answer, nobody is at the terminal.
        """
        words = shlex.split(line)
        if cloud:
            words[1:1] = ["--cloud", cloud]
        print(f"{self.name}$ azure-swarm {line}")
        return self._record(lambda: cli.main(words), self.folder, answer)

    def must(self, line, answer=None, cloud="azure"):
        """Run a command that must succeed."""
        result = self.run(line, answer, cloud)
        assert result.code == 0, result.text
        return result

    def pulumi(self, line):
        """Run plain Pulumi, as in `pulumi("up -s dev --yes --skip-preview")`."""
        command = ["pulumi", *shlex.split(line)]
        print(f"{self.name}$ pulumi {line}")
        return self._record(lambda: subprocess.call(command), self.folder / "deploy")

    def release(self, version, stack="dev"):
        """Commit a version of `web` and deploy it."""
        self.code(version)
        self.commit()
        return self.must(f"up -s {stack} --yes")

    def _record(self, command, folder, answer=None):
        """Call a function as if it were a process on this machine."""
        asked = []

        def ask(question=""):
            asked.append(terminal.read_text() + question)
            if answer is None:
                raise EOFError
            return answer() if callable(answer) else answer

        variables = self.lab.variables | self.variables
        with (
            _open_terminal() as (terminal, stdout),
            contextlib.chdir(folder),
            mock.patch.dict(os.environ, variables, clear=True),
            mock.patch.object(self.lab, "active", self),
            mock.patch("builtins.input", ask),
        ):
            try:
                code = command()
            except SystemExit as error:
                code = error.code
            result = Result(
                code,
                terminal.read_text(),
                stdout.getvalue(),
                asked,
                terminal.read_bytes(),
            )
        # pytest shows this if the test fails.
        print(f"{result.text}[exit code {code}]")
        return result


class _Stream(io.StringIO):
    """Writes to a file descriptor, and keeps a copy."""

    def __init__(self, descriptor):
        super().__init__()
        self._descriptor = descriptor

    def write(self, text):
        os.write(self._descriptor, text.encode())
        return super().write(text)

    def fileno(self):
        return self._descriptor


@contextlib.contextmanager
def _open_terminal():
    """Send the output of this process and its children to a file; yield it and stdout."""
    sys.stdout.flush()
    with contextlib.ExitStack() as undo:
        log = undo.enter_context(tempfile.NamedTemporaryFile("a"))
        empty = undo.enter_context(open(os.devnull))
        for descriptor, file in enumerate([empty, log, log]):
            saved = os.dup(descriptor)
            undo.callback(os.close, saved)
            undo.callback(os.dup2, saved, descriptor)
            os.dup2(file.fileno(), descriptor)
        stdout = undo.enter_context(contextlib.redirect_stdout(_Stream(1)))
        undo.enter_context(contextlib.redirect_stderr(_Stream(2)))
        yield pathlib.Path(log.name), stdout
