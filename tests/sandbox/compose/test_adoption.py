"""Stacks on a real engine that `docker stack deploy` or we created: which tasks
restart, and which do not.
"""

import os
import re
import subprocess

import pytest

from azure_swarm.providers import kit
from tests import waiting
from tests.sandbox.compose import real_engine, real_hosts, real_stack

_IMAGE = real_engine.find_image()
pytestmark = pytest.mark.skipif(
    _IMAGE is None, reason="needs an engine and the image of the sandbox's nodes"
)

_FILE = """
version: "3.8"
services:
  web:
    image: box:1
    command: [sleep, "1000"]
    environment: {ZONE: b, ACCENT: a}
    configs: [motd, {source: extra, target: /etc/extra, mode: 256}]
    secrets: [password]
    networks: [back, default]
    hostname: "{{.Service.Name}}"
    extra_hosts: ["z:10.0.0.1", "a:10.0.0.2"]
    stop_grace_period: 1s
    healthcheck: {test: "true", interval: 1s}
    deploy: {replicas: 2, update_config: {order: start-first}, labels: {a: b}}
  plain:
    image: box:1
    stop_grace_period: 1s
networks:
  back: {attachable: true}
configs:
  motd: {file: ./motd}
  extra: {file: ./extra}
secrets:
  password: {file: ./password}
"""


@pytest.fixture(scope="module")
def engine():
    with real_engine.RealEngine(str(_IMAGE)) as running:
        running.activate()
        yield running


@pytest.fixture
def stack(engine):
    yield real_stack.Stack(engine)
    engine.remove_stack("shop")


@pytest.fixture
def file(tmp_path):
    for name in ("motd", "extra", "password"):
        (tmp_path / name).write_text(f"{name} 1\n")
    return _write(tmp_path, _FILE)


def _write(folder, text):
    (folder / "compose.yaml").write_text(text)
    return folder / "compose.yaml"


def _deploy(engine, file, tasks):
    command = [
        str(real_engine.CLIENT),
        "stack",
        "deploy",
        "--detach=true",
        "--resolve-image",
        "never",
        "-c",
        str(file),
    ]
    environment = {
        "HOME": "/home/somebody",
        "PATH": os.defpath,
        "DOCKER_HOST": engine.address,
    }
    subprocess.run([*command, "shop"], env=environment, capture_output=True, check=True)
    waiting.wait_for(
        lambda: len(_map_running_tasks(engine)) == tasks, 60, f"{tasks} tasks run"
    )


def _map_running_tasks(engine):
    """Map the running tasks to their services."""
    services = {
        service["ID"]: service["Spec"]["Name"] for service in engine.get("/services")
    }
    expected = set(real_hosts.list_task_ids(engine, "shop"))
    return {
        task["ID"]: services[task["ServiceID"]]
        for task in engine.get("/tasks")
        if task["ID"] in expected
        and task["Status"]["State"] == "running"
        and task["ServiceID"] in services
    }


def _select(tasks, service):
    return {task for task, name in tasks.items() if name == service}


def _list_names(engine, kind):
    objects = [
        item for item in engine.get(f"/{kind}") if item.get("Scope", "swarm") == "swarm"
    ]
    names = sorted(str(item.get("Name") or item["Spec"]["Name"]) for item in objects)
    return [name for name in names if name.startswith("shop_")]


def test_adopting_a_docker_stack_restarts_no_task(stack, file):
    _deploy(stack.engine, file, 3)
    before = _map_running_tasks(stack.engine)

    stack.preview(file, "shop")
    messages = sorted(stack.messages)
    stack.up(file, "shop")

    assert _map_running_tasks(stack.engine) == before
    assert messages == [
        f"Service 'shop_{name}' exists already and is adopted as it is; no task restarts."
        for name in ("plain", "web")
    ]
    assert _list_names(stack.engine, "configs") == ["shop_extra", "shop_motd"]
    assert _list_names(stack.engine, "secrets") == ["shop_password"]


