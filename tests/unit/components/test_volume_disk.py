"""Which services of compose files get their volumes on the disk."""

import pytest
import yaml

from azure_swarm import AccessOptions, Cluster, testing
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import compose_stack
from azure_swarm.components.swarm.volumes import disk_volumes

_STORAGE = {"storage": "true"}
_HOSTS = [
    plans.HostPlan("manager-0", labels=_STORAGE),
    plans.HostPlan("worker-0", "worker"),
]
_DATA = {"image": "box", "volumes": ["data:/data"]}


def put(folder, hosts=_HOSTS, **services):
    """Return the volumes on the disk by service, for an application with these services."""
    file = folder / "compose.yaml"
    file.write_text(
        yaml.safe_dump({"services": services, "volumes": {"data": {}, "more": {}}})
    )
    return disk_volumes.put_on_disk(
        {"shop": compose_stack.read_compose_files("shop", [str(file)]).model}, hosts
    )


def test_an_ordinary_service_with_a_volume_is_on_the_disk(tmp_path):
    assert put(tmp_path, store=_DATA, web={"image": "box"}) == {
        "shop_store": ["shop_data"]
    }


@pytest.mark.parametrize(
    ("failing", "users"),
    [([], ["images-pull", "me"]), (["registry-pull-password"], ["me"])],
)
def test_the_disk_gets_the_registries_accounts_and_fails_with_none(
    tmp_path, failing, users
):
    put(tmp_path, store=_DATA)
    args = {
        "access_options": AccessOptions(operator_networks=("203.0.113.0/24",)),
        "applications": {"shop": str(tmp_path / "compose.yaml")},
        "registry_accounts": {"docker.io": "me:password"},
    }

    deployed = testing.deploy(lambda: Cluster("", args), failing=failing)

    place = deployed.one("swarm:index:AttachedDisk")
    assert [login["username"] for login in place.inputs["registryAuths"]] == users


def test_services_share_a_volume_only_if_all_can_follow_the_disk(tmp_path):
    both = {"image": "box", "volumes": ["data:/data", "more:/more"]}
    apart = {**_DATA, "deploy": {"replicas": 2}}

    assert put(tmp_path, a=both, b=_DATA) == {
        "shop_a": ["shop_data", "shop_more"],
        "shop_b": ["shop_data"],
    }
    assert (
        put(tmp_path, a=both, b=apart, c={"image": "box", "volumes": ["more:/more"]})
        == {}
    )


@pytest.mark.parametrize(
    "more", [{"restart": "no"}, {"deploy": {"mode": "replicated-job"}}], ids=str
)
def test_what_runs_once_shares_the_disk_with_a_server(tmp_path, more):
    found = put(tmp_path, init={**_DATA, **more}, store=_DATA)

    assert found == {"shop_init": ["shop_data"], "shop_store": ["shop_data"]}


def test_services_that_do_not_fit_on_the_host_stay_where_they_are(tmp_path):
    large = {"resources": {"reservations": {"memory": "3G"}}}
    on_worker = {"placement": {"constraints": ["node.role == worker"]}}

    found = put(
        tmp_path,
        a={**_DATA, "deploy": large},
        b={"image": "box", "volumes": ["more:/more"], "deploy": large},
        c={"image": "box", "volumes": ["more:/more"], "deploy": on_worker},
    )

    assert found == {"shop_a": ["shop_data"]}


@pytest.mark.parametrize("labels", [{}, _STORAGE], ids=["none", "two"])
def test_there_is_a_disk_only_for_one_storage_host(labels, tmp_path):
    hosts = [
        plans.HostPlan("manager-0", labels=labels),
        plans.HostPlan("worker-0", "worker", labels=labels),
    ]

    assert put(tmp_path, hosts, store=_DATA) == {}
