"""The checks of `doctor` on the swarm: each with a snapshot in which one thing is wrong."""

import dataclasses

import pytest

from azure_swarm.operate.health import doctor, swarm_checks
from azure_swarm.operate.health.observations import Host
from azure_swarm.operate.messages import Finding
from azure_swarm.operate.stack import state
from tests.unit.operate import samples

RECREATE = "./azure-swarm refresh && ./azure-swarm up --keep-images"
FILES = {"shop": "examples/shop/compose.yaml"}


def take_only(findings):
    (finding,) = findings
    return finding


def change_swarm(**changes):
    return samples.make_observation(swarm=samples.make_swarm(**changes))


def test_nodes_that_the_state_has_lost_are_taken_over_by_an_up():
    observation = samples.make_observation(lost_nodes=["manager-0", "worker-0"])

    assert take_only(swarm_checks.check_state(observation)) == Finding(
        "The state does not contain manager-0, worker-0, but the stack's outputs do.",
        "'refresh' removes unreachable nodes from the state. "
        "'up' adopts the nodes that are still running, and recreates the others.",
        "./azure-swarm up --keep-images",
    )


def test_a_lost_quorum_is_recovered_on_a_surviving_manager():
    nodes = {f"manager-{index}": {"role": "manager"} for index in range(3)}
    hosts = [
        samples.make_host("manager-0"),
        *(Host(f"manager-{index}", error="Gone.") for index in (1, 2)),
    ]
    observation = samples.make_observation(
        desired=state.DesiredSwarm(nodes),
        hosts=hosts,
        swarm=None,
        swarm_error="no leader",
    )

    assert take_only(swarm_checks.check_quorum(observation)) == Finding(
        "The swarm has lost its quorum.",
        "1 of 3 managers can be reached (no leader). Without a majority nothing can be "
        "changed, but tasks keep running. Bring manager-1 or manager-2 back. If they "
        "are permanently lost, let manager-0 continue alone, then run "
        f"'{RECREATE}'.",
        "./azure-swarm ssh --host manager-0 --cmd 'docker swarm init --force-new-cluster "
        "--advertise-addr 10.0.0.1 > /dev/null'",
    )
    assert doctor.check_connections(observation) == []


@pytest.mark.parametrize(
    ("hosts", "command"),
    [
        (
            [Host("manager-0", error="Gone."), samples.make_host("worker-0")],
            "./azure-swarm refresh",
        ),
        (
            [samples.make_host("manager-0", info={}, error="Gone.")],
            "./azure-swarm doctor",
        ),
    ],
    ids=["unreachable", "engine does not answer"],
)
def test_managers_that_do_not_answer_are_no_lost_quorum(hosts, command):
    observation = samples.make_observation(hosts=hosts, swarm=None, swarm_error="Gone")

    finding = take_only(swarm_checks.check_quorum(observation))

    assert (finding.what, finding.command) == ("No manager responds: Gone.", command)


def test_an_unreachable_manager_is_found_with_the_remaining_quorum():
    managers = [samples.make_node(f"manager-{index}", "manager") for index in range(3)]
    managers[2]["ManagerStatus"]["Reachability"] = "unreachable"

    assert take_only(
        swarm_checks.check_managers(change_swarm(nodes=managers))
    ) == Finding(
        "The other managers cannot reach manager-2.",
        "If the machine was deleted, 'refresh' removes it from the state, and 'up' "
        "creates a new one.",
        RECREATE,
        ("Quorum: 3 managers, 2 reachable, leader manager-0; 0 may be lost.",),
    )


ELECTED = "A leader has just been elected and has not heard from it yet."


