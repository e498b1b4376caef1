"""The load balancer: which machines get connections, from which address, and when they stop."""

import contextlib

import pytest

from azure_swarm.components.network import ingress
from azure_swarm.operate.health import endpoints
from azure_swarm.sandbox import balancers
from azure_swarm.sandbox.home import CLIENT_ADDRESS
from tests.doubles import virtual_time
from tests.sandbox import docker, web
from tests.sandbox.azure import make_balancing_rule, make_rule
from tests.waiting import wait_for

# In CI, every environment is reached through this load balancer.
pytestmark = pytest.mark.long

WEB = 80
READY = 9180
# A host is out after two bad probes in a row, and in after two good ones.
PROBE = {
    "name": "ready",
    "protocol": "Http",
    "port": READY,
    "requestPath": "/ready",
    "intervalInSeconds": ingress.PROBE_SECONDS,
    "probeThreshold": ingress.PROBE_THRESHOLD,
}
RELOAD_SECONDS = 5
# One of two hosts gets none of so many connections by chance once in a billion runs.
MANY = 30


@pytest.fixture(scope="module")
def address(azure):
    azure.create_group()
    azure.create_network()
    probed = [
        make_rule(110, "AzureLoadBalancer", READY),
        make_rule(120, "*", READY, "Deny"),
    ]
    azure.create_security_group(make_rule(100, "Internet", WEB), *probed)
    azure.create_subnet()
    return azure.create_address("front")


@pytest.fixture(scope="module")
def balancer(azure, address):
    return azure.create(
        "LoadBalancer", azure.balancer_inputs(address, WEB, probe=PROBE)
    )


@pytest.fixture(scope="module")
def pool(balancer):
    return str(balancer.state["backendAddressPools"][0]["id"])


@pytest.fixture(scope="module")
def machines(azure, pool):
    user_data = web.make_user_data(WEB, READY)
    booting = [
        azure.create_machine(name, user_data, pools=[pool]) for name in ("one", "two")
    ]
    return {machine.name: machine.wait_until_booted() for machine in booting}


@pytest.fixture
def public(address, machines):
    """The balancer's address, once both machines get connections."""
    front = str(address.state["ipAddress"])
    wait_for(
        lambda: set(machines) <= hosts_at(front),
        ingress.NOTICE_SECONDS * 3,
        "both machines get connections",
    )
    return front


@contextlib.contextmanager
def unready(machine):
    """Let a machine fail its probes."""
    machine.run("touch /run/leaving")
    try:
        yield
    finally:
        machine.run("rm -f /run/leaving")


def list_probes(machine):
    """List the statuses with which a machine has answered its probes."""
    return machine.run("cat /run/probes").split()


def hosts_at(address, times=MANY):
    """Return the names of the hosts that answer new connections; an empty name stands
    for no answer.
    """
    return {web.fetch(address, WEB).get("host", "") for _ in range(times)}


def answers(url):
    """Return what `status` reports about an address."""
    return virtual_time.run_in_real_time(endpoints.probe(url)).text


def test_both_machines_get_connections_from_the_clients_address(public):
    answers = [web.fetch(public, WEB) for _ in range(MANY)]

    assert {answer["host"] for answer in answers} == {"one", "two"}
    assert {answer["client"] for answer in answers} == {CLIENT_ADDRESS}


def test_an_unready_machine_keeps_its_connections_and_gets_no_new_ones(
    public, machines
):
    with contextlib.closing(web.connect(public, WEB)) as kept:
        stays = machines[web.get(kept)["host"]]
        with unready(stays):
            others = set(machines) - {stays.name}
            wait_for(
                lambda: hosts_at(public) == others,
                ingress.NOTICE_SECONDS,
                "the unready machine gets nothing",
            )

            assert web.get(kept) == {"host": stays.name, "client": CLIENT_ADDRESS}


def fail_probe(machine, fault):
    """Let the next probe of a machine get a bad answer, or a late one."""
    machine.run(f"touch /run/{fault}")
    wait_for(
        lambda: not machine.succeeds(f"test -e /run/{fault}"),
        ingress.NOTICE_SECONDS,
        "the next probe",
    )


@pytest.mark.parametrize("fault", ["failing", "late"])
def test_one_bad_probe_takes_no_machine_out(public, machines, fault):
    fail_probe(machines["two"], fault)
    before = len(list_probes(machines["two"]))

    wait_for(
        lambda: len(list_probes(machines["two"])) > before,
        ingress.NOTICE_SECONDS,
        "the probe after it",
    )

    assert hosts_at(public) == {"one", "two"}


def test_two_bad_answers_take_a_machine_out_until_two_good_ones(public, machines):
    before = len(list_probes(machines["two"]))
    fail_probe(machines["two"], "failing")
    fail_probe(machines["two"], "failing")

    wait_for(
        lambda: hosts_at(public) == {"one"},
        ingress.NOTICE_SECONDS,
        "the machine gets nothing",
    )
    wait_for(
        lambda: "two" in hosts_at(public),
        ingress.NOTICE_SECONDS,
        "the machine gets connections again",
    )

    answers = list_probes(machines["two"])[before:]
    bad = answers.index("503")
    assert answers[bad : bad + 4] == ["503", "503", "200", "200"]


