"""Every command in README.md is tested: here, by `make smoke`, or with the wheel.

Its program runs on real hosts here, and on in-memory hosts in tests/team/test_readme_program.py.
"""

import json
import os
import subprocess
import sys
import urllib.parse

import pytest

from tests import checkout, load, manual, waiting
from tests.unit import test_programs

SECONDS = 300.0
TESTED_ELSEWHERE = {
    # tests/installed runs these, the last one as a preview against the stand-in for Azure.
    "pipx install --python python3.15 git+URL",
    "azure-swarm init --location swedencentral",
    "azure-swarm up",
    "azure-swarm up -s prod --cloud azure",
    # CI runs the second, and that the first.
    "make up",
    "make test",
}
# The tests do not reach Docker Hub, so they build an image with nginx and curl.
_DOCKERFILE = """\
FROM debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends nginx curl
STOPSIGNAL SIGQUIT
CMD ["nginx", "-g", "daemon off;"]
"""
# Unlike the wheel, a checkout does not install its provider.
_PLUGINS = f"""\
plugins:
  providers:
    - name: swarm
      path: {checkout.ROOT}/azure_swarm/providers/swarm/bin
"""
# Your own sandbox may have the usual addresses.
_NETWORK = '"network_options": NetworkOptions(address_space="10.157.0.0/16")'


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
        pytest.param("./azure-swarm preview -s prod", marks=pytest.mark.long),
        "./azure-swarm sandbox pulumi preview --diff --stack dev",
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


def _replace(file, old, new):
    text = file.read_text()
    assert text.count(old) == 1
    file.write_text(text.replace(old, new))


def _pulumi(folder, line, *, fails=False):
    """Run plain Pulumi in the sandbox's environment, and return its output."""
    variables = {
        "PULUMI_PYTHON_CMD": sys.executable,
        "PYTHONPATH": str(checkout.ROOT),
        "SANDBOX_PREFIX": f"azsw-readme-{os.getpid()}",
    }
    done = subprocess.run(
        [checkout.COMMAND, "sandbox", "pulumi", *line.split(), "--stack=dev"],
        cwd=folder,
        env={**os.environ, **variables},
        capture_output=True,
        text=True,
        timeout=4 * SECONDS,
    )
    assert bool(done.returncode) is fails, done.stdout + done.stderr
    return done.stdout


@pytest.fixture
def program(tmp_path):
    """The folder of the README's program, with an empty stack."""
    test_programs.write_program(checkout.ROOT, "README.md", tmp_path)
    _replace(tmp_path / "__main__.py", "Cluster, ", "Cluster, NetworkOptions, ")
    _replace(tmp_path / "__main__.py", '"hosts":', f'{_NETWORK}, "hosts":')
    _replace(tmp_path / "compose.yaml", "image: nginx:1.27", "build: page")
    _replace(tmp_path / "Pulumi.yaml", "runtime:", f"{_PLUGINS}runtime:")
    (tmp_path / "page").mkdir()
    (tmp_path / "page/Dockerfile").write_text(_DOCKERFILE)
    _pulumi(tmp_path, "stack init")
    yield tmp_path
    _pulumi(tmp_path, "destroy --yes --skip-preview")


@pytest.mark.long
def test_the_program_keeps_serving_through_a_failed_release(program):
    _pulumi(program, "up --yes")
    (url,) = json.loads(_pulumi(program, "stack output urls --json")).values()
    waiting.wait_for(lambda: "nginx" in waiting.read_page(url), 60, "the page responds")
    _replace(program / "page/Dockerfile", "daemon off;", "no such directive;")
    host = urllib.parse.urlsplit(url).hostname

    with load.Load(80, host=host, requests=[("GET", "/", None)]) as visitors:
        visitors.wait_for_more(100)
        failure = _pulumi(program, "up --yes", fails=True)
        visitors.wait_for_more(500)

    assert "restored to its previous version" in failure
    assert visitors.tally.failures == []
