"""A preview says which new machines Azure will refuse, before anything is created."""

import pytest

from tests.doubles import azure_cli
from tests.edits.small_stack import SmallStack
from tests.sandbox import pulumi_project

_OWN = {"operatorNetworks": ["20.1.2.3/32"]}
_EMPTY = azure_cli.make_usage("standardBASv2Family", "Standard BASv2 Family vCPUs", 0)
_PROBLEM = (
    "Your quota 'Standard BASv2 Family vCPUs' has 0 vCPUs free in westeurope, but"
)


@pytest.fixture
def stack(tmp_path):
    """Return an environment whose program believes that it runs on Azure."""
    azure_cli.install(tmp_path, usages=[_EMPTY])
    with SmallStack(tmp_path).open() as opened:
        opened.configure(**_OWN)
        opened.project._variables |= {"PATH": f"{tmp_path}:{pulumi_project.PATH}"}
        yield opened


def preview(stack):
    """Return the output of a preview."""
    azure = stack.project._azure.pop("ARM_METADATA_HOSTNAME")
    output = stack.project._run("preview").stdout
    stack.project._azure["ARM_METADATA_HOSTNAME"] = azure
    return output


@pytest.mark.long
def test_only_new_machines_are_checked(stack, tmp_path):
    assert f"{_PROBLEM} net-jump, manager-0, worker-0 need 6" in preview(stack)
    assert stack.project.up().error == ""
    (tmp_path / "az.log").unlink()

    assert _PROBLEM not in preview(stack)
    assert not (tmp_path / "az.log").exists()

    stack.configure(workers=2, **_OWN)
    assert f"{_PROBLEM} worker-1 need 2" in preview(stack)
