"""There is one behaviour. A stack that 0.5.0 deployed with older defaults upgrades with consent."""

import re

import pytest

from azure_swarm.engine_api import Service
from tests.team import notes, own_programs
from tests.team.lab import FAST, WEB

_CONSENT = "azure-swarm pulumi config set defaultsVersion 3 -s dev --cloud azure"
_DATABASE = {
    "image": "postgres:17",
    "environment": {"POSTGRES_PASSWORD": "unused"},
    "volumes": ["data:/var/lib/postgresql/data"],
    "deploy": FAST,
}
_SEED = {"image": "seed:1", "deploy": {"mode": "replicated-job"}}
_DERIVED = "COMPOSE_PROJECT_NAME=shop\nDB_NAME=${COMPOSE_PROJECT_NAME}_prod\n"
_SMALLEST = """
Cluster("c", {"access_options": ACCESS, "applications": {"notes": "compose.yaml"}})
"""
_COMPONENTS = """
from azure_swarm import ClusterNetwork, ContainerHost
network = ClusterNetwork("net", {"access_options": ACCESS})
host = ContainerHost("manager-0", {"network": network})
model = read_compose_files("notes", ["compose.yaml"]).model
swarm = SwarmCluster("swarm", {"defaults_version": 3, "managers": [host]})
ComposeStack("notes", {"cluster": swarm, "model": model})
"""


def _start(old, lab, services, version, env="", **sections):
    """Return a checkout that 0.5.0 has deployed with a version of the defaults."""
    ada = old.start(lab, services, **sections)
    ada.set("dev", defaultsVersion=version)
    # `init` would name the project after the variable in this file.
    ada.write(".env", env)
    ada.git("add", "--force", ".env")
    ada.commit()
    old.must(ada, "up --yes")
    return ada


def _remove_setting(ada):
    file = ada.folder / "deploy/Pulumi.yaml"
    text, count = re.subn(r"  defaultsVersion:\n(    .*\n)+", "", file.read_text())
    assert count == 1
    file.write_text(text)
    ada.set("dev", defaultsVersion=None)


def _list_tasks(objects):
    """Return the IDs of all tasks that have ever run, by service."""
    tasks = {}
    for task in objects.tasks.values():
        tasks.setdefault(task["Name"].partition(".")[0], set()).add(task["ID"])
    return tasks


def _observe(lab):
    return _list_tasks(lab.machines["dev"].swarm.objects)


def _list_restarted(lab, before):
    return sorted(name for name, ids in _observe(lab).items() if ids - before[name])


def _list_nodes(lab):
    return sorted(name for name in lab.machines["dev"].all if "jump" not in name)


def _refuse(result):
    assert result.code, result.text
    return " ".join(result.text.split())


def test_an_upgrade_waits_for_consent_and_runs_no_job_and_changes_no_value(lab, old):
    web = WEB | {"environment": {"DB_NAME": "${DB_NAME}"}}
    services = {"web": web, "db": _DATABASE, "seed": _SEED}
    ada = _start(old, lab, services, 1, _DERIVED, volumes=notes.VOLUMES)
    nodes = _list_nodes(lab)
    before = _observe(lab)
    _remove_setting(ada)

    text = _refuse(ada.pulumi(notes.PLAIN_UP))
    assert f"To agree, run '{_CONSENT}'" in text
    ada.must(_CONSENT.removeprefix("azure-swarm "), cloud=None)

    text = _refuse(ada.pulumi(notes.PLAIN_UP))
    assert "services.web.environment.DB_NAME would lose its deployed value" in text
    assert "replace ${COMPOSE_PROJECT_NAME} with your value" in text
    assert "shop_prod" not in text
    assert _observe(lab) == before
    ada.write(".env", _DERIVED.replace("${COMPOSE_PROJECT_NAME}", "shop"))
    ada.commit()

    ada.must("up --yes")

    # The database gets its fixed hostname.
    assert _list_restarted(lab, before) == ["notes_db"]
    assert "DB_NAME=shop_prod" in notes.read_web(lab).environment
    assert _list_nodes(lab) == nodes


@pytest.mark.long
@pytest.mark.parametrize("version", [1, 2])
def test_the_preview_and_a_rollback_need_no_consent_and_give_none(lab, old, version):
    services = {"web": WEB, "db": _DATABASE, "seed": _SEED}
    ada = _start(old, lab, services, version, volumes=notes.VOLUMES)
    ada.code("v2")
    ada.commit()
    old.must(ada, "up --yes")

    preview = " ".join(ada.must("preview").text.split())
    assert "The update will be refused. defaultsVersion must be 3" in preview
    assert "Restart service notes_db: hostname" in preview
    assert "notes_seed" not in preview
    ada.must("status")
    ada.must("recover --yes")
    ada.must("rollback --yes")
    before = _observe(lab)

    assert _CONSENT in _refuse(ada.run("up --keep-images --yes"))
    _remove_setting(ada)
    assert _CONSENT in _refuse(ada.run("up --keep-images --yes"))
    assert _observe(lab) == before

    ada.set("dev", defaultsVersion=3)
    assert "has not updated the hosts" in _refuse(ada.run("up notes --yes"))
    ada.must("up --yes")

    assert lab.running()["web"] == "v1"
    assert _list_restarted(lab, before) == ["notes_db"]
    ada.must("drift")

    # The consent is needed once, and the log driver comes with the next restart.
    ada.set("dev", defaultsVersion=None)
    ada.release("v3")
    assert notes.read_web(lab).log_options
    assert _list_restarted(lab, before) == ["notes_db", "notes_web"]


