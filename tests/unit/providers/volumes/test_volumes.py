"""Volumes and folders stay on the disk of their node, so a change that takes a service
from them is refused.
"""

import shlex

import pytest

from azure_swarm.engine_api import constraints
from azure_swarm.providers import kit
from tests.doubles import swarm_provider

_MANAGER = "manager-0-aaaaaa"
_HOME = "worker-0-aaaaaa"
_OTHER = "worker-1-aaaaaa"
_SUCCESSOR = "worker-0-bbbbbb"
_ADDITION = "worker-2-aaaaaa"
_DATA = {"Type": "volume", "Source": "shop_data", "Target": "/data"}
_FOLDER = {"Type": "bind", "Source": "/srv/pg", "Target": "/data"}
_STORAGE = "node.labels.storage == true"
_ELSEWHERE = (
    ", but can only start on other nodes after this change, such as '{}', "
    "where the volume is empty"
)


def _plan(*hosts, storage=_HOME):
    """Return nodes; one of them has the label for data."""
    return {
        host: {
            "Role": host.partition("-")[0],
            "Labels": {"storage": "true"} if host == storage else {},
        }
        for host in hosts
    }


_PRESENT = _plan(_MANAGER, _HOME, _OTHER)


def _make_store(*mounts, constraint=_STORAGE, mode="Replicated"):
    template = {
        "ContainerSpec": {"Image": "store@sha256:1", "Mounts": list(mounts)},
        "Placement": {"Constraints": [constraint]},
    }
    return {
        "name": "shop_store",
        "spec": {"TaskTemplate": template, "Mode": {mode: {}}},
    }


class Shop:
    """A swarm whose store has its data on one worker."""

    def __init__(self, store, **swarm):
        self.provider = swarm_provider.SwarmProvider(
            _MANAGER, _HOME, _OTHER, _SUCCESSOR, _ADDITION
        )
        self.swarm = self.provider.make_swarm(**swarm)
        self.nodes = {
            host: self.provider.join(host, labels=spec["Labels"])
            for host, spec in _PRESENT.items()
        }
        self.store = self.provider.create("Service", store)
        self.provider.warnings.clear()

    def refuse(self, resource, **changes):
        """Return the refusal of a change, which is the same in the preview and without one."""
        before = list(self.provider.machines.changes)
        with pytest.raises(kit.ResourceError) as previewed:
            self.provider.preview_update(resource, **changes)
        with pytest.raises(kit.ResourceError) as updated:
            self.provider.update(resource, **changes)
        assert str(previewed.value) == str(updated.value)
        assert self.provider.machines.changes == before
        return str(updated.value)


@pytest.fixture
def shop():
    return Shop(_make_store(_DATA), nodes=_PRESENT)


@pytest.mark.parametrize(
    ("nodes", "reason"),
    [
        (
            _plan(_MANAGER, _SUCCESSOR, _OTHER, storage=_SUCCESSOR),
            _ELSEWHERE.format(_SUCCESSOR),
        ),
        (
            _plan(_MANAGER, _SUCCESSOR, _OTHER, storage=_OTHER),
            _ELSEWHERE.format(_OTHER),
        ),
        (_plan(_MANAGER, _HOME, _OTHER, storage=_OTHER), _ELSEWHERE.format(_OTHER)),
        (
            _plan(_MANAGER, _OTHER, _ADDITION, storage=_ADDITION),
            _ELSEWHERE.format(_ADDITION),
        ),
        (_plan(_MANAGER, _OTHER), ", where it cannot run after this change"),
    ],
    ids=[
        "replaced",
        "replaced without its label",
        "label moved",
        "removed",
        "removed without another",
    ],
)
def test_nodes_that_take_a_service_from_its_volume_are_refused(shop, nodes, reason):
    assert shop.refuse(shop.swarm, nodes=nodes) == (
        f"Service 'shop_store' has volume 'shop_data' on node '{_HOME}'{reason}. "
        "To accept this data loss, run \"pulumi config set --path 'allowDataLoss[0]' "
        'shop_data", and remove the setting afterwards.'
    )


def test_an_allowed_loss_is_only_a_warning(shop):
    shop.provider.allow_data_loss = ["shop_data"]

    shop.provider.update(
        shop.swarm, nodes=_plan(_MANAGER, _SUCCESSOR, _OTHER, storage=_SUCCESSOR)
    )

    (warning,) = shop.provider.warnings
    assert warning.endswith(f"on node '{_HOME}'{_ELSEWHERE.format(_SUCCESSOR)}.")


