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
    opened = testing.deploy(make_program()).all("swarm:index:Service")

    assert [one.inputs for one in closed] == [one.inputs for one in opened]


def test_auto_adds_the_ports_that_the_files_do_not_keep_closed(make_program):
    program = make_program({"web": _SERVICES["web"]}, public_ports=["auto", 8000])

    assert list_rules(testing.deploy(program)) == ["tcp-80", "tcp-8000"]


def test_without_the_setting_each_new_port_has_a_warning(make_program, said):
    testing.deploy(make_program())

    assert [line for line in said if "This update" in line] == [
        "DANGER: This update opens TCP port 15432 of app_db, which looks like "
        "PostgreSQL, to the whole internet. Anybody can try passwords there, and other "
        "services do not need the port. To keep it closed, set "
        """'publicPorts: [80, "40000-40002", "53/udp"]'. """
        "If it must be public, add it to that list.",
        "This update opens UDP port 53 of app_dns to the whole internet. "
        "If that is not intended, set 'publicPorts: [80, \"40000-40002\"]'.",
        "This update opens TCP ports 40000, 40001, 40002 of app_dns to the whole internet. "
        "If that is not intended, set 'publicPorts: [80, \"53/udp\"]'.",
        "This update opens TCP port 80 of app_web to the whole internet. "
        'If that is not intended, set \'publicPorts: ["40000-40002", "53/udp"]\'.',
    ]


def test_the_line_in_a_warning_closes_all_databases(make_program, said):
    services = {
        "cache": {"image": "docker.io/bitnami/redis:8", "ports": ["7000:7001"]},
        "sql": {"image": "mcr.microsoft.com/mssql/server", "ports": ["7002:7003"]},
        "page": {"image": "mongo-express", "ports": ["8081:8081"]},
    }
    testing.deploy(make_program(services))
    line = re.search(r"DANGER.*set '(.*)'", "\n".join(said))[1]
    entries = yaml.safe_load(line)["publicPorts"]

    deployed = testing.deploy(make_program(services, public_ports=entries))

    assert list_rules(deployed) == ["tcp-8081"]


def test_only_a_database_has_a_warning_once_its_port_is_open(
    make_program, said, monkeypatch
):
    rules = ["tcp-80", "tcp-15432"]
    monkeypatch.setattr(last_update, "list_balancing_rules", lambda _: rules)
    web = {"image": "nginx", "ports": ["80:80"]}

    deployed = testing.deploy(make_program({"db": _SERVICES["db"], "web": web}))

    assert list_rules(deployed) == rules
    assert said == [
        "DANGER: The whole internet reaches TCP port 15432 of app_db, which looks like "
        "PostgreSQL. Anybody can try passwords there, and other services do not need the "
        "port. To close it, set 'publicPorts: [80]'. If it must be public, add it to that list."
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


def test_the_advice_for_a_held_port_names_no_new_database(
    make_program, said, monkeypatch
):
    monkeypatch.setattr(last_update, "list_held_udp_ports", lambda *_: {53})

    testing.deploy(make_program())

    (warning,) = [line for line in said if "access to UDP port 53" in line]
    assert re.findall(r"'publicPorts: (.*?)'", warning) == [
        '[80, "40000-40002", "53/udp"]',
        '[80, "40000-40002"]',
    ]


def test_the_advice_keeps_the_ports_of_sites_open(make_program, said):
    sites = built_in.SiteOptions(sites=True)

    testing.deploy(make_program({"db": _SERVICES["db"]}, site_options=sites))

    (warning,) = [line for line in said if "This update" in line]
    assert "set 'publicPorts: [80, 443]'." in warning


def test_more_tcp_ports_than_azure_forwards_are_refused(make_program):
    services = {"ftp": {"image": "a", "ports": ["21:21", "40000-40299:40000-40299"]}}

    refusal = samples.refusal_of(make_program(services))
    fewer = testing.deploy(make_program(services, public_ports=["40000-40299"]))

    assert refusal == (
        "At most 300 TCP ports may face the internet, "
        "which is the limit of Azure's load balancer. "
        "The services publish 301, of which 301 belong to app_ftp. "
        "Publish fewer, or list fewer in the setting publicPorts."
    )
    assert len(list_rules(fewer)) == 300


def test_too_many_ports_are_not_refused_if_they_are_open(make_program, monkeypatch):
    rules = [f"tcp-{port}" for port in range(40000, 40301)]
    monkeypatch.setattr(last_update, "list_balancing_rules", lambda _: rules)
    services = {"ftp": {"image": "a", "ports": ["40000-40300:40000-40300"]}}

    assert list_rules(testing.deploy(make_program(services))) == rules


@pytest.mark.parametrize("seed", range(20))
def test_a_written_list_names_the_same_ports(seed):
    every = [(protocol, port) for protocol in ("tcp", "udp") for port in range(1, 12)]
    ports = set(random.Random(seed).sample(every, seed))

    entries = yaml.safe_load(port_lists.format_list(ports))

    assert port_lists.read_list(entries) == ports


@pytest.mark.parametrize(("entries", "count"), [(["auto"], 1), ([80], 0), ([15432], 1)])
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

    code = command_line.main(["policy", "--stack", "test", change])

    assert capsys.readouterr().out.startswith("[no-databases-on-the-internet] Close")
    assert code == 0
