"""A stack that `docker stack deploy` created, managed by Pulumi itself over SSH:
adopted, edited, moved, deleted.
"""

import os
import random
import re
import subprocess

import pytest

from tests import waiting
from tests.edits import checks, plans
from tests.sandbox import pulumi_project
from tests.sandbox.compose import real_engine, swarm_project

_IMAGE = real_engine.find_image()
pytestmark = pytest.mark.skipif(
    _IMAGE is None or pulumi_project.PULUMI is None,
    reason="needs an engine, the image of the sandbox's nodes and pulumi",
)

_FILE = """
version: "3.8"
services:
  web:
    image: box:1
    environment: {ZONE: b, ACCENT: a}
    configs: [motd]
    secrets: [password]
    networks: [back]
    stop_grace_period: 1s
  plain:
    image: box:1
    stop_grace_period: 1s
networks: {back: {attachable: true}}
configs: {motd: {file: ./motd}}
secrets: {password: {file: ./password}}
"""
_JOB = """
  migrate:
    image: box:1
    command: [sh, -c, "echo no such table; exit STATUS"]
    deploy: {mode: replicated-job, restart_policy: {condition: none}}
"""
_OTHER = """
version: "3.8"
services:
  web:
    image: 127.0.0.1:5000/box:1
    environment: {ZONE: c, PASSWORD: abc}
    configs: [motd]
    stop_grace_period: 1s
configs: {motd: {file: ./motd}}
"""
_BLOG = """
services:
  web:
    image: box:1
    networks: [shop]
    configs: [motd]
    secrets: [password]
    stop_grace_period: 1s
networks: {shop: {external: true, name: shop_back}}
configs: {motd: {external: true, name: shop_motd}}
secrets: {password: {external: true, name: shop_password}}
"""
_PINNED = """
services:
  web:
    image: 127.0.0.1:5000/box:2
    deploy: {replicas: 3}
    stop_grace_period: 1s
"""
_REGISTRY = r"127\.0\.0\.1:5000"
_DIGEST = r"@sha256:[0-9a-f]{64}"


@pytest.fixture
def engine():
    with real_engine.RealEngine(str(_IMAGE)) as running:
        running.activate()
        yield running


@pytest.fixture
def project(engine, tmp_path):
    created = swarm_project.create(engine, tmp_path)
    for name in ("motd", "password"):
        created.write(name, f"{name} 1\n")
    created.write("compose.yaml", _FILE)
    return created


def _deploy(engine, folder, tasks=2):
    command = [
        str(real_engine.CLIENT),
        "stack",
        "deploy",
        "--detach=true",
        "--resolve-image",
        "never",
    ]
    environment = {
        "HOME": "/home/somebody",
        "PATH": os.defpath,
        "DOCKER_HOST": engine.address,
    }
    subprocess.run(
        [*command, "-c", str(folder / "compose.yaml"), "shop"],
        env=environment,
        check=True,
    )
    waiting.wait_for(
        lambda: len(_map_running_tasks(engine)) == tasks, 60, f"{tasks} tasks run"
    )


def _map_running_tasks(engine):
    services = {
        service["ID"]: service["Spec"]["Name"] for service in engine.get("/services")
    }
    tasks = [
        task
        for task in engine.get("/tasks")
        if task["Status"]["State"] == task["DesiredState"] == "running"
    ]
    return {
        services[task["ServiceID"]]: task["ID"]
        for task in tasks
        if task["ServiceID"] in services
    }


def _list_names(engine):
    objects = [
        item
        for kind in ("services", "networks", "configs", "secrets")
        for item in engine.get(f"/{kind}")
    ]
    names = [
        str(item.get("Name") or item["Spec"]["Name"])
        for item in objects
        if item.get("Scope", "swarm") == "swarm"
    ]
    return sorted(name for name in names if name.startswith("shop_"))


def _add_job(job):
    return _FILE.replace("\nservices:", f"\nservices:{job.rstrip()}")


def _list_job_tasks(engine):
    return [
        task["ID"]
        for task in engine.get("/tasks")
        if task.get("JobIteration") is not None
    ]