@pytest.mark.parametrize(
    ("mount", "data", "kind", "advice"),
    [
        (
            _FOLDER,
            "/srv/pg",
            "folder",
            " (to keep the files, mount a named volume 'pg' instead)",
        ),
        (
            _FOLDER | {"Source": "/srv/our data/"},
            "/srv/our data",
            "folder",
            " (to keep the files, mount a named volume 'our-data' instead)",
        ),
        (
            _DATA
            | {
                "VolumeOptions": {
                    "DriverConfig": {
                        "Options": {"type": "none", "o": "bind", "device": "/srv/pg"}
                    }
                }
            },
            "shop_data",
            "volume",
            "",
        ),
    ],
    ids=["folder", "folder with a space", "volume in a folder"],
)
def test_a_folder_of_the_host_is_data_like_a_volume(mount, data, kind, advice):
    shop = Shop(_make_store(mount), nodes=_PRESENT)
    replaced = _plan(_MANAGER, _SUCCESSOR, _OTHER, storage=_SUCCESSOR)

    refusal = shop.refuse(shop.swarm, nodes=replaced)
    shop.provider.allow_data_loss = [f"{data}/" if kind == "folder" else data]
    shop.provider.update(shop.swarm, nodes=replaced)

    assert refusal == (
        f"Service 'shop_store' has {kind} '{data}' on node '{_HOME}', "
        f"but can only start on other nodes after this change, such as '{_SUCCESSOR}', "
        f"where the {kind} is empty{advice}. To accept this data loss, "
        f"run \"pulumi config set --path 'allowDataLoss[0]' {shlex.quote(data)}\", "
        "and remove the setting afterwards."
    )


def test_every_volume_has_its_own_command():
    shop = Shop(_make_store(_DATA, _DATA | {"Source": "shop_log"}), nodes=_PRESENT)
    shop.provider.allow_data_loss = ["other"]

    first, second = shop.refuse(shop.swarm, nodes=_plan(_MANAGER, _OTHER)).splitlines()

    assert "'allowDataLoss[1]' shop_data" in first
    assert "'allowDataLoss[2]' shop_log" in second


def test_a_service_whose_only_node_stays_keeps_its_data(shop):
    nodes = _plan(_MANAGER, _HOME, _OTHER, _ADDITION)
    nodes[_ADDITION]["Labels"] = {"storage": "true"}

    shop.provider.update(shop.swarm, nodes=nodes)
    shop.provider.join(_ADDITION, labels={"storage": "true"})
    assert shop.provider.find_drift(shop.store) != {}
    shop.provider.update(shop.store)

    (spec,) = shop.provider.swarm.objects.list_specs()
    assert constraints.find_pin(spec) == _HOME


def test_a_host_does_not_go_with_files_that_its_service_has_left_there(shop):
    shop.provider.machines.volumes.put_on_host(_OTHER, "shop_data")

    refusal = shop.refuse(shop.swarm, nodes=_plan(_MANAGER, _HOME))

    assert f"has volume 'shop_data' on node '{_OTHER}'" in refusal


@pytest.mark.parametrize(
    "store",
    [
        _make_store(_DATA, constraint="node.role == manager"),
        _make_store(_DATA, mode="Global", constraint="node.role == worker"),
        _make_store(),
        _make_store(_FOLDER, mode="Global", constraint="node.role == worker"),
        _make_store(_FOLDER | {"ReadOnly": True}),
        _make_store(_FOLDER | {"Source": "/var/run/docker.sock"}),
    ],
    ids=[
        "elsewhere",
        "global",
        "no volume",
        "a folder on every host",
        "a folder to read",
        "a socket",
    ],
)
def test_other_services_do_not_keep_a_node(store):
    shop = Shop(store, nodes=_PRESENT)

    shop.provider.update(
        shop.swarm, nodes=_plan(_MANAGER, _SUCCESSOR, _OTHER, storage=_SUCCESSOR)
    )

    assert shop.provider.warnings == []


def test_a_service_that_suits_several_nodes_has_its_data_where_it_runs():
    shop = Shop(_make_store(_DATA, constraint="node.role == worker"), nodes=_PRESENT)
    (task,) = shop.provider.swarm.objects.tasks.values()
    home = shop.provider.swarm.nodes[task["NodeID"]]["Description"]["Hostname"]
    (other,) = {_HOME, _OTHER} - {home}

    shop.provider.update(shop.swarm, nodes=_plan(_MANAGER, home))

    assert shop.provider.warnings == []
    assert f"on node '{home}'{_ELSEWHERE.format(other)}" in shop.refuse(
        shop.swarm, nodes=_plan(_MANAGER, other)
    )


def test_a_drained_node_keeps_its_data(shop):
    shop.provider.update(shop.nodes[_HOME], availability="drain")

    assert f"on node '{_HOME}', but" in shop.refuse(
        shop.swarm, nodes=_plan(_MANAGER, _SUCCESSOR, storage=_SUCCESSOR)
    )


