"""The state and the settings decide what the program says about a site's protection."""

import base64
import json

import pulumi
import pytest
import yaml

from azure_swarm import previous_state
from azure_swarm.components import inputs
from tests.unit.sites import cases
from tests.unit.stacks import environments

NAME = "shop.acme.org"
LABELS = {
    "routers.shop.rule": f"Host(`{NAME}`)",
    "routers.shop.middlewares": "near",
    "services.shop.loadbalancer.server.port": 80,
    "middlewares.near.ipallowlist.sourcerange": "192.0.2.0/24",
    "middlewares.near.ipallowlist.ipstrategy.depth": 1,
}
FLAGS = [
    "--providers.swarm",
    "--entrypoints.websecure.transport.respondingTimeouts.readTimeout=600s",
    "--entrypoints.websecure.forwardedHeaders.trustedIPs=198.51.100.0/24",
]


@pytest.fixture
def deploy(tmp_path, monkeypatch):
    """Return a function that deploys after an update, and returns the messages."""
    services = {
        "web": cases.make_service({"image": "nginx:1.27"}, LABELS),
        "edge": {"image": "traefik:v3.7", "command": FLAGS, "ports": ["443:443"]},
    }
    file = tmp_path / "compose.yaml"
    file.write_text(yaml.safe_dump({"services": services}))
    shown = []
    monkeypatch.setattr(pulumi, "warn", lambda text, *_: shown.append(text))
    monkeypatch.setattr(pulumi, "info", lambda text, *_: shown.append(text))

    def run(last, **changes):
        state = {"::sites": {"type": "azure-swarm:components:Sites", "outputs": last}}
        monkeypatch.setattr(previous_state, "read_by_urn", lambda: state)
        applications = [f"app={file}"]
        environments.deploy_changed(
            "dev", sites=True, applications=applications, **changes
        )
        return "\n".join(shown)

    return run


@pytest.mark.parametrize(
    "last",
    [{}, {"names": ["blog.acme.org"]}, {"names": [NAME], "exposed": []}],
    ids=["no sites", "another site", "it was protected"],
)
def test_a_new_loss_is_refused(deploy, last):
    with pytest.raises(inputs.ComponentError, match="would expose the router shop"):
        deploy(last)


@pytest.mark.parametrize(
    "last",
    [{"names": [NAME]}, {"names": [NAME], "exposed": [NAME]}],
    ids=["from a release", "after a warning"],
)
def test_a_running_site_gets_warnings_with_the_settings(deploy, last):
    warnings = deploy(last)

    assert "opens the router shop on port 443 with ipStrategy's depth" in warnings
    assert "set sitesTimeoutSeconds to 600." in warnings
    assert "add 198.51.100.0/24 to trustedProxies." in warnings


def test_the_settings_take_the_place_of_the_flags(deploy):
    warnings = deploy({}, sitesTimeoutSeconds=600, trustedProxies=["198.51.100.0/24"])

    assert "services.edge is not deployed" in warnings
    assert "sitesTimeoutSeconds" not in warnings
    assert "trustedProxies" not in warnings


def test_a_secret_variable_reaches_the_routes_as_a_secret(tmp_path, monkeypatch):
    labels = LABELS | {
        "routers.shop.middlewares": "auth",
        "middlewares.auth.basicauth.users": "${USERS}",
    }
    web = cases.make_service({"image": "nginx:1.27"}, labels)
    file = tmp_path / "compose.yaml"
    file.write_text(yaml.safe_dump({"services": {"web": web}}))
    monkeypatch.setattr(
        pulumi.runtime, "is_config_secret", lambda key: "variables" in key
    )

    deployed = environments.deploy_changed(
        "dev",
        sites=True,
        applications=[f"app={file}"],
        variables={"USERS": 'a"nn:$1,bob:\\2'},
    )

    config = deployed.one("swarm:index:Config", "sites_sites")
    routes = json.loads(base64.b64decode(config.inputs["data"]))["http"]
    assert routes["middlewares"]["auth"] == {
        "basicAuth": {"users": ['a"nn:$1', "bob:\\2"]}
    }
    assert "data" in config.secrets
    assert deployed.one("swarm:index:Service", "app_web").secrets >= {
        "spec.Labels.traefik.http.middlewares.auth.basicauth.users"
    }