@pytest.mark.parametrize(
    ("host", "node_state", "why", "command"),
    [
        (
            samples.make_host("worker-0"),
            "down",
            "Its machine responds over SSH. "
            "Its engine, or its connection to the managers, has failed.",
            "./azure-swarm ssh --host worker-0 --cmd 'sudo systemctl restart docker'",
        ),
        (samples.make_host("worker-0"), "unknown", ELECTED, "./azure-swarm doctor"),
        (samples.make_host("worker-1"), "unknown", ELECTED, "./azure-swarm doctor"),
        (
            Host("worker-0", error="Gone."),
            "down",
            "Its machine is unreachable. Gone.",
            RECREATE,
        ),
        (
            samples.make_host("worker-1"),
            "down",
            "This node is orphaned. "
            "It is not in Pulumi's state, and its VM no longer exists.",
            "./azure-swarm ssh --host manager-0 --cmd 'docker node rm --force id-worker-0'",
        ),
    ],
)
def test_a_node_that_is_down_is_found(host, node_state, why, command):
    nodes = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("worker-0", state=node_state),
    ]
    observation = samples.make_observation(
        swarm=samples.make_swarm(nodes=nodes), hosts=[host]
    )

    finding = take_only(swarm_checks.check_nodes(observation))

    assert finding == Finding(
        f"Node worker-0 is {node_state}: the managers do not hear from it.",
        why,
        command,
    )


@pytest.mark.parametrize(
    ("status", "command"),
    [
        (
            {"Reachability": "unknown"},
            "docker node demote id-manager-1 && docker node rm --force id-manager-1",
        ),
        (None, "docker node rm --force id-manager-1"),
    ],
)
def test_a_lost_manager_is_demoted_only_if_it_is_in_the_raft(status, command):
    node = {
        **samples.make_node("manager-1", "manager", state="down"),
        "ManagerStatus": status,
    }

    finding = take_only(swarm_checks.check_nodes(change_swarm(nodes=[node])))

    assert finding.command == f"./azure-swarm ssh --host manager-0 --cmd '{command}'"


def test_an_up_removes_a_node_that_never_finished_joining():
    node = {**samples.make_node("worker-1", state="unknown"), "Description": None}

    assert (
        take_only(swarm_checks.check_nodes(change_swarm(nodes=[node]))).command
        == "./azure-swarm up --keep-images"
    )


def test_drift_is_reverted_by_refresh_and_up():
    observation = change_swarm(
        services=[samples.make_service(samples.make_spec(replicas=3))]
    )

    assert take_only(swarm_checks.check_drift(observation)) == Finding(
        "Drift of service shop_web Mode.Replicated.Replicas: expected 1, found 3.",
        "Someone changed it by hand, or an update was interrupted. "
        "'refresh' records the change, and 'up' overwrites it with your checkout.",
        RECREATE,
    )


def test_nodes_and_services_that_the_state_does_not_contain_are_removed():
    services = [
        samples.make_service(samples.make_spec(), name)
        for name in ("shop_web", "extra")
    ]
    nodes = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("worker-0"),
        samples.make_node("extra-0"),
    ]

    findings = swarm_checks.check_drift(change_swarm(services=services, nodes=nodes))

    assert [(finding.what, finding.command) for finding in findings] == [
        (
            "Pulumi's state does not contain node extra-0.",
            "./azure-swarm ssh --host manager-0 --cmd 'docker node update --availability drain extra-0'",
        ),
        (
            "Pulumi's state does not contain service extra.",
            "./azure-swarm ssh --host manager-0 --cmd 'docker service rm extra'",
        ),
    ]


def test_living_services_and_nodes_that_the_state_has_lost_are_taken_over():
    spec = {**samples.make_spec(), "Labels": {"com.docker.stack.namespace": "shop"}}
    observation = samples.make_observation(
        desired=state.DesiredSwarm(),
        swarm=samples.make_swarm(services=[samples.make_service(spec)]),
        lost_nodes=["manager-0", "worker-0"],
        compose_files=FILES,
    )

    assert take_only(swarm_checks.check_drift(observation)) == Finding(
        "Pulumi's state does not contain service shop_web.",
        "It belongs to an application of this environment. "
        "'up' adopts it if examples/shop/compose.yaml declares it.",
        "./azure-swarm up",
    )


def _make_member(name, local_state):
    return samples.make_host(name, info={"Swarm": {"LocalNodeState": local_state}})


def test_a_locked_manager_is_unlocked():
    nodes = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("manager-1", "manager"),
    ]
    nodes[1]["ManagerStatus"]["Reachability"] = "unreachable"
    hosts = [samples.make_host("manager-0"), _make_member("manager-1", "locked")]
    desired = state.DesiredSwarm({host.name: {"role": "manager"} for host in hosts})
    one_left = samples.make_observation(
        hosts=hosts, swarm=samples.make_swarm(nodes=nodes), desired=desired
    )
    none_left = samples.make_observation(hosts=hosts[1:], swarm=None, desired=desired)

    for observation in (one_left, none_left):
        findings = [
            finding
            for finding in doctor.examine(observation)
            if "manager-1" in finding.what
        ]
        assert findings == [
            Finding(
                "Manager manager-1 is locked.",
                "With autolock, a manager needs a key after each restart.",
                "./azure-swarm unlock",
            )
        ]


