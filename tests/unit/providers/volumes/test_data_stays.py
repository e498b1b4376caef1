"""Our own steps lose no data: a service waits for its host where its volume is, or the
step is refused.
"""

import asyncio

import pytest

from azure_swarm.engine_api import constraints
from azure_swarm.engine_api.nodes import Role
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import membership, planner
from azure_swarm.providers.swarm.services.changes import force_update
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests.doubles import swarm_provider, virtual_time

_VOLUME = {"Type": "volume", "Source": "shop_data", "Target": "/data"}
_FOLDER = {"Type": "bind", "Source": "/srv/pg", "Target": "/data"}


def _make(*mounts, replicas=1):
    """Create a service that suits both workers, and return the id of the first one,
    where it runs.
    """
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    node = provider.join_all()["worker-0"]
    container = {"Image": "store@sha256:1", "Mounts": list(mounts)}
    template = {
        "ContainerSpec": container,
        "Placement": {"Constraints": ["node.role==worker"]},
    }
    spec = {"TaskTemplate": template, "Mode": {"Replicated": {"Replicas": replicas}}}
    provider.store = provider.create("Service", {"name": "store", "spec": spec})
    return provider, node.id


async def _pass_time(machines):
    for _ in range(20):
        machines.step()
        await asyncio.sleep(1)


def _restart(provider):
    """Restart worker-0 as `reboot` does."""
    spec = planner.NodeSpec("worker-0", Role.WORKER, "active", {})

    async def main():
        member = membership.Membership(
            SwarmClient(provider.machines, provider.managers),
            spec,
            seconds=180,
            drain_seconds=0,
            ready_seconds=0,
            progress=provider.progress.append,
        )
        await member.perform(
            planner.plan_restart("worker-0", await member.take_snapshot())
        )
        provider.machines.kill("worker-0")
        await _pass_time(provider.machines)
        provider.machines.all["worker-0"].up = True
        await member.perform(planner.plan_return(spec, await member.take_snapshot()))

    virtual_time.run(main())


def _list_used(provider):
    """List the nodes on which tasks have ever run."""
    return {
        task["NodeID"]
        for task in provider.swarm.objects.tasks.values()
        if task["NodeID"]
    }


@pytest.mark.parametrize("mount", [_VOLUME, _FOLDER], ids=["volume", "folder"])
def test_a_service_with_its_data_on_a_host_waits_for_its_restart(mount):
    provider, node_id = _make(mount)

    _restart(provider)

    assert _list_used(provider) == {node_id}
    assert [task["Status"]["State"] for task in provider.swarm.objects.tasks.values()][
        -1
    ] == "running"
    assert node_id not in str(provider.swarm.objects.list_specs())


@pytest.mark.parametrize("mount", [_VOLUME, _FOLDER], ids=["volume", "folder"])
def test_a_service_does_not_start_elsewhere_while_its_host_is_down(mount):
    provider, node_id = _make(mount)

    async def wait():
        for _ in range(30):
            provider.machines.step()
            await asyncio.sleep(1)

    provider.machines.stop("worker-0")
    virtual_time.run(wait())

    assert provider.swarm.nodes[node_id]["Status"]["State"] == "down"
    assert _list_used(provider) == {node_id}


def test_a_pin_is_no_difference_and_a_missing_one_comes_without_a_restart():
    provider, _ = _make(_VOLUME)
    (service,) = provider.swarm.objects.stored["services"].values()
    tasks = list(provider.swarm.objects.tasks)
    assert provider.find_drift(provider.store) == {}
    assert provider.read(provider.store).state["spec"] == provider.store.state["spec"]
    constraints.pin(service["Spec"], "")

    assert provider.find_drift(provider.store) != {}
    provider.update(provider.store)

    assert provider.infos[0].startswith("Service 'store' is pinned to worker-0")
    assert constraints.find_pin(service["Spec"]) == "worker-0"
    assert list(provider.swarm.objects.tasks) == tasks


def test_a_service_without_data_moves_before_a_restart():
    provider, node_id = _make()

    _restart(provider)

    assert len(_list_used(provider)) == 2
    assert node_id not in str(provider.swarm.objects.list_specs())


def test_a_host_is_not_drained_for_maintenance_if_a_service_would_start_without_its_data():
    provider, node_id = _make(_FOLDER)
    node = provider.join("worker-0")
    before = list(provider.machines.changes)

    with pytest.raises(kit.ResourceError) as previewed:
        provider.preview_update(node, availability="drain")
    with pytest.raises(kit.ResourceError) as updated:
        provider.update(node, availability="drain")

    assert str(previewed.value) == str(updated.value)
    assert str(updated.value).startswith(
        "Service 'store' has folder '/srv/pg' on node 'worker-0', "
        "but can only start on other nodes after this change, such as 'worker-1', "
        "where the folder is empty (to keep the files, mount a named volume 'pg' instead). "
        'To accept this data loss, run "pulumi config'
    )
    assert provider.machines.changes == before
    assert _list_used(provider) == {node_id}


def test_an_allowed_loss_lets_a_host_drain():
    provider, node_id = _make(_FOLDER)
    provider.allow_data_loss = ["/srv/pg"]

    provider.update(provider.join("worker-0"), availability="drain")
    assert list(provider.find_drift(provider.store)) == ["spec.TaskTemplate.Placement"]
    provider.update(provider.store)

    assert provider.swarm.nodes[node_id]["Spec"]["Availability"] == "drain"
    assert len(_list_used(provider)) == 2


