"""The examples in YAML, TypeScript and Go deploy to the sandbox.

They have one name, and so take turns on one stack: each brings a page of its own.
"""

import json
import os
import shutil
import sys

import pytest
import yaml

from tests import checkout, waiting
from tests.languages import programs

_EXAMPLES = checkout.ROOT / "examples"
# Your own sandbox may have the usual addresses.
_SPACE = "10.146.0.0/16"
_ADDED_INPUTS = {
    # CI runs this one, and saves two hosts.
    "yaml": (
        "Pulumi.yaml",
        "applications:",
        f"addressSpace: {_SPACE}\n      workers: 0\n      ",
    ),
    "typescript": ("index.ts", "applications:", f'addressSpace: "{_SPACE}", '),
    "go": ("main.go", "Applications:", f'AddressSpace: pulumi.String("{_SPACE}"), '),
}
_INSTALL = {"typescript": programs.install_typescript, "go": programs.install_go}


def _pulumi(folder, *arguments):
    runtime = yaml.safe_load((folder / "Pulumi.yaml").read_text())["runtime"]
    return programs.run(
        folder,
        checkout.COMMAND,
        "sandbox",
        "pulumi",
        *arguments,
        "--stack=dev",
        "--non-interactive",
        PATH=f"{os.environ['PATH']}:{programs.find_host(runtime)}",
        SANDBOX_PREFIX=f"azsw-languages-{os.getpid()}",
    )


def _command(folder, *words):
    return programs.run(
        folder,
        *(sys.executable, "-m", "azure_swarm", *words),
        PYTHONPATH=str(checkout.ROOT),
        SANDBOX_PREFIX=f"azsw-languages-{os.getpid()}",
    )


def _lay_out(folder, language):
    """Put an example in the place of the one before, with a page that names its language."""
    for entry in set(folder.iterdir()) - {folder / ".sandbox"}:
        shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
    ignored = shutil.ignore_patterns(".sandbox", "sdks", "node_modules")
    shutil.copytree(_EXAMPLES / language, folder, ignore=ignored, dirs_exist_ok=True)

    name, before, line = _ADDED_INPUTS[language]
    program = (folder / name).read_text()
    (folder / name).write_text(program.replace(before, line + before))
    # The tests do not reach Docker Hub.
    shutil.copy(_EXAMPLES / "smallest/compose.yaml", folder)
    shutil.copytree(_EXAMPLES / "smallest/web", folder / "web")
    (folder / "web/index.html").write_text(language)


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """The folder of a program, two below the plugin, as in the repository."""
    root = tmp_path_factory.mktemp("languages")
    (root / "plugin").symlink_to(programs.PLUGIN)
    folder = root / "examples/shop"
    # No other program finds the provider that this one installs.
    (folder / ".sandbox/pulumi/plugins").mkdir(parents=True)
    _lay_out(folder, "yaml")
    _pulumi(folder, "stack", "init")
    yield folder
    _pulumi(folder, "destroy", "--yes", "--skip-preview")


def test_the_page_shows_the_program_in_yaml_which_has_ten_lines():
    program = (_EXAMPLES / "yaml/Pulumi.yaml").read_text()

    assert program in (checkout.ROOT / "docs/api/languages.md").read_text()
    assert len(program.splitlines()) == 10


@pytest.mark.parametrize(
    "language",
    [
        "yaml",
        pytest.param("typescript", marks=pytest.mark.long),
        pytest.param("go", marks=pytest.mark.long),
    ],
)
def test_an_example_serves_its_page(project, language):
    _lay_out(project, language)
    if language in _INSTALL:
        _INSTALL[language](project)

    _pulumi(project, "up", "--yes", "--skip-preview")

    urls = json.loads(_pulumi(project, "stack", "output", "urls", "--json"))
    url = urls["web_page:80"]
    waiting.wait_for(
        lambda: waiting.read_page(url) == language, 60, "the new page answers"
    )
    assert _command(project, "url").split() == [url]
    status = json.loads(_command(project, "status", "--json"))
    assert list(status["services"]) == ["web_page"]
