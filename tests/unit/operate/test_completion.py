"""What bash completes after `make` and `azure-swarm`.

The names of hosts and services come from a stand-in for `make`.
"""

import json
import os
import subprocess
import sys

import pytest

from tests import checkout
from tests.upgrade import releases

pytestmark = pytest.mark.slow

MAKE = """
make() {
    case "$*" in
        help) printf 'make TARGET\\n  status  Show\\n  ssh  Open\\n' ;;
        "--silent names STACK=test")
            printf 'HOST=worker-0\\nHOST=manager-0\\nSERVICE=shop_web\\n' ;;
    esac
}
"""


def complete(line, folder=str(checkout.ROOT)):
    """Return the completions at the end of a line. Bash splits words at =, too."""
    words = line.replace("=", " = ").split(" ")
    script = f"""
        . {checkout.ROOT}/tools/completion.bash; {MAKE}
        compopt() {{ :; }}
        cd {folder}; COMP_LINE='{line}'
        COMP_WORDS=({" ".join(words)} ''); COMP_CWORD={len(words) - 1}
        _azure_swarm; printf '%s\\n' "${{COMPREPLY[@]}}"
    """
    return subprocess.run(
        ["bash", "-c", script], capture_output=True, text=True, check=True
    ).stdout.split()


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("make st", ["status"]),
        ("make status ST", ["STACK="]),
        ("make status STACK=p", ["prod"]),
        ("make status CLOUD=", ["sandbox", "azure"]),
        ("make STACK=test ssh HOST=w", ["worker-0"]),
        ("make STACK=test logs SERVICE=", ["shop_web"]),
        ("make logs SERVICE=", []),
    ],
)
def test_targets_and_values_are_completed(line, expected):
    assert complete(line) == expected


def test_other_folders_have_no_completions_of_ours():
    assert complete("make st", "/") == []


@pytest.fixture(scope="module")
def variables(tmp_path_factory):
    """Those of a machine with our command, and a `pulumi` that has a release's state."""
    folder = tmp_path_factory.mktemp("machine")
    (folder / "state.json").write_text(json.dumps(releases.read("f74b921/dev").state))
    programs = {
        "azure-swarm": f'exec {sys.executable} -m azure_swarm "$@"',
        "pulumi": f'case "$*" in *"--stack test"*) cat {folder}/state.json ;; esac',
        "pulumi-language-python": "",
    }
    for name, body in programs.items():
        (folder / name).write_text(f"#!/bin/sh\n{body}\n")
        (folder / name).chmod(0o755)
    return {"HOME": str(folder), "PATH": f"{folder}:{os.environ['PATH']}"}


@pytest.mark.parametrize(
    ("line", "expected"),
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
