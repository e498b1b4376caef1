"""The tables of `up` and `status`."""

from azure_swarm.operate.health import endpoints, status, verdicts
from azure_swarm.operate.stack import pulumi_cli, state
from tests.unit.operate import samples
from tests.unit.operate.health.test_swarm_checks import end_server, end_tasks

OUTPUTS = {
    "nodes": [
        {
            "name": "worker-0-aa",
            "role": "worker",
            "privateIp": "10.80.1.6",
            "zone": "2",
        },
        {
            "name": "manager-0-bb",
            "role": "manager",
            "privateIp": "10.80.1.5",
            "zone": None,
        },
    ],
    "stacks": {
        "shop": {
            "web": "127.64.0.1/shop-web@sha256:0123456789abcdef0123",
            "api": "api:1",
        }
    },
    "ingress": {"shop_edge:80": "http://127.64.0.2/"},
    "registry": "127.64.0.1",
}
NODES = [
    {"name": "manager-0", "role": "manager", "privateIp": "10.80.1.5", "zone": "1"},
    {"name": "worker-0", "role": "worker", "privateIp": "10.80.1.6", "zone": ""},
]
GOOD = endpoints.Answer("200 in 3 ms", True)
BAD = endpoints.Answer("timed out", False, responded=False)


def test_changes_name_hosts_and_services_and_count_the_rest():
    urns = {
        "p:components:ContainerHost$azure-native:compute:VirtualMachine::worker-0-aa": "created",
        "swarm:index:SwarmNode::worker-0-aa": "created",
        **{
            f"p:components:ComposeStack$swarm:index:Service::shop_{number}": "updated"
            for number in range(7)
        },
    }

    rows = status.list_changes(
        [
            pulumi_cli.Change(verb, f"urn:pulumi:dev::p::{urn}")
            for urn, verb in urns.items()
        ]
    )

    assert [list(row.values()) for row in rows] == [
        ["created", ["worker-0-aa"], [], 1],
        ["updated", [], [f"shop_{number}" for number in range(7)], 0],
    ]


def observe(answers, desired, swarm, error):
    return samples.make_observation(
        urls=OUTPUTS["ingress"],
        answers=answers,
        desired=desired,
        swarm=swarm,
        swarm_error=error,
    )


def test_the_text_shows_nodes_services_and_addresses():
    deployed = status.make_status("dev", OUTPUTS)

    text = status.make_text(
        deployed, observe({"shop_edge:80": GOOD}, state.DesiredSwarm(), None, "")
    )

    assert text == (
        "No manager responds, so these are the outputs of the last deployment.\n"
        "\n"
        "NODE          ROLE     ADDRESS    ZONE\n"
        "manager-0-bb  manager  10.80.1.5  -\n"
        "worker-0-aa   worker   10.80.1.6  2\n"
        "\n"
        "SERVICE   IMAGE                DIGEST\n"
        "shop_api  api:1                -\n"
        "shop_web  127.64.0.1/shop-web  sha256:0123456789ab\n"
        "\n"
        "PORT          URL                 ANSWER\n"
        "shop_edge:80  http://127.64.0.2/  200 in 3 ms"
    )


def test_the_json_has_full_digests():
    deployed = status.make_status("dev", OUTPUTS)

    report = status.make_report(
        deployed, observe({"shop_edge:80": BAD}, state.DesiredSwarm(), None, "gone")
    )

    assert (
        report["services"]["shop_web"]
        == "127.64.0.1/shop-web@sha256:0123456789abcdef0123"
    )
    assert report["urls"] == [
        {
            "name": "shop_edge:80",
            "url": "http://127.64.0.2/",
            "answer": "no answer: timed out",
            "succeeded": False,
        }
    ]
    assert (report["swarm"], report["trouble"]) == (None, "gone")


def test_a_stack_without_applications_shows_its_nodes():
    deployed = status.make_status("dev", {"nodes": OUTPUTS["nodes"]})

    lines = status.tabulate_outputs(deployed).split("\n")

    assert [line.split()[0] for line in lines] == [
        "NODE",
        "manager-0-bb",
        "worker-0-aa",
    ]


def show(swarm):
    deployed = status.make_status("dev", {**OUTPUTS, "nodes": NODES})
    return status.make_text(
        deployed,
        observe({"shop_edge:80": GOOD}, samples.make_observation().desired, swarm, ""),
    )


