"""Which nodes satisfy a placement constraint."""

import pytest

from azure_swarm.engine_api import constraints
from tests.doubles.api_objects import make_node


@pytest.mark.parametrize(
    ("constraint", "satisfied"),
    [
        ("node.id==n1", True),
        ("node.id!=n1", False),
        ("node.id!=n2", True),
        ("node.role == worker", True),
        ("node.role==manager", False),
        ("node.hostname==HOST-N1", True),
        ("node.platform.os==linux", True),
        ("node.platform.arch==aarch64", False),
        ("node.platform.arch==x86_64", True),
        ("node.labels.disk==ssd", True),
        ("node.labels.zone!=1", True),
        ("engine.labels.gpu==yes", True),
        ("engine.labels.cpu==yes", False),
        ("node.unheard==x", False),
        ("what is this", True),
    ],
)
def test_a_node_satisfies_a_constraint(constraint, satisfied):
    assert (
        constraints.satisfies(make_node(Labels={"disk": "ssd"}), constraint)
        is satisfied
    )


def test_a_node_without_a_description_satisfies_nothing():
    node = {"ID": "n", "Spec": {"Role": "worker"}, "Description": None}

    assert constraints.satisfies(node, "node.hostname==x") is False
    assert constraints.satisfies(node, "engine.labels.a==x") is False
    assert constraints.satisfies(node, "node.labels.a==x") is False
