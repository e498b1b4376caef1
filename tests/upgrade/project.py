"""A stack in a folder of its own.

Pulumi's real engine runs the program of this checkout; Azure is only recorded.
"""

import contextlib
import copy
import dataclasses
import json
import os
import pathlib
import re
import shutil
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from typing import Any
from unittest import mock

import yaml

from azure_swarm.sandbox import home
from tests import certificates
from tests.sandbox import pulumi_project
from tests.upgrade import releases, swarm_file, world

ROOT = pathlib.Path(__file__).parents[2]
# What belongs to an environment, and not to the program.
_ITS_OWN = ("Pulumi.*.yaml", "examples", ".git", ".sandbox", ".dockerfiles")
_CLUSTER_INPUTS = r'(Cluster\(\s*"\w+",\s*\{)(\s*"defaults_version": \d,)?'


class Project:
    """A stack of the program in `folder`. Pulumi gets the `variables`, too."""

    def __init__(
        self,
        folder: pathlib.Path,
        stack: str,
        variables: Mapping[str, str] | None = None,
    ) -> None:
        self._folder = folder
        self._stack = stack
        self._own = variables or {}
        self._settings = folder / f"Pulumi.{stack}.yaml"
        self._program = folder / "__main__.py"
        sandbox = folder.parent / "sandbox"
        certificates.trust_only_sandbox(sandbox)
        (folder.parent / "state").mkdir()
        variables = {"SANDBOX_RECORD_ONLY": "1", "SANDBOX_HOME": str(sandbox)}
        self._azure = home.find_home(variables, ROOT).make_environment(variables)
        self._records = sandbox / "resources.json"
        self.machines = world.Machines(self._records)
        self._variables: dict[str, str] = {}

    @contextlib.contextmanager
    def open(self) -> Iterator[Project]:
        """Let commands reach the hosts and Azure."""
        # The swarm provider runs in this process, and sends a few requests to Azure itself.
        with (
            mock.patch.dict(os.environ, self._azure),
            world.World(self.machines) as opened,
        ):
            self._world = opened
            self._variables = opened.variables
            # Secrets in the settings of a release need their passphrase.
            settings = self._settings.read_text() if self._settings.exists() else ""
            options = ["--secrets-provider=default"] if "secure:" in settings else []
            self._run("stack", "init", self._stack, *options)
            yield self

    def restore(self, environment: releases.Environment) -> None:
        """Go back to what a release has deployed."""
        self.write_records(environment.azure)
        self._world.run(swarm_file.load(self.machines, environment.swarm))
        # Its secrets are in plain text, and get this stack's key.
        own = json.loads(self._run("stack", "export").stdout)["deployment"]
        state = copy.deepcopy(environment.state)
        state["deployment"]["secrets_providers"] = own["secrets_providers"]
        self._run("stack", "import", data=json.dumps(state))

    def consent(self) -> None:
        """Agree to today's defaults, in the settings or in an example's own program."""
        if self._program.is_symlink():
            self._run("config", "set", "defaultsVersion", "3")
        else:
            self._edit_program(_CLUSTER_INPUTS, r'\1"defaults_version": 3,')

    def list_public_ports(self, *ports: int) -> None:
        """Set the list that an update without one asks for."""
        self._run("config", "set", "publicPorts", json.dumps(ports))

    def remove_consent(self) -> None:
        """Remove the version of the defaults from the settings or from the program."""
        if self._program.is_symlink():
            self._run("config", "rm", "defaultsVersion")
        else:
            self._edit_program('"defaults_version": 3,', "")

    def _edit_program(self, pattern: str, replacement: str) -> None:
        text, count = re.subn(pattern, replacement, self._program.read_text())
        assert count == 1
        self._program.write_text(text)

    def add_source(self, release: str) -> None:
        """Add the state of the stack whose images this one runs, if there is one."""
        source = (
            yaml.safe_load(self._settings.read_text())
            .get("config", {})
            .get("azure-swarm:imagesFrom")
        )
        if source:
            state = releases.read(f"{release}/{source}").state
            self._run("stack", "init", source, "--no-select")
            self._run("stack", "import", "--stack", source, data=json.dumps(state))

    def write_records(self, records: Any) -> None:
        """Set what Azure has, as the sandbox records it."""
        self._records.write_text(json.dumps(records))

    def fill_secrets(self) -> None:
        """Set the settings that must be encrypted."""
        declared = json.loads((self._folder / "Pulumi.yaml").read_text()).get(
            "config", {}
        )
        keys = [key for key, setting in declared.items() if setting.get("secret")]
        if keys:
            # `open` later reads these secrets with the passphrase.
            self._run("stack", "change-secrets-provider", "default")
        for key in keys:
            self._run("config", "set", "--secret", key, "throw-away")

    def save(self) -> releases.Environment:
        """Return the environment as it is."""
        return releases.Environment(
            settings=self._settings.read_text(),
            state=self.export(),
            azure=json.loads(self._records.read_text()),
            swarm=swarm_file.dump(self.machines),
        )

    def export(self) -> Any:
        """Return Pulumi's state with its secrets."""
        return json.loads(self._run("stack", "export", "--show-secrets").stdout)

    def list_tasks(self) -> dict[str, set[str]]:
        """Return the ids of the running tasks by service."""
        objects = self.machines.swarm.objects
        tasks = [
            task for task in objects.tasks.values() if task["DesiredState"] == "running"
        ]
        ids = {}
        for service in objects.stored["services"].values():
            ids[service["Spec"]["Name"]] = {
                task["ID"] for task in tasks if task["ServiceID"] == service["ID"]
            }
        return ids

    def list_nodes(self) -> dict[str, str]:
        """Return the swarm's node of each host."""
        return {name: host.node_id for name, host in self.machines.all.items()}

    def write_rows(self) -> None:
        """Let each running task write a row to its volumes."""

        async def write() -> None:
            self.machines.volumes.prepare(self.machines.swarm)
            self.machines.volumes.follow(self.machines.swarm)
            self.machines.volumes.write_rows()

        self._world.run(write())

    def read_rows(self) -> dict[str, list[int]]:
        """Return the rows that the running tasks see in each named volume."""
        return {
            mount.source: list(mount.folder.rows)
            for _, container in self.machines.volumes.list_running()
            for mount in container.mounts
            if mount.volume and not mount.is_anonymous
        }

    def preview(self, *flags: str) -> Result:
        """Preview an update."""
        return self._deploy("preview", *flags)

    def up(self, *flags: str) -> Result:
        """Update."""
        return self._deploy("up", "--yes", "--skip-preview", *flags)

    def refresh(self, *flags: str) -> Result:
        """Refresh."""
        return self._deploy("refresh", "--yes", "--skip-preview", *flags)

    def destroy(self) -> Result:
        """Delete everything."""
        return self._deploy("destroy", "--yes", "--skip-preview")

    def _deploy(self, *command: str) -> Result:
        # Pulumi writes its log over an older one.
        log = self._folder.parent / "events"
        done = self._run(*command, f"--event-log={log}", check=False)
        assert log.exists(), done.stdout + done.stderr
        lines = log.read_bytes().splitlines()
        events = [json.loads(line) for line in lines]
        steps = [
            event["resourcePreEvent"]["metadata"]
            for event in events
            if "resourcePreEvent" in event
        ]
        diagnostics = [event.get("diagnosticEvent", {}) for event in events]
        warnings = [
            said["message"] for said in diagnostics if said.get("severity") == "warning"
        ]
        error = "" if done.returncode == 0 else done.stdout + done.stderr
        return Result(error, steps, warnings, lines)

    def type(self, command: str) -> None:
        """Run a command that a document or a message has."""
        self._start("sh", "-c", command)

    def _run(
        self, *command: str, data: str = "", check: bool = True
    ) -> subprocess.CompletedProcess[str]:
        return self._start(
            str(pulumi_project.PULUMI),
            *command,
            *pulumi_project.FLAGS,
            data=data,
            check=check,
        )

    def _start(
        self, *command: str, data: str = "", check: bool = True
    ) -> subprocess.CompletedProcess[str]:
        done = subprocess.run(
            command,
            cwd=self._folder,
            env={
                **pulumi_project.make_environment(self._folder.parent),
                # No run is killed here, so only the last of its states matters.
                "PULUMI_SKIP_CHECKPOINTS": "true",
                **self._azure,
                **self._variables,
                **self._own,
            },
            input=data,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0 or not check, done.stdout + done.stderr
        return done


@dataclasses.dataclass(frozen=True)
class Result:
    """What a preview or an update has done."""

    error: str
    """The output if it failed."""
    steps: Sequence[Mapping[str, Any]]
    """What it did with each resource, as Pulumi's event log has it."""
    warnings: Sequence[str] = ()
    """The warnings that it has printed."""
    log: Sequence[bytes] = dataclasses.field(default=(), repr=False)
    """The lines of Pulumi's event log."""

    @property
    def changes(self) -> list[str]:
        """List the resources that it has changed."""
        return [
            step["urn"]
            for step in self.steps
            if step["op"] not in ("same", "read", "refresh")
        ]


@contextlib.contextmanager
def open_empty(environment: str, folder: pathlib.Path) -> Iterator[Project]:
    """Open this checkout's program with the settings and applications of a recorded
    environment, before the first `up`.
    """
    release, stack = releases.split_name(environment)
    files = folder / "files"
    program = folder / "program"
    releases.unpack_files(release, files)
    lay_out(program, files, stack)
    (program / f"Pulumi.{stack}.yaml").write_text(releases.read(environment).settings)
    with Project(program, stack).open() as opened:
        opened.add_source(release)
        yield opened


def lay_out(folder: pathlib.Path, files: pathlib.Path, stack: str) -> None:
    """Put the program of a stack into a folder, with the applications of a release,
    whose examples are in `files`.

    It is the example of the stack's name, or else the program of this checkout.
    """
    example = files / "examples" / stack
    if (example / "Pulumi.yaml").exists():
        shutil.copytree(example, folder)
        (folder / ".venv").symlink_to(ROOT / ".venv")
    else:
        folder.mkdir()
        shutil.copytree(files / "examples", folder / "examples")
        for entry in ROOT.iterdir():
            if not any(entry.match(pattern) for pattern in _ITS_OWN):
                (folder / entry.name).symlink_to(entry)
    project = yaml.safe_load((folder / "Pulumi.yaml").read_text())
    providers = project.setdefault("plugins", {}).setdefault("providers", [])
    providers.append({"name": "azure-native", "path": f"{ROOT}/tests/upgrade/bin"})
    (folder / "Pulumi.yaml").unlink()
    (folder / "Pulumi.yaml").write_text(json.dumps(project))