def test_the_text_of_a_swarm_shows_nodes_services_tasks_quorum_and_drift():
    assert show(samples.make_swarm()) == (
        "NODE       ROLE     AVAILABILITY  STATE  MANAGER  ENGINE    ADDRESS   ZONE\n"
        "manager-0  manager  active        ready  leader   20.10.24  10.0.0.1  1\n"
        "worker-0   worker   active        ready  -        20.10.24  10.0.0.1  -\n"
        "\n"
        "SERVICE   MODE        RUNNING  IMAGE              DIGEST               UPDATE  SINCE\n"
        "shop_web  replicated  1/1      registry/shop/web  sha256:0123456789ab  -       -\n"
        "\n"
        "TASK        NODE      STATE    DIGEST               SINCE                 ERROR\n"
        "shop_web.1  worker-0  running  sha256:0123456789ab  2025-11-24T15:01:00Z  -\n"
        "\n"
        "QUORUM  1 manager, 1 reachable, leader manager-0; 0 may be lost\n"
        "\n"
        "DRIFT   none\n"
        "\n"
        "PORT          URL                 ANSWER\n"
        "shop_edge:80  http://127.64.0.2/  200 in 3 ms"
    )


def test_a_missing_node_is_shown_in_the_table_and_as_drift():
    text = show(samples.make_swarm(nodes=[samples.make_node("manager-0", "manager")]))

    assert (
        "worker-0   worker   -             missing  -        -         10.80.1.6  -"
        in text
    )
    assert "DRIFT   node worker-0: expected worker, found nothing" in text


def test_a_task_on_a_host_that_is_down_does_not_count_as_running():
    nodes = [samples.make_node("worker-0", state="down")]

    assert "shop_web  replicated  0/1 " in show(samples.make_swarm(nodes=nodes))


def test_a_service_that_has_run_once_is_done():
    paused = {"State": "paused"}
    swarm = end_tasks("complete", condition="none", UpdateStatus=paused).swarm

    assert "-        registry/shop/web  sha256:0123456789ab  done" in show(swarm)


def test_a_server_that_has_ended_well_is_not_done():
    text = show(end_server("complete", "on-failure").swarm)

    assert "shop_web  replicated  0/1 " in text
    assert "done" not in text


def test_a_task_without_a_node_is_shown_with_its_error():
    error = (
        "no suitable node (scheduling constraints not satisfied on 4 nodes) and so on"
    )
    task = samples.make_task(
        "pending", NodeID="", Slot=None, Status={"State": "pending", "Err": error}
    )
    service = samples.make_service(
        samples.make_spec(),
        UpdateStatus={"State": "updating"},
        UpdatedAt="2025-11-24T15:00:00Z",
    )

    text = show(
        samples.make_swarm(
            tasks=[task, samples.make_task("failed")], services=[service]
        )
    )

    assert (
        f"shop_web  -     pending  sha256:0123456789ab  -      {error[:60]}..." in text
    )
    assert "sha256:0123456789ab  updating  2025-11-24T15:00:00Z" in text
    assert "failed" not in text


def test_without_a_manager_the_verdict_has_the_reason():
    nodes = samples.make_observation().desired.nodes
    desired = state.DesiredSwarm(nodes, {"shop_edge": samples.make_spec()})
    seen = observe({"shop_edge:80": BAD}, desired, None, "manager-0: no leader")

    text = status.make_text(status.make_status("dev", OUTPUTS), seen)

    assert "manager-0: no leader" in verdicts.make(seen).make_text()
    assert "no answer: timed out" in text


def test_a_locked_manager_is_in_the_verdict_while_another_manager_responds():
    locked = samples.make_host(
        "manager-1", info={"Swarm": {"LocalNodeState": "locked"}}
    )
    seen = samples.make_observation(hosts=[samples.make_host("manager-0"), locked])

    assert verdicts.make(seen).make_text().splitlines() == [
        "Not healthy: manager manager-1 is locked. Release unknown. http://a/",
        "With autolock, a manager needs a key after each restart.",
        "> ./azure-swarm unlock",
    ]


def test_the_json_of_a_swarm_has_the_rows_the_quorum_and_the_drift():
    deployed = status.make_status("dev", {**OUTPUTS, "nodes": NODES})
    swarm = samples.make_swarm(
        services=[samples.make_service(samples.make_spec(replicas=2))]
    )

    report = status.make_report(
        deployed,
        observe({"shop_edge:80": GOOD}, samples.make_observation().desired, swarm, ""),
    )["swarm"]

    assert report["nodes"][1]["node"] == "worker-0"
    assert report["tasks"][0]["digest"] == "sha256:0123456789abcdef"
    assert report["quorum"] == {
        "managers": 1,
        "reachable": 1,
        "leader": "manager-0",
        "spare": 0,
    }
    assert report["drift"] == [
        {
            "what": "service shop_web Mode.Replicated.Replicas",
            "recorded": "1",
            "found": "2",
        }
    ]
