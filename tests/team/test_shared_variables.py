"""A stack's variables add to the project's, and those that it stores encrypted stay secret."""

import io
import re
from unittest import mock

import pytest
import yaml

import azure_swarm
from azure_swarm.compose import pulumi_files
from azure_swarm.engine_api import Service
from azure_swarm.scaffold import trial
from tests.team import released_version
from tests.team.lab import FAST, WEB
from tests.team.own_programs import Program

KEY = "a-long-mail-key"
STORE_KEY = f"config set --secret --path variables.MAIL_KEY {KEY}"
SHARED = {"COMPOSE_PROFILES": "queue", "OPEN_SIGNUP": "false"}
VARIABLES = {"OPEN_SIGNUP": "${OPEN_SIGNUP-true}", "MAIL_KEY": "${MAIL_KEY:-}"}
OWN = {"B": "own", "C": pulumi_files.UNSET}
MERGED = {"A": "7", "B": "own", "C": "default"}
NGINX = {"image": "nginx:1.27", "deploy": FAST}
SERVICES = {
    "web": {**WEB, "environment": VARIABLES},
    "worker": {"image": "box:1", "profiles": ["queue"], "deploy": FAST},
}
PASS_SETTING = """
variables = pulumi.Config().get_object("variables") or {}
Cluster("shop", ARGS | {"defaults_version": 3, "variables": variables})
"""


def share(person, variables):
    """Write the variables of Pulumi.yaml."""
    file = person.folder / "deploy/Pulumi.yaml"
    project = yaml.safe_load(file.read_text())
    project.setdefault("config", {})["variables"] = {"value": variables}
    file.write_text(yaml.safe_dump(project))


def read_variables(spec):
    return dict(entry.partition("=")[::2] for entry in Service(spec).environment)


def read_web(lab):
    return read_variables(lab.specs()["notes_web"])


def list_tasks(lab):
    return {name: lab.tasks(name) for name in lab.specs()}


def deploy_as_0_5_0(ada):
    """Deploy the stack's own variables, and record the version that ignored all others."""
    ada.commit()
    with mock.patch.object(azure_swarm, "__version__", "0.5.0"):
        ada.must("up --yes")


def follow(ada, refusal):
    """Run the commands of a refusal, and return the names of the variables that they set."""
    lines = re.findall(
        r"azure-swarm (pulumi config set .*) --cloud azure", refusal.text
    )
    for line in dict.fromkeys(lines):
        ada.must(line)
    return sorted({re.search(r"variables\.(\w+)", line)[1] for line in lines})


def test_storing_a_password_keeps_the_shared_variables(fast_lab):
    ada = fast_lab.start(SERVICES)
    share(ada, SHARED)
    ada.release("v1")
    worker = fast_lab.tasks("notes_worker")

    ada.must(f"pulumi {STORE_KEY} -s dev")
    ada.must("up --yes")

    assert read_web(fast_lab) == {"OPEN_SIGNUP": "false", "MAIL_KEY": KEY}
    assert worker
    assert fast_lab.tasks("notes_worker") == worker
    assert KEY not in ada.pulumi("stack export -s dev").text


def start_site(lab):
    """Return a checkout whose stack inherits A, overrides B, and unsets C."""
    labels = {
        "traefik.http.routers.notes.rule": "Host(`${DOMAIN:?}`)",
        "traefik.http.services.notes.loadbalancer.server.port": "80",
    }
    variables = {"A": "${A:?}", "B": "${B:?}", "C": "${C-default}"}
    web = {**WEB, "environment": variables, "deploy": {**FAST, "labels": labels}}
    ada = lab.start({"web": web})
    share(ada, {"DOMAIN": "notes.acme.com", "A": 7, "B": "shared", "C": "shared"})
    ada.set("dev", sites="true", publicPorts=[80, 443], variables=OWN)
    return ada


