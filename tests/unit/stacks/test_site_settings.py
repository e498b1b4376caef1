"""What the settings of the proxies declare. tests/client/test_proxies.py runs it."""

import base64

import pulumi
import pytest
import yaml

from azure_swarm.components import last_update
from azure_swarm.components.swarm.sites import built_in
from tests import variations
from tests.unit.stacks import environments

pytestmark = pytest.mark.slow

SERVICE = "swarm:index:Service"
LETS_ENCRYPT = built_in.SiteOptions.acme_directory
STAGING = "https://acme-staging-v02.api.letsencrypt.org/directory"
NAMES = [f"n{number}.acme.co.uk" for number in range(51)]
TOO_MANY = (
    "51 new names in acme.co.uk need a certificate, "
    "but Let's Encrypt issues only 50 per domain at once, and then one every 202 minutes. "
    "Add the most important names first, or set another acmeDirectory."
)


@pytest.fixture
def warnings(monkeypatch):
    shown = []
    monkeypatch.setattr(pulumi, "warn", lambda text, *_: shown.append(text))
    return shown


def deploy(folder, names=("shop.acme.org",), **changes):
    labels = {
        "traefik.http.routers.web.rule": " || ".join(f"Host(`{n}`)" for n in names),
        "traefik.http.services.web.loadbalancer.server.port": "80",
    }
    services = {
        "web": {"image": "nginx:1.27", "deploy": {"labels": labels}},
        "proxy": {"image": "nginx:1.27"},
    }
    file = folder / "compose.yaml"
    file.write_text(yaml.safe_dump({"services": services}))
    return environments.deploy_changed(
        "dev", sites=True, applications=[f"app={file}"], **changes
    )


def get_task(deployed):
    return deployed.one(SERVICE, "sites_proxy").inputs["spec"]["TaskTemplate"]


def test_the_name_proxy_belongs_to_the_application(tmp_path):
    assert {"Target": "id-of-sites_public"} in get_task(deploy(tmp_path))["Networks"]


def test_the_buffer_neither_ties_the_proxies_to_the_disk_nor_warns(tmp_path, warnings):
    task = get_task(deploy(tmp_path))

    assert task["ContainerSpec"]["Mounts"] == [{"Type": "volume", "Target": "/tmp"}]
    assert task["Placement"] == {}
    assert [text for text in warnings if "sites" in text] == []


@pytest.mark.parametrize(
    ("changes", "timeout"),
    variations.first([({}, "60s"), ({"sitesTimeoutSeconds": 0}, "0s")]),
)
def test_both_ports_get_the_time_for_a_request(tmp_path, changes, timeout):
    config = deploy(tmp_path, **changes).one("swarm:index:Config", "sites_traefik")

    points = yaml.safe_load(base64.b64decode(config.inputs["data"]))["entryPoints"]

    assert [
        points[name]["transport"]["respondingTimeouts"] for name in ("web", "websecure")
    ] == [{"readTimeout": timeout}] * 2


def test_the_version_reaches_the_build_of_the_proxy(tmp_path):
    deployed = deploy(tmp_path, traefikVersion="3.8.3")

    inputs = str([resource.inputs for resource in deployed.resources])

    assert "'TRAEFIK_VERSION': '3.8.3'" in inputs
    assert "'IN_SANDBOX': ''" in inputs


def test_the_stand_in_gets_the_tag_of_the_default_version():
    file = environments.ROOT / "components/swarm/sites/files/Dockerfile"

    line = f"ARG TRAEFIK_VERSION={built_in.SiteOptions().traefik_version}"

    assert line in file.read_text().splitlines()


@pytest.mark.parametrize(
    ("names", "known", "directory", "expected"),
    variations.first(
        [
            (NAMES, {}, LETS_ENCRYPT, [TOO_MANY]),
            ([*NAMES[:50], "n.other.co.uk"], {}, LETS_ENCRYPT, []),
            (NAMES, {}, STAGING, []),
            (
                NAMES,
                {"names": NAMES[:1], "acmeDirectory": LETS_ENCRYPT},
                LETS_ENCRYPT,
                [],
            ),
            (
                NAMES,
                {"names": NAMES, "acmeDirectory": STAGING},
                LETS_ENCRYPT,
                [TOO_MANY],
            ),
        ],
        2,
    ),
    ids=["new", "two domains", "another authority", "one known", "after staging"],
)
def test_more_new_names_than_lets_encrypt_certifies_are_a_warning(
    tmp_path, monkeypatch, warnings, names, known, directory, expected
):
    state = [("azure-swarm:components:Sites", known)]
    monkeypatch.setattr(last_update, "read_resources", lambda: state)

    deploy(tmp_path, names, acmeDirectory=directory)

    assert [text for text in warnings if "Let's Encrypt" in text] == expected


@pytest.mark.parametrize(
    ("key", "value", "expected"),
    [
        ("sitesTimeoutSeconds", -1, "must be a whole number from 0 to 86400"),
        ("traefikVersion", "latest", "must be a version of Traefik 3 from 3.7.0 on"),
        ("traefikVersion", "3.6.25", "must be a version of Traefik 3 from 3.7.0 on"),
        ("trustedProxies", ["cdn.acme.org"], "must be a network such as"),
        ("trustedProxies", ["198.51.100.7/24"], "must be a network such as"),
        ("trustedProxies", ["0.0.0.0/0"], "not the whole internet"),
    ],
)
def test_a_wrong_setting_is_refused(key, value, expected):
    config = environments.make_config("dev", sites=True, **{key: value})

    refusal = environments.refusal_of_settings("dev", config)

    assert key in refusal
    assert expected in refusal


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("sitesTimeoutSeconds", 0),
        ("trustedProxies", ["198.51.100.0/24"]),
        ("traefikVersion", "3.8.3"),
        ("sitesEmail", "team@example.org"),
    ],
)
def test_a_setting_without_sites_is_a_warning(key, value):
    off = environments.load_settings("dev", **{key: value})
    on = environments.load_settings("dev", sites=True, **{key: value})

    assert list(off.list_warnings()) == [
        f"{key} has no effect while sites is off: no proxy runs."
    ]
    assert list(on.list_warnings()) == []
