"""A release's rollback, promotion, stored env files and image volumes outlast the upgrade.

`team.py` describes the recorded history.
"""

import copy
import re

import pytest
import yaml

from azure_swarm.engine_api import Service, Task
from tests.team import notes
from tests.team.lab import Lab
from tests.upgrade import releases, team

VOLUMES = {"notes_db": "notes_db.data", "notes_files": "notes_files.uploads"}
SECOND = 10**9
WITH_VERSION_2 = [
    pytest.param("edb76f0/team", marks=pytest.mark.long),
    "b4495a7/team-defaults-2",
]


def list_cases(*in_ci):
    """List the recorded histories. All but `in_ci` are long."""
    names = team.list_histories()
    assert set(in_ci) <= set(names)
    return [
        pytest.param(name, marks=() if name in in_ci else pytest.mark.long)
        for name in names
    ]


@pytest.fixture
def lab(tmp_path):
    with Lab(tmp_path) as opened:
        yield opened


@pytest.fixture(params=list_cases(f"{releases.LATEST}/team"))
def history(request):
    return request.param


@pytest.fixture
def unedited(history, lab):
    """A new clone at v4, which runs today's program."""
    return team.restore(history, lab)


@pytest.fixture
def bob(history, unedited):
    """That clone with the consent, if its history has older defaults."""
    if releases.has_older_defaults(history):
        for stack in team.STACKS:
            unedited.set(stack, defaultsVersion=3)
        unedited.commit()
    return unedited


def list_tasks(lab, stack):
    """Return the running tasks and the completed jobs of each service."""
    return {
        name: (lab.tasks(name, stack), lab.tasks(name, stack, "complete"))
        for name in lab.specs(stack)
    }


def get_variables(lab, stack):
    return lab.specs(stack)["notes_web"]["TaskTemplate"]["ContainerSpec"]["Env"]


def list_restarted(lab, stack, tasks):
    return [name for name, now in list_tasks(lab, stack).items() if now != tasks[name]]


def read_default_hostname(lab, stack, name):
    (task_id,) = lab.tasks(name, stack)
    return Task(lab.machines[stack].swarm.objects.tasks[task_id]).container_id[:12]


def read_web(lab, stack):
    return Service(lab.specs(stack)["notes_web"])


def list_nodes(lab, stack):
    return {name: host.node_id for name, host in lab.machines[stack].all.items()}


def read_rows(lab, stack):
    """Return the rows on the data disk by service."""
    volumes = lab.machines[stack].volumes
    rows = {service: volumes.read_disk(name) for service, name in VOLUMES.items()}
    assert all(rows.values())
    return rows


def keeps_rows(lab, stack, rows):
    """True if each service's running task sees its earlier rows."""
    volumes = lab.machines[stack].volumes
    return rows == {name: volumes.read(name)[: len(rows[name])] for name in rows}


@pytest.mark.parametrize(
    ("stack", "version", "numbers", "after_restarts"),
    [
        ("test", "v3", [4, "3 runs", 2, 1], ["5 runs", 4, 3, 2, 1]),
        ("prod", "v2", ["2 runs", 1], ["3 runs", 2, 1]),
    ],
    ids=["rolled back", "promoted"],
)
def test_plain_pulumi_restarts_only_for_older_defaults_and_keeps_the_history(
    lab, history, bob, stack, version, numbers, after_restarts
):
    expected = set(VOLUMES) if releases.has_older_defaults(history) else set()
    # Only since 0.4.0 has `web` a health check, which the rollback in test has restored.
    if expected and stack == "prod" and not history.startswith("b2562df/"):
        expected.add("notes_web")
    tasks = list_tasks(lab, stack)
    nodes = list_nodes(lab, stack)
    rows = read_rows(lab, stack)

    assert bob.pulumi(f"up -s {stack} --yes --skip-preview").code == 0

    assert list_tasks(lab, stack).keys() == tasks.keys()
    assert set(list_restarted(lab, stack, tasks)) == expected
    assert list_nodes(lab, stack) == nodes
    assert keeps_rows(lab, stack, rows)
    assert lab.running(stack)["web"] == version
    # Changed services are a new release.
    assert notes.list_numbers(bob, stack) == (after_restarts if expected else numbers)
    assert get_variables(lab, stack) == [f"NAME={stack}", f"TOKEN=of-{stack}"]