@pytest.mark.long
def test_an_adopted_stack_does_not_change_in_the_next_run(stack, file):
    _deploy(stack.engine, file, 3)
    stack.up(file, "shop")

    stack.up(file, "shop")

    assert stack.operations == []


@pytest.mark.long
def test_adoption_reports_and_updates_only_services_that_differ(stack, file):
    _deploy(stack.engine, file, 3)
    before = _map_running_tasks(stack.engine)
    _write(file.parent, _FILE.replace("ZONE: b", "ZONE: c"))

    stack.preview(file, "shop")
    messages = sorted(stack.messages)
    stack.up(file, "shop")

    after = _map_running_tasks(stack.engine)
    assert re.fullmatch(
        r"Service 'shop_web' exists already and is adopted; its tasks restart. Changes:\n"
        r"  TaskTemplate.ContainerSpec.Env\[ZONE\]: #\w{8} -> #\w{8}\n"
        r"  TaskTemplate.ContainerSpec.Sysctls.net.ipv4.tcp_keepalive_time: \(absent\) -> '600'",
        messages[1],
    )
    assert _select(after, "shop_plain") == _select(before, "shop_plain")
    assert not _select(after, "shop_web") & _select(before, "shop_web")


@pytest.mark.parametrize("adopted", [True, pytest.param(False, marks=pytest.mark.long)])
def test_a_changed_config_updates_the_services_that_mount_it(stack, file, adopted):
    if adopted:
        _deploy(stack.engine, file, 3)
    stack.up(file, "shop")
    before = _map_running_tasks(stack.engine)
    (file.parent / "motd").write_text("motd 2\n")

    stack.up(file, "shop")

    after = _map_running_tasks(stack.engine)
    assert _select(after, "shop_plain") == _select(before, "shop_plain")
    assert len(_select(after, "shop_web") - _select(before, "shop_web")) == 2
    configs = _list_names(stack.engine, "configs")
    assert len(configs) == 2
    assert "shop_motd" not in configs


@pytest.mark.parametrize("changed", ["motd", "password"])
@pytest.mark.long
def test_adoption_replaces_an_object_with_other_content(stack, file, changed):
    _deploy(stack.engine, file, 3)
    before = _map_running_tasks(stack.engine)
    (file.parent / changed).write_text("other\n")

    stack.up(file, "shop")

    after = _map_running_tasks(stack.engine)
    assert _select(after, "shop_plain") == _select(before, "shop_plain")
    assert not _select(after, "shop_web") & _select(before, "shop_web")
    names = [
        *_list_names(stack.engine, "configs"),
        *_list_names(stack.engine, "secrets"),
    ]
    assert len(names) == 3
    assert f"shop_{changed}" not in names


@pytest.mark.long
def test_changed_network_options_update_services_in_place(stack, file):
    stack.up(file, "shop")
    before = _map_running_tasks(stack.engine)
    services = _list_names(stack.engine, "services")
    ids = {service["ID"] for service in stack.engine.get("/services")}
    _write(file.parent, _FILE.replace("attachable: true", "internal: true"))

    stack.up(file, "shop")

    after = _map_running_tasks(stack.engine)
    assert ids == {service["ID"] for service in stack.engine.get("/services")}
    assert services == _list_names(stack.engine, "services")
    assert _select(after, "shop_plain") == _select(before, "shop_plain")
    assert not _select(after, "shop_web") & _select(before, "shop_web")
    (network,) = [
        name
        for name in _list_names(stack.engine, "networks")
        if name.startswith("shop_back")
    ]
    assert network.startswith("shop_back-")


@pytest.mark.long
def test_an_adopted_network_with_other_options_is_replaced(stack, file):
    _deploy(stack.engine, file, 3)
    _write(file.parent, _FILE.replace("attachable: true", "internal: true"))

    stack.up(file, "shop")

    assert [
        name.startswith("shop_back-") for name in _list_names(stack.engine, "networks")
    ] == [True, False]


