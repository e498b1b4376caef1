"""A Pulumi project in a folder of its own, with its state, run by this checkout's toolchain."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
from typing import Any

from azure_swarm.providers.swarm.transport import tags
from azure_swarm.sandbox import home
from tests import certificates
from tests.doubles import key_service

_ROOT = pathlib.Path(__file__).parents[2]
_TOOLS = subprocess.run(
    [_ROOT / "tools/setup/toolchain", "--print"],
    capture_output=True,
    text=True,
    check=False,
).stdout
PATH = f"{pathlib.Path(sys.executable).parent}:{_TOOLS.strip()}:{os.environ['PATH']}"
PULUMI = shutil.which("pulumi", path=PATH)
# As `stacks.main` does. tests/edits has programs without it.
_TUNING = "from azure_swarm import speed\nspeed.tune_process()\n"
FLAGS = ("--non-interactive", "--color=never")


def make_environment(folder: pathlib.Path) -> dict[str, str]:
    """Return the variables for a project that has everything in its folder."""
    # Pulumi spends a third of its time on a log of its own, unless it has no folder for it.
    (folder / ".pulumi").mkdir(parents=True, exist_ok=True)
    (folder / ".pulumi/logs").touch()
    return {
        "PATH": PATH,
        "HOME": str(folder),
        "PULUMI_HOME": str(folder / ".pulumi"),
        "PYTHONPATH": str(_ROOT),
        "PULUMI_BACKEND_URL": f"file://{folder}/state?metadata=skip",
        **key_service.start(),
        # For the states of releases.
        "PULUMI_CONFIG_PASSPHRASE": "",
        # A run is short, so it need not collect garbage often.
        "GOGC": "400",
        "PULUMI_SKIP_UPDATE_CHECK": "true",
        # It would wait for an answer about newer plugins, although all are here.
        "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION": "true",
        # See tests/conftest.py.
        tags.ONLY_MANAGERS: "1",
        # As in the Makefile.
        "PULUMI_PARALLEL": "64",
        # Without this, there is no --event-log.
        "PULUMI_DEBUG_COMMANDS": "true",
    }


class Project:
    """A project with a program from this folder. The test writes its compose file."""

    def __init__(
        self, folder: pathlib.Path, program: str, environment: dict[str, str]
    ) -> None:
        self.folder = folder
        self.environment = environment
        text = (pathlib.Path(__file__).parent / program).read_text(encoding="utf-8")
        (folder / "__main__.py").write_text(_TUNING + text)
        # Pulumi wants the plugin of every SDK that is installed. It would try for
        # seconds to download azure-native.
        paths = {
            "swarm": f"{_ROOT}/azure_swarm/providers/swarm/bin",
            "azure-native": f"{_ROOT}/azure_swarm/sandbox/bin",
        }
        plugins = {
            "providers": [{"name": name, "path": path} for name, path in paths.items()]
        }
        (folder / "Pulumi.yaml").write_text(
            json.dumps({"name": "test", "runtime": "python", "plugins": plugins})
        )
        (folder / "state").mkdir()
        self.write("compose.yaml", "services: {}")
        done = self.run("stack", "init", "test")
        assert done.returncode == 0, done.stdout + done.stderr

    def write(self, name: str, text: str) -> None:
        (self.folder / name).write_text(text)

    def make_environment(self) -> dict[str, str]:
        """Return the variables for `pulumi` in this project."""
        compose_file = {"COMPOSE_FILE": str(self.folder / "compose.yaml")}
        return {**make_environment(self.folder), **compose_file, **self.environment}

    def run(self, *command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [str(PULUMI), *command, *FLAGS],
            cwd=self.folder,
            env=self.make_environment(),
            capture_output=True,
            text=True,
            check=False,
        )

    def up(self, *flags: str) -> str:
        """Run `pulumi up` and return its output."""
        done = self.run("up", "--yes", "--skip-preview", *flags)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def preview(self, *flags: str) -> str:
        """Run `pulumi preview` and return its output.

        With `--diff` plugins only print warnings and errors.
        """
        done = self.run("preview", *flags)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    def outputs(self) -> Any:
        """Return the resources in the state by name."""
        exported = json.loads(self.run("stack", "export").stdout)
        return {
            resource["urn"].rpartition("::")[2]: resource
            for resource in exported["deployment"]["resources"]
        }


def make_on_paper(folder: pathlib.Path, program: str) -> Project:
    """Return a project in a sandbox that only records.

    Pulumi's engine makes the same calls as on Azure.
    """
    sandbox = {"SANDBOX_RECORD_ONLY": "1", "SANDBOX_HOME": str(folder / "sandbox")}
    place = home.find_home(sandbox, _ROOT)
    certificates.trust_only_sandbox(place.folder)
    environment = {
        **place.make_environment(sandbox),
        "PATH": f"{PATH}:{_ROOT}/azure_swarm/sandbox/bin",
    }
    return Project(folder, program, environment)


def deploy_on_paper(folder: pathlib.Path) -> Project:
    """Deploy `named_program.py` in a sandbox that only records."""
    deployed = make_on_paper(folder, "named_program.py")
    deployed.up()
    return deployed
