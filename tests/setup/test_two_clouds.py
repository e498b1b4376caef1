"""The sandbox and Azure share one project, through the real command and the real Pulumi."""

import json
import shlex
import shutil
import subprocess
import sys

import pytest

from tests.sandbox import pulumi_project

SETTINGS = """\
# Production.
config:
  notes:workers: 2 # Enough for now.
  notes:publicPorts: [80, 443]
  variables:
    # The public name.
    DOMAIN: "example.org"
"""
AZURE = "--cloud azure"


class Clone:
    """A project with the stack prod. Azure's state is in a folder."""

    def __init__(self, folder):
        self.project = folder / "notes"
        self.project.mkdir()
        (folder / "state").mkdir()
        (self.project / "Pulumi.yaml").write_text(
            "name: notes\nruntime: python\nconfig:\n"
            "  applications: {default: [notes=compose.yaml]}\n"
        )
        self.file = self.project / "Pulumi.prod.yaml"
        self.file.write_text(SETTINGS)
        self.sandbox = folder / "sandbox"
        self.variables = pulumi_project.make_environment(folder) | {
            "AZURE_SWARM_CACHE": str(folder / "cache"),
            "PULUMI_OPTION_SECRETS_PROVIDER": "passphrase",
            "PULUMI_CONFIG_PASSPHRASE": "of the team",
            "DOCKER_HOST": f"unix://{folder}/none.sock",
            "SANDBOX_HOME": str(self.sandbox),
            "SANDBOX_RECORD_ONLY": "1",
        }

    def start(self, line):
        words = [*shlex.split(line), "-s", "prod"]
        return subprocess.run(
            [sys.executable, "-m", "azure_swarm", *words],
            cwd=self.project,
            env=self.variables,
            input="",
            capture_output=True,
            text=True,
        )

    def pulumi(self, line):
        done = self.start(f"pulumi {line}")
        assert done.returncode == 0, done.stderr
        return done

    def read(self, key, cloud=""):
        return json.loads(self.pulumi(f"config get {key} {cloud}").stdout)


@pytest.fixture
def clone(tmp_path):
    clone = Clone(tmp_path)
    clone.pulumi(f"stack init prod {AZURE}")
    return clone


def test_each_cloud_keeps_its_own_secret_and_shares_plain_values(clone):
    first = clone.pulumi(f"config set --secret --path variables.KEY azure {AZURE}")
    committed = clone.file.read_text()

    unset = clone.read("variables")
    second = clone.pulumi("config set --secret --path variables.KEY sandbox")
    clone.pulumi("config set --path variables.DOMAIN example.com")

    assert (first.stderr, second.stderr) == ("azure: prod\n", "sandbox: prod\n")
    assert unset == {"DOMAIN": "example.org"}
    assert clone.file.read_text() == committed.replace("example.org", "example.com")
    assert clone.read("variables") == {"DOMAIN": "example.com", "KEY": "sandbox"}
    assert clone.read("variables", AZURE) == {"DOMAIN": "example.com", "KEY": "azure"}


@pytest.mark.long
def test_a_secret_of_the_sandbox_changes_no_file_and_outlives_down(clone):
    clone.file.write_text(SETTINGS)
    clone.pulumi("config set --secret --path secrets.key sandbox")

    clone.pulumi("stack rm --yes --preserve-config")

    assert clone.read("secrets") == {"key": "sandbox"}
    assert clone.file.read_text() == SETTINGS


@pytest.mark.long
def test_a_secret_that_an_earlier_sandbox_wrote_into_the_project_stays(clone):
    clone.pulumi("config set --secret --path secrets.key sandbox")
    # Earlier releases copied all of the mirror's settings back.
    clone.file.write_text((clone.sandbox / "settings/Pulumi.prod.yaml").read_text())
    shutil.rmtree(clone.sandbox / "private")

    upgraded = clone.read("secrets")
    clone.pulumi(f"config set --secret --path secrets.key azure {AZURE}")

    assert upgraded == clone.read("secrets") == {"key": "sandbox"}
    assert clone.read("secrets", AZURE) == {"key": "azure"}


def test_the_sandbox_never_uses_the_backend_of_the_project(clone):
    url = clone.variables.pop("PULUMI_BACKEND_URL")
    with (clone.project / "Pulumi.yaml").open("a") as file:
        file.write(f"backend:\n  url: {url}\n")

    in_sandbox = json.loads(clone.pulumi("stack ls --json").stdout)
    on_azure = json.loads(clone.pulumi(f"stack ls --json {AZURE}").stdout)

    assert in_sandbox == []
    assert [stack["name"] for stack in on_azure] == ["prod"]