def test_the_next_release_reaches_prod_with_its_data_and_can_be_rolled_back(lab, bob):
    rows = read_rows(lab, "prod")
    bob.write("files/version", "v2")
    # The changelog's step for the volumes of built images.
    assert (
        "'files.uploads: {name: notes_files.uploads}'"
        in bob.run("preview -s test").text
    )
    content = yaml.safe_load((bob.folder / "compose.yaml").read_text())
    content["services"]["files"]["volumes"] = ["files.uploads:/uploads"]
    content["volumes"] = {"files.uploads": {"name": "notes_files.uploads"}}
    bob.write("compose.yaml", yaml.safe_dump(content))

    bob.release("v5", "test")
    bob.must("promote --from test -s prod --yes")

    assert {"web": "v5", "migrate": "v5", "files": "v2"}.items() <= lab.running(
        "prod"
    ).items()
    assert keeps_rows(lab, "prod", rows)

    bob.must("rollback 1 -s prod --yes")

    assert lab.running("prod")["web"] == "v1"


@pytest.mark.parametrize("history", ["b4495a7/team"])
@pytest.mark.parametrize(
    "stack", ["test", pytest.param("prod", marks=pytest.mark.long)]
)
def test_a_project_of_init_restarts_nothing_without_the_setting(lab, bob, stack):
    tasks = list_tasks(lab, stack)
    version = lab.running(stack)["web"]
    project = yaml.safe_load((bob.folder / "deploy/Pulumi.yaml").read_text())
    del project["config"]["defaultsVersion"]
    bob.write("deploy/Pulumi.yaml", yaml.safe_dump(project))
    bob.commit()

    bob.must(f"up -s {stack} --yes")

    assert list_tasks(lab, stack) == tasks
    assert lab.running(stack)["web"] == version


@pytest.mark.long
@pytest.mark.parametrize("history", ["b2562df/team", *WITH_VERSION_2])
@pytest.mark.parametrize("stack", team.STACKS)
def test_an_update_without_the_consent_changes_nothing(lab, unedited, stack):
    tasks = list_tasks(lab, stack)
    specs = copy.deepcopy(lab.specs(stack))

    result = unedited.run(f"up -s {stack} --yes")

    assert result.code != 0
    assert "defaultsVersion must be 3" in " ".join(result.text.split())
    assert (list_tasks(lab, stack), lab.specs(stack)) == (tasks, specs)


@pytest.mark.parametrize("history", WITH_VERSION_2)
def test_the_upgrade_previews_its_restarts_and_keeps_the_promotion(lab, bob):
    tasks = list_tasks(lab, "prod")
    hostnames = {name: read_default_hostname(lab, "prod", name) for name in VOLUMES}
    nodes = list_nodes(lab, "prod")
    rows = read_rows(lab, "prod")

    result = bob.must("up -s prod", answer="yes")

    preview = " ".join(result.asked[0].split())
    restarted = [*VOLUMES, "notes_web"]
    assert re.findall(r"(?:Restart|Run) service (\w+)", preview) == restarted
    assert "Restart service notes_web: health check" in preview
    assert sorted(list_restarted(lab, "prod", tasks)) == restarted
    for name, hostname in hostnames.items():
        assert f"Service '{name}' keeps its current hostname {hostname}" in preview
        assert f"{name}: Its only task stops" in preview
        assert Service(lab.specs("prod")[name]).container["Hostname"] == hostname
    web = read_web(lab, "prod")
    # A quarter of five replicas is rounded up.
    assert (web.health_check["StartInterval"], web.update["Parallelism"]) == (SECOND, 2)
    assert (lab.running("prod")["web"], bob.builds) == ("v2", [])
    assert list_nodes(lab, "prod") == nodes
    assert keeps_rows(lab, "prod", rows)
    assert "No changes" in bob.must("preview -s prod").text


@pytest.mark.parametrize("history", WITH_VERSION_2)
def test_the_upgrade_keeps_a_rollback_and_its_health_check_until_the_fix(lab, bob):
    tasks = list_tasks(lab, "test")
    nodes = list_nodes(lab, "test")
    rows = read_rows(lab, "test")

    result = bob.must("up -s test --yes")

    assert sorted(list_restarted(lab, "test", tasks)) == list(VOLUMES)
    assert list_nodes(lab, "test") == nodes
    assert keeps_rows(lab, "test", rows)
    assert "Restart service notes_web" not in " ".join(result.text.split())
    assert {"web": "v3", "worker": "v3"}.items() <= lab.running("test").items()
    assert read_web(lab, "test").health_check["Interval"] == 20 * SECOND
    assert "notes_web is rolled back to release 3" in bob.must("releases -s test").text

    bob.release("v5", "test")

    check = read_web(lab, "test").health_check
    assert (check["Interval"], check["StartInterval"]) == (10 * SECOND, SECOND)
    assert lab.running("test")["web"] == "v5"