def test_the_commands_read_the_programs_variables(fast_lab):
    ada = start_site(fast_lab)
    convert = "convert compose.yaml --as-deployed --variables deploy/Pulumi.dev.yaml"

    deployed = ada.release("v1")
    converted = ada.must(f"compose {convert} --stack notes", cloud=None)
    ada.write(".env", "")
    ada.must("env import")
    notes = {}
    for name in ("A", "C"):
        with mock.patch("sys.stdin", io.TextIOWrapper(io.BytesIO(b"value"))):
            notes[name] = ada.must(f"env set {name}").text
    settings = trial.read_settings(ada.folder / "deploy", "dev")

    assert read_web(fast_lab) == MERGED
    assert not re.search(r"variables\.\w+ has no effect", deployed.text)
    assert dict(re.findall(r'"([ABC])=(\w+)"', converted.text)) == MERGED
    assert "also sets variables.A" in notes["A"]
    assert "also sets" not in notes["C"]
    assert settings["variables"] == {"DOMAIN": "notes.acme.com", "A": 7, **OWN}


@pytest.mark.long
def test_a_preview_environment_gets_the_same_variables(lab):
    ada = start_site(lab)
    ada.release("v1")

    ada.must("branch up fix --yes")

    webs = [spec for name, spec in lab.specs().items() if name.endswith("_web")]
    assert list(map(read_variables, webs)) == [MERGED, MERGED]


def test_an_invalid_shared_variable_is_refused(fast_lab):
    ada = fast_lab.start(SERVICES)
    share(ada, {"OPEN_SIGNUP": ["false"]})
    ada.set("dev", variables={"MAIL_KEY": "key"})

    refused = ada.run("up --yes")

    assert refused.code == 1
    assert "Pulumi.yaml: variables['OPEN_SIGNUP'] must be a string" in refused.text
    assert not fast_lab.specs()


def test_an_own_program_keeps_secrets_and_shared_variables(lab):
    program = Program(lab, PASS_SETTING, web={**NGINX, "environment": VARIABLES})
    share(program.ada, {"OPEN_SIGNUP": "false"})
    program.pulumi(STORE_KEY)

    program.up()

    (spec,) = program.machines.swarm.objects.list_specs()
    assert read_variables(spec) == {"OPEN_SIGNUP": "false", "MAIL_KEY": KEY}
    state = program.pulumi("stack export")
    assert "OPEN_SIGNUP=false" in state
    assert KEY not in state


@pytest.mark.long
def test_an_upgrade_encrypts_the_variable_of_an_own_program(lab, tmp_path):
    old = released_version.ReleasedVersion("b4495a7", tmp_path / "old")
    program = Program(lab, PASS_SETTING, web={**NGINX, "environment": VARIABLES})
    program.pulumi(STORE_KEY)
    old.must(program.ada, "pulumi up -s dev --yes --skip-preview")
    assert KEY in program.pulumi("stack export")
    tasks = set(program.machines.swarm.objects.tasks)

    program.up()

    assert KEY not in program.pulumi("stack export")
    assert set(program.machines.swarm.objects.tasks) == tasks


@pytest.mark.long
def test_a_stack_of_0_5_0_keeps_its_values(lab, tmp_path):
    old = released_version.ReleasedVersion("b4495a7", tmp_path / "old")
    ada = old.start(lab, SERVICES)
    share(ada, SHARED)
    ada.must(f"pulumi {STORE_KEY} -s dev")
    ada.commit()
    old.must(ada, "up --yes")
    tasks = list_tasks(lab)
    state = ada.pulumi("stack export -s dev").json["deployment"]["resources"]

    refused = ada.pulumi("up -s dev --yes --skip-preview")

    assert refused.code
    assert KEY not in refused.text
    after = ada.pulumi("stack export -s dev").json["deployment"]["resources"]
    assert {one["urn"] for one in after} == {one["urn"] for one in state}

    assert follow(ada, refused) == sorted(SHARED)
    ada.must("up --yes")

    assert read_web(lab) == {"OPEN_SIGNUP": "true", "MAIL_KEY": KEY}
    assert list_tasks(lab) == tasks