def _silence(shop):
    """Let the machine with the data hang until the managers list its node as down."""
    shop.provider.machines.kill(_HOME)
    with pytest.raises(kit.InitializationFailed):
        shop.provider.read(shop.nodes[_HOME])


@pytest.mark.parametrize("constraint", [_STORAGE, "node.role == worker"])
def test_a_silent_node_keeps_its_data(constraint):
    shop = Shop(_make_store(_DATA, constraint=constraint), nodes=_PRESENT)
    _silence(shop)

    refusal = shop.refuse(
        shop.swarm, nodes=_plan(_MANAGER, _SUCCESSOR, _OTHER, storage=_SUCCESSOR)
    )

    assert (
        f"has volume 'shop_data' on node '{_HOME}', but can only start on other nodes"
        in refusal
    )


def test_a_lost_machine_can_be_made_anew(shop):
    _silence(shop)

    shop.provider.update(shop.swarm, nodes=_PRESENT | _plan(_ADDITION))

    assert shop.provider.warnings == []


def test_a_node_that_joined_before_an_interruption_is_no_home(shop):
    shop.provider.join(_SUCCESSOR, labels={"storage": "true"})

    refusal = shop.refuse(
        shop.swarm, nodes=_plan(_MANAGER, _SUCCESSOR, _OTHER, storage=_SUCCESSOR)
    )

    assert _ELSEWHERE.format(_SUCCESSOR) in refusal


@pytest.mark.parametrize(
    "known", [_plan(_MANAGER, _OTHER), _plan(_MANAGER, _HOME, _OTHER, storage="")]
)
def test_nodes_and_labels_that_others_added_stay(known):
    shop = Shop(_make_store(_DATA), nodes=known)

    shop.provider.update(shop.swarm, nodes=known | _plan(_ADDITION))

    assert shop.provider.warnings == []


def test_a_replaced_host_is_found_although_the_state_is_older_than_the_input():
    shop = Shop(_make_store(_DATA))

    refusal = shop.refuse(
        shop.swarm, nodes=_plan(_MANAGER, _SUCCESSOR, _OTHER, storage=_SUCCESSOR)
    )

    assert _ELSEWHERE.format(_SUCCESSOR) in refusal


def test_data_that_reached_an_old_host_after_a_failed_up_is_found_by_the_next():
    shop = Shop(_make_store(constraint="node.role == worker"), nodes=_PRESENT)
    shop.provider.join(_SUCCESSOR)
    replaced = shop.provider.update(
        shop.swarm, nodes=_plan(_MANAGER, _SUCCESSOR, _OTHER, storage="")
    )
    # The old host is still there, and gets a new service.
    shop.provider.create(
        "Service",
        _make_store(_DATA, constraint=f"node.hostname == {_HOME}")
        | {"name": "shop_new"},
    )

    assert shop.provider.find_drift(replaced) == {
        "addressBook": kit.Change(kit.ChangeKind.UPDATE)
    }
    assert (
        f"Service 'shop_new' has volume 'shop_data' on node '{_HOME}'"
        in shop.refuse(replaced)
    )


def test_a_swarm_is_not_adopted_without_its_data(shop):
    inputs = {"managers": [_MANAGER], "nodes": _plan(_MANAGER, _HOME, storage="")}

    with pytest.raises(
        kit.ResourceError, match="where it cannot run after this change"
    ) as previewed:
        shop.provider.foresee("Swarm", inputs)
    with pytest.raises(kit.ResourceError) as created:
        shop.provider.create("Swarm", inputs)

    assert str(created.value) == str(previewed.value)


def test_constraints_that_take_a_service_from_its_volume_are_refused(shop):
    moved = _make_store(_DATA, constraint="node.role == manager")["spec"]

    assert f"on node '{_HOME}'{_ELSEWHERE.format(_MANAGER)}" in shop.refuse(
        shop.store, spec=moved
    )
    with pytest.raises(kit.ResourceError, match="such as"):
        shop.provider.foresee("Service", {"name": "shop_store", "spec": moved})
    with pytest.raises(kit.ResourceError, match="such as"):
        shop.provider.create("Service", {"name": "shop_store", "spec": moved})


def test_other_changes_of_a_service_lose_no_volume(shop):
    spec = _make_store(_DATA, constraint="node.labels.storage==true")["spec"] | {
        "Labels": {"a": "b"}
    }

    shop.provider.preview_update(shop.store, spec=spec)
    shop.provider.update(shop.store, spec=spec)

    assert shop.provider.warnings == []
