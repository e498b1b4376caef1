"""Which hosts and ports of a cluster get the load balancer's traffic, and what a preview says."""

import dataclasses

import pytest
import yaml

from azure_swarm import testing
from azure_swarm.components import cluster, options
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import compose_stack
from azure_swarm.components.swarm.ports import forwarding

_BALANCER = "azure-native:network:LoadBalancer"
_HOSTS = [
    plans.HostPlan("manager-0", "manager", labels={"edge": "true"}),
    plans.HostPlan("manager-1", "manager"),
    plans.HostPlan("manager-2", "manager"),
    plans.HostPlan("worker-0", "worker"),
    plans.HostPlan("worker-1", "worker"),
]
_MANAGERS = ["manager-0", "manager-1", "manager-2"]
_WORKERS = ["worker-0", "worker-1"]


def on_host(number, protocol="tcp"):
    return {"target": number, "published": number, "protocol": protocol, "mode": "host"}


def make_service(*ports, where=None, **deploy):
    placement = {"constraints": [where] if where else []}
    deploy = {**deploy, "placement": placement}
    return {"image": "a", "ports": list(ports), "deploy": deploy}


@pytest.fixture
def write(tmp_path):
    def write_file(services):
        file = tmp_path / "compose.yaml"
        file.write_text(yaml.safe_dump({"services": services}))
        return str(file)

    return write_file


@pytest.fixture
def plan(write):
    def make_forwarding(hosts=_HOSTS, **services):
        model = compose_stack.read_compose_files("app", [write(services)]).model
        public = {port.key for port in model.published if not port.is_local}
        return forwarding.make_forwarding({"app": model}, hosts, public)

    return make_forwarding


@pytest.fixture
def deploy(write):
    def deploy_cluster(**services):
        args: cluster.ClusterArgs = {
            "access_options": options.AccessOptions(operator_networks=("10.0.0.0/8",)),
            "hosts": _HOSTS,
            "applications": {"app": write(services)},
            "public_ports": ["auto", 53, "53/udp", "5353/udp"],
        }
        return testing.deploy(lambda: cluster.Cluster("", args))

    return deploy_cluster


def test_the_interface_of_a_manager_with_a_proxy_is_in_the_pool(deploy):
    deployed = deploy(proxy=make_service(on_host(80), where="node.labels.edge == true"))

    members = [
        interface.name.rsplit("-", 2)[0]
        for interface in deployed.all("azure-native:network:NetworkInterface")
        if "loadBalancerBackendAddressPools" in interface.inputs["ipConfigurations"][0]
    ]
    assert sorted(members) == ["manager-0", *_WORKERS]


@pytest.mark.parametrize(
    ("service", "managers"),
    [
        (make_service(on_host(80), where="node.role == manager"), _MANAGERS),
        (make_service(on_host(80), where="node.role != worker"), _MANAGERS),
        (make_service(on_host(80), where="node.hostname == manager-1"), ["manager-1"]),
        (make_service(on_host(53, "udp"), where="node.role == manager"), _MANAGERS),
        (make_service(on_host(80), where="node.role == manager", replicas=0), []),
        (make_service(on_host(80), mode="global"), []),
        (make_service("80:80", where="node.role == manager"), []),
    ],
)
def test_managers_get_traffic_for_a_port_that_no_worker_can_serve(
    plan, service, managers
):
    planned = plan(proxy=service)

    assert planned.pool == [*managers, *_WORKERS]
    assert len(planned.notes) == bool(managers)


def test_a_manager_stands_in_for_a_drained_worker(plan):
    worker = plans.HostPlan("worker-2", "worker", labels={"edge": "true"})
    proxy = make_service(on_host(80), where="node.labels.edge == true", mode="global")

    active = plan([*_HOSTS, worker], proxy=proxy)
    drained = plan([*_HOSTS, dataclasses.replace(worker, drained=True)], proxy=proxy)

    assert set(drained.pool) - set(active.pool) == {"manager-0"}


def test_one_note_names_all_managers_and_services(plan):
    planned = plan(
        mail=make_service(on_host(25), where="node.hostname == manager-1"),
        proxy=make_service(on_host(80), where="node.hostname == manager-0"),
    )

    assert planned.warnings == []
    assert planned.notes == [
        "The load balancer also sends traffic to manager-0, manager-1, "
        "because no worker can serve the host-mode ports of app_mail, app_proxy. "
        "These hosts also receive a share of the traffic to all ingress-mode ports."
    ]


def test_without_workers_managers_get_traffic_without_a_note(plan):
    planned = plan(_HOSTS[:3], proxy=make_service(on_host(80)))

    assert (planned.pool, planned.notes, planned.warnings) == (_MANAGERS, [], [])


