"""How specs compare: what is a change, and what means the same to the engine."""

import pytest

from azure_swarm.engine_api import comparison
from azure_swarm.values import UNKNOWN, ChangeKind

ADD = ChangeKind.ADD
DELETE = ChangeKind.DELETE
UPDATE = ChangeKind.UPDATE


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ({"a": 1, "b": 2}, {"b": 2, "a": 1}),
        ({"Labels": {}}, {}),
        ({"Mounts": []}, {"Mounts": None}),
        ({"Env": ["A=1", "B=2"]}, {"Env": ["B=2", "A=1"]}),
        ({"Constraints": ["a==1", "b==2"]}, {"Constraints": ["b==2", "a==1"]}),
        (
            {"Networks": [{"Target": "a"}, {"Target": "b"}]},
            {"Networks": [{"Target": "b"}, {"Target": "a"}]},
        ),
        (
            {
                "Secrets": [
                    {"File": {"Name": "a"}, "SecretID": 1},
                    {"File": {"Name": "b"}, "SecretID": 2},
                ]
            },
            {
                "Secrets": [
                    {"File": {"Name": "b"}, "SecretID": 2},
                    {"File": {"Name": "a"}, "SecretID": 1},
                ]
            },
        ),
        (
            {"Ports": [{"TargetPort": 80, "PublishedPort": 8080}, {"TargetPort": 81}]},
            {"Ports": [{"TargetPort": 81}, {"TargetPort": 80, "PublishedPort": 8080}]},
        ),
        (
            {"Ulimits": [{"Name": "a", "Hard": 1}, {"Name": "b"}]},
            {"Ulimits": [{"Name": "b"}, {"Name": "a", "Hard": 1}]},
        ),
        (
            {"Mounts": [{"Target": "/a"}, {"Target": "/b"}]},
            {"Mounts": [{"Target": "/b"}, {"Target": "/a"}]},
        ),
        (
            {"Configs": [{"File": {"Name": "a"}}, {"ConfigID": 1}]},
            {"Configs": [{"ConfigID": 1}, {"File": {"Name": "a"}}]},
        ),
        (
            {"GenericResources": [{"a": 1}, {"b": 2}]},
            {"GenericResources": [{"b": 2}, {"a": 1}]},
        ),
        (
            {"GenericResources": [{"a": {"Kind": "gpu", "Value": 1}}]},
            {"GenericResources": [{"a": {"Value": 1, "Kind": "gpu"}}]},
        ),
        ({"CapabilityAdd": ["A", "B"]}, {"CapabilityAdd": ["B", "A"]}),
    ],
)
def test_specs_with_the_same_meaning_have_no_changes(old, new):
    assert comparison.compare(old, new, "spec") == {}


@pytest.mark.parametrize(
    ("old", "new", "changes"),
    [
        ({"Replicas": 1}, {"Replicas": 0}, {"spec.Replicas": UPDATE}),
        ({}, {"Replicas": 0}, {"spec.Replicas": ADD}),
        ({"ReadOnly": False}, {}, {"spec.ReadOnly": DELETE}),
        ({"Labels": {"a": "1"}}, {"Labels": {}}, {"spec.Labels.a": DELETE}),
        ({"Labels": {"Mode": "vip"}}, {"Labels": {}}, {"spec.Labels.Mode": DELETE}),
        ({}, {"Labels": {"a.b": "1"}}, {"spec.Labels": ADD}),
        (
            {"Labels": {"a.b": "1"}},
            {"Labels": {"a.b": "2"}},
            {'spec.Labels["a.b"]': UPDATE},
        ),
        ({"Env": ["A=1", "B=2"]}, {"Env": ["B=3", "A=1"]}, {"spec.Env[0]": UPDATE}),
        ({"Env": ["A=1", "B=2"]}, {"Env": ["A=1"]}, {"spec.Env[1]": DELETE}),
        ({"Env": ["A=1"]}, {"Env": ["A=1", "B=2"]}, {"spec.Env[1]": ADD}),
        (
            {"Args": ["a", "b"]},
            {"Args": ["b", "a"]},
            {"spec.Args[0]": UPDATE, "spec.Args[1]": UPDATE},
        ),
        ({"Env": ["A=1"]}, {"Env": [UNKNOWN]}, {"spec.Env[0]": UPDATE}),
        (
            {"Networks": [{"Target": "n1", "Aliases": ["a"]}]},
            {"Networks": [{"Target": UNKNOWN, "Aliases": ["a"]}]},
            {"spec.Networks[0].Target": UPDATE},
        ),
        (
            {"Ports": [{"TargetPort": 80, "PublishedPort": 80, "PublishMode": "host"}]},
            {
                "Ports": [
                    {"TargetPort": 80, "PublishedPort": 80, "PublishMode": "ingress"}
                ]
            },
            {"spec.Ports[0].PublishMode": UPDATE},
        ),
        ({"Env": []}, {"Env": ["A=1"]}, {"spec.Env[0]": ADD}),
        (
            {"Networks": [{"Target": "a"}]},
            {"Networks": [{"Target": "b"}]},
            {"spec.Networks[0]": UPDATE},
        ),
        (None, {"a": 1}, {"spec": ADD}),
    ],
)
def test_changes_are_listed_by_path(old, new, changes):
    compared = comparison.compare(old, new, "spec")

    assert {path: change.kind for path, change in compared.items()} == changes
    assert [change.replace for change in compared.values()] == [False] * len(changes)


