"""What the manual of 0.5.0 shows keeps working, or has its upgrade step in CHANGELOG.md."""

import pathlib
import re

import pytest

from azure_swarm.compose import reference
from tests.unit import test_programs
from tests.upgrade import offers, project, releases, signatures

_RELEASE = "b4495a7"
_HEADING = "\n## 0.5.0\n"
# docs/api/resources.md shows the provider's schema, from which this module is generated.
_SDK = "azure_swarm.providers.swarm.sdk"


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    """The program, the manual and the examples of the release."""
    folder = tmp_path_factory.mktemp("files")
    releases.unpack_files(_RELEASE, folder)
    return folder


def list_without_step(names):
    """List the names that the changelog of the later versions does not quote in backticks."""
    changelog = (project.ROOT / "CHANGELOG.md").read_text()
    later = changelog[: changelog.index(_HEADING)]
    return sorted({*names} - {*re.findall(r"`([^`\n]+)`", later)})


def test_only_a_name_that_a_later_version_quotes_has_a_step():
    names = ["make backup", "make never", "replaceHosts"]

    assert list_without_step(names) == ["make never", "replaceHosts"]


def test_examples_and_documented_programs_pass_their_tests(tmp_path):
    releases.unpack_files(_RELEASE, tmp_path)
    for document in test_programs.HEADINGS:
        folder = tmp_path / "examples" / pathlib.Path(document).stem
        folder.mkdir()
        test_programs.write_program(tmp_path, document, folder)

    done = test_programs.run_tests(tmp_path / "examples")

    assert done.returncode == 0, done.stdout + done.stderr


def test_make_has_its_targets_and_their_variables(files):
    offered = offers.read_make_targets(files)
    found = offers.read_make_targets(project.ROOT)

    gone = [f"make {target}" for target in offered.keys() - found.keys()]
    for target in offered.keys() & found.keys():
        gone += offered[target] - found[target]

    assert {"STACK", "KEEP_IMAGES"} <= offered["up"]
    assert list_without_step(gone) == []


def test_commands_have_their_options(files):
    offered = offers.list_commands(files)

    gone = offered - offers.list_commands(project.ROOT)

    assert {"azure-swarm logs --follow", "azure-swarm COMMAND -s"} <= offered
    assert list_without_step(gone) == []


def test_the_scripts_and_files_exist(files):
    offered = offers.list_files(files)

    gone = [path for path in offered if not (project.ROOT / path).exists()]

    assert "sandbox/run" in offered
    assert list_without_step(gone) == []


def test_settings_keep_their_types(files):
    offered = offers.read_settings(files)

    changed = offered.items() - offers.read_settings(project.ROOT).items()

    assert "workers" in offered
    assert list_without_step(key for key, _ in changed) == []


def test_compose_keys_have_an_effect(files):
    offered = offers.list_compose_keys((files / "docs/api/compose-keys.md").read_text())

    gone = offered - offers.list_compose_keys(reference.make_markdown())

    assert "services.*.image" in offered
    assert list_without_step(gone) == []


def test_components_and_resources_have_their_fields(files):
    offered = offers.read_page((files / "docs/api/components.md").read_text())
    source = files / f"{_SDK.replace('.', '/')}.py"
    offered |= offers.read_source(source.read_text(), _SDK)

    assert list_without_step(offers.list_broken(offered)) == []


def test_python_names_accept_their_arguments(files):
    released = signatures.read(files)
    shown = set(re.findall(r"\w+", offers.read_code(files)))

    broken = signatures.list_broken(released, signatures.read(project.ROOT), shown)

    assert {"azure_swarm.testing.deploy", "azure_swarm.stacks.main"} <= released.keys()
    assert list_without_step(broken) == []


@pytest.mark.parametrize(
    ("function", "expected"),
    [
        (lambda a, b=1, new=1, *, c=1: None, []),
        (lambda a, b=1: None, ["f(c)"]),
        (lambda a, b, *, c=1: None, ["f(b)"]),
        (lambda a, *, b=1, c=1: None, ["f"]),
    ],
)
def test_only_a_signature_that_breaks_documented_calls_is_reported(function, expected):
    before = signatures.describe(lambda a, b=1, *, c=1, hidden=1: None)
    released = {"f": before, "undocumented": before}
    current = {"f": signatures.describe(function)}

    assert list(signatures.list_broken(released, current, {*"fabc"})) == expected
