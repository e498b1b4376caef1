"""The tables of tests/README.md cover every command, with tests that CI runs."""

import re
import subprocess
import sys

from azure_swarm.cli import commands
from tests import checkout, manual

_PAGE = manual.read_page("tests/README.md")
_ROWS = re.findall(r"^\| (.+?) \| `(smoke\.py|\S+::\w+)` \|", _PAGE, re.MULTILINE)


def test_every_command_has_a_row():
    features = " ".join(feature for feature, _ in _ROWS)

    assert {*commands.list_names()} - {*re.findall("`(.+?)`", features)} == set()


def test_the_named_files_exist():
    files = re.findall(r"`([\w/]+\.py)", _PAGE)

    assert [
        file for file in files if not (checkout.ROOT / "tests" / file).exists()
    ] == []


def test_every_named_test_has_a_case_that_is_not_long():
    named = {f"tests/{test}" for _, test in _ROWS if "::" in test}
    files = sorted({test.partition("::")[0] for test in named})
    collect = ("pytest", "--collect-only", "--quiet", "-m", "not long", *files)

    output = subprocess.check_output(
        [sys.executable, "-m", *collect], cwd=checkout.ROOT, text=True
    )

    assert named - {line.partition("[")[0] for line in output.splitlines()} == set()