@pytest.mark.long
def test_a_stack_with_version_3_needs_no_setting_and_restarts_nothing(lab, old):
    services = {"web": WEB, "db": _DATABASE, "seed": _SEED}
    ada = _start(old, lab, services, 3, volumes=notes.VOLUMES)
    ada.code("v2")
    old.must(ada, "up notes --yes")
    before = _observe(lab)
    _remove_setting(ada)
    ada.commit()

    assert "run 'azure-swarm up --keep-images" in _refuse(ada.run("up notes --yes"))
    ada.must("up --keep-images --yes")
    ada.must("up notes --yes")
    ada.must("up --yes")

    assert _observe(lab) == before


@pytest.mark.long
def test_a_command_with_a_secret_keeps_its_value_during_kept_files(lab, old):
    web = WEB | {"command": ["serve", "--url=db://app:${PASSWORD}@db/${DB_NAME}"]}
    ada = old.start(lab, {"web": web})
    ada.write(".env", _DERIVED)
    ada.git("add", "--force", ".env")
    ada.set("dev", defaultsVersion=2)
    old.must(
        ada, "pulumi config set --secret --path variables.PASSWORD hunter2-hunter2"
    )
    ada.commit()
    old.must(ada, "up --yes")
    ada.set("dev", defaultsVersion=3)
    ada.write(".env", "DB_NAME=shop_prod\n")
    ada.commit()

    text = _refuse(ada.run("up --keep-images --yes"))

    assert "services.web.command would lose its deployed value" in text
    assert "add --use-checkout" in text
    assert "hunter2" not in text
    ada.must("up --keep-images --use-checkout --yes")
    assert notes.read_web(lab).container["Args"][1].endswith("/shop_prod")


@pytest.mark.parametrize(
    "entry", ["localhost", pytest.param("${DOMAIN}", marks=pytest.mark.long)]
)
def test_a_variable_that_now_overrides_an_env_file_runs_no_job_unasked(lab, old, entry):
    seed = _SEED | {"env_file": "app.env"}
    ada = old.start(lab, {"seed": seed}, files={"app.env": "DOMAIN=localhost\n"})
    ada.git("add", "--force", "app.env")
    ada.set("dev", defaultsVersion=1, variables={"DOMAIN": "example.org"})
    ada.commit()
    old.must(ada, "up --yes")
    before = _observe(lab)
    ada.set("dev", defaultsVersion=3)

    assert "would change DOMAIN of service 'seed'" in _refuse(ada.run("up --yes"))

    ada.compose({"seed": seed | {"environment": {"DOMAIN": entry}}})
    ada.must("up --yes")
    assert _list_restarted(lab, before) == (
        [] if entry == "localhost" else ["notes_seed"]
    )


def test_a_container_name_restarts_no_service_of_components_without_consent(lab, old):
    database = {"image": "box:1", "container_name": "store", "deploy": FAST}
    program = own_programs.Program(lab, _COMPONENTS, db=database)
    old.must(program.ada, f"pulumi {notes.PLAIN_UP}")
    before = _list_tasks(program.machines.swarm.objects)

    text = " ".join(program.up(fails=True).split())

    assert "restarts these services once: notes_db" in text
    assert "pass defaults_version=3 to read_compose_files" in text
    assert _list_tasks(program.machines.swarm.objects) == before
    program.write(_COMPONENTS.replace('.yaml"])', '.yaml"], defaults_version=3)'))
    program.up()
    (spec,) = program.machines.swarm.objects.list_specs()
    assert "store" in Service(spec).networks[0]["Aliases"]


def test_a_new_container_name_needs_no_consent_in_a_current_stack(fast_lab):
    database = {"image": "box:1", "deploy": FAST}
    program = own_programs.Program(fast_lab, _COMPONENTS, db=database)
    program.up()
    program.compose(db=database | {"container_name": "store"})

    program.up()

    (spec,) = program.machines.swarm.objects.list_specs()
    assert "store" in Service(spec).aliases


def test_a_new_stack_refuses_a_removed_version_and_creates_nothing(fast_lab):
    ada = fast_lab.start({"web": WEB})
    assert "defaultsVersion" not in (ada.folder / "deploy/Pulumi.yaml").read_text()
    ada.set("dev", defaultsVersion=2)

    text = _refuse(ada.run("up --yes"))

    assert "defaultsVersion must be 3" in text
    assert "got 2" in text
    assert _CONSENT in text
    assert not fast_lab.machines


def test_the_smallest_cluster_keeps_queues_pins_tags_and_restores_failures(fast_lab):
    queue = {
        "image": "rabbitmq:4",
        "volumes": ["other:/var/lib/rabbitmq"],
        "deploy": FAST,
    }
    services = {"web": own_programs.WEB, "db": _DATABASE, "queue": queue}
    program = own_programs.Program(fast_lab, _SMALLEST, **services)
    program.up()

    def read(name):
        specs = map(Service, program.machines.swarm.objects.list_specs())
        return next(spec for spec in specs if spec.name == f"notes_{name}")

    assert read("queue").container["Hostname"]

    image = read("db").image
    fast_lab.tags["postgres:17"] = "second"
    program.up()
    assert read("db").image == image

    program.compose(**services | {"web": own_programs.WEB | {"image": "nginx:broken"}})
    program.up(fails=True)
    assert read("web").image.startswith("nginx:1.27")
