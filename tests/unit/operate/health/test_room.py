"""What `status` and `doctor` say of a service with a range of replicas."""

import dataclasses

import pytest

from azure_swarm.operate.health import doctor, status
from tests.unit.operate import samples
from tests.unit.operate.health import test_jobs

FULL = {
    "State": "pending",
    "Err": "no suitable node (insufficient resources on 3 nodes)",
}


def make_spec(replicas, **placement):
    spec = samples.make_spec(replicas, **placement)
    return {**spec, "Labels": {"azure-swarm.replicas": "1-20"}}


def observe(spec, load=(3, 3, 3), availability="active"):
    """Return workers that run so many tasks of a service, whose others find no node."""
    wanted = spec["Mode"]["Replicated"]["Replicas"]
    names = [f"worker-{number}" for number in range(len(load))]
    nodes = [samples.make_node(name, Availability=availability) for name in names[-1:]]
    nodes += map(samples.make_node, names[:-1])
    nodes.append(samples.make_node("manager-0", "manager"))

    tasks = []
    for name, count in zip(names, load, strict=True):
        tasks += [samples.make_task(NodeID=f"id-{name}")] * count
    tasks += [samples.make_task("pending", NodeID="", Status=FULL)] * (
        wanted - sum(load)
    )

    service = samples.make_service(spec, ServiceStatus={"DesiredTasks": wanted})
    swarm = samples.make_swarm(nodes=nodes, services=[service], tasks=tasks)
    desired = dataclasses.replace(
        samples.make_observation().desired,
        nodes={
            node["Description"]["Hostname"]: {
                "role": node["Spec"]["Role"],
                "availability": node["Spec"]["Availability"],
            }
            for node in nodes
        },
        services={"shop_web": {**spec, "Mode": {"Replicated": {"Replicas": 1}}}},
    )
    return samples.make_observation(swarm=swarm, desired=desired)


def test_a_number_within_the_range_is_shown_with_it_and_is_no_drift():
    seen = observe(make_spec(9))

    text = test_jobs.show(status.make_text, seen)

    head, row = text.split("\n\n")[1].splitlines()
    assert (head.split()[-1], row.split()[-1]) == ("RANGE", "1-20")
    assert "9/9" in row
    assert doctor.examine(seen) == []


def test_a_number_outside_the_range_is_drift():
    (finding,) = doctor.examine(observe(make_spec(21), (7, 7, 7)))

    assert finding.what.endswith("Replicas: expected 1, found 21.")


def test_the_range_names_the_target_of_the_managers():
    spec = make_spec(9)
    spec["Labels"]["azure-swarm.cpu-target"] = "50%"
    spec["TaskTemplate"]["Resources"] = {"Limits": {"NanoCPUs": 10**9}}

    report = test_jobs.show(status.make_report, observe(spec))

    assert report["swarm"]["services"][0]["range"] == "1-20 at 50% CPU"


def test_full_hosts_come_with_the_number_of_workers_that_is_enough():
    seen = observe(make_spec(12, Constraints=["node.role == worker"]))

    assert doctor.make_text(seen, doctor.examine(seen)).startswith(
        "1. Service shop_web cannot scale further, because the hosts are full: 12 "
        "tasks wanted, 9 fit.\n   A worker has capacity for 3, and hosts are not added "
        "automatically. Set workers to 4, or lower the range in "
        "azure-swarm.replicas.\n   > ./azure-swarm pulumi config set workers 4 -s dev && "
        "./azure-swarm up --keep-images\n"
        "   Symptoms:\n   - Service shop_web runs 9 of 12 tasks.\n\n"
        "1 finding"
    )


@pytest.mark.parametrize(
    ("wanted", "load", "workers"), [(13, (3, 3, 3), 5), (8, (4, 0), 3)]
)
def test_a_new_worker_takes_as_many_tasks_as_the_best_old_one(wanted, load, workers):
    (finding,) = doctor.examine(observe(make_spec(wanted), load))

    assert f"set workers {workers} " in finding.command


@pytest.mark.parametrize(
    "seen",
    [
        observe(make_spec(12), (0, 0)),
        observe(make_spec(12), (3, 3, 0), availability="drain"),
        observe(make_spec(12, Constraints=["node.hostname == worker-0"]), (3,)),
        observe(make_spec(12, Constraints=["node.labels.storage == true"]), (3,)),
        observe(samples.make_spec(12)),
    ],
)
def test_no_workers_are_proposed_unless_they_help_a_range(seen):
    assert "cannot be scheduled" in doctor.examine(seen)[0].what


def test_an_update_that_waits_for_room_is_no_missing_replica():
    seen = observe(make_spec(9))
    seen.swarm.tasks.append(samples.make_task("pending", NodeID="", Status=FULL))

    assert "cannot be scheduled" in doctor.examine(seen)[0].what