@pytest.mark.long
def test_pulumi_manages_an_adopted_stack(engine, project):
    _deploy(engine, project.folder)
    deployed = _map_running_tasks(engine)

    adoption = project.preview()
    project.up()
    adopted = _map_running_tasks(engine)
    project.write("password", "password 2\n")
    rotation = project.preview("--diff")
    project.up()
    rotated = _map_running_tasks(engine)
    project.write("compose.yaml", _FILE.replace("ACCENT: a", "ACCENT: e"))
    project.up()
    edited = _map_running_tasks(engine)
    project.write(
        "compose.yaml",
        _add_job(_JOB.replace("STATUS", "0")).replace(
            "attachable: true", "internal: true"
        ),
    )
    project.up()
    moved = _map_running_tasks(engine)
    names = _list_names(engine)
    jobs = _list_job_tasks(engine)
    project.up("--expect-no-changes", "--refresh")
    kept = (_map_running_tasks(engine), _list_job_tasks(engine))
    project.write("compose.yaml", _add_job(_JOB.replace("STATUS", "3")))
    failed = project.run("up", "--yes", "--skip-preview")
    project.write(
        "compose.yaml", "services: {plain: {image: 'box:1', stop_grace_period: 1s}}"
    )
    project.up()

    assert (
        "Service 'shop_web' exists already and is adopted as it is; no task restarts."
        in adoption
    )
    assert adopted == deployed
    assert "password 2" not in rotation
    assert "SecretName" in rotation
    plain = {
        tasks["shop_plain"]
        for tasks in (deployed, rotated, edited, moved, _map_running_tasks(engine))
    }
    assert plain == {deployed["shop_plain"]}
    assert len({tasks["shop_web"] for tasks in (deployed, rotated, edited, moved)}) == 4
    assert next(name for name in names if name.startswith("shop_back")).startswith(
        "shop_back-"
    )
    assert len(names) == 7
    assert len(jobs) == 1
    assert kept == (moved, jobs)
    assert failed.returncode != 0
    assert (
        "Service 'shop_migrate' failed: 0 of 1 tasks of the job are complete"
        in failed.stdout + failed.stderr
    )
    assert "no such table" in failed.stdout + failed.stderr
    assert _list_names(engine) == ["shop_default", "shop_plain"]


@pytest.mark.long
def test_objects_that_were_deleted_by_hand_are_created_again(engine, project):
    project.up()
    before = _map_running_tasks(engine)
    names = _list_names(engine)
    engine.docker("service", "rm", "shop_web")
    engine.docker(
        "config", "rm", next(name for name in names if name.startswith("shop_motd"))
    )
    engine.docker(
        "secret", "rm", next(name for name in names if name.startswith("shop_password"))
    )

    project.up()

    assert _list_names(engine) == names
    assert _map_running_tasks(engine)["shop_plain"] == before["shop_plain"]
    project.up("--expect-no-changes")


@pytest.mark.long
def test_an_application_uses_the_objects_of_another_one(engine, project):
    project.write("blog.yaml", _BLOG)
    project.preview()
    project.up()
    created = _map_running_tasks(engine)
    # All three objects get successors, and the old ones must be free before they are deleted.
    project.write("motd", "motd 2\n")
    project.write("password", "password 2\n")
    project.write("compose.yaml", _FILE.replace("attachable: true", "internal: true"))
    project.up()
    changed = _map_running_tasks(engine)
    project.up("--expect-no-changes")
    (project.folder / "blog.yaml").unlink()
    project.write("compose.yaml", "services: {}")
    project.up()

    assert created.keys() == {"blog_web", "shop_plain", "shop_web"}
    assert [name for name in created if created[name] == changed[name]] == [
        "shop_plain"
    ]
    assert _list_names(engine) == []


@pytest.mark.long
def test_what_only_one_service_can_have_changes_hands(engine, project):
    service = "{image: 'box:1', stop_signal: SIGKILL, ports: [%s], deploy: {mode: %s}}"
    on_nodes = "{target: 80, published: 82, mode: host}"

    def write(**services):
        lines = [f"  {name}: {service % options}" for name, options in services.items()]
        project.write("compose.yaml", "\n".join(["services:", *lines, ""]))

    write(
        web=("'80:80'", "replicated"),
        api=("'81:80'", "replicated"),
        edge=(on_nodes, "global"),
        log=("", "replicated"),
    )
    project.up()
    write(
        front=("'81:80'", "replicated"),
        api=("'80:80'", "replicated"),
        door=(on_nodes, "global"),
        log=("", "global"),
    )
    renamed = project.preview()
    project.up()
    project.environment["APPLICATION"] = "store"
    moved = project.preview()
    project.up()

    assert (
        "Port 80 moves from service 'shop_web' to 'shop_api', with a few seconds of downtime."
        in renamed
    )
    assert (
        "Port 81 moves from service 'shop_api' to 'shop_front', with a few seconds of downtime."
        in renamed
    )
    assert (
        "Port 82 moves from service 'shop_edge' to 'shop_door', one node at a time."
        in renamed
    )
    assert (
        "cannot change its mode from Replicated to Global. This causes downtime."
        in renamed
    )
    assert "Port 82 moves from service 'shop_door' to 'store_door'" in moved
    assert sorted(_map_running_tasks(engine)) == [
        "store_api",
        "store_door",
        "store_front",
        "store_log",
    ]
    project.up("--expect-no-changes")


