"""Every command in README.md is tested: here, by `make smoke`, or with the wheel."""

import os
import subprocess

import pytest

from tests import checkout, manual

SECONDS = 300.0
TESTED_ELSEWHERE = {
    # tests/installed runs these, the last one as a preview against the stand-in for Azure.
    "pipx install git+URL",
    "azure-swarm init --location swedencentral",
    "azure-swarm up",
    "azure-swarm up -s prod --cloud azure",
    # CI runs the second, and that the first.
    "make up",
    "make test",
}


def test_every_command_has_a_test():
    blocks = map(manual.read_code, manual.read_sections("README.md"))
    lines = "".join(blocks).splitlines()

    assert {line.partition(" #")[0].strip() for line in lines} == TESTED_ELSEWHERE


def test_ci_runs_the_readmes_tests_first():
    assert "exec make test test-ci" in (checkout.ROOT / ".ci/run").read_text()


@pytest.mark.parametrize(
    "command",
    [
        "make help",
        pytest.param("make preview STACK=prod", marks=pytest.mark.long),
        "sandbox/run pulumi preview --diff --stack dev",
    ],
)
def test_a_command_of_the_checkout_runs(command, tmp_path):
    """The sandbox only records resources and starts no machine, so previews take seconds."""
    variables = {
        "SANDBOX_HOME": str(tmp_path),
        "SANDBOX_PREFIX": "azsw-readme",
        "SANDBOX_RECORD_ONLY": "1",
    }

    done = subprocess.run(
        command.split(),
        cwd=checkout.ROOT,
        env={**os.environ, **variables},
        capture_output=True,
        text=True,
        timeout=SECONDS,
    )

    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout != ""
