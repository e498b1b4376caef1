"""The setting `publicPorts`, and what a preview says of the ports that open or close."""

import random
import re

import pulumi
import pytest
import yaml

from azure_swarm import testing
from azure_swarm.components import cluster, last_update, options
from azure_swarm.components.swarm.ports import port_lists
from azure_swarm.components.swarm.sites import built_in
from azure_swarm.policy import network
from tests import command_line
from tests.unit.components import samples
from tests.unit.stacks import environments

_BALANCER = "azure-native:network:LoadBalancer"
_GROUP = "azure-native:network:NetworkSecurityGroup"
_SERVICES = {
    "web": {"image": "nginx", "ports": ["80:80", "127.0.0.1:8000:81"]},
    "db": {"image": "ours", "ports": ["15432:5432"]},
    "dns": {"image": "unbound", "ports": ["53:53/udp", "40000-40002:40000-40002"]},
}
_ENTRY = (
    "must be a published port from 1 to 65535 such as 80 or '53/udp', "
    "a range such as '40000-40099', or 'auto'"
)


@pytest.fixture
def said(monkeypatch):
    """The warnings and notes of a preview that are about ports."""
    lines = []

    def keep(text, *_):
        if "port" in text.lower():
            lines.append(text)

    monkeypatch.setattr(pulumi, "warn", keep)
    monkeypatch.setattr(pulumi, "info", keep)
    return lines


@pytest.fixture
def make_program(tmp_path):
    def make(services=_SERVICES, **more):
        file = tmp_path / "compose.yaml"
        file.write_text(yaml.safe_dump({"services": services}))
        args = {
            "access_options": options.AccessOptions(operator_networks=("10.0.0.0/8",)),
            "applications": {"app": str(file)},
            **more,
        }
        return lambda: pulumi.export("urls", cluster.Cluster("", args).urls)

    return make


def list_rules(deployed):
    return [
        rule["name"]
        for balancer in deployed.all(_BALANCER)
        for rule in balancer.inputs["loadBalancingRules"]
    ]


def read_advice(refusal):
    return yaml.safe_load(re.search(r"set '(.*?)'", refusal)[1])["publicPorts"]


def list_admitted(deployed):
    return [
        f"{rule['protocol'].lower()}-{port}"
        for rule in deployed.one(_GROUP).inputs["securityRules"]
        if rule.get("sourceAddressPrefix") == "Internet"
        for port in rule.get("destinationPortRanges") or [rule["destinationPortRange"]]
    ]


@pytest.mark.parametrize(
    ("entries", "opened"),
    [
        ([], []),
        ([80], ["tcp-80"]),
        (["80/tcp", "53/udp"], ["tcp-80", "udp-53"]),
        (["8000"], ["tcp-8000"]),
        (["40001-40099", 53], ["tcp-40001", "tcp-40002"]),
    ],
)
def test_exactly_the_named_ports_face_the_internet(make_program, entries, opened):
    deployed = testing.deploy(make_program(public_ports=entries))

    assert list_rules(deployed) == list_admitted(deployed) == opened
    assert len(deployed.outputs["urls"]) == len(opened)


@pytest.mark.parametrize(("entries", "count"), [([], 1), (["auto"], 0)])
def test_a_list_that_closes_the_last_port_keeps_the_load_balancer(
    make_program, monkeypatch, entries, count
):
    monkeypatch.setattr(last_update, "has_balancer", lambda name: name == "edge-lb")

    deployed = testing.deploy(make_program({}, public_ports=entries))

    assert len(deployed.all(_BALANCER)) == count
    assert list_rules(deployed) == list_admitted(deployed) == []


def test_the_setting_changes_no_service(make_program):
    closed = testing.deploy(make_program(public_ports=[])).all("swarm:index:Service")
    opened = testing.deploy(make_program(public_ports=[80, 15432])).all(
        "swarm:index:Service"
    )

    assert [one.inputs for one in closed] == [one.inputs for one in opened]


def test_auto_adds_the_ports_of_sites_to_a_list(make_program):
    program = make_program({"web": _SERVICES["web"]}, public_ports=["auto", 8000])

    assert list_rules(testing.deploy(program)) == ["tcp-80", "tcp-8000"]


@pytest.mark.parametrize("more", [{}, {"public_ports": ["auto"]}])
@pytest.mark.parametrize(
    ("ports", "opened"),
    [
        (["80:80", "0.0.0.0:443:443"], ["tcp-80", "tcp-443"]),
        (["443:443", "127.0.0.1:80:80"], ["tcp-443"]),
        (["127.0.0.1:5432:5432", "[::1]:514:514/udp"], []),
    ],
)
def test_without_a_list_only_80_and_443_open(make_program, said, more, ports, opened):
    deployed = testing.deploy(
        make_program({"a": {"image": "a", "ports": ports}}, **more)
    )

    assert list_rules(deployed) == opened
    assert sorted(list_admitted(deployed)) == sorted(opened)
    assert not [line for line in said if "This update" in line]


