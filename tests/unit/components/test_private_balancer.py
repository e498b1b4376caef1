"""A load balancer that is private, or admits only some networks."""

import pulumi
import pytest

import azure_swarm
from azure_swarm import policy, testing
from azure_swarm.arm import catalogue, template
from azure_swarm.components.network import fixed, ingress
from azure_swarm.stacks import settings
from tests.unit.components import samples

_BALANCER = "azure-native:network:LoadBalancer"
_OFFICE = ("172.20.0.0/24", "172.21.0.0/16")
_PRIVATE = {"private_load_balancer": True, "client_networks": _OFFICE}
_PARTNER = {"client_networks": ("198.51.100.0/24",)}
_PORTS = """
services:
  page: {image: "nginx:1.27", ports: ["80:80", "53:53/udp", "10.1.1.1:81:80"]}
  db: {image: "redis:8", ports: ["6379:6379"]}
"""
_SITE = """
services:
  page:
    image: nginx:1.27
    deploy:
      labels:
        traefik.enable: "true"
        traefik.http.routers.page.rule: Host(`shop.example.org`)
        traefik.http.routers.page.entrypoints: %s
        traefik.http.services.page.loadbalancer.server.port: "80"
"""


@pytest.fixture
def deploy(tmp_path):
    def run(network, compose=_PORTS, sites=None, **more):
        (tmp_path / "compose.yaml").write_text(compose)
        args = {
            "access_options": azure_swarm.AccessOptions(
                operator_networks=_OFFICE, access="private"
            ),
            "network_options": azure_swarm.NetworkOptions(**network),
            "site_options": azure_swarm.SiteOptions(**sites or {}),
            "applications": {"shop": str(tmp_path / "compose.yaml")},
            "public_ports": [80, 81, 443, 6379, "53/udp"],
            **more,
        }
        return testing.deploy(lambda: azure_swarm.Cluster("", args).export())

    return run


@pytest.fixture
def warnings(monkeypatch):
    found = []
    monkeypatch.setattr(pulumi, "warn", lambda text, *_: found.append(text))
    return found


def list_sources(deployment, name):
    rules = deployment.one("azure-native:network:NetworkSecurityGroup").inputs
    (rule,) = [rule for rule in rules["securityRules"] if rule["name"] == name]
    return tuple(rule.get("sourceAddressPrefixes") or [rule["sourceAddressPrefix"]])


def test_applications_have_only_the_private_address_that_azure_chooses(deploy):
    deployment = deploy(_PRIVATE)

    (frontend,) = deployment.one(_BALANCER).inputs["frontendIPConfigurations"]
    assert frontend["privateIPAllocationMethod"] == "Dynamic"
    assert frontend["subnet"]["id"].endswith("/subnets/net-hosts")
    # The hosts need the NAT gateway: an internal load balancer gives no outbound access.
    assert deployment.names("azure-native:network:PublicIPAddress") == ["net-nat-ip"]
    assert deployment.outputs["ingress"]["shop_page:80"] == "http://address-of-edge-lb"


def test_protect_keeps_the_private_address(deploy):
    assert deploy(_PRIVATE, protect=True).one(_BALANCER).protect


@pytest.mark.parametrize("network", [_PRIVATE, _PARTNER])
@pytest.mark.parametrize("rule", ["published", "published-udp"])
def test_only_the_client_networks_reach_the_open_ports(deploy, network, rule):
    assert list_sources(deploy(network), rule) == network["client_networks"]


@pytest.mark.parametrize(
    ("network", "clients"),
    [
        (_PRIVATE, "the client networks"),
        (_PARTNER, "the client networks"),
        ({}, "the internet"),
        ({"client_networks": ["0.0.0.0/0"]}, "the internet"),
    ],
)
def test_a_refusal_names_the_internet_only_if_it_is_admitted(deploy, network, clients):
    with pytest.raises(azure_swarm.ComponentError, match=f"can be open to {clients},"):
        deploy(network, public_ports=None)


@pytest.mark.parametrize(("network", "count"), [(_PRIVATE, 0), ({}, 2)])
def test_the_policies_object_to_a_database_and_udp_only_on_the_internet(
    deploy, network, count
):
    breaches = policy.find_breaches(deploy(network).resources)

    assert sum("internet" in breach.rule for breach in breaches) == count


def test_the_template_has_the_private_frontend(deploy):
    resources = template.make_template(deploy(_PRIVATE).resources)["resources"]

    (balancer,) = [one for one in resources if one["type"].endswith("/loadBalancers")]
    (frontend,) = balancer["properties"]["frontendIPConfigurations"]
    assert set(frontend["properties"]) == {"subnet", "privateIPAllocationMethod"}
    assert frontend["properties"]["subnet"]["id"].startswith("[resourceId(")


@pytest.mark.parametrize(
    ("network", "expected"),
    [
        (
            {"private_load_balancer": True},
            "client_networks must be the networks that may reach the private load balancer",
        ),
        (
            {"client_networks": _OFFICE},
            "must be a list with a public network, unless privateLoadBalancer is set",
        ),
        ({"client_networks": ("0.0.0.0/1",)}, "not the whole internet"),
        (
            {**_PRIVATE, "client_networks": ("0.0.0.0/0",)},
            "that may reach the private load balancer; got ('0.0.0.0/0',)",
        ),
    ],
)
def test_clients_that_could_not_connect_are_refused(deploy, network, expected):
    with pytest.raises(azure_swarm.ComponentError) as refused:
        deploy(network)

    assert expected in str(refused.value)