@pytest.mark.long
def test_a_preview_shows_what_adoption_would_change(engine, project):
    engine.serve_registry()
    project.write(
        "compose.yaml",
        _OTHER.replace("box:2", "box:1").replace(
            "external: true, name: given", "file: ./motd"
        ),
    )
    _deploy(engine, project.folder, 1)
    deployed = _map_running_tasks(engine)
    changed = _OTHER.replace("box:1", "box:2").replace(
        "ZONE: c, PASSWORD: abc", "ZONE: d, PASSWORD: def"
    )
    project.write(
        "compose.yaml", changed.replace("file: ./motd", "external: true, name: given")
    )

    refused = project.run("preview", "--diff")
    engine.post("/configs/create", {"Name": "given", "Data": "eA=="})
    preview = project.preview("--diff")

    assert refused.returncode != 0
    missing = (
        "Service 'shop_web' needs config 'given', which the swarm does not have. "
        "Create it first."
    )
    assert missing in refused.stdout + refused.stderr
    assert (
        "Service 'shop_web' exists already and is adopted; its tasks restart. Changes:"
        in preview
    )
    variables = re.findall(
        r"TaskTemplate\.ContainerSpec\.Env\[(\w+)\]: #[0-9a-f]{8} -> #[0-9a-f]{8}",
        preview,
    )
    assert sorted(variables) == ["PASSWORD", "ZONE"]
    images = rf"{_REGISTRY}/box:1 -> {_REGISTRY}/box:2{_DIGEST}\."
    assert re.search(
        rf"Service 'shop_web' will use a different image: {images}", preview
    )
    assert _map_running_tasks(engine) == deployed


def test_all_tasks_run_the_digest_that_the_tag_meant_at_the_last_up(engine, project):
    engine.serve_registry()
    project.environment["RESOLVE_IMAGE"] = "always"
    project.write("compose.yaml", _PINNED)
    project.up()
    first = _list_images(engine)

    engine.push("127.0.0.1:5000/box:1", "127.0.0.1:5000/box:2")
    engine.docker("service", "scale", "--detach", "shop_web=4")
    waiting.wait_for(lambda: len(_list_images(engine)) == 4, 60, "the fourth task runs")
    scaled = _list_images(engine)
    preview = project.preview("--diff")
    project.up()

    assert len(first) == 3
    assert set(scaled) == set(first)
    images = rf"{_REGISTRY}/box:2{_DIGEST} -> {_REGISTRY}/box:2{_DIGEST}\."
    assert re.search(
        rf"Service 'shop_web' will use a different image, since the tag has moved: {images}",
        preview,
    )
    assert len(set(_list_images(engine))) == 1
    assert set(_list_images(engine)).isdisjoint(first)
    project.up("--expect-no-changes")


def _list_images(engine):
    """List the images of the running tasks."""
    tasks = [
        task
        for task in engine.get("/tasks")
        if task["Status"]["State"] == task["DesiredState"] == "running"
    ]
    return [task["Spec"]["ContainerSpec"]["Image"] for task in tasks]


@pytest.mark.long
def test_an_update_does_what_its_preview_names(engine, project):
    def list_objects():
        listed = {
            kind: engine.get(f"/{kind}")
            for kind in ("services", "networks", "configs", "secrets")
        }
        return checks.index_objects(listed)

    pick = random.Random(1)
    plan = plans.make_start()
    plan.write(project.folder)
    project.up()

    for _ in range(6):
        edits = plans.choose(pick, hosts=False)
        before = list_objects()
        plan = plans.apply(plan, edits)
        plan.write(project.folder)
        done = project.run("up", "--yes", "--event-log=/dev/stderr")
        run = checks.read_run(done.returncode, done.stdout, done.stderr)
        assert list(checks.find_problems(run, before, list_objects())) == [], (
            f"{edits}, to {plan}"
        )
        plans.reorder(plan, pick).write(project.folder)
        project.preview("--expect-no-changes")
