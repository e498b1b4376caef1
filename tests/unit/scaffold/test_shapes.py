"""The hosts for a compose file, and the stand-ins with which it is read."""

import json
import shutil

import pytest

from azure_swarm import compose
from azure_swarm.scaffold import shapes, trial
from tests import checkout

CASES = checkout.ROOT / "tests/unit/compose/cases"
REAL = "blog cloud databases gitlab layers logging many-labels meetings monitoring portainer proxy queue swarm-monitoring wordpress"


def read(folder, **services):
    file = folder / "compose.yaml"
    with_images = {name: {"image": "x", **keys} for name, keys in services.items()}
    file.write_text(json.dumps({"services": with_images, "volumes": {"data": {}}}))
    return trial.read("app", file, {})


def choose(folder, **services):
    return shapes.choose_hosts(
        "app", read(folder, **services).model, 1, shapes.CHEAPEST
    )


def place(*constraints, **keys):
    return {"deploy": {"placement": {"constraints": constraints}}, **keys}


@pytest.mark.parametrize(
    ("memory", "size"),
    [
        ("3g", "Standard_B2als_v2"),
        ("4g", "Standard_B2as_v2"),
        ("9g", "Standard_D4as_v5"),
    ],
)
def test_one_host_has_the_reserved_memory_and_some_for_itself(tmp_path, memory, size):
    chosen = choose(tmp_path, web={"mem_reservation": memory})

    assert (chosen["workers"], chosen["managerSize"]) == (0, size)


@pytest.mark.parametrize(
    ("services", "size"),
    [
        # 12 GiB and a fifth more need 16 GiB.
        (
            {"index": {"mem_limit": "8g"}, "web": {"mem_limit": "4g"}},
            "Standard_D4as_v5",
        ),
        # Ten databases of 512 MiB and a fifth more need 8 GiB.
        ({f"db{n}": {"image": "postgres:17"} for n in range(10)}, "Standard_B2as_v2"),
        ({f"web{n}": {} for n in range(10)}, "Standard_B2als_v2"),
        ({f"web{n}": {} for n in range(14)}, "Standard_B2as_v2"),
        # No host has this limit, and the task may never use it.
        ({"web": {"mem_limit": "512g"}}, "Standard_B2als_v2"),
    ],
)
def test_limits_and_the_number_of_services_count(tmp_path, services, size):
    chosen = choose(tmp_path, **services)

    assert (chosen["workers"], chosen["managerSize"]) == (0, size)


def test_the_services_with_volumes_fit_on_one_of_three_hosts(tmp_path):
    db = {"mem_limit": "4g", "volumes": ["data:/data"]}
    model = read(tmp_path, one=db, two=db).model

    chosen = shapes.choose_hosts("app", model, 3, shapes.STEADY)

    assert chosen["managerSize"] == "Standard_D4as_v5"


def test_tasks_that_must_be_apart_get_workers(tmp_path):
    deploy = {"replicas": 3, "placement": {"max_replicas_per_node": 1}}

    assert choose(tmp_path, web={"deploy": deploy})["workers"] == 2


@pytest.mark.parametrize("role", ["manager", "worker"])
def test_the_disk_is_where_the_database_may_run(tmp_path, role):
    db = place(f"node.role == {role}", volumes=["data:/data"])

    chosen = choose(tmp_path, db=db, web=place("node.role != manager"))

    assert chosen["storageHost"] == f"{role}-0"


def test_hosts_get_the_labels_that_constraints_name(tmp_path):
    db = place("node.labels.db == true")

    chosen = choose(tmp_path, db=db, web=place("node.labels.db != true"))

    assert chosen["workers"] == 1
    assert chosen["hostLabels"] == {"manager-0": {"db": "true"}}


def test_each_missing_variable_gets_a_stand_in_that_fits(tmp_path):
    web = {
        "image": "x:${TAG}",
        "volumes": ["${DATA:?}:/data"],
        "mem_limit": "${MEMORY:?}",
    }

    assert read(tmp_path, web=web).variables.keys() == {"TAG", "DATA", "MEMORY"}


def test_a_mistake_beside_a_missing_variable_is_refused(tmp_path):
    with pytest.raises(compose.ComposeError, match="ports"):
        read(tmp_path, web={"ports": ["${PORT:?}:eighty"]})


@pytest.mark.parametrize("name", REAL.split())
def test_the_files_of_real_applications_get_hosts(tmp_path, name):
    for folder in ("stacks", "files"):
        shutil.copytree(CASES / folder, tmp_path / folder)
    (tmp_path / "stacks/uploads.ini").write_text("upload_max_filesize = 64M")
    file = tmp_path / f"stacks/{name}.yaml"

    model = trial.read("app", file, {"composeAllowOutside": True}).model

    assert shapes.choose_hosts("app", model, 1, shapes.CHEAPEST)["workers"] <= 3


def test_each_way_to_lack_a_value_gets_a_stand_in(tmp_path):
    (tmp_path / ".env").write_text("TAG=${IN_DOTENV:?}\n")
    (tmp_path / "compose.yaml").write_text(
        "services:\n"
        "  web:\n"
        "    image: $IMAGE\n"
        "    env_file: web.env\n"
        "    hostname: ${DEMANDED:?}\n"
        "    stop_grace_period: $GRACE\n"
        "secrets: {key: {file: key.txt}, token: {environment: TOKEN}}\n"
    )

    application = trial.read("app", tmp_path / "compose.yaml", {})

    assert {*application.variables} == {
        "GRACE",
        "DEMANDED",
        "IMAGE",
        "IN_DOTENV",
        "TOKEN",
    }
    assert [*application.secrets] == ["key"]
    assert application.absent == [f"{tmp_path}/web.env"]
