"""Services that run the image which another service builds, and what images are built for."""

import pytest

from azure_swarm import testing
from azure_swarm.components import cluster, options
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import compose_stack
from tests import variations
from tests.unit.components import samples


def test_a_service_runs_the_image_that_another_one_builds(tmp_path):
    (tmp_path / "Dockerfile").write_text("FROM scratch\n")
    (tmp_path / "compose.yaml").write_text(
        "services: {web: {image: app, build: .}, worker: {image: app}}\n"
    )
    model = compose_stack.read_compose_files(
        "shop", [str(tmp_path / "compose.yaml")]
    ).model

    def program():
        registry = samples.create_registry()
        compose_stack.ComposeStack(
            "shop",
            {"cluster": samples.create_cluster(), "model": model, "registry": registry},
        )

    deployed = testing.deploy(program)

    for name in ("shop_web", "shop_worker"):
        service = deployed.one("swarm:index:Service", name).inputs
        image = service["spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
        assert image == f"images.azurecr.io/shop/web@{testing.DIGEST}"
        assert "registryAuth" in service


_ARM_IMAGE = "Debian:debian-13:13-arm64:latest"
_OWN_IMAGE = "/CommunityGalleries/ours-1/Images/host"


@pytest.mark.parametrize(
    ("image", "size", "build", "platform"),
    variations.first(
        [
            ("debian-13", "Standard_D2as_v5", ".", "linux/amd64"),
            (_ARM_IMAGE, "Standard_D2ps_v6", ".", "linux/arm64"),
            (_OWN_IMAGE, "Standard_D2ps_v6", ".", "linux/arm64"),
            (
                "debian-13",
                "Standard_D2as_v5",
                "{context: ., platforms: [linux/386]}",
                "linux/386",
            ),
        ],
        2,
    ),
)
def test_an_image_is_built_for_the_processor_of_the_hosts(
    tmp_path, image, size, build, platform
):
    (tmp_path / "Dockerfile").write_text("FROM scratch\n")
    (tmp_path / "compose.yaml").write_text(f"services: {{web: {{build: {build}}}}}\n")
    args: cluster.ClusterArgs = {
        "access_options": options.AccessOptions(operator_networks=("203.0.113.0/24",)),
        "host_options": options.HostOptions(host_image=image),
        "hosts": plans.make_plan(workers=1, size=size),
        "applications": {"shop": str(tmp_path / "compose.yaml")},
    }

    deployed = testing.deploy(lambda: cluster.Cluster("", args))

    assert (
        deployed.one("docker:index/remoteImage:RemoteImage").inputs["build"]["platform"]
        == platform
    )


def test_hosts_with_different_processors_leave_the_choice_to_the_builder(tmp_path):
    (tmp_path / "Dockerfile").write_text("FROM scratch\n")
    (tmp_path / "compose.yaml").write_text("services: {web: {build: .}}\n")
    hosts = [
        plans.HostPlan("manager-0"),
        plans.HostPlan("worker-0", "worker", "Standard_D2ps_v6"),
    ]
    args: cluster.ClusterArgs = {
        "access_options": options.AccessOptions(operator_networks=("203.0.113.0/24",)),
        "host_options": options.HostOptions(host_image=_OWN_IMAGE),
        "hosts": hosts,
        "applications": {"shop": str(tmp_path / "compose.yaml")},
    }

    deployed = testing.deploy(lambda: cluster.Cluster("", args))

    assert (
        "platform"
        not in deployed.one("docker:index/remoteImage:RemoteImage").inputs["build"]
    )