def test_two_late_answers_take_a_machine_out(public, machines):
    fail_probe(machines["two"], "late")
    fail_probe(machines["two"], "late")

    wait_for(
        lambda: hosts_at(public) == {"one"},
        ingress.NOTICE_SECONDS,
        "the machine gets nothing",
    )


def test_connections_to_a_broken_machine_fail_until_its_probe_fails(public, machines):
    machines["two"].run(f"systemctl stop serve-{WEB}")
    try:
        hosts = hosts_at(public)
    finally:
        machines["two"].run(web.start_command(WEB))

    assert hosts == {"one", ""}


def test_adding_rules_loses_no_request(azure, balancer, public):
    rules = balancer.inputs["loadBalancingRules"]

    with web.Load(public, WEB) as load:
        for port in (8001, 8002, 8003):
            azure.update(
                balancer, loadBalancingRules=[*rules, make_balancing_rule(port, PROBE)]
            )
        azure.update(balancer, loadBalancingRules=rules)
        target = load.sent + MANY
        wait_for(
            lambda: load.sent > target or load.errors,
            60,
            "requests after the last reload",
        )

    assert load.errors == []


def test_a_load_balancing_rule_does_not_override_the_security_group(
    azure, balancer, public
):
    rules = balancer.inputs["loadBalancingRules"]

    azure.update(balancer, loadBalancingRules=[*rules, make_balancing_rule(READY)])
    wait_for(
        lambda: web.accepts_connections(public, READY),
        RELOAD_SECONDS,
        "the balancer listens",
    )

    assert web.fetch(public, READY) == {}
    # The balancer accepts the connection and closes it when it cannot reach the host,
    # which counts as no answer.
    assert (
        answers(f"http://{public}:{READY}/")
        == "no answer: the connection was closed without a response"
    )
    azure.update(balancer, loadBalancingRules=rules)


def test_a_machine_that_leaves_the_pool_gets_no_more_connections(
    azure, public, machines
):
    interface = machines["two"].interface
    inside = interface.inputs["ipConfigurations"]
    outside = [
        {
            key: value
            for key, value in inside[0].items()
            if key != "loadBalancerBackendAddressPools"
        }
    ]

    azure.update(interface, ipConfigurations=outside)

    wait_for(
        lambda: hosts_at(public) == {"one"},
        RELOAD_SECONDS,
        "the machine outside the pool gets nothing",
    )
    azure.update(interface, ipConfigurations=inside)


def test_a_new_machine_gets_connections_after_its_first_successful_probes(
    azure, public, pool
):
    user_data = web.make_user_data(WEB, READY, ready=False)

    with web.Load(public, WEB) as load:
        new = azure.create_machine("new", user_data, pools=[pool]).wait_until_booted()
        wait_for(
            lambda: new.succeeds(f"curl -s http://127.0.0.1:{READY}/ready"),
            60,
            "the new machine serves",
        )
        before = hosts_at(public)
        new.run("rm /run/leaving")
        wait_for(
            lambda: "new" in hosts_at(public),
            ingress.NOTICE_SECONDS,
            "the new machine gets connections",
        )

    assert before == {"one", "two"}
    assert load.errors == []


def test_the_next_change_restores_a_killed_balancer(azure, balancer, public):
    docker.check_output("kill", f"{azure.home.prefix}-edge")

    azure.update(balancer, tags={"touched": "yes"})

    wait_for(
        lambda: "" not in hosts_at(public),
        ingress.NOTICE_SECONDS,
        "the balancer answers again",
    )


def test_a_crashed_balancer_restarts(azure, public):
    edge = f"{azure.home.prefix}-edge"
    started = docker.inspect(edge)[0]["State"]["StartedAt"]

    docker.check_output(
        "exec", edge, "sh", "-c", "kill -SEGV $(cat /proc/1/task/1/children)"
    )

    wait_for(
        lambda: docker.inspect(edge)[0]["State"]["StartedAt"] != started,
        60,
        "the balancer is started again",
    )
    wait_for(
        lambda: "" not in hosts_at(public),
        ingress.NOTICE_SECONDS,
        "the balancer answers again",
    )


def test_the_next_change_replaces_a_balancer_that_keeps_failing(
    azure, balancer, public
):
    edge = f"{azure.home.prefix}-edge"
    docker.check_output(
        "exec",
        edge,
        "sh",
        "-c",
        f"echo nonsense > {balancers.CONFIG}; kill -SEGV $(cat /proc/1/task/1/children)",
    )
    wait_for(
        lambda: docker.inspect(edge)[0]["RestartCount"] > 4,
        60,
        "the balancer keeps failing",
    )

    azure.update(balancer, tags={"touched": "again"})

    wait_for(
        lambda: "" not in hosts_at(public),
        ingress.NOTICE_SECONDS,
        "the balancer answers again",
    )


def test_nothing_answers_without_a_balancer(azure, balancer, public):
    azure.delete(balancer)

    assert web.fetch(public, WEB) == {}
    assert answers(f"http://{public}:{WEB}/") == "no answer: connection refused"