def test_a_pinned_service_stops_while_its_host_is_drained_and_finds_its_data_again():
    provider, node_id = _make(_VOLUME)
    (service,) = provider.swarm.objects.stored["services"].values()
    service["Spec"]["TaskTemplate"]["Placement"] = {
        "Constraints": ["node.hostname==worker-0"]
    }

    drained = provider.update(provider.join("worker-0"), availability="drain")
    provider.update(drained, availability="active")
    provider.find_drift(drained)

    assert _list_used(provider) == {node_id}


def _empty_volumes(provider):
    provider.machines.volumes.unwritten.add("/data")
    for _, container in provider.machines.volumes.list_running():
        container.mounts[0].folder.rows.clear()


def _list_hosts(provider):
    return [host for host, _ in provider.machines.volumes.list_running()]


def test_the_only_user_of_an_empty_volume_leaves_a_drained_host():
    provider, _ = _make(_VOLUME)
    _empty_volumes(provider)

    provider.update(provider.join("worker-0"), availability="drain")

    pins = list(map(constraints.find_pin, provider.swarm.objects.list_specs()))
    assert _list_hosts(provider) == pins == ["worker-1"]


def test_a_service_that_fails_elsewhere_returns_to_its_empty_volume():
    provider, _ = _make(_VOLUME)
    _empty_volumes(provider)
    provider.swarm.objects.faults[provider.join("worker-1").id] = "broken"

    with pytest.raises(kit.InitializationFailed, match="would stop healthy tasks"):
        provider.update(provider.join("worker-0"), availability="drain")

    pins = list(map(constraints.find_pin, provider.swarm.objects.list_specs()))
    assert _list_hosts(provider) == pins == ["worker-0"]
    provider.swarm.objects.faults.clear()
    provider.update(provider.join("worker-0"), availability="drain")
    assert _list_hosts(provider) == ["worker-1"]


def test_a_task_that_waits_for_its_paused_host_leaves_an_empty_volume():
    provider, _ = _make(_VOLUME)
    _empty_volumes(provider)
    node = provider.update(provider.join("worker-0"), availability="pause")
    client = SwarmClient(provider.machines, ["manager-0"])
    virtual_time.run(client.change(f"/services/{provider.store.id}", force_update))
    virtual_time.run(_pass_time(provider.machines))
    assert _list_hosts(provider) == []

    provider.update(node, availability="drain")

    pins = list(map(constraints.find_pin, provider.swarm.objects.list_specs()))
    assert _list_hosts(provider) == pins == ["worker-1"]


def test_files_that_only_the_last_shutdown_saves_are_kept_and_reported(monkeypatch):
    provider, _ = _make(_VOLUME)
    volumes = provider.machines.volumes
    _empty_volumes(provider)

    async def serve_last_request(_traffic):
        volumes.unwritten.clear()

    monkeypatch.setattr(membership.traffic.Traffic, "await_end", serve_last_request)
    provider.update(provider.join("worker-0"), availability="drain")

    assert volumes.read_host("worker-0", "shop_data")
    assert "They remain on 'worker-0'" in provider.warnings[-1]


def test_an_empty_volume_that_services_share_blocks_a_drain():
    provider, _ = _make(_VOLUME)
    provider.create("Service", {"name": "reader", "spec": provider.store.state["spec"]})
    _empty_volumes(provider)

    with pytest.raises(kit.ResourceError, match="has volume 'shop_data'"):
        provider.update(provider.join("worker-0"), availability="drain")

    assert _list_hosts(provider) == ["worker-0"] * 2


def test_a_drain_is_canceled_if_the_first_file_appears_after_it_has_begun(monkeypatch):
    provider, _ = _make(_VOLUME)
    _empty_volumes(provider)

    async def serve_last_request(_traffic):
        provider.machines.volumes.unwritten.clear()
        provider.machines.volumes.write_rows()

    monkeypatch.setattr(membership.traffic.Traffic, "await_end", serve_last_request)
    with pytest.raises(kit.ResourceError, match="has volume 'shop_data'"):
        provider.update(provider.join("worker-0"), availability="drain")

    assert _list_hosts(provider) == ["worker-0"]


@pytest.mark.parametrize("changes", range(1, 4))
def test_a_killed_drain_does_not_stop_a_service_that_saves_at_shutdown(changes):
    provider, _ = _make(_VOLUME)
    node = provider.join("worker-0")
    machines = provider.machines
    _empty_volumes(provider)
    machines.volumes.unwritten.clear()
    saved_row = machines.volumes.last_row + 1

    machines.interrupt_at = len(machines.changes) + changes
    with pytest.raises((kit.InitializationFailed, kit.ResourceError)):
        provider.update(node, availability="drain")
    virtual_time.run(_pass_time(machines))

    assert _list_hosts(provider) == ["worker-0"]
    assert saved_row in machines.volumes.read("store")


def test_a_drain_is_canceled_if_a_task_saves_its_first_file_at_shutdown():
    provider, node_id = _make(_VOLUME)
    _empty_volumes(provider)
    provider.machines.volumes.unwritten.clear()

    with pytest.raises(kit.ResourceError, match="has volume 'shop_data'"):
        provider.update(provider.join("worker-0"), availability="drain")

    assert _list_used(provider) == {node_id}
    assert _list_hosts(provider) == ["worker-0"]


@pytest.mark.parametrize(
    "mount",
    [
        _FOLDER,
        _VOLUME
        | {"VolumeOptions": {"DriverConfig": {"Options": {"device": "/dev/sdc"}}}},
    ],
    ids=["folder", "device"],
)
def test_storage_that_is_not_inspected_counts_as_having_files(mount):
    provider, _ = _make(mount)
    _empty_volumes(provider)

    with pytest.raises(kit.ResourceError, match="To accept this data loss"):
        provider.preview_update(provider.join("worker-0"), availability="drain")