@pytest.mark.parametrize(
    ("clients", "taken"),
    [
        ("10.0.0.0/8", "10.0.0.0/16"),
        ("172.16.0.0/12", "172.17.0.0/16"),
        ("172.18.4.0/24", "172.18.0.0/16"),
    ],
)
def test_clients_in_dockers_ranges_get_a_warning(deploy, warnings, clients, taken):
    deployment = deploy(
        {**_PRIVATE, "client_networks": (clients, *_PARTNER["client_networks"])}
    )

    (warning,) = [text for text in warnings if "no replies" in text]
    assert f"clientNetworks should be outside {taken}" in warning
    assert clients in list_sources(deployment, "published")


def test_another_address_pool_makes_room_for_the_clients(deploy, warnings):
    moved = {"client_networks": ("10.0.0.0/8",), "swarm_address_pool": "100.64.0.0/16"}

    assert list_sources(deploy(_PRIVATE | moved), "published") == ("10.0.0.0/8",)
    assert "no replies" not in str(warnings)


@pytest.mark.parametrize(
    ("network", "sites"),
    [(_PRIVATE, {}), (_PARTNER, {}), (_PRIVATE, {"trusted_proxies": _OFFICE})],
)
def test_sites_that_lets_encrypt_cannot_reach_are_refused(deploy, network, sites):
    with pytest.raises(
        azure_swarm.ComponentError, match=r"reach shop\.example\.org on port 80"
    ):
        deploy(network, _SITE % "websecure", {"sites": True, **sites})


@pytest.mark.parametrize(
    ("network", "entry_point", "sites"),
    [
        (_PRIVATE, "web", {}),
        (_PRIVATE, "websecure", {"acme_directory": "https://ca.example.org/acme"}),
        (_PARTNER, "websecure", {"trusted_proxies": _PARTNER["client_networks"]}),
    ],
)
def test_sites_work_without_tls_with_an_own_ca_or_behind_a_cdn(
    deploy, network, entry_point, sites
):
    deployment = deploy(network, _SITE % entry_point, {"sites": True, **sites})

    assert len(deployment.outputs["sites"]) == 1


def test_a_load_balancer_with_a_chosen_address_admits_the_client_networks():
    def program():
        net = samples.create_network(client_networks=_OFFICE)
        args = {"network": net, "ports": [80], "private_address": "10.80.0.100"}
        ingress.Ingress("edge", args)

    deployment = testing.deploy(program)

    (frontend,) = deployment.one(_BALANCER).inputs["frontendIPConfigurations"]
    assert frontend["privateIPAddress"] == "10.80.0.100"
    assert list_sources(deployment, "published") == _OFFICE


def test_the_public_load_balancer_of_an_earlier_release_cannot_become_private():
    # These are all the facts that 0.4.0 has stored, too.
    stored = fixed.make_facts(azure_swarm.NetworkOptions())
    assert "privateLoadBalancer" not in stored

    def update(network):
        wanted = fixed.make_facts(azure_swarm.NetworkOptions(**network))
        args = pulumi.ResourceHookArgs(
            "", "", "net", "", new_inputs=wanted, old_outputs=stored
        )
        fixed.refuse_move(args)

    update(_PARTNER)
    with pytest.raises(
        azure_swarm.ComponentError, match="private_load_balancer must be False"
    ):
        update(_PRIVATE)


def load_settings(url, **more):
    config = testing.make_config(
        {
            "applications": [],
            "privateLoadBalancer": True,
            "clientNetworks": _OFFICE,
            "notify": "team@example.org",
            "availabilityUrls": [url],
            **more,
        }
    )
    loaded = []
    testing.deploy(lambda: loaded.append(settings.load()), settings=config)
    return loaded[0]


@pytest.mark.parametrize(
    ("more", "expected"),
    [
        ({}, ["availabilityUrls", "dnsZone"]),
        (
            {"privateLoadBalancer": False, "clientNetworks": ["198.51.100.0/24"]},
            ["availabilityUrls"],
        ),
        ({"privateLoadBalancer": False, "clientNetworks": ["0.0.0.0/0"]}, []),
    ],
)
def test_settings_that_need_the_internet_get_a_warning(more, expected):
    zone = f"{catalogue.make_group_id('dns')}/providers/Microsoft.Network/dnsZones/example.org"
    loaded = load_settings("https://example.org/", sites=True, dnsZone=zone, **more)

    text = str(list(loaded.list_warnings()))
    assert [key for key in ("availabilityUrls", "dnsZone") if key in text] == expected


def test_azure_can_test_a_gateway_but_not_the_private_address():
    load_settings("https://gateway.example.org/health")

    with pytest.raises(
        settings.SettingError, match="availabilityUrls must be public URLs"
    ):
        load_settings("http://10.80.0.4/health")


def test_the_outbound_ip_is_that_of_the_nat_gateway():
    found = []

    testing.deploy(
        lambda: samples.create_network().place.outbound_ip.apply(found.append)
    )

    assert found == ["address-of-net-nat-ip"]
