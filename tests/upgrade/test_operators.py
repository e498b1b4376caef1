"""On Azure itself, hosts that nobody reaches are refused before anything exists.

What runs already goes on.
"""

import pytest

from tests import manual
from tests.sandbox import pulumi_project
from tests.upgrade import project, releases

COMMAND = (
    "./azure-swarm pulumi config set --path 'operatorNetworks[0]' \"$(curl -4s "
    'https://ifconfig.me)/32" -s dev --cloud azure'
)


@pytest.fixture
def azure(tmp_path):
    """The stack dev with this repository's settings, before the first `up`."""
    program = tmp_path / "program"
    project.lay_out(program, project.ROOT, "dev")
    for settings in project.ROOT.glob("Pulumi.*.yaml"):
        (program / settings.name).write_text(settings.read_text())
    curl = tmp_path / "curl"
    curl.write_text("#!/bin/sh\necho 20.1.2.3\n")
    curl.chmod(0o755)
    # The program believes that it is on Azure. The provider, in this process, still
    # sends its requests to the sandbox.
    variables = {
        "ARM_METADATA_HOSTNAME": "",
        "PATH": f"{tmp_path}:{pulumi_project.PATH}",
        "PULUMI_SKIP_CONFIRMATIONS": "true",
    }
    with project.Project(program, "dev", variables).open() as opened:
        yield opened


def test_a_new_environment_needs_the_operators_own_network(azure):
    refused = azure.up()

    assert (
        "operator_networks must be a list with the public network that you connect from"
        in refused.error
    )
    assert COMMAND in refused.error
    assert [urn for urn in refused.changes if "::azure-native:" in urn] == []


def test_the_manuals_commands_deploy_prod(azure):
    block = manual.read_code("docs/azure-reference.md#with-plain-pulumi")

    azure.type(block)


@pytest.mark.long
def test_an_environment_of_an_older_release_goes_on_with_a_warning(azure):
    azure.restore(releases.read("6c9ab74/dev"))

    assert azure.preview().error == ""
