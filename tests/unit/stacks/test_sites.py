"""The setting `sites`."""

import base64
import functools
import json
import re
import textwrap

import pulumi
import pytest
import yaml

from azure_swarm import policy, testing
from azure_swarm.components import cluster, options
from azure_swarm.components.host import plans
from azure_swarm.components.swarm.sites import built_in
from tests.unit.components import samples
from tests.unit.stacks import environments

SERVICE = "swarm:index:Service"
CHAT = "chat=tests/e2e/chat/compose.yaml"
STAGING = "https://acme-staging-v02.api.letsencrypt.org/directory"


@functools.cache
def deploy_shop():
    return environments.deploy_changed("dev", sites=True)


def deploy_chat(**changes):
    settings = {"applications": [CHAT], "variables": {"DOMAIN": "test-site.org"}}
    return environments.deploy_changed("dev", sites=True, **{**settings, **changes})


def read_caddy(deployed):
    data = deployed.one("swarm:index:Config", "sites_caddy").inputs["data"]
    return json.loads(base64.b64decode(data))


def get_issuer(deployed):
    (policy,) = read_caddy(deployed)["apps"]["tls"]["automation"]["policies"]
    return policy["issuers"][0]


def get_networks(deployed, service):
    return deployed.one(SERVICE, service).inputs["spec"]["TaskTemplate"]["Networks"]


def test_the_shop_is_a_site_without_its_edge():
    deployed = deploy_shop()

    assert "shop_edge" not in deployed.names(SERVICE)
    assert list(deployed.outputs["ingress"]) == ["sites_proxy:80", "sites_proxy:443"]
    assert deployed.outputs["sites"] == [
        {"url": "https://shop.example.org", "service": "shop_web"},
        {"url": "https://shop.example.org/api", "service": "shop_api"},
    ]


def test_without_the_setting_the_shop_has_its_edge_on_port_80():
    deployed = environments.deploy_environment("dev")

    assert list(deployed.outputs["ingress"]) == ["shop_edge:80"]
    assert deployed.outputs["sites"] == []


def test_only_services_with_routes_join_the_proxies_and_have_no_alias_there():
    public = {"Target": "id-of-sites_public"}

    assert public in get_networks(deploy_shop(), "shop_web")
    assert len(get_networks(deploy_shop(), "shop_store")) == 1


def test_routes_change_after_the_services_that_they_lead_to():
    needed = deploy_shop().one(SERVICE, "sites_certificates").depends_on

    assert {"shop_web", "shop_api"} <= set(needed)
    assert "shop_store" not in needed


def test_another_name_changes_nothing_of_the_proxies():
    before = deploy_chat()
    after = deploy_chat(variables={"DOMAIN": "other-site.org"})

    assert after.one(SERVICE, "sites_proxy") == before.one(SERVICE, "sites_proxy")
    assert read_caddy(after) != read_caddy(before)


def test_an_external_network_that_nobody_declares_is_created_and_never_deleted():
    name = "sites-external_traefik-public"

    network = deploy_chat().one("swarm:index:Network", name)

    assert network.inputs["name"] == "traefik-public"
    assert network.inputs["external"]
    assert network.retain_on_delete


def test_other_stacks_do_not_get_the_images_of_the_proxies():
    assert sorted(deploy_shop().outputs["images"]) == [
        "shop_api",
        "shop_store",
        "shop_web",
    ]


def test_each_authority_has_a_folder_of_its_own():
    staging = deploy_chat(acmeDirectory=STAGING, sitesEmail="team@example.org")

    assert get_issuer(staging)["ca"] == STAGING
    assert get_issuer(staging)["email"] == "team@example.org"
    assert read_caddy(staging)["storage"] != read_caddy(deploy_shop())["storage"]


def test_the_sandbox_never_asks_the_authority_of_the_settings(monkeypatch, tmp_path):
    (tmp_path / "ca.pem").write_text("an authority")
    monkeypatch.setenv("AZURE_SWARM_ACME_DIRECTORY", "https://203.0.113.20/dir")
    monkeypatch.setenv("AZURE_SWARM_ACME_AUTHORITY", str(tmp_path / "ca.pem"))

    issuer = get_issuer(deploy_chat(acmeDirectory=STAGING))

    assert issuer["ca"] == "https://203.0.113.20/dir"
    assert issuer["trusted_roots_pem_files"] == ["/etc/sites/authority.pem"]


def test_a_preview_lists_the_records_before_there_is_an_address(monkeypatch):
    shown = []
    monkeypatch.setattr(pulumi, "info", lambda text, *_: shown.append(text))

    testing.deploy(environments.make_program("dev", sites=True), preview=True)

    assert (
        "The sites need these DNS records:\n"
        "  shop.example.org.  A  (the IP address that `up` prints)"
    ) in shown


def test_without_a_disk_the_certificates_do_not_keep_their_host():
    args = {
        "access_options": options.AccessOptions(operator_networks=("203.0.113.0/24",)),
        "site_options": built_in.SiteOptions(sites=True),
        # With two such labels, no host is the storage host.
        "hosts": [
            plans.HostPlan(role, role, labels={"storage": "true"})
            for role in plans.ROLES
        ],
    }

    deployed = testing.deploy(lambda: cluster.Cluster("one", args))

    provider = deployed.one("pulumi:providers:swarm")
    assert "sites_certificates" in str(provider.inputs["allowDataLoss"])
    assert deployed.names(SERVICE) == ["one-sites_certificates", "one-sites_proxy"]


@pytest.mark.parametrize(
    ("changes", "refusal"),
    [
        ({"sitesEmail": "team"}, "sitesEmail must be an e-mail address"),
        ({"acmeDirectory": "http://ca/dir"}, "acmeDirectory must be the URL of"),
        ({"acmeAuthority": "ca.pem"}, "acmeAuthority must be"),
        (
            {"applications": [CHAT.replace("chat=", "sites=")]},
            "must be without the name sites",
        ),
    ],
)
def test_a_wrong_setting_is_refused(changes, refusal):
    config = environments.make_config("dev", sites=True, **changes)

    assert refusal in environments.refusal_of_settings("dev", config)


def test_a_wrong_label_is_refused_with_its_file_and_line():
    program = environments.make_program("dev", sites=True, applications=[CHAT])

    refusal = samples.refusal_of(program)

    assert "tests/e2e/chat/compose.yaml:16: " in refusal
    assert "DOMAIN" in refusal


def test_the_page_about_sites_gives_a_site(tmp_path):
    page = (environments.ROOT / "docs/sites.md").read_text()
    file, settings = re.findall(r"```yaml\n(.*?) *```", page, re.DOTALL)[:2]
    (tmp_path / "compose.yaml").write_text(textwrap.dedent(file))
    config = yaml.safe_load(settings)["config"]
    changes = {key.removeprefix("notes:"): config[key] for key in config}
    changes["applications"] = [f"notes={tmp_path}/compose.yaml"]

    deployed = environments.deploy_changed("dev", **changes)

    assert deployed.outputs["sites"] == [
        {"service": "notes_web", "url": "https://notes.example.org"}
    ]


def test_prod_keeps_the_policy_with_sites():
    deployed = environments.deploy_changed("prod", sites=True)

    assert policy.find_breaches(deployed.resources) == []
