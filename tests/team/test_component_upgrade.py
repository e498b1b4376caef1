"""A program without `Cluster` that 0.5.0 deployed with version 3 gets the defaults gently."""

import json

import pytest

from azure_swarm.engine_api import Service, databases
from tests.team import notes
from tests.team.own_programs import FAST, Program

_CODE = """
from azure_swarm import ClusterNetwork, ContainerHost
network = ClusterNetwork("net", {"access_options": ACCESS})
host = ContainerHost("manager-0", {"network": network})
model = read_compose_files("notes", ["compose.yaml"], {"KEY": "of-prod"}).model
swarm = SwarmCluster("swarm", {"defaults_version": 3, "managers": [host]})
ComposeStack("notes", {"cluster": swarm, "model": model})
"""
_CHECK = {"test": "check", "interval": "30s", "timeout": "5s", "start_period": "5s"}
_WEB = {
    "image": "nginx:1.27",
    "ports": ["80:80"],
    "healthcheck": _CHECK,
    "deploy": FAST,
}
_DATABASE = {
    "image": "postgres:17",
    "environment": {"POSTGRES_PASSWORD": "unused"},
    "volumes": ["data:/var/lib/postgresql/data"],
    "healthcheck": _CHECK,
    "deploy": FAST,
}
_SEED = {"image": "seed:1", "deploy": {"mode": "replicated-job"}}


def _list_tasks(program):
    return set(program.machines.swarm.objects.tasks)


def _read(program, name):
    specs = map(Service, program.machines.swarm.objects.list_specs())
    return next(spec for spec in specs if spec.name == f"notes_{name}")


def test_each_service_gets_the_defaults_with_its_next_restart(lab, old):
    services = {"web": _WEB, "db": _DATABASE, "seed": _SEED}
    program = Program(lab, _CODE, **services)
    old.must(program.ada, f"pulumi {notes.PLAIN_UP}")
    before = _list_tasks(program)

    program.up()

    assert _list_tasks(program) == before
    assert _read(program, "web").starts_first
    program.pulumi("preview --expect-no-changes")

    program.compose(**services | {"web": _WEB | {"image": "nginx:1.28"}})
    program.up()

    assert _read(program, "web").health_check["StartInterval"] == 10**9
    assert _read(program, "web").log_options
    assert _read(program, "db").health_check["StartPeriod"] < databases.START_PERIOD


@pytest.mark.long
def test_an_edited_start_period_does_not_wait(lab, old):
    program = Program(lab, _CODE, db=_DATABASE)
    old.must(program.ada, f"pulumi {notes.PLAIN_UP}")
    program.compose(db=_DATABASE | {"healthcheck": _CHECK | {"start_period": "10m"}})

    program.up()

    assert _read(program, "db").health_check["StartPeriod"] == databases.START_PERIOD


def test_neither_a_deployed_sample_nor_an_env_files_value_changes_unasked(lab, old):
    web = _WEB | {"env_file": "web.env", "secrets": ["password"]}
    secrets = {"password": {"file": "password.example"}}

    def write(service):
        content = {"services": {"web": service}, "secrets": secrets}
        program.ada.write("deploy/compose.yaml", json.dumps(content))

    program = Program(lab, _CODE)
    write(web)
    program.ada.write("deploy/web.env", "KEY=of-the-laptop\n")
    program.ada.write("deploy/password.example", "change-me")
    program.ada.git("init")
    program.ada.commit()
    old.must(program.ada, f"pulumi {notes.PLAIN_UP}")
    before = _list_tasks(program)

    text = " ".join(program.up(fails=True).split())
    assert "would change KEY of service 'web'" in text
    assert "add NAME: ${NAME} there" in text
    assert "of-the-laptop" not in text
    write(web | {"environment": {"KEY": "${KEY}"}})

    text = " ".join(program.up(fails=True).split())
    assert "Pass a value for 'password' in the input secrets" in text
    assert _list_tasks(program) == before
    secret_ids = [secret["SecretID"] for secret in _read(program, "web").secrets]
    given = '"secrets": {"password": "change-me"}, "model":'
    program.write(_CODE.replace('"model":', given))

    program.up()

    assert _read(program, "web").environment == ["KEY=of-prod"]
    assert [one["SecretID"] for one in _read(program, "web").secrets] == secret_ids
