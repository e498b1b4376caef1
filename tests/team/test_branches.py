"""A preview environment obeys the settings of its stack, and is checked before it starts."""

import pytest

from azure_swarm.components import cluster, inputs
from azure_swarm.components.swarm import compose_stack, swarm_cluster
from azure_swarm.engine_api import Service
from azure_swarm.operate.branches import lifecycle
from tests.doubles import memory_volumes
from tests.team import notes
from tests.team.lab import FAST, WEB

_LABELS = {
    "traefik.http.routers.notes.rule": "Host(`notes.acme.com`)",
    "traefik.http.services.notes.loadbalancer.server.port": "80",
}
_SITE = {**WEB, "deploy": {**FAST, "labels": _LABELS}}
_ON_WORKERS = {
    **notes.DATABASE,
    "deploy": {**FAST, "placement": {"constraints": ["node.role == worker"]}},
}


def start(lab, services, **settings):
    ada = lab.start({"web": _SITE, **services}, volumes=notes.VOLUMES)
    ada.set("dev", sites="true", publicPorts=[80, 443], **settings)
    ada.release("v1")
    return ada


def test_each_cluster_setting_is_applied_or_belongs_to_the_infrastructure():
    groups = {
        *inputs.read_hints(compose_stack.ServiceInputs),
        *inputs.read_hints(swarm_cluster.SwarmInputs),
    }
    applied = {"variables", "env_files", "secrets", "require_digests", "protect"}
    excluded = {
        "public_ports",
        "registry_authorities",
        "replicas",
        "storage_disk_gib",
        "storage_source",
    }

    assert set(inputs.read_hints(cluster.ClusterInputs)) == groups | applied | excluded


def test_tags_and_unplaceable_services_are_refused_before_any_change(fast_lab):
    ada = start(fast_lab, {}, workers="1", storageHost="manager-0")
    ada.compose({"web": _SITE, "db": _ON_WORKERS}, volumes=notes.VOLUMES)
    before = fast_lab.specs()

    unplaceable = ada.run("branch up pr-1")
    ada.set("dev", requireDigests=True)
    tagged = ada.run("branch up pr-1")

    assert (unplaceable.code, tagged.code) == (1, 1)
    assert "manager-0: role is not 'worker'" in unplaceable.text
    assert "the image of service 'db' must be" in tagged.last
    assert fast_lab.specs() == before


@pytest.mark.long
@pytest.mark.parametrize(
    ("database", "host"), [(_ON_WORKERS, "worker-0"), (notes.DATABASE, "manager-0")]
)
def test_a_refused_service_runs_after_either_advice(lab, database, host):
    ada = start(lab, {"db": _ON_WORKERS}, workers="1", storageHost="manager-0")
    assert "storageHost" in ada.run("branch up pr-1").last
    ada.set("dev", storageHost=host)
    ada.must("up --yes")
    ada.compose({"web": _SITE, "db": database}, volumes=notes.VOLUMES)

    ada.must("branch up pr-1")

    assert len(lab.tasks("pr-1_db")) == 1


@pytest.mark.long
def test_the_settings_of_services_and_the_swarm_apply(lab):
    ada = start(lab, {"db": notes.DATABASE}, tcpKeepalive="false", resolveImage="never")

    ada.must("branch up pr-1")

    assert Service(lab.specs()["pr-1_db"]).image == "mysql:9"
    assert "tcp_keepalive" not in str(lab.specs()["pr-1_db"])


@pytest.mark.long
def test_the_summary_shows_rollouts_and_errors_and_keeps_stdout_for_the_urls(lab):
    ada = start(lab, {})

    deployed = ada.must("branch up pr-1 --json")
    ada.code("v2")
    lab.fails = lambda _container: True
    failed = ada.run("branch up pr-1")

    assert deployed.json["name"] == "pr-1"
    assert "Rollout   pr-1_web: deployed" in deployed.text
    assert "pulumi:pulumi:Stack" not in deployed.text
    assert (failed.code, failed.stdout) == (1, "")
    assert "The update failed.\n  Service 'pr-1_web' failed" in failed.text


@pytest.mark.long
def test_the_backup_decides_which_volumes_are_filled(fast_lab, monkeypatch):
    ada = start(fast_lab, {})
    ada.must("backup")
    volumes = fast_lab.machines["dev"].volumes
    volumes.read_backup = lambda: {"notes_data": memory_volumes.Folder([-1])}
    database = {**notes.DATABASE, "volumes": ["data:/data", "cache:/cache"]}
    ada.compose({"web": _SITE, "db": database}, volumes={"data": {}, "cache": {}})
    # The model of Pulumi does not have the Automation API.
    monkeypatch.setattr(lifecycle.Update, "deploy", lambda _update: None)

    result = ada.must("branch up pr-1 --backup latest")

    assert volumes.read_disk("branch.pr-1.notes_data") == [-1]
    assert "branch.pr-1.notes_cache starts empty" in result.text


@pytest.mark.long
def test_mounts_mean_the_same_as_in_the_stack_and_are_guarded(lab):
    lab.image_volumes["store:1"] = ["/rows"]
    store = {"image": "store:1", "volumes": ["./uploads:/uploads"], "deploy": FAST}
    ada = start(lab, {"db": store})
    ada.write("uploads/default.png", "picture")

    ada.must("branch up pr-1")
    sources = {mount["Source"] for mount in Service(lab.specs()["pr-1_db"]).mounts}
    ada.compose({"web": _SITE, "db": store | {"volumes": ["./media:/uploads"]}})
    refused = ada.run("branch up pr-1")
    ada.must("branch down pr-1 --yes")
    ada.must("branch up pr-1")

    assert sources == {"branch.pr-1.notes_db.rows", "branch.pr-1.notes_folder.uploads"}
    assert refused.code == 1
    assert "first run 'branch down pr-1'" in refused.text
