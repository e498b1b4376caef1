"""What bash completes after `azure-swarm`."""

import json
import os
import subprocess

import pytest

from tests import checkout, variations
from tests.upgrade import releases

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def variables(tmp_path_factory):
    """Those of a machine with our command, and a `pulumi` that has a release's state."""
    folder = tmp_path_factory.mktemp("machine")
    (folder / "state.json").write_text(json.dumps(releases.read("f74b921/dev").state))
    (folder / "azure-swarm").symlink_to(checkout.COMMAND)
    programs = {
        "pulumi": f'case "$*" in *"--stack test"*) cat {folder}/state.json ;; esac',
        "pulumi-language-python": "",
    }
    for name, body in programs.items():
        (folder / name).write_text(f"#!/bin/sh\n{body}\n")
        (folder / name).chmod(0o755)
    return {"HOME": str(folder), "PATH": f"{folder}:{os.environ['PATH']}"}


@pytest.mark.parametrize(
    ("line", "expected"),
    variations.sample(
        [
            ("azure-swarm st", ["status"]),
            ("azure-swarm status --w", ["--watch"]),
            ("azure-swarm status -s p", ["prod"]),
            ("azure-swarm status --cloud ", ["sandbox", "azure"]),
            ("azure-swarm ssh -s test --cloud azure --host m", ["manager-0"]),
            ("azure-swarm logs -s test --cloud azure shop_w", ["shop_web"]),
            ("azure-swarm -s p", ["prod"]),
            ("azure-swarm -y --cloud a", ["azure"]),
            ("azure-swarm -s prod st", ["status"]),
            ("azure-swarm -s test --cloud azure logs shop_w", ["shop_web"]),
            ("azure-swarm unknown ", []),
        ],
        every=5,
    ),
)
def test_the_command_completes_its_words(line, expected, variables):
    script = f"""
        eval "$(azure-swarm completion bash)"
        COMP_LINE='{line}' COMP_POINT={len(line)}
        $(complete -p azure-swarm | grep -o '_azure\\w*'); echo "${{COMPREPLY[@]}}"
    """

    output = subprocess.check_output(
        ["bash", "-c", script], cwd=checkout.ROOT, env=variables, text=True
    )

    assert output.split() == expected
