"""`fit` on a running environment: its advice holds, and so does its model of swarm.

Hosts of the sandbox report the processors and memory of this machine, whatever their
size. So a global service reserves the rest, and swarm has only that size to give away.
"""

import collections
import itertools
import json
import os
import pathlib
import re

import pytest
import yaml

from azure_swarm.arm import sizes
from azure_swarm.engine_api import constraints
from azure_swarm.operate.fit import needs, scheduler
from tests import waiting
from tests.e2e import environment

pytestmark = pytest.mark.long

COMPOSE = "tests/e2e/sized/compose.yaml"
SIZE = "Standard_D2ls_v5"
SETTINGS = {
    "addressSpace": "10.144.0.0/16",
    "managerSize": SIZE,
    "workerSize": "Standard_D4as_v5",
}
# Options of `docker service create`. Each service meets what the earlier ones left.
TRIALS = [
    "--replicas=5",
    "--replicas=1",
    "--replicas=2 --constraint=node.role==worker",
    "--replicas=6 --replicas-max-per-node=1",
    "--replicas=6 --placement-pref=spread=node.labels.storage",
    "--replicas=3 --publish=mode=host,published=7001,target=1",
    "--replicas=2 --publish=mode=host,published=7001,target=1",
    "--replicas=3 --reserve-cpu=0.7",
    "--replicas=6 --reserve-memory=1500M",
]


@pytest.fixture(scope="module")
def sized(tmp_path_factory):
    """A manager, and two workers that are larger than necessary."""
    folder = pathlib.Path(tmp_path_factory.mktemp("sized"))
    with environment.create(folder, f"azsw-fit-{os.getpid()}", SETTINGS) as env:
        env.pulumi("config", "set", "--path", "applications[0]", f"sized={COMPOSE}")
        env.run("up")
        yield env


def read(env, path):
    curl = [
        "curl",
        "-fsS",
        "--unix-socket",
        "/var/run/docker.sock",
        f"http://localhost/{path}",
    ]
    return json.loads(environment.docker("exec", env.find("manager-0"), *curl))


def list_tasks(env):
    """List the tasks that should run, or soon will."""
    tasks = read(env, "tasks")
    return [task for task in tasks if task["DesiredState"] in ("ready", "running")]


def count_tasks(tasks):
    """Count the tasks that have a node, by service and node."""
    placed = [task for task in tasks if task.get("NodeID")]
    return collections.Counter((task["ServiceID"], task["NodeID"]) for task in placed)


def wait_until_placed(env, number):
    """Wait until there are so many tasks, and each runs on a node that is up or has none."""

    def find():
        nodes = read(env, "nodes")
        up = {node["ID"] for node in nodes if constraints.is_ready(node)}
        tasks = list_tasks(env)
        settled = [
            task
            for task in tasks
            if (task["Status"]["State"] == "running" and task["NodeID"] in up)
            or "no suitable node" in task["Status"].get("Err", "")
        ]
        return tasks if len(settled) == len(tasks) == number else None

    return waiting.wait_for(find, 180, f"{number} tasks are placed")


def predict(env, before, new):
    """List where the model may put new tasks, in any order of services and equal hosts.

    `before` is a result of `count_tasks`, and `new` has numbers of tasks by service.
    """
    by_id = {item["ID"]: needs.make_need(item, None) for item in read(env, "services")}
    hosts = {}
    for node in filter(constraints.is_ready, read(env, "nodes")):
        room = needs.Amount(*node["Description"]["Resources"].values())
        hosts[node["ID"]] = scheduler.Host(node["ID"], "", "", node, room, room)

    outcomes = []
    for order, services in itertools.product(
        itertools.permutations(hosts.values()), itertools.permutations(new)
    ):
        placement = scheduler.Placement(scheduler.list_places([*by_id.values()], order))
        for service, node in before.elements():
            placement.add(by_id[service], hosts[node])
        outcome = before.copy()
        for service in services:
            need = by_id[service]
            for _ in range(new[service]):
                try:
                    host = placement.choose(need, placement.places[need])
                except scheduler.Shortage:
                    break
                if host:
                    placement.add(need, host)
                    outcome[service, host.name] += 1
        outcomes.append(outcome)
    return outcomes


