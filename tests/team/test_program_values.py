"""Commands that load the compose files themselves know the values of the program."""

import gc
import io
import runpy
from unittest import mock

import pytest

from azure_swarm import scaffold
from azure_swarm.engine_api import Service
from tests.team.lab import FAST, WEB

_PROGRAM = """
from pulumi_azure_native import resources
from azure_swarm import stacks

stacks.prepare()
group = resources.ResourceGroup("own", resource_group_name="own", location="westus")
stacks.main(variables={"HOST": group.name, "TAG": 9}, secrets={"key": "MARKER"})
"""
_PLAIN_PROGRAM = """
from azure_swarm import stacks

stacks.main(variables={"HOST": "plain", "TAG": 9}, secrets={"key": "MARKER"})
"""
_LABELS = {
    "traefik.http.routers.notes.rule": "Host(`notes.acme.com`)",
    "traefik.http.services.notes.loadbalancer.server.port": "80",
}
_SERVICES = {
    "web": {
        **WEB,
        "environment": {"HOST": "${HOST:?}"},
        "secrets": ["key"],
        "deploy": {**FAST, "labels": _LABELS},
    },
    "cache": {"image": "redis:${TAG:?}", "deploy": FAST},
}


def start(lab, program, stacks=("dev",)):
    ada = lab.start(_SERVICES, stacks=stacks, secrets={"key": {"file": "key.txt"}})
    ada.write("deploy/__main__.py", program)
    return ada


def list_variables(lab, service, stack="dev"):
    return lab.specs(stack)[service]["TaskTemplate"]["ContainerSpec"]["Env"]


def test_a_release_is_promoted_with_the_outputs_of_the_target(fast_lab):
    program = _PROGRAM.replace('name="own"', "name=pulumi.get_stack()")
    ada = start(fast_lab, f"import pulumi\n{program}", ("test", "prod"))
    ada.release("v1", "test")

    promoted = ada.must("promote --from test -s prod --yes")

    assert "did not run that image" not in promoted.text
    assert list_variables(fast_lab, "notes_web", "prod") == ["HOST=prod"]
    assert Service(fast_lab.specs("prod")["notes_cache"]).image.startswith("redis:9")


@pytest.mark.long
def test_init_and_the_generated_tests_do_not_miss_the_values(fast_lab):
    ada = start(fast_lab, _PROGRAM)

    report = ada.must("init", cloud=None).text
    web = scaffold.deploy(ada.folder / "deploy", "dev").one(
        "swarm:index:Service", "notes_web"
    )

    assert "variables.HOST" not in report
    assert "secrets.key" not in report
    assert web.inputs["spec"]["TaskTemplate"]["ContainerSpec"]["Env"] == ["HOST=own"]


@pytest.mark.long
def test_env_says_that_the_program_overrides_an_entry(fast_lab):
    ada = start(fast_lab, _PROGRAM)
    ada.write(".env", "HOST=a\n")
    ada.must("env import")

    with mock.patch("sys.stdin", io.TextIOWrapper(io.BytesIO(b"b\n"))):
        changed = ada.must("env set HOST")

    assert "The program passes HOST, which overrides .env." in changed.text


@pytest.mark.long
def test_a_preview_environment_refuses_outputs(fast_lab):
    ada = start(fast_lab, _PROGRAM)
    ada.set("dev", sites="true", publicPorts=[80, 443])
    ada.release("v1")

    refused = ada.run("branch up pr-1")

    assert refused.code == 1
    assert "passes to stacks.main(): variables.HOST." in refused.text


@pytest.mark.long
def test_a_preview_environment_gets_plain_values(lab):
    ada = start(lab, _PLAIN_PROGRAM)
    ada.set("dev", sites="true", publicPorts=[80, 443])
    ada.release("v1")

    ada.must("branch up pr-1")

    assert list_variables(lab, "pr-1_web") == ["HOST=plain"]


_DERIVING = """
import pulumi
from pulumi_azure_native import dbforpostgresql
from azure_swarm import stacks

stacks.prepare()
hub = pulumi.StackReference("organization/hub/shared")
server = dbforpostgresql.Server("db", resource_group_name="own", location="westus")
stacks.main(variables={"HOST": %s, "TAG": 9}, secrets={"key": %s})
"""


def run_generated_tests(ada):
    tests = runpy.run_path(str(ada.folder / "deploy/test_stacks.py"))
    tests["test_the_hosts_can_run_the_services"]("dev")
    tests["test_no_database_faces_the_internet"]("dev")
    tests["test_prod_has_its_managers_and_is_protected"]()


@pytest.mark.long
@pytest.mark.parametrize(
    "value",
    [
        'hub.require_output("host")',
        'pulumi.Output.concat("pg://", server.fully_qualified_domain_name)',
    ],
    ids=["reference", "derived"],
)
def test_outputs_that_the_mocks_do_not_know_fail_no_command(fast_lab, value, caplog):
    ada = start(fast_lab, _PROGRAM)
    ada.set("prod", managers="3")
    cost = ada.must("cost -s prod --json", cloud=None).json["month"]
    ada.write("deploy/__main__.py", _DERIVING % (value, value))
    ada.write(".env", "A=a\n")

    assert ada.must("cost -s prod --json", cloud=None).json["month"] == cost
    run_generated_tests(ada)
    ada.must("env import -s dev")
    gc.collect()
    assert "never retrieved" not in caplog.text


def test_an_open_database_is_found_despite_unknown_outputs(fast_lab):
    variables = {"POSTGRES_PASSWORD": "${HOST:?}"}
    db = {"image": "postgres:17", "ports": ["5432:5432"], "environment": variables}
    ada = fast_lab.start({"db": db}, stacks=())
    ada.set("dev", publicPorts=[5432])
    program = _DERIVING.replace(', secrets={"key": %s}', "")
    ada.write("deploy/__main__.py", program % 'hub.get_output("host")')

    assert scaffold.list_open_databases(scaffold.deploy(ada.folder / "deploy", "dev"))


def test_the_generated_tests_check_the_protection_in_an_existing_group(fast_lab):
    ada = start(fast_lab, _PLAIN_PROGRAM, ())
    ada.set("prod", managers="3", existingResourceGroup="rg-apps")

    run_generated_tests(ada)

    ada.set("prod", protect="false")
    with pytest.raises(AssertionError):
        run_generated_tests(ada)