def test_without_a_list_other_ports_are_refused_with_a_list_that_works(make_program):
    refusal = samples.refusal_of(make_program())

    assert refusal == (
        "Without the setting publicPorts, only TCP ports 80 and 443 can be open to the internet, "
        "and only without a bind address. The compose files also publish TCP port 15432 of "
        "app_db, UDP port 53 of app_dns, TCP ports 40000, 40001, 40002 of app_dns. List the ports "
        "that must be open: set 'publicPorts: [80]'. That list leaves out these ports. Add one "
        "only if it must be public, because services reach each other without it:\n"
        "  TCP port 15432 of app_db, since it looks like PostgreSQL\n"
        "  UDP port 53 of app_dns, since it may not be the entry point\n"
        "  TCP ports 40000, 40001, 40002 of app_dns, since it may not be the entry point"
    )
    deployed = testing.deploy(make_program(public_ports=read_advice(refusal)))
    assert list_rules(deployed) == ["tcp-80"]


def test_the_advice_opens_the_website_but_no_debugger_and_no_tool(make_program):
    services = {
        "web": {"image": "ours", "ports": ["3000:3000", "9229:9229"]},
        "adminer": {"image": "adminer", "ports": ["8080:8080"]},
        "mail": {"image": "axllent/mailpit", "ports": ["8025:8025", "1025:1025"]},
        "minio": {"image": "minio/minio", "ports": ["9000-9001:9000-9001"]},
    }

    refusal = samples.refusal_of(make_program(services))

    assert read_advice(refusal) == [3000]
    assert "TCP port 9229 of app_web, since it looks like a debugger" in refusal


@pytest.mark.parametrize(
    ("service", "rules", "advice"),
    [
        ({"image": "docker.io/bitnami/redis:8", "ports": ["7000:7001"]}, [], []),
        ({"image": "nginx", "ports": ["8080:80"]}, [], [8080]),
        ({"image": "mongo-express", "ports": ["8081:8081"]}, [], []),
        ({"image": "logstash:9", "ports": ["5000:5000"]}, [], []),
        ({"image": "fluent/fluentd", "ports": ["9880:9880"]}, [], []),
        ({"image": "fluent/fluent-bit", "ports": ["2020:2020"]}, [], []),
        ({"image": "mongo-express", "ports": ["8081:8081"]}, ["tcp-8081"], [8081]),
        ({"image": "a", "ports": ["443:443/udp"]}, [], ["443/udp"]),
        ({"image": "a", "ports": ["10.0.0.4:80:80"]}, [], []),
        ({"image": "a", "ports": ["10.0.0.4:514:514/udp"]}, [], []),
        ({"image": "a", "ports": ["10.0.0.4:80:80"]}, ["tcp-80"], [80]),
        ({"image": "a", "ports": ["127.0.0.1:8080:80"]}, ["tcp-8080"], [8080]),
        ({"image": "a", "ports": ["127.0.0.1:5432:5432"]}, ["tcp-5432"], []),
    ],
)
def test_the_advice_keeps_open_ports_open_unless_they_are_a_databases(
    make_program, monkeypatch, service, rules, advice
):
    monkeypatch.setattr(last_update, "list_balancing_rules", lambda _: rules)

    assert read_advice(samples.refusal_of(make_program({"a": service}))) == advice


def test_the_advice_opens_no_port_that_a_deployed_service_has_closed(
    make_program, monkeypatch
):
    """Releases before 0.2.0 left UDP ports closed, and later ones held them closed."""
    ports = [{"Protocol": "udp", "PublishedPort": 53.0}]
    spec = {"TaskTemplate": {}, "EndpointSpec": {"Ports": ports}}
    monkeypatch.setattr(last_update, "list_specs", lambda _: [spec])

    refusal = samples.refusal_of(make_program({"dns": _SERVICES["dns"]}))

    assert "53/udp" not in read_advice(refusal)
    assert "UDP port 53 of app_dns, since it is closed now" in refusal


def test_an_sctp_port_has_only_a_warning(make_program, said):
    testing.deploy(make_program({"a": {"image": "a", "ports": ["132:132/sctp"]}}))

    assert said == [
        "Clients cannot reach SCTP port 132 of app_a: Azure's load balancer forwards only TCP "
        "and UDP."
    ]


