"""Why `doctor` thinks that nobody serves a port."""

import dataclasses

import pytest

from azure_swarm.operate.health import doctor, endpoints, port_checks, site_probes
from azure_swarm.operate.health.observations import HostReport
from azure_swarm.operate.stack import state
from tests.unit.operate import samples

INGRESS = {"PublishedPort": 80}
ON_HOST = {"PublishedPort": 80, "PublishMode": "host"}
UDP = {"PublishedPort": 53, "Protocol": "udp"}
ATTACHED = samples.make_task(
    NetworksAttachments=[{"Network": {"Spec": {"Ingress": True}}}]
)
WITH_PORT = samples.make_task(
    Status={"State": "running", "PortStatus": {"Ports": [ON_HOST]}}
)
ON_MANAGER = {**WITH_PORT, "NodeID": "id-manager-0"}
LOGS = "./azure-swarm logs --service shop_web"
RESTART = "./azure-swarm restart --service shop_web"


def observe(port, tasks, answer="not ready", **desired):
    """Return a service with a port. The manager is ready for it, the worker may not be."""
    spec = {**samples.make_spec(), "EndpointSpec": {"Ports": [port]}}
    nodes = samples.make_observation().desired.nodes
    return samples.make_observation(
        desired=state.DesiredSwarm(nodes, {"shop_web": spec}, **desired),
        hosts=[
            samples.make_host("manager-0"),
            samples.make_host("worker-0", report=HostReport(ports={"80": answer})),
        ],
        swarm=samples.make_swarm(services=[samples.make_service(spec)], tasks=tasks),
    )


@pytest.mark.parametrize(
    ("port", "tasks", "cause", "command"),
    [
        (
            INGRESS,
            [samples.make_task("failed")],
            "shop_web runs.",
            "./azure-swarm status",
        ),
        (ON_HOST, [ON_MANAGER], "runs only on manager-0, to which", "./azure-swarm up"),
        (INGRESS, [samples.make_task()], "before the port was added", RESTART),
        (ON_HOST, [ATTACHED], "before the port was added", RESTART),
        (INGRESS, [ATTACHED], "must listen on 0.0.0.0", LOGS),
        (ON_HOST, [WITH_PORT], "must listen on 0.0.0.0", LOGS),
    ],
)
def test_a_port_that_nobody_serves_has_a_cause(port, tasks, cause, command):
    (finding,) = port_checks.check_ports(observe(port, tasks))

    assert (finding.what, finding.command) == ("No host serves port 80.", command)
    assert cause in finding.why


def test_a_proxy_of_sites_that_is_not_ready_lacks_its_routes():
    spec = {**samples.make_spec(), "EndpointSpec": {"Ports": [ON_HOST]}}
    observation = observe(ON_HOST, [])
    observation = dataclasses.replace(
        observation,
        desired=state.DesiredSwarm(observation.desired.nodes, {"sites_proxy": spec}),
        swarm=samples.make_swarm(
            services=[samples.make_service(spec, "sites_proxy")],
            tasks=[{**WITH_PORT, "ServiceID": "id-sites_proxy"}],
        ),
        sites=site_probes.Survey(site_probes.Plan([], "", "")),
    )

    (finding,) = port_checks.check_ports(observation)

    assert finding.why.endswith("is ready once it has routes from sites_certificates.")


def test_a_service_may_have_lost_its_port():
    observation = observe(INGRESS, [])
    observation = dataclasses.replace(observation, swarm=samples.make_swarm())

    (finding,) = port_checks.check_ports(observation)

    assert finding.command == "./azure-swarm refresh && ./azure-swarm up --keep-images"


def test_hosts_that_leave_do_not_blame_the_service():
    (finding,) = port_checks.check_ports(observe(INGRESS, [ATTACHED], "leaving"))

    assert finding.why == "The hosts' readiness probes report: worker-0: leaving."


def test_a_manager_in_the_pool_serves_a_port():
    observation = observe(ON_HOST, [ON_MANAGER], pool=["manager-0", "worker-0"])

    assert port_checks.check_ports(observation) == []


@pytest.mark.parametrize(
    ("tasks", "urls", "found"),
    [
        ([ATTACHED], {"shop_web:53/udp": "udp://a:53"}, []),
        ([], {"shop_web:53/udp": "udp://a:53"}, ["No host serves port 53/udp."]),
        ([], {}, []),
    ],
)
def test_a_forwarded_udp_port_is_judged_by_its_tasks(tasks, urls, found):
    observation = dataclasses.replace(observe(UDP, tasks), urls=urls)

    assert [finding.what for finding in port_checks.check_ports(observation)] == found


def test_an_address_that_does_not_answer_is_found():
    answers = {"shop_web:80": endpoints.Answer("503 Service Unavailable", False)}

    (finding,) = port_checks.check_answers(samples.make_observation(answers=answers))

    assert (
        finding.what
        == "http://a/ (shop_web:80) does not respond: 503 Service Unavailable."
    )


def test_a_task_that_is_starting_explains_its_port():
    (finding,) = doctor.examine(observe(INGRESS, [samples.make_task("starting")]))

    assert "passed its health check" in finding.why
    assert finding.command == LOGS
    assert [one.what for one in finding.symptoms] == ["No host serves port 80."]
