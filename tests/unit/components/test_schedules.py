"""What the program makes of schedules and ranges, given the hosts and the state."""

import json

import pytest

from azure_swarm.components import inputs, last_update, options
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import applications, compose_stack
from azure_swarm.components.swarm.loading import loader
from azure_swarm.components.swarm.sites import built_in
from azure_swarm.engine_api import automation
from azure_swarm.releases import record, updates

_NIGHTLY = {"swarm.cronjob.enable": "true", "swarm.cronjob.schedule": "0 3 * * *"}
_RANGE = {"azure-swarm.replicas": "1-20"}
_PLAN = [plans.HostPlan("manager-0", "manager", plans.SIZE, {"storage": "true"})]


def _write(folder, deploy, **keys):
    file = folder / "compose.yaml"
    services = {"it": {"image": "x", "deploy": deploy, **keys}}
    file.write_text(json.dumps({"services": services, "volumes": {"data": {}}}))
    return str(file)


def _read(file, **host_options):
    hosts = options.HostOptions(**host_options)
    return applications.read(
        {"app": file},
        _PLAN,
        hosts,
        updates.Update(record.Record()),
        loader.Settings(),
        site_options=built_in.SiteOptions(),
    )


@pytest.mark.parametrize(
    ("mode", "stored"),
    [("global", {"Global": {}}), ("replicated-job", {"ReplicatedJob": {}})],
)
def test_a_labelled_service_that_runs_already_stays(
    tmp_path, monkeypatch, mode, stored
):
    labels = _NIGHTLY | {"swarm.cronjob.schedule": "@every 5s"}
    state = {"name": "app_it", "spec": {"Labels": labels, "Mode": stored}}
    resources = [("swarm:index:Service", state)]
    monkeypatch.setattr(last_update, "read_resources", lambda: resources)

    read = _read(
        _write(tmp_path, {"mode": mode, "labels": labels}), host_image="flatcar"
    )

    spec = read.models["app"].services["it"]
    assert (spec["Mode"], automation.needs_managers(spec)) == (stored, False)


def test_without_a_cluster_a_labelled_service_stays(tmp_path):
    file = _write(tmp_path, {"labels": _NIGHTLY})

    model = compose_stack.read_compose_files("app", [file]).model

    assert model.services["it"]["Mode"] == {"Replicated": {}}


def test_flatcar_has_ranges_but_no_schedules(tmp_path):
    _read(_write(tmp_path, {"labels": _RANGE}), host_image="flatcar")

    with pytest.raises(inputs.ComponentError, match="'app_it' needs hosts with Python"):
        _read(_write(tmp_path, {"labels": _NIGHTLY}), host_image="flatcar")


def test_a_job_that_no_host_can_run_is_refused(tmp_path):
    deploy = {"labels": _NIGHTLY, "placement": {"constraints": ["node.labels.a==b"]}}

    with pytest.raises(inputs.ComponentError, match="fits on none"):
        _read(_write(tmp_path, deploy)).check_fit(options.NetworkOptions())


@pytest.mark.parametrize(
    ("labels", "on_disk"),
    [
        (_NIGHTLY, {"app_it": ["app_data"]}),
        (_NIGHTLY | {"swarm.cronjob.replicas": "2"}, {}),
        (_RANGE, {}),
    ],
)
def test_only_what_never_has_two_tasks_is_on_the_disk(tmp_path, labels, on_disk):
    file = _write(tmp_path, {"labels": labels}, volumes=["data:/data"])

    assert _read(file).on_disk == on_disk


_JOB = {"mode": "replicated-job", "replicas": 0, "labels": _NIGHTLY}
_SCALED = {
    "labels": _RANGE | {"azure-swarm.cpu-target": "50%"},
    "resources": {"limits": {"cpus": "1"}},
}
_CRONJOB = {"TaskTemplate": {"ContainerSpec": {"Image": "crazymax/swarm-cronjob"}}}


@pytest.mark.parametrize(
    ("deploy", "never", "starter"),
    [
        (
            {"labels": _NIGHTLY},
            "runs on its schedule unless swarm-cronjob runs",
            ("swarm:index:Service", {"spec": _CRONJOB}),
        ),
        (
            _JOB,
            "runs on its schedule unless the managers have automation",
            ("swarm:index:HostSoftware", {"automation": True}),
        ),
        (
            _SCALED,
            "scales by its cpu-target unless the managers have automation",
            ("swarm:index:HostSoftware", {"automation": True}),
        ),
    ],
)
def test_without_a_cluster_labels_that_nobody_follows_get_a_warning(
    tmp_path, monkeypatch, deploy, never, starter
):
    file = _write(tmp_path, deploy)

    alone = compose_stack.read_compose_files("app", [file]).model
    in_cluster = _read(file).models["app"]
    monkeypatch.setattr(last_update, "read_resources", lambda: [starter])
    started = compose_stack.read_compose_files("app", [file]).model

    assert str(alone.warnings[-1]) == (
        f"{file}:1: services.it never {never}; "
        "deploy it as an application of an Environment or a Cluster."
    )
    assert in_cluster.warnings == started.warnings == alone.warnings[:-1]