@pytest.mark.parametrize(
    ("service", "warning"),
    [
        (
            make_service(on_host(80), where="node.labels.a == b", mode="global"),
            "No host serves port 80, since app_a has no task.",
        ),
        (
            make_service("8000-8009:8000-8009", replicas=0),
            "No host serves ports 8000, 8001, 8002, 8003, 8004, 8005, 8006, 8007 and "
            "2 more, since app_a has no task.",
        ),
        (
            make_service(on_host(80), replicas=3),
            "Clients cannot reach port 80 of app_a if it runs only on manager-0, "
            "manager-1, manager-2, where the load balancer sends no traffic. "
            "Add the constraint 'node.role == worker' or 'node.role == manager'.",
        ),
        (
            make_service(on_host(53, "udp"), "80:80", where="node.role == worker"),
            "Some clients cannot reach UDP port 53 of app_a. "
            "Azure cannot probe UDP, so it also sends traffic to hosts without a task. "
            "Use 'mode: ingress', or publish a TCP port of the service in host mode, too.",
        ),
    ],
)
def test_a_port_that_clients_may_not_reach_has_a_warning(plan, service, warning):
    assert plan(a=service).warnings == [warning]


@pytest.mark.parametrize(
    "service",
    [
        make_service(on_host(80), replicas=4),
        make_service("53:53/udp"),
        make_service(on_host(53, "udp"), mode="global"),
        make_service(on_host(53, "udp"), where="node.role == worker", replicas=2),
        make_service(on_host(53, "udp"), on_host(80), where="node.role == worker"),
    ],
)
def test_a_port_that_clients_reach_has_no_warning(plan, service):
    assert plan(a=service).warnings == []


def test_a_udp_port_follows_a_tcp_port_of_its_service_in_the_same_mode(plan):
    planned = plan(
        proxy=make_service("80:80", "443:443", "443:443/udp"),
        vpn=make_service("81:81", on_host(8443), on_host(1194, "udp")),
        other=make_service(on_host(82), "83:83/udp"),
    )

    assert planned.udp_probes == {443: 443, 1194: 8443}


def test_a_udp_port_of_two_services_follows_neither(plan):
    planned = plan(
        a=make_service(on_host(53, "udp"), on_host(80)),
        b=make_service(on_host(53, "udp"), on_host(81)),
    )

    assert planned.udp_probes == {}


@pytest.mark.parametrize(("last", "services"), [(10297, 2), (10298, 1)])
def test_udp_ports_beyond_the_limit_of_azure_stay_closed(plan, last, services):
    planned = plan(
        calls=make_service(f"10000-{last}:10000-{last}/udp"),
        dns=make_service("53:53", "53:53/udp"),
    )

    assert list(planned.udp_ports) == ["app_dns", "app_calls"][:services]
    assert planned.warnings == [
        "Clients cannot reach the 299 UDP ports of app_calls: Azure's load balancer "
        "forwards at most 300 ports in all."
    ] * (2 - services)


def test_a_udp_port_has_a_rule_beside_the_tcp_port_of_its_number(deploy):
    balancer = deploy(dns=make_service("53:53", "53:53/udp")).one(_BALANCER).inputs

    tcp, udp = balancer["loadBalancingRules"]
    assert (tcp["name"], udp["name"], udp["protocol"]) == ("tcp-53", "udp-53", "Udp")
    assert tcp.keys() - udp.keys() == {"enableTcpReset", "idleTimeoutInMinutes"}
    assert udp["probe"] == tcp["probe"]
    assert [probe["name"] for probe in balancer["probes"]] == ["ready-53"]


def test_a_udp_port_alone_is_open_and_goes_to_all_members(deploy):
    deployed = deploy(dns=make_service("5353:53/udp"))

    balancer = deployed.one(_BALANCER).inputs
    (rule,) = balancer["loadBalancingRules"]
    (probe,) = balancer["probes"]
    assert (rule["frontendPort"], rule["backendPort"]) == (5353, 5353)
    assert rule["probe"] == {"id": f"$self/probes/{probe['name']}"}
    assert (probe["protocol"], probe["port"]) == ("Tcp", 7946)
    group = deployed.one("azure-native:network:NetworkSecurityGroup").inputs
    assert [
        (rule["protocol"], rule["sourceAddressPrefix"], rule["destinationPortRange"])
        for rule in group["securityRules"][-3:-1]
    ] == [("Udp", "Internet", "5353"), ("Tcp", "AzureLoadBalancer", "7946")]


@pytest.mark.parametrize(
    "port",
    [
        "127.0.0.1:5432:5432",
        "127.0.1.1:5432:5432",
        "[::1]:5432:5432",
        {**on_host(5432), "host_ip": "127.0.0.1"},
        {**on_host(5432), "host_ip": "localhost"},
    ],
)
def test_a_tcp_port_on_a_loopback_address_stays_closed(plan, port):
    planned = plan(db=make_service(port, where="node.role == manager"))

    assert (planned.tcp_ports, planned.pool, planned.warnings) == ([], _WORKERS, [])


def test_a_closed_port_is_no_probe_of_a_udp_port(plan):
    assert plan(dns=make_service("127.0.0.1:53:53", "53:53/udp")).udp_probes == {}


def test_closed_ports_alone_need_no_load_balancer(deploy):
    assert deploy(db=make_service("127.0.0.1:5432:5432")).all(_BALANCER) == []
