"""The setting `accessLogs`: when it is on, and what turning it on restarts."""

import base64

import pytest
import yaml

from azure_swarm.engine_api import journal
from tests.team.lab import FAST

LABELS = {
    "traefik.http.routers.web.rule": "Host(`notes.acme.com`)",
    "traefik.http.services.web.loadbalancer.server.port": "80",
}
SERVICES = {"web": {"build": "web", "deploy": {**FAST, "labels": LABELS}}}
RESTART = "Restart   service sites_proxy"
NO_PATHS = "The request log has no paths, because Traefik 3.7.1 cannot omit"


def start(lab, **settings):
    ada = lab.start(SERVICES)
    ada.set("dev", sites="true", publicPorts=[80, 443], **settings)
    return ada, ada.must("up --yes")


def has_log(lab):
    return journal.has_request_log([lab.specs()["sites_proxy"]])


def read_fields(lab):
    """Return the fields of the access log in the proxies' live configuration."""
    (mount,) = lab.specs()["sites_proxy"]["TaskTemplate"]["ContainerSpec"]["Configs"]
    config = lab.machines["dev"].swarm.objects.stored["configs"][mount["ConfigID"]]
    return yaml.safe_load(base64.b64decode(config["Spec"]["Data"]))["accessLog"][
        "fields"
    ]


@pytest.mark.long
def test_the_default_names_its_restarts_and_can_be_declined(fast_lab):
    ada, _ = start(fast_lab, accessLogs=False, monitoring="true")
    proxies = fast_lab.tasks("sites_proxy")
    assert not has_log(fast_lab)

    ada.set("dev", accessLogs=None)
    preview = ada.must("preview")
    ada.set("dev", accessLogs=False)
    declined = ada.must("up --yes")

    assert RESTART in preview.text
    assert "Prometheus gets the rules for the requests" in preview.text
    assert RESTART not in declined.text
    assert (has_log(fast_lab), fast_lab.tasks("sites_proxy")) == (False, proxies)


@pytest.mark.long
def test_prometheus_is_announced_to_restart_only_once_despite_a_failed_release(
    fast_lab,
):
    ada, _ = start(fast_lab, accessLogs=False, monitoring="true")
    ada.set("dev", accessLogs=None)
    ada.code("broken")
    assert ada.run("up --yes").code
    tasks = fast_lab.tasks("monitoring_prometheus")

    ada.code("v2")
    fixed = ada.must("up --yes")

    assert RESTART in fixed.text
    assert "Prometheus gets" not in fixed.text
    assert fast_lab.tasks("monitoring_prometheus") == tasks


@pytest.mark.long
def test_a_release_of_one_application_leaves_the_log_and_its_rules(fast_lab):
    ada, first = start(fast_lab, monitoring="true", accessLogs="auto")
    tasks = fast_lab.tasks("sites_proxy") + fast_lab.tasks("monitoring_prometheus")

    ada.code("v2")
    second = ada.must("up notes --yes")
    ada.set("dev", accessLogs=False)

    assert has_log(fast_lab)
    assert RESTART not in first.text + second.text
    assert "Prometheus loses" not in second.text
    assert "Prometheus loses the rules" in ada.must("preview").text
    assert tasks == fast_lab.tasks("sites_proxy") + fast_lab.tasks(
        "monitoring_prometheus"
    )
    assert "site options" in ada.run("up notes --yes").text


@pytest.mark.parametrize(
    "lab_name", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_an_old_traefik_logs_no_paths_until_the_advice_is_followed(request, lab_name):
    lab = request.getfixturevalue(lab_name)
    ada, old = start(lab, traefikVersion="3.7.1")
    old_fields = read_fields(lab)

    ada.set("dev", traefikVersion="3.7.3")
    new = ada.must("up --yes")

    assert NO_PATHS in old.text
    assert "set traefikVersion to 3.7.3 or later" in old.text
    assert "queryParameters" not in old_fields
    assert "RequestPath" not in old_fields["names"]
    assert "no paths" not in new.text
    assert read_fields(lab)["queryParameters"] == {"defaultMode": "drop"}
    assert read_fields(lab)["names"]["RequestPath"] == "keep"


@pytest.mark.parametrize(
    ("url", "is_refused"),
    [("http://127.0.0.1:61083", True), ("http://api.acme.com:8083/a:61083", False)],
)
def test_no_label_leads_to_the_metrics(fast_lab, url, is_refused):
    labels = {
        "traefik.http.routers.web.rule": "Host(`notes.acme.com`)",
        "traefik.http.services.web.loadbalancer.server.url": url,
    }
    ada = fast_lab.start({"web": {"build": "web", "deploy": {"labels": labels}}})
    ada.set("dev", sites="true", publicPorts=[80, 443])

    preview = ada.run("preview")

    assert ("must not use port 61083" in preview.text) == is_refused
    assert bool(preview.code) == is_refused