@pytest.mark.parametrize(
    ("wanted", "live"),
    [
        (
            {"ContainerSpec": {"Image": "a"}},
            {
                "ContainerSpec": {
                    "Image": "a",
                    "Isolation": "default",
                    "StopGracePeriod": 10_000_000_000,
                    "Init": False,
                }
            },
        ),
        ({}, {"EndpointSpec": {"Mode": "vip"}}),
        (
            {},
            {
                "RestartPolicy": {
                    "Condition": "any",
                    "Delay": 5_000_000_000,
                    "MaxAttempts": 0,
                }
            },
        ),
        (
            {},
            {
                "UpdateConfig": {
                    "Parallelism": 1,
                    "FailureAction": "pause",
                    "Monitor": 5_000_000_000,
                }
            },
        ),
        ({}, {"RollbackConfig": {"Order": "stop-first", "MaxFailureRatio": 0}}),
        ({"Mode": {"Replicated": {}}}, {"Mode": {"Replicated": {"Replicas": 1}}}),
        (
            {"Mode": {"ReplicatedJob": {}}},
            {"Mode": {"ReplicatedJob": {"MaxConcurrent": 1, "TotalCompletions": 1}}},
        ),
        (
            {},
            {
                "TaskTemplate": {
                    "Runtime": "container",
                    "ForceUpdate": 4,
                    "Placement": {"Platforms": [{"OS": "linux"}]},
                }
            },
        ),
        ({"Placement": {}}, {"Placement": {"Platforms": [{"OS": "linux"}]}}),
        (
            {"Ports": [{"TargetPort": 80}]},
            {
                "Ports": [
                    {"TargetPort": 80, "Protocol": "tcp", "PublishMode": "ingress"}
                ]
            },
        ),
        ({"Env": ["B=2", "A=1"]}, {"Env": ["A=1", "B=2"]}),
        (
            {"Mounts": [{"Target": "/a", "ReadOnly": False}]},
            {"Mounts": [{"Target": "/a"}]},
        ),
        ({"Labels": {}}, {"Labels": None}),
        ({"Labels": {}}, {}),
        ({"Args": ["a", {"b": 1}]}, {"Args": ["a", {"b": 1, "c": None}]}),
        ({"Privileges": None}, {"Privileges": {"CredentialSpec": None}}),
    ],
)
def test_defaults_that_the_engine_adds_are_no_drift(wanted, live):
    assert comparison.compare(comparison.normalize(wanted, live), wanted, "spec") == {}


@pytest.mark.parametrize(
    ("wanted", "live", "normalized"),
    [
        ({"Replicas": 3}, {"Replicas": 0}, {"Replicas": 0}),
        (
            {"Mode": {"Replicated": {}}},
            {"Mode": {"Replicated": {"Replicas": 2}}},
            {"Mode": {"Replicated": {"Replicas": 2}}},
        ),
        ({"Env": ["A=1"]}, {"Env": ["A=2", "B=1"]}, {"Env": ["A=2", "B=1"]}),
        ({"Env": ["A=1", "B=2"]}, {"Env": ["B=2"]}, {"Env": ["B=2"]}),
        ({"Env": ["A=1"]}, {}, {}),
        ({"ForceUpdate": 1}, {"ForceUpdate": 2}, {"ForceUpdate": 1}),
        ({"Args": ["a"]}, {"Args": ["a", "b"]}, {"Args": ["a", "b"]}),
        ({"Order": "start-first"}, {"Order": "stop-first"}, {"Order": "stop-first"}),
        ({}, {"Order": "start-first"}, {"Order": "start-first"}),
        (
            {"Labels": {"a": "1"}},
            {"Labels": {"a": "1", "b": "2"}},
            {"Labels": {"a": "1", "b": "2"}},
        ),
        ({"Labels": {"a": ""}}, {"Labels": {}}, {"Labels": {}}),
        ({"Labels": {}}, {"Labels": {"a": ""}}, {"Labels": {"a": ""}}),
        ({"Limit": {"a": 1}}, {"Limit": 5}, {"Limit": 5}),
        (None, {"Image": "a", "Labels": {}}, {"Image": "a"}),
        ({"TTY": True}, {}, {}),
        (
            {"Replicated": {}},
            {"Replicated": {"Replicas": 0}},
            {"Replicated": {"Replicas": 0}},
        ),
        ({"Image": "a:1"}, {"Image": "a:1@sha256:b"}, {"Image": "a:1"}),
        ({"Image": "a:1"}, {"Image": "a:12@sha256:b"}, {"Image": "a:12@sha256:b"}),
        (
            {"Image": "a:1@sha256:a"},
            {"Image": "a:1@sha256:b"},
            {"Image": "a:1@sha256:b"},
        ),
        ({"TTY": True}, {"TTY": False}, {"TTY": False}),
    ],
)
def test_drift_keeps_its_live_value(wanted, live, normalized):
    assert comparison.normalize(wanted, live) == normalized


def test_a_spec_with_the_engines_defaults_means_the_same():
    spec = {
        "TaskTemplate": {"ContainerSpec": {"Image": "a"}},
        "EndpointSpec": {"Ports": [{"TargetPort": 80}]},
    }

    filled = comparison.fill_defaults(spec)

    assert filled["UpdateConfig"]["Order"] == "stop-first"
    assert filled["TaskTemplate"]["RestartPolicy"]["Condition"] == "any"
    assert filled["EndpointSpec"]["Ports"] == [
        {"TargetPort": 80, "Protocol": "tcp", "PublishMode": "ingress"}
    ]
    assert comparison.fill_defaults(filled) == filled
    # The engine leaves out a delay of 0.
    for key in ("UpdateConfig", "RollbackConfig"):
        del filled[key]["Delay"]
    assert comparison.find_drift(spec, filled, "") == {}