def lose(env, host):
    """Kill a host. Return the tasks afterwards, and what the model expects."""
    (node,) = (
        node["ID"]
        for node in read(env, "nodes")
        if node["Description"]["Hostname"].startswith(f"{host}-")
    )
    tasks = list_tasks(env)
    others = [task for task in tasks if task["NodeID"] != node]
    moving = [task for task in tasks if task["NodeID"] == node and task.get("Slot")]

    environment.docker("kill", env.find(host))

    after = wait_until_placed(env, len(others) + len(moving))
    new = collections.Counter(task["ServiceID"] for task in moving)
    return after, predict(env, count_tasks(others), new)


def find_use(env, source):
    """Return the use of the busy service, if it comes from this source."""
    services = env.run_json("fit")["services"]
    (use,) = (item["use"] for item in services if item["name"] == "sized_busy")
    return use if use["source"] == source and use["seconds"] > 30 else None


def check_use(env, source):
    use = waiting.wait_for(lambda: find_use(env, source), 480, f"a use from {source}")
    assert 0.025 < use["cpus"] < 0.075
    assert 64 <= use["memoryBytes"] / needs.MIB < 96


def test_tasks_are_measured_since_their_start_and_nothing_changes(sized):
    before = (read(sized, "services"), sized.read("stack", "export"))

    check_use(sized, "tasks")

    assert (read(sized, "services"), sized.read("stack", "export")) == before


def test_the_advice_can_be_pasted_and_deployed(sized):
    text = sized.run("fit")
    compose = yaml.safe_load((sized.folder / COMPOSE).read_text())
    for name, line in re.findall(r"^sized_(\w+) .* (reservations: .*)$", text, re.M):
        deploy = compose["services"][name]["deploy"]
        deploy.setdefault("resources", {}).update(yaml.safe_load(line))
    (sized.folder / COMPOSE).write_text(yaml.safe_dump(compose))
    sized.shell("azure_swarm/sandbox/images/monitoring/build")
    sized.configure(monitoring=True)

    sized.shell(text.partition("To apply the cheapest option:")[2])

    report = sized.run_json("fit")
    assert report["today"]["workers"] == report["cheapest"]["workers"] == {SIZE: 3}
    assert report["settings"] == {}
    assert report["services"][-2]["reserved"]["memoryBytes"] > 64 * needs.MIB


def test_with_monitoring_prometheus_has_the_use(sized):
    check_use(sized, "monitoring")


def test_swarm_places_tasks_as_the_model_does(sized):
    machine = read(sized, "nodes")[0]["Description"]["Resources"]
    capacity = sizes.find_capacity(SIZE)
    # Every host has this image, so these services need no login to the registry.
    image = sized.tasks("monitoring_exporter")[0]["Image"]

    def create(name, options):
        sized.swarm_do(
            *f"service create --detach --no-resolve-image --init --name={name}".split(),
            *f"{options} --entrypoint=sleep {image} infinity".split(),
        )
        return read(sized, f"services/{name}")

    cpus = machine["NanoCPUs"] / needs.NANO - capacity.cpus
    memory = machine["MemoryBytes"] - round(capacity.memory * 0.95)
    number = len(list_tasks(sized)) + 4
    create("ballast", f"--mode=global --reserve-cpu={cpus} --reserve-memory={memory}")
    tasks = wait_until_placed(sized, number)

    for index, options in enumerate(TRIALS):
        service = create(f"trial{index}", options)
        replicas = service["Spec"]["Mode"]["Replicated"]["Replicas"]
        expected = predict(sized, count_tasks(tasks), {service["ID"]: replicas})
        tasks = wait_until_placed(sized, len(tasks) + replicas)
        assert count_tasks(tasks) in expected, options

    sized.swarm_do("service", "rm", *(f"trial{index}" for index in range(len(TRIALS))))
    waiting.wait_for(
        lambda: all(task["DesiredState"] != "remove" for task in read(sized, "tasks")),
        180,
        "the tasks of the trials are gone",
    )
    wait_until_placed(sized, number)


def test_all_tasks_run_when_a_worker_is_lost(sized):
    tasks, expected = lose(sized, "worker-2")

    assert {task["Status"]["State"] for task in tasks} == {"running"}
    assert count_tasks(tasks) in expected


def test_one_worker_fewer_would_not_have_been_enough(sized):
    tasks, _ = lose(sized, "worker-1")

    web = read(sized, "services/sized_web")["ID"]
    states = [task["Status"]["State"] for task in tasks if task["ServiceID"] == web]
    assert sorted(states) == ["pending", "pending", "running", "running"]
