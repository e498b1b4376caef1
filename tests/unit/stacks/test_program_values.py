"""The variables and secrets that a program passes to `stacks.main`."""

import base64

import pulumi
import pytest

from azure_swarm import operate, testing
from azure_swarm.operate import program_values
from tests.unit.stacks import team

_COMPOSE = """
services:
  web: {image: 'nginx:1.27', environment: ['A=${A:?}', 'B=${B:-}'], secrets: [key]}
secrets:
  key: {file: key.txt}
"""
_PROGRAM = """
from pulumi_azure_native import resources
from azure_swarm import stacks

stacks.prepare()
group = resources.ResourceGroup("theirs")
stacks.main(variables={"A": group.name}, secrets={"key": group.name})
"""


def create_project(repository, program=_PROGRAM, prod="{}"):
    folder = team.create_project(repository, program, prod)
    (repository / "compose.yaml").write_text(_COMPOSE)
    return folder


def list_variables(deployed):
    spec = deployed.one("swarm:index:Service").inputs["spec"]
    return spec["TaskTemplate"]["ContainerSpec"]["Env"]


def test_outputs_reach_the_services(tmp_path, caplog):
    deployed = testing.deploy_stack(create_project(tmp_path), "prod")

    secret = deployed.one("swarm:index:Secret")
    assert list_variables(deployed) == ["A=theirs", "B="]
    assert base64.b64decode(secret.inputs["data"]) == b"theirs"
    assert "stacks." not in caplog.text


def test_the_program_overrides_settings_of_the_same_name_with_a_warning(
    tmp_path, caplog
):
    folder = create_project(tmp_path, prod="{notes:variables: {A: a, B: b}}")

    deployed = testing.deploy_stack(folder, "prod")

    assert list_variables(deployed) == ["A=theirs", "B=b"]
    assert (
        "The setting variables.A has no effect, because the program passes A to "
        "stacks.main(). Remove the setting."
    ) in caplog.text


def test_a_resource_between_prepare_and_main_is_tagged_and_locked(tmp_path):
    program = _PROGRAM.replace("group =", 'resources.ResourceGroup("unused")\ngroup =')
    folder = create_project(tmp_path, program, "{notes:protect: true}")

    deployed = testing.deploy_stack(folder, "prod")

    group = deployed.one("azure-native:resources:ResourceGroup", "unused")
    lock = deployed.one("azure-swarm:components:StackLock", "stack-lock")
    assert group.inputs["tags"] == {"project": "notes", "environment": "prod"}
    assert "unused" in lock.depends_on


def test_a_resource_before_prepare_causes_a_warning(tmp_path, caplog):
    folder = create_project(tmp_path, _PROGRAM.replace("stacks.prepare()", ""))

    testing.deploy_stack(folder, "prod")

    assert (
        "Resource 'theirs' is missing the stack's tags and protection. "
        "Call stacks.prepare() before you declare it."
    ) in caplog.text


@pytest.mark.parametrize(
    ("arguments", "refusal"),
    [
        ("variables={'A': 1.5}", r"stacks\.main\(\): variables\['A'\] must be"),
        ("secrets={'key': ''}", r"stacks\.main\(\): secrets\['key'\] must be"),
    ],
)
def test_an_invalid_value_is_refused(tmp_path, arguments, refusal):
    program = team.PROGRAM.replace("main()", f"main({arguments})")

    with pytest.raises(pulumi.RunError, match=refusal):
        testing.deploy_stack(create_project(tmp_path, program), "prod")


def test_commands_read_the_values_without_deploying(tmp_path):
    program = _PROGRAM.replace('{"A"', '{"B": 7, "A"') + "raise AssertionError"

    values = program_values.read(create_project(tmp_path, program), "prod", {})

    assert values.plain_variables == {"B": 7}
    assert list(values.list_outputs()) == ["variables.A", "secrets.key"]


def test_commands_do_not_run_a_program_that_passes_no_values(tmp_path):
    folder = create_project(tmp_path, f"raise AssertionError\n{team.PROGRAM}")

    assert program_values.read(folder, "prod", {}).variables == {}


def test_commands_explain_a_program_that_fails_against_mocks(tmp_path):
    folder = create_project(tmp_path, f"import missing\n{_PROGRAM}")

    with pytest.raises(operate.ToolError, match="No module named 'missing'"):
        program_values.read(folder, "prod", {})
