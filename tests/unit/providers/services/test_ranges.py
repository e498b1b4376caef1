"""A service with a range of replicas: any number in it is right, whoever set it."""

import copy

import pytest

from azure_swarm.providers import kit
from tests.doubles import swarm_provider, virtual_time


def _spec(image="web@sha256:1", allowed="2-20", replicas=2, order="stop-first"):
    """Return a service of which each of the two workers has room for three tasks."""
    placement = {"Constraints": ["node.role==worker"], "MaxReplicas": 3}
    return {
        "Labels": {"com.docker.stack.namespace": "s", "azure-swarm.replicas": allowed},
        "TaskTemplate": {"ContainerSpec": {"Image": image}, "Placement": placement},
        "Mode": {"Replicated": {"Replicas": replicas}},
        "UpdateConfig": {"Order": order},
    }


class _Shop:
    def __init__(self):
        self.provider = swarm_provider.SwarmProvider("manager", "worker-0", "worker-1")
        self.nodes = self.provider.join_all()
        self.objects = self.provider.swarm.objects
        self.service = self.provider.create("Service", {"name": "web", "spec": _spec()})
        self.stored = self.objects.stored["services"][self.service.id]

    @property
    def replicas(self):
        return self.stored["Spec"]["Mode"]["Replicated"]["Replicas"]

    @property
    def images(self):
        return [
            task["Spec"]["ContainerSpec"]["Image"]
            for task in self.objects.tasks.values()
            if task["Status"]["State"] == "running"
        ]

    def write(self, spec, replicas):
        body = spec | {"Mode": {"Replicated": {"Replicas": replicas}}}
        version = {"version": str(self.stored["Version"]["Index"])}
        path = f"/services/{self.service.id}/update"
        self._answer("POST", path, version, copy.deepcopy(body), None)

    def _answer(self, *request):
        return type(self.objects).answer(self.objects, *request)

    def scale(self, replicas):
        async def settle():
            for _ in range(5):
                self.objects.orchestrator.step()

        self.write(self.stored["Spec"], replicas)
        virtual_time.run(settle())

    def before_each_request(self, act):
        def answer(method, *request):
            act(method)
            return self._answer(method, *request)

        self.objects.answer = answer

    def update(self, **changes):
        return self.provider.update(self.service, spec=_spec(**changes))


@pytest.fixture
def shop():
    return _Shop()


@pytest.mark.parametrize("replicas", [2, 5, 20])
def test_a_number_in_the_range_is_no_drift_even_if_the_hosts_are_full(shop, replicas):
    shop.scale(replicas)

    assert shop.provider.read(shop.service).state["spec"] == _spec()
    assert shop.provider.find_drift(shop.service) == {}


@pytest.mark.parametrize(("replicas", "bound"), [(0, 2), (21, 20)])
def test_a_number_outside_is_brought_to_the_nearest_bound(shop, replicas, bound):
    shop.scale(replicas)

    refreshed = shop.provider.read(shop.service)
    changed = shop.provider.diff(refreshed, spec=_spec())
    drift = shop.provider.find_drift(shop.service)
    shop.provider.preview_update(shop.service)
    shop.update()

    assert list(changed) == list(drift) == ["spec.Mode.Replicated.Replicas"]
    assert shop.provider.warnings == [
        f"Service 'web' has {replicas} replicas, which is outside its range, "
        f"so it is scaled to {bound}."
    ]
    assert shop.replicas == bound


def test_the_number_in_the_file_is_only_that_of_a_new_service(shop):
    assert shop.provider.diff(shop.service, spec=_spec(replicas=4)) == {}


@pytest.mark.parametrize(("allowed", "replicas"), [("2-20", 5), ("2-3", 3), ("", 2)])
def test_an_update_keeps_the_number_as_far_as_the_new_range_goes(
    shop, allowed, replicas
):
    shop.scale(5)

    shop.update(image="web@sha256:2", allowed=allowed)

    assert shop.images == ["web@sha256:2"] * replicas


def test_an_update_keeps_the_number_of_a_writer_that_was_faster(shop):
    def scale_once(method):
        if method == "POST" and shop.replicas == 2:
            shop.write(shop.stored["Spec"], 4)

    shop.before_each_request(scale_once)

    shop.update(image="web@sha256:2")

    assert shop.images == ["web@sha256:2"] * 4


def test_an_update_ends_although_the_number_keeps_changing(shop):
    def scale_often(method):
        if method == "GET" and "web@sha256:2" in shop.images:
            shop.write(shop.stored["Spec"], 3 + int(virtual_time.get_time() / 3) % 3)

    shop.before_each_request(scale_often)

    shop.update(image="web@sha256:2")

    assert set(shop.images) == {"web@sha256:2"}


def test_a_rollback_fails_the_update_although_a_scaling_has_hidden_it(shop):
    good = shop.stored["Spec"]

    def roll_back_and_scale(_method):
        states = [task["Status"]["State"] for task in shop.objects.tasks.values()]
        if "failed" in states and shop.replicas == 2:
            shop.write(good, 3)

    shop.before_each_request(roll_back_and_scale)

    with pytest.raises(
        kit.InitializationFailed, match="failed: swarm has rolled it back"
    ):
        shop.update(image="broken@sha256:2")


@pytest.mark.parametrize("order", ["stop-first", "start-first"])
def test_full_hosts_do_not_fail_an_update(shop, order):
    shop.scale(12)

    shop.update(image="web@sha256:2", order=order)

    assert (set(shop.images), shop.replicas) == ({"web@sha256:2"}, 12)


def test_an_update_that_full_hosts_hold_up_is_brought_to_its_end(shop):
    shop.scale(12)
    shop.provider.delete(shop.nodes["worker-0"])
    shop.scale(12)
    assert shop.stored["UpdateStatus"]["State"] == "updating"

    shop.update()
    shop.scale(shop.replicas)

    assert (shop.stored["UpdateStatus"], shop.replicas) == (None, 12)


def test_tasks_that_fit_nowhere_cost_one_old_task_and_not_the_number(shop):
    shop.scale(5)
    shop.objects.faults |= {node.id: "full" for node in shop.nodes.values()}

    with pytest.raises(kit.InitializationFailed, match="did not converge"):
        shop.update(image="web@sha256:2", order="start-first")

    assert (shop.images, shop.replicas) == (["web@sha256:1"] * 4, 5)


def test_a_version_that_never_starts_fails_even_if_the_range_begins_with_0(shop):
    inputs = {"name": "other", "spec": _spec("broken@sha256:1", "0-5", 1)}

    with pytest.raises(
        kit.InitializationFailed, match="tasks have been exiting repeatedly"
    ):
        shop.provider.create("Service", inputs)


@pytest.mark.parametrize("replicas", [3, 12])
def test_a_host_leaves_and_the_number_stays(shop, replicas):
    shop.scale(replicas)

    shop.provider.delete(shop.nodes["worker-0"])

    assert (len(shop.images), shop.replicas) == (3, replicas)
    assert shop.provider.read(shop.service).state["spec"] == _spec()