def test_a_preview_names_what_closes_and_what_has_no_effect(
    make_program, said, monkeypatch
):
    monkeypatch.setattr(last_update, "list_balancing_rules", lambda _: ["tcp-15432"])

    testing.deploy(make_program({"db": _SERVICES["db"]}, public_ports=[5432]))

    assert said == [
        "publicPorts keeps TCP port 15432 of app_db closed to the internet. To connect, "
        "run: ./azure-swarm forward --service app_db --port 15432:5432",
        "This update closes TCP port 15432 of app_db to the internet.",
        "The entry 5432 of publicPorts has no effect: no service publishes it. "
        "The published ports are [15432].",
    ]


def test_a_named_port_opens_without_a_warning(make_program, said):
    testing.deploy(make_program({"db": _SERVICES["db"]}, public_ports=[15432]))

    assert said == []


@pytest.mark.parametrize(
    "entry", [0, 65536, "http", "80:80", "90-80", "9/sctp", "", True, 80.5, None, [80]]
)
def test_an_entry_that_is_no_port_is_refused(entry):
    config = environments.make_config("dev", publicPorts=[80, entry])

    assert environments.refusal_of_settings("dev", config).startswith(
        f"Pulumi.dev.yaml: azure-swarm:publicPorts[1] {_ENTRY}; got "
    )


def test_sites_need_their_two_ports(make_program):
    sites = built_in.SiteOptions(sites=True)

    program = make_program({}, site_options=sites, public_ports=[443])

    assert samples.refusal_of(program) == (
        "Cluster '': public_ports must be a list with 80 and 443, which sites and their "
        "certificates need; got [443]."
    )


def test_a_setting_that_closes_a_port_of_sites_is_refused_with_its_file():
    config = environments.make_config("dev", sites=True, publicPorts=[443])

    assert environments.refusal_of_settings("dev", config) == (
        "Pulumi.dev.yaml: azure-swarm:publicPorts must be a list with 80 and 443, which "
        "sites and their certificates need; got [443]."
    )


@pytest.mark.parametrize(
    ("web_ports", "sites", "advice"),
    [([], True, [80, 443]), (["127.0.0.1:3000:3000"], False, [])],
)
def test_the_advice_does_not_take_the_only_other_port_for_the_website(
    make_program, web_ports, sites, advice
):
    services = {
        "web": {"image": "ours", "ports": web_ports},
        "vectors": {"image": "qdrant/qdrant", "ports": ["6333:6333"]},
    }

    program = make_program(services, site_options=built_in.SiteOptions(sites=sites))

    assert read_advice(samples.refusal_of(program)) == advice


def test_the_advice_keeps_the_ports_of_sites_open(make_program):
    sites = built_in.SiteOptions(sites=True)

    program = make_program({"db": _SERVICES["db"]}, site_options=sites)

    assert read_advice(samples.refusal_of(program)) == [80, 443]


def test_more_tcp_ports_than_azure_forwards_are_refused(make_program):
    services = {"ftp": {"image": "a", "ports": ["21:21", "40000-40299:40000-40299"]}}

    refusal = samples.refusal_of(make_program(services, public_ports=["1-50000"]))
    fewer = testing.deploy(make_program(services, public_ports=["40000-40299"]))

    assert refusal == (
        "At most 300 TCP ports may face the internet, "
        "which is the limit of Azure's load balancer. "
        "The services publish 301, of which 301 belong to app_ftp. "
        "Publish fewer, or list fewer in the setting publicPorts."
    )
    assert len(list_rules(fewer)) == 300


@pytest.mark.parametrize("seed", range(20))
def test_a_written_list_names_the_same_ports(seed):
    every = [(protocol, port) for protocol in ("tcp", "udp") for port in range(1, 12)]
    ports = set(random.Random(seed).sample(every, seed))

    entries = yaml.safe_load(port_lists.format_list(ports))

    assert port_lists.read_list(entries) == ports


@pytest.mark.parametrize(("entries", "count"), [([80], 0), ([15432], 1)])
def test_the_policy_reports_a_database_that_is_open(make_program, entries, count):
    resources = testing.deploy(make_program(public_ports=entries)).resources

    assert list(network.no_databases_on_the_internet.find(resources)) == count * [
        "Close port 15432 of service 'app_db', which looks like PostgreSQL: list only "
        "the other ports in the setting publicPorts."
    ]


def test_an_open_database_fails_no_stack_that_passed_the_policy(tmp_path, capsys):
    file = tmp_path / "compose.yaml"
    service = {
        "image": f"redis@{testing.DIGEST}",
        "ports": ["6379:6379"],
        "deploy": {"resources": {"limits": {"memory": "64M"}}},
    }
    file.write_text(yaml.safe_dump({"services": {"cache": service}}))
    change = f'applications=["app={file}"]'

    code = command_line.main(
        ["policy", "--stack", "test", change, "publicPorts=[6379]"]
    )

    assert capsys.readouterr().out.startswith("[no-databases-on-the-internet] Close")
    assert code == 0
