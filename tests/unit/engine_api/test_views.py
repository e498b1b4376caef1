"""The views of services, tasks and nodes, and that the source reads specs through them."""

import ast
import pathlib
import types

import pytest

from azure_swarm.engine_api import NodeFacts, Service, Task, automation
from azure_swarm.values import UNKNOWN

ROOT = pathlib.Path(__file__).parents[3]
KNOW_THE_TEMPLATE = {
    "azure_swarm/operate/display/service_changes.py": "names the paths of a diff",
    "azure_swarm/engine_api/views.py": "is the view",
    "azure_swarm/engine_api/automation.py": "hosts run it",
    "azure_swarm/compose/service_specs.py": "builds specs",
    "components/swarm/compose_stack.py": "builds specs",
    "components/swarm/services/deferred_checks.py": "builds specs",
    "components/swarm/services/log_retention.py": "builds specs",
    "azure_swarm/operate/deployment/drift.py": "names a path in Pulumi's diff",
    "components/swarm/sites/built_in.py": "builds specs",
    "components/swarm/sites/request_log.py": "builds specs",
    "azure_swarm/operate/hosts/one_off.py": "builds specs",
    "azure_swarm/scaffold/shapes.py": "builds specs with larger reservations",
    "azure_swarm/engine_api/comparison.py": "compares specs key by key",
    "azure_swarm/providers/swarm/services/changes.py": "writes one spec over another",
    "azure_swarm/providers/swarm/services/restoration.py": "builds an earlier spec",
    "azure_swarm/providers/swarm/services/ports.py": "names a path in Pulumi's diff",
    "azure_swarm/engine_api/routing.py": "names a path in Pulumi's diff",
    "azure_swarm/providers/swarm/types/service.py": "names paths in Pulumi's diff",
    "azure_swarm/policy/services.py": "names paths, as for every other resource",
    "azure_swarm/releases/versions.py": "groups the paths of a spec into parts",
    "azure_swarm/migrations/format_3.py": "names the paths of running values",
}


def _spells_template(file):
    """True if a text in a file's code, not in a docstring, has the word."""
    nodes = list(ast.walk(ast.parse(file.read_text())))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    texts = [node for node in nodes if isinstance(node, ast.Constant)]
    return any("TaskTemplate" in str(text.value) for text in set(texts) - docstrings)


def test_only_a_few_files_know_the_form_of_a_spec():
    folders = [ROOT / "azure_swarm", ROOT / "components", ROOT / "stacks"]
    files = [file for folder in folders for file in folder.rglob("*.py")]

    found = {
        file.resolve().relative_to(ROOT) for file in filter(_spells_template, files)
    }

    assert set(map(str, found)) == KNOW_THE_TEMPLATE.keys()


@pytest.mark.parametrize(
    ("mode", "is_on_every_node", "is_daemon", "is_job"),
    [
        ({}, False, False, False),
        ({"Replicated": None}, False, False, False),
        ({"ReplicatedJob": {}}, False, False, True),
        ({"Global": {}}, True, True, False),
        ({"GlobalJob": {}}, True, False, True),
        (UNKNOWN, False, False, False),
    ],
)
def test_a_global_job_is_on_every_node_but_no_daemon(
    mode, is_on_every_node, is_daemon, is_job
):
    service = Service({"Mode": mode})

    assert service.is_on_every_node is is_on_every_node
    assert service.is_daemon is is_daemon
    assert service.is_job is is_job


@pytest.mark.parametrize(
    "spec",
    [
        None,
        UNKNOWN,
        {"TaskTemplate": UNKNOWN, "EndpointSpec": None},
        {
            "TaskTemplate": {"ContainerSpec": UNKNOWN},
            "EndpointSpec": {"Ports": UNKNOWN},
        },
        {
            "TaskTemplate": {"ContainerSpec": {"Image": UNKNOWN, "Mounts": None}},
            "EndpointSpec": {"Ports": [UNKNOWN]},
        },
    ],
)
def test_what_is_absent_or_unknown_has_its_default(spec):
    service = Service(spec)

    assert service.image == ""
    assert service.mounts == []
    assert service.published == {}
    assert service.replicas == 1


@pytest.mark.parametrize(
    ("spec", "is_known"),
    [
        ({"TaskTemplate": {"ContainerSpec": {"Image": UNKNOWN}}}, True),
        ({"TaskTemplate": {"Placement": UNKNOWN}}, False),
        ({"TaskTemplate": {"Placement": {"Constraints": [UNKNOWN]}}}, False),
        ({"Mode": {"Replicated": {"Replicas": UNKNOWN}}}, False),
    ],
)
def test_an_unknown_placement_is_not_taken_for_none(spec, is_known):
    assert Service(spec).has_known_placement is is_known


@pytest.mark.parametrize("replicas", [0, 3, 3.0])
def test_a_stated_number_of_replicas_counts(replicas):
    service = Service({"Mode": {"Replicated": {"Replicas": replicas}}})

    assert repr(service.replicas) == repr(int(replicas))
    assert service.tasks == automation.Range(replicas, replicas)


def test_a_listed_service_is_read_by_its_spec_which_may_be_any_mapping():
    spec = types.MappingProxyType({"Name": "web"})

    assert Service({"ID": "x", "Spec": spec}).name == "web"


def test_a_copy_leaves_the_spec_alone():
    spec = {"Name": "web", "TaskTemplate": {"ForceUpdate": 1}}

    copied = Service(spec).copy_with("ForceUpdate", 2)

    assert copied == {"Name": "web", "TaskTemplate": {"ForceUpdate": 2}}
    assert spec == {"Name": "web", "TaskTemplate": {"ForceUpdate": 1}}


def test_a_task_that_swarm_is_stopping_does_not_keep_running():
    task = Task({"Status": {"State": "running"}, "DesiredState": "shutdown"})

    assert not task.keeps_running


def test_a_node_that_is_joining_has_no_name_yet():
    assert NodeFacts({"ID": "x", "Description": None}).hostname == ""