def test_an_upgrade_refuses_once_and_its_commands_keep_the_values(fast_lab):
    variables = {
        **VARIABLES,
        "TOKEN": "${TOKEN}",
        "PASSED": None,
        "SAME": "${SAME:-1}",
        "NESTED": "${FIRST:+${SECOND}}",
    }
    web = {
        **WEB,
        "build": {"context": "web", "args": ["ARGUMENT"]},
        "environment": variables,
        "env_file": "web.env",
    }
    files = {".env": "TOKEN=from-dotenv\n", "web.env": "LEVEL=from-env-file\n"}
    ada = fast_lab.start(SERVICES | {"web": web}, files)
    ada.must("env import")
    ada.must(f"pulumi {STORE_KEY} -s dev")
    deploy_as_0_5_0(ada)
    changing = ["ARGUMENT", "LEVEL", "PASSED", "SECOND", "TOKEN"]
    harmless = {"FIRST": "1", "SAME": "1", "UNUSED": "1"}
    share(ada, SHARED | dict.fromkeys(changing, "shared") | harmless)
    tasks = list_tasks(fast_lab)

    refused = ada.run("up --yes")

    assert refused.code == 1
    assert not re.search(f"{KEY}|from-dotenv|from-env-file", refused.text)
    assert list_tasks(fast_lab) == tasks

    assert follow(ada, refused) == sorted([*changing, *SHARED])
    ada.must("up --yes")

    assert list_tasks(fast_lab) == tasks

    ada.must("pulumi config rm --path variables.OPEN_SIGNUP -s dev")
    ada.must("up --yes")

    assert read_web(fast_lab)["OPEN_SIGNUP"] == "false"


def test_status_and_rollback_work_before_the_values_are_chosen(fast_lab):
    ada = fast_lab.start(SERVICES)
    ada.set("dev", variables={"MAIL_KEY": "key"})
    for version in ("v1", "v2"):
        ada.code(version)
        deploy_as_0_5_0(ada)
    share(ada, {"OPEN_SIGNUP": "false"})

    ada.must("status")
    ada.must("rollback --yes")

    assert fast_lab.running()["web"] == "v1"
    assert "no longer hide" in ada.run("up --yes").text

    ada.must("pulumi config set --path variables.OPEN_SIGNUP false -s dev")
    ada.must("up --yes")

    assert read_web(fast_lab)["OPEN_SIGNUP"] == "false"


@pytest.mark.parametrize(
    "files",
    [{}, pytest.param({".env": "OPEN_SIGNUP=maybe\n"}, marks=pytest.mark.long)],
)
def test_a_shared_value_that_is_deployed_is_not_refused(fast_lab, files):
    ada = fast_lab.start(SERVICES, files)
    if files:
        ada.must("env import")
    share(ada, SHARED)
    deploy_as_0_5_0(ada)
    ada.must(f"pulumi {STORE_KEY} -s dev")

    ada.must("up --yes")

    assert read_web(fast_lab) == {"OPEN_SIGNUP": "false", "MAIL_KEY": KEY}
    assert fast_lab.tasks("notes_worker")


@pytest.mark.long
def test_releasing_one_application_does_not_skip_the_others_check(lab, tmp_path):
    old = released_version.ReleasedVersion("b4495a7", tmp_path / "old")
    other = yaml.safe_dump({"services": {"api": {**NGINX, "environment": VARIABLES}}})
    ada = old.start(lab, {"web": WEB}, files={"other/compose.yaml": other})
    applications = ["notes=../compose.yaml", "other=../other/compose.yaml"]
    ada.set("dev", applications=applications, variables={"MAIL_KEY": "key"})
    share(ada, {"OPEN_SIGNUP": "false"})
    ada.commit()
    old.must(ada, "up --yes")
    tasks = list_tasks(lab)

    assert "has not updated the hosts" in ada.run("up notes --yes").text
    refused = ada.run("up --keep-images --yes")

    assert follow(ada, refused) == ["OPEN_SIGNUP"]
    ada.must("up --keep-images --yes")
    ada.must("up notes --yes")
    ada.must("up --yes")
    assert list_tasks(lab) == tasks