def test_a_manager_that_is_cut_off_is_not_recreated():
    nodes = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("manager-1", "manager"),
    ]
    nodes[1]["ManagerStatus"]["Reachability"] = "unreachable"
    hosts = [samples.make_host("manager-0"), _make_member("manager-1", "active")]

    finding = take_only(
        swarm_checks.check_managers(
            samples.make_observation(hosts=hosts, swarm=samples.make_swarm(nodes=nodes))
        )
    )

    assert (
        finding.command
        == "./azure-swarm ssh --host manager-1 --cmd 'sudo journalctl --unit docker --lines 20 --no-pager'"
    )


@pytest.mark.parametrize("node_state", ["ready", "down"])
def test_a_host_that_left_by_hand_joins_again(node_state):
    nodes = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("worker-0", state=node_state),
    ]
    hosts = [samples.make_host("manager-0"), _make_member("worker-0", "inactive")]
    observation = samples.make_observation(
        hosts=hosts, swarm=samples.make_swarm(nodes=nodes)
    )

    assert take_only(swarm_checks.check_nodes(observation)) == Finding(
        "Host worker-0 has left the swarm.",
        "'up' joins it to the swarm again.",
        RECREATE,
    )


def test_the_constraint_of_an_interrupted_leave_is_removed():
    observation = change_swarm(
        services=[
            samples.make_service(
                samples.make_spec(Constraints=["node.id!=id-worker-0"])
            )
        ]
    )

    assert take_only(swarm_checks.check_constraints(observation)) == Finding(
        "A leftover constraint keeps service shop_web off worker-0.",
        "A node's removal was interrupted, and the constraint that moved its tasks "
        "away was left behind.",
        "./azure-swarm ssh --host manager-0 --cmd 'docker service update -d --constraint-rm "
        r"'\''node.id!=id-worker-0'\'' shop_web'",
    )
    assert swarm_checks.check_drift(observation) == []


def test_a_service_that_lost_its_port_to_another_is_left_to_the_next_up():
    endpoint = {
        "EndpointSpec": {"Ports": [{"PublishedPort": 80, "PublishMode": "host"}]}
    }
    old = samples.make_spec(Constraints=["node.id!=id-worker-0"])
    services = [
        samples.make_service({**old, **endpoint}, "shop_old"),
        samples.make_service({**samples.make_spec(), **endpoint}),
    ]

    finding = take_only(swarm_checks.check_constraints(change_swarm(services=services)))

    assert finding.why.startswith("Service shop_web has taken its port there")
    assert finding.command == "./azure-swarm up"


def test_the_constraint_of_a_leave_under_way_is_fine():
    services = [
        samples.make_service(samples.make_spec(Constraints=["node.id!=id-worker-0"]))
    ]
    nodes = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("worker-0", Availability="pause"),
    ]

    assert (
        swarm_checks.check_constraints(change_swarm(services=services, nodes=nodes))
        == []
    )


@pytest.mark.parametrize(
    ("files", "source"),
    [
        ({}, ""),
        (FILES, " (services.web in examples/shop/compose.yaml)"),
        ({"shop": "../compose.yaml"}, " (services.web in compose.yaml)"),
    ],
    ids=["unknown file", "in the project", "in the repository's root"],
)
def test_a_failed_update_is_found_with_the_swarms_message(files, source):
    update = {"State": "rollback_completed", "Message": "rollback completed."}
    swarm = samples.make_swarm(
        services=[samples.make_service(samples.make_spec(), UpdateStatus=update)]
    )

    observation = samples.make_observation(swarm=swarm, compose_files=files)
    desired = dataclasses.replace(observation.desired, incomplete=["shop_web"])

    assert take_only(
        swarm_checks.check_failures(dataclasses.replace(observation, desired=desired))
    ) == Finding(
        "The update of service shop_web is rollback_completed.",
        f"The swarm says: rollback completed. Fix the image or the compose file{source}.",
        "./azure-swarm up",
    )


