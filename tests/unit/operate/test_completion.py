"""What bash completes after `make`.

The names of hosts and services come from a stand-in for `make`.
"""

import subprocess

import pytest

from tests import checkout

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
