"""Labels of single hosts."""

import pytest

from tests.unit.stacks import environments


def test_a_host_has_its_labels_beside_that_of_the_storage():
    labels = {"manager-0": {"disk": "fast"}, "worker-1": {"gpu": True}}

    hosts = environments.load_settings("dev", hostLabels=labels).plan.hosts

    assert {host.name: host.labels for host in hosts} == {
        "manager-0": {"disk": "fast", "storage": "true"},
        "worker-0": {},
        "worker-1": {"gpu": "true"},
    }


def test_labels_of_an_unknown_host_are_refused():
    config = environments.make_config("dev", hostLabels={"worker-2": {}})

    assert environments.refusal_of_settings("dev", config) == (
        "Pulumi.dev.yaml: azure-swarm:hostLabels must be a map from hosts to labels, "
        "each host one of manager-0, "
        "worker-0, worker-1; got 'worker-2'."
    )


@pytest.mark.parametrize("label", ["storage", "azure-swarm.volumes"])
def test_the_labels_that_follow_the_disk_are_refused(label):
    config = environments.make_config("dev", hostLabels={"worker-0": {label: "true"}})

    assert "which storageHost controls" in environments.refusal_of_settings(
        "dev", config
    )