def make_failures(count, error="task: non-zero exit (3)"):
    return [
        samples.make_task(
            "failed",
            number,
            Status={
                "State": "failed",
                "Timestamp": f"2025-11-24T15:0{number}:00Z",
                "Err": error,
            },
        )
        for number in range(count)
    ]


def test_a_restart_loop_is_found_with_the_last_output():
    swarm = samples.make_swarm(tasks=make_failures(3))
    logs = {"task-2": [], "task-1": ["no database"]}

    finding = take_only(
        swarm_checks.check_restart_loops(
            samples.make_observation(swarm=swarm, logs=logs, compose_files=FILES)
        )
    )

    assert finding == Finding(
        "Task shop_web.1 keeps restarting: it has failed 3 times.",
        "The last task ended with: task: non-zero exit (3). Fix the image, the compose "
        "file (services.web in examples/shop/compose.yaml), or what the service "
        "depends on.",
        "./azure-swarm up",
        ("no database",),
    )


@pytest.mark.parametrize(
    ("error", "explanation"),
    [
        (
            "task: non-zero exit (137)",
            "It was killed: its memory limit may be too low, or its health check failed.",
        ),
        ("task: non-zero exit (137): dockerexec: unhealthy container", "It was killed"),
        ("unhealthy container", "Its health check failed."),
    ],
)
def test_an_exit_is_explained(error, explanation):
    finding = take_only(
        swarm_checks.check_restart_loops(change_swarm(tasks=make_failures(3, error)))
    )

    assert explanation in finding.why


def test_the_restart_loop_of_a_global_service_names_the_node():
    tasks = [{**task, "Slot": None} for task in make_failures(3)]

    finding = take_only(swarm_checks.check_restart_loops(change_swarm(tasks=tasks)))

    assert finding.what.startswith("Task shop_web on worker-0 keeps restarting")


@pytest.mark.parametrize(
    ("is_database", "advice"),
    [
        ("false", "'./azure-swarm rollback' undoes it."),
        (
            "true",
            "'./azure-swarm rollback --service shop_web' undoes it. It is a database",
        ),
    ],
)
def test_a_restart_loop_of_a_new_image_suggests_a_rollback(is_database, advice):
    spec = samples.make_spec() | {"Labels": {"azure-swarm.database": is_database}}
    services = [samples.make_service(spec)]
    earlier = samples.make_timed_task(
        "shutdown",
        9000,
        3700,
        Spec={"ContainerSpec": {"Image": "shop/web:old"}},
    )

    findings = swarm_checks.check_restart_loops(
        change_swarm(services=services, tasks=[earlier, *make_failures(3)])
    )

    assert advice in take_only(findings).why


def end_tasks(*states, condition="any", seconds=10, **service):
    """Return a service whose tasks have ended so many seconds apart, the latest first."""
    spec = samples.make_spec()
    spec["TaskTemplate"]["RestartPolicy"] = {"Condition": condition}
    tasks = []
    for number, ended in enumerate(states):
        age = number * seconds
        tasks.append(
            samples.make_timed_task(
                ended, age + seconds, age, Spec=spec["TaskTemplate"]
            )
        )
    if condition == "any":
        # The next task waits for the restart delay.
        tasks.append(samples.make_timed_task("ready", 0, 0, Spec=spec["TaskTemplate"]))

    services = [samples.make_service(spec, **service)]
    nodes = samples.make_observation().desired.nodes
    return samples.make_observation(
        desired=state.DesiredSwarm(nodes, {"shop_web": spec}),
        swarm=samples.make_swarm(services=services, tasks=tasks),
    )


def test_a_task_that_keeps_ending_well_is_told_how_to_run_once():
    finding = take_only(doctor.examine(end_tasks("complete", "complete", "complete")))

    assert finding.what == "Task shop_web.1 keeps restarting: it has ended 3 times."
    assert "restart_policy: {condition: none}" in finding.why


@pytest.mark.parametrize(
    "observation",
    [
        end_tasks("complete", condition="none", UpdateStatus={"State": "paused"}),
        end_tasks("complete", "complete", "complete", condition="none"),
        end_tasks("complete", "failed", "failed", "failed", condition="on-failure"),
        end_tasks("complete", "complete", "complete", seconds=3600),
    ],
    ids=["paused update", "ran again", "waited for its database", "runs every hour"],
)
def test_a_task_that_has_ended_well_is_no_worry(observation):
    assert doctor.examine(observation) == []


