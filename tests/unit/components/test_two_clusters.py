"""Two clusters in one program: their logs, and images that go from one to the other."""

import pulumi
import pytest

from azure_swarm import testing
from azure_swarm.components import cluster, inputs, last_update, options
from azure_swarm.components.azure import logs
from azure_swarm.components.registry import copied_image
from tests.unit.components import samples

_ACCESS = options.AccessOptions(operator_networks=("203.0.113.0/24",))
_SETTING = "azure-native:monitor:DiagnosticSetting"
_COPY = "swarm:index:ImageCopy"
_DIGEST = f"sha256:{'1' * 64}"


@pytest.fixture
def create(tmp_path):
    """Return a function that creates a cluster with the built service `shop_web`."""
    (tmp_path / "Dockerfile").write_text("FROM scratch\n")
    (tmp_path / "compose.yaml").write_text("services: {web: {build: .}}\n")
    applications = {"shop": str(tmp_path / "compose.yaml")}
    shared = {"access_options": _ACCESS, "applications": applications}
    return lambda name, **args: cluster.Cluster(name, shared | args)


def create_two_with_logs():
    for name in ("east", "west"):
        created = cluster.Cluster(name, {"access_options": _ACCESS})
        sources = {"registry": logs.Source(resource_id=created.registry.resource_id)}
        args = {"network": created.network, "sources": sources, "retention_days": 30}
        logs.Logs(f"{name}-logs", args)


def test_each_has_logs_of_its_own():
    assert testing.deploy(create_two_with_logs).names(_SETTING) == [
        "east-logs-registry-diagnostics",
        "west-logs-registry-diagnostics",
    ]


def test_a_diagnostic_setting_that_exists_keeps_its_name(monkeypatch):
    workspace = (
        "/providers/Microsoft.OperationalInsights/workspaces/west-logs-workspace-3fa9"
    )
    state = {"name": "registry-diagnostics", "workspaceId": workspace}
    monkeypatch.setattr(last_update, "read_resources", lambda: [(_SETTING, state)])

    assert testing.deploy(create_two_with_logs).names(_SETTING) == [
        "east-logs-registry-diagnostics",
        "registry-diagnostics",
    ]


def test_built_images_name_a_service_with_and_without_the_cluster(create):
    def program():
        images = create("prod").applications["shop"].built_images
        pulumi.export("all", images)
        pulumi.export("one", images["prod-shop_web"])

    outputs = testing.deploy(program).outputs

    assert outputs["all"] == dict.fromkeys(
        ["shop_web", "prod-shop_web"], outputs["one"]
    )


def test_one_runs_the_images_of_the_other(create):
    def program():
        test = create("test")
        images = test.applications["shop"].built_images
        source = copied_image.ImageSource("test", images, test.registry.pull_login)
        create("prod", images_from=source)

    copy = testing.deploy(program).one(_COPY, "prod-shop_web-copy")

    assert copy.inputs["source"].endswith(f"/test-shop/web@{testing.DIGEST}")


@pytest.mark.parametrize("key", ["shop_web", "prod-shop_web"])
def test_a_source_names_a_service_with_or_without_the_cluster(create, key):
    image = f"images.example.org/web@{_DIGEST}"
    source = copied_image.ImageSource("test", {key: image}, {})

    deployed = testing.deploy(lambda: create("prod", images_from=source))

    assert deployed.one(_COPY).inputs["source"] == image


@pytest.mark.parametrize("key", ["shop_web", "prod-shop_web"])
def test_a_digest_names_a_service_with_or_without_the_cluster(create, key):
    deployed = testing.deploy(lambda: create("prod", image_digests={key: _DIGEST}))

    assert deployed.one(_COPY).inputs["source"].endswith(f"/prod-shop/web@{_DIGEST}")


def test_a_digest_for_the_other_cluster_is_refused(create):
    digests = {"test-shop_web": _DIGEST}

    assert samples.refusal_of(lambda: create("prod", image_digests=digests)) == (
        "Each image digest must be that of a service whose image is built (shop_web); "
        "got 'test-shop_web'."
    )


def test_a_missing_image_is_refused_and_the_next_program_runs(create):
    source = copied_image.ImageSource("test", {"shop_api": "api"}, {})

    with pytest.raises(inputs.ComponentError) as refused:
        testing.deploy(lambda: create("prod", images_from=source))

    assert str(refused.value) == (
        "Cannot copy the image of shop_web, because test does not run it. "
        "Available images: shop_api."
    )
    assert testing.deploy(lambda: create("prod")).names(_COPY) == []
