"""checkov's findings about the templates of test, of prod, and of prod with every option.

tools/policy/skips.yaml has the reason for each finding that we accept. The test fails
on any other finding, and on a reason that is no longer needed.
"""

import json
import subprocess
from typing import Any

import pytest
import yaml

from azure_swarm.arm import template
from tests import judges
from tests.unit.stacks import environments

# In CI, our own policies and the golden templates cover the same resources.
pytestmark = pytest.mark.long

_SKIPS: list[dict[str, Any]] = yaml.safe_load(
    (environments.ROOT / "tools/policy/skips.yaml").read_text(encoding="utf-8")
)
_ENVIRONMENTS = ("test", "prod", "everything")
# prod with a secret in its machines' user-data.
_LEAK = "leak"
_SECRET = "# https://ours.blob.core.windows.net"
# checkov searches the user-data of a machine as one text, which takes 40 seconds.
# Searching each line finds the same, since none of its patterns needs a line break.
_CHECKOV = """
import runpy
from checkov.common.util import secrets
search = secrets.string_has_secrets
secrets.string_has_secrets = lambda text, *kinds: any(search(line, *kinds) for line in text.splitlines())
runpy.run_module("checkov.main", run_name="__main__")
"""


@pytest.fixture(scope="module")
def templates(tmp_path_factory):
    """Return a folder with the templates."""
    folder = tmp_path_factory.mktemp("templates")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(environments.ROOT)
        for name in _ENVIRONMENTS:
            text = template.format_template(environments.deploy_judged(name).resources)
            (folder / f"{name}.json").write_text(text, encoding="utf-8")
    leak = (
        (folder / "prod.json")
        .read_text(encoding="utf-8")
        .replace("#cloud-config", f"#cloud-config\\n{_SECRET}")
    )
    (folder / f"{_LEAK}.json").write_text(leak, encoding="utf-8")
    return folder


@pytest.fixture(scope="module")
def report(templates):
    """Return checkov's report about the templates."""
    command = [
        str(judges.find_program("checkov")),
        "-c",
        _CHECKOV,
        "--directory",
        str(templates),
        "--framework",
        "arm",
    ]
    options = ["--output", "json", "--compact", "--skip-download", "--soft-fail"]
    done = subprocess.run(
        [*command, *options],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
        check=True,
    )
    parsed: dict[str, Any] = json.loads(done.stdout)
    return parsed


def _get_type(finding):
    """Return the type in `type.name`.

    A type has one dot, and a name may be an expression with more.
    """
    return ".".join(finding["resource"].split(".")[:2])


def _list_findings(report, name):
    """List what checkov reports about a template, by check and type of resource, with
    the name of the check.
    """
    failed = [
        finding
        for finding in report["results"]["failed_checks"]
        if finding["file_path"] == f"/{name}.json"
    ]
    return {
        (finding["check_id"], _get_type(finding)): finding["check_name"]
        for finding in failed
    }


@pytest.mark.parametrize("name", _ENVIRONMENTS)
def test_checkov_reports_only_what_is_accepted_with_a_reason(name, report):
    findings = _list_findings(report, name)

    accepted = [
        (id_, type_)
        for skip in _SKIPS
        for type_, stacks_ in skip.get("reported", {}).items()
        if name in stacks_
        for id_ in skip["ids"]
    ]
    assert sorted(findings) == sorted(accepted), findings


def test_checkov_finds_a_secret_in_user_data(report):
    found = _list_findings(report, _LEAK).keys() - _list_findings(report, "prod").keys()

    assert found == {("CKV_AZURE_45", "Microsoft.Compute/virtualMachines")}


def test_checkov_reads_every_resource(report):
    types = {_get_type(check) for check in report["results"]["passed_checks"]}

    assert report["summary"]["parsing_errors"] == 0
    assert {
        "Microsoft.Compute/virtualMachines",
        "Microsoft.ContainerRegistry/registries",
    } <= types
    assert report["summary"]["passed"] > 80