def end_server(ended, condition):
    """Return a service with a published port, whose task has ended."""
    observation = end_tasks(ended, condition=condition)
    endpoint = {"Ports": [{"TargetPort": 80, "PublishedPort": 80}]}
    observation.swarm.services[0]["Spec"]["EndpointSpec"] = endpoint
    return observation


@pytest.mark.parametrize(
    ("ended", "condition", "cause"),
    [("complete", "on-failure", "exited with code 0"), ("shutdown", "none", "A drain")],
)
def test_a_server_that_swarm_leaves_down_is_found(ended, condition, cause):
    finding = take_only(swarm_checks.check_failures(end_server(ended, condition)))

    assert (finding.what, finding.command) == (
        "Service shop_web is missing a task, and swarm does not start it again.",
        "./azure-swarm restart --service shop_web",
    )
    assert cause in finding.why


def test_a_task_that_runs_once_and_has_failed_is_found():
    finding = take_only(doctor.examine(end_tasks("failed", condition="none")))

    assert (finding.what, finding.command) == (
        "Service shop_web has failed, and swarm does not start it again.",
        "./azure-swarm logs --service shop_web",
    )


@pytest.mark.parametrize(
    ("replicas", "condition", "drifts"),
    [(0, "none", False), (0, "any", True), (2, "none", True)],
)
def test_a_scheduler_may_scale_a_service_that_runs_once_from_0(
    replicas, condition, drifts
):
    spec = samples.make_spec(replicas)
    spec["TaskTemplate"]["RestartPolicy"] = {"Condition": condition}
    observation = end_tasks("complete", condition=condition)
    desired = state.DesiredSwarm(observation.desired.nodes, {"shop_web": spec})
    observation = dataclasses.replace(observation, desired=desired)

    assert bool(swarm_checks.check_drift(observation)) is drifts


def test_a_task_that_cannot_be_scheduled_is_found_with_the_reason_of_every_node():
    spec = {
        "ContainerSpec": {"Image": samples.IMAGE},
        "Resources": {"Reservations": {"NanoCPUs": 64_000_000_000}},
        "Placement": {"Constraints": ["node.role != manager"]},
    }
    error = "no suitable node (insufficient resources on 3 nodes)"
    task = samples.make_task(
        "pending", NodeID="", Spec=spec, Status={"State": "pending", "Err": error}
    )
    nodes = [
        samples.make_node("manager-0", "manager"),
        samples.make_node("worker-0"),
        samples.make_node("worker-1", Availability="drain"),
    ]

    assert take_only(
        swarm_checks.check_pending_tasks(change_swarm(tasks=[task], nodes=nodes))
    ) == Finding(
        "1 task of service shop_web cannot be scheduled.",
        f"The scheduler says: {error}. manager-0: role is 'manager'; worker-0: "
        "has 2 CPUs, the task reserves 64; "
        "worker-1: is ready with availability drain. "
        "Change the service's requirements, or add nodes.",
        "./azure-swarm up",
    )


def test_a_pending_task_of_another_platform_is_found_with_that_of_the_node():
    status = {"State": "pending", "Err": "no suitable node"}
    spec = {"Placement": {"Platforms": [{"OS": "linux", "Architecture": "arm64"}]}}
    node = samples.make_node("worker-0")
    node["Description"]["Platform"] = {"OS": "linux", "Architecture": "x86_64"}
    task = samples.make_task("pending", Spec=spec, Status=status)

    findings = swarm_checks.check_pending_tasks(
        change_swarm(tasks=[task], nodes=[node])
    )

    assert "worker-0: is linux/amd64." in str(take_only(findings))


def test_a_pending_task_that_would_fit_on_an_empty_node_lacks_room():
    status = {
        "State": "pending",
        "Err": "no suitable node (host-mode port already in use on 1 node)",
    }
    observation = change_swarm(
        tasks=[samples.make_task("pending", Status=status)],
        nodes=[samples.make_node("worker-0")],
    )

    finding = take_only(swarm_checks.check_pending_tasks(observation))

    assert "worker-0: has no capacity left beside its other tasks." in finding.why