def test_objects_that_leave_the_file_are_deleted(stack, file):
    stack.up(file, "shop")
    before = _map_running_tasks(stack.engine)
    _write(
        file.parent,
        'version: "3.8"\nservices: {plain: {image: "box:1", stop_grace_period: 1s}}\n',
    )

    stack.up(file, "shop")

    assert _map_running_tasks(stack.engine) == {
        task: name for task, name in before.items() if name == "shop_plain"
    }
    assert [
        _list_names(stack.engine, kind)
        for kind in ("services", "networks", "configs", "secrets")
    ] == [
        ["shop_plain"],
        ["shop_default"],
        [],
        [],
    ]


_EXTERNAL = """
version: "3.8"
services:
  web:
    image: box:1
    stop_grace_period: 1s
    configs: [given]
    secrets: [hidden]
    networks: [outside, hosts]
networks: {outside: {external: true, name: outside}, hosts: {external: true, name: host}}
configs: {given: {external: true, name: given}}
secrets: {hidden: {external: true, name: hidden}}
"""


@pytest.mark.long
def test_external_objects_are_found_by_name(stack, tmp_path):
    file = _write(tmp_path, _EXTERNAL.replace("[outside, hosts]", "[outside]"))
    with pytest.raises(kit.ResourceError) as caught:
        stack.preview(file, "shop")
    stack.engine.post("/networks/create", {"Name": "outside", "Driver": "overlay"})
    stack.engine.post("/configs/create", {"Name": "given", "Data": "eA=="})
    stack.engine.post("/secrets/create", {"Name": "hidden", "Data": "eA=="})

    stack.up(file, "shop")
    stack.up(file, "shop")

    assert str(caught.value) == (
        "Service 'shop_web' needs config 'given' and network 'outside' and secret "
        "'hidden', which the swarm does not have. Create it first."
    )
    assert len(_map_running_tasks(stack.engine)) == 1
    assert stack.operations == []


@pytest.mark.long
def test_the_host_network_can_be_joined(stack, tmp_path):
    text = (
        'services: {web: {image: "box:1", stop_grace_period: 1s, networks: [hosts]}}\n'
    )
    file = _write(
        tmp_path,
        f'version: "3.8"\n{text}networks: {{hosts: {{external: true, name: host}}}}\n',
    )

    stack.up(file, "shop")

    assert len(_map_running_tasks(stack.engine)) == 1


_JOB = """
services:
  migrate:
    image: box:1
    command: [sh, -c, "echo creating tables; echo no such host >&2; exit {status}"]
    deploy: {{mode: replicated-job, restart_policy: {{condition: none}}}}
  web:
    image: box:1
    stop_grace_period: 1s
    depends_on: {{migrate: {{condition: service_completed_successfully}}}}
"""


def test_a_job_completes_before_the_services_that_depend_on_it(stack, tmp_path):
    file = _write(tmp_path, _JOB.format(status=0))
    stack.up(file, "shop")
    jobs = [
        task["ID"]
        for task in stack.engine.get("/tasks")
        if task.get("JobIteration") is not None
    ]

    stack.up(file, "shop")

    assert jobs == [
        task["ID"]
        for task in stack.engine.get("/tasks")
        if task.get("JobIteration") is not None
    ]
    assert list(_map_running_tasks(stack.engine).values()) == ["shop_web"]


def test_a_failed_job_fails_the_run_with_the_end_of_its_log(stack, tmp_path):
    file = _write(tmp_path, _JOB.format(status=3))

    with pytest.raises(kit.InitializationFailed) as caught:
        stack.up(file, "shop")

    lines = str(caught.value).splitlines()
    assert lines[0].startswith(
        "Service 'shop_migrate' failed: 0 of 1 tasks of the job are complete; tasks report: "
    )
    assert lines[1] == "Its log ends with:"
    assert sorted(lines[2:]) == ["  creating tables", "  no such host"]
    assert _list_names(stack.engine, "services") == ["shop_migrate"]
