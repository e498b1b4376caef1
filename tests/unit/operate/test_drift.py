"""How `drift` reads events that Azure's real provider sends, but the emulator does not."""

import json

import pytest

from azure_swarm.arm import temporary_rules
from azure_swarm.operate.deployment import drift
from azure_swarm.operate.stack import events

URN = "urn:pulumi:prod::notes::any::it"
BUDGET = "azure-native:consumption:Budget"
OWN_TYPE = "azure-native:network:RouteTable"


def read_changes(token, old, new, paths, ignored=()):
    urn = f"urn:pulumi:prod::notes::{token}::it"
    step = {
        "op": "update",
        "urn": urn,
        "type": token,
        "old": {"inputs": old},
        "new": {"inputs": new},
        "detailedDiff": {path: {"diffKind": "update"} for path in paths},
    }
    entry = {"urn": urn, "ignoreChanges": ignored}
    line = json.dumps({"resOutputsEvent": {"metadata": step}}).encode()
    report = drift.read_events([events.parse(line)], [entry])
    assert report.problems == []
    return [found.properties for found in report.drift]


@pytest.mark.parametrize(
    ("token", "old", "new", "paths"),
    [
        (BUDGET, {}, {"eTag": "2"}, ["eTag"]),
        (
            OWN_TYPE,
            {"routes": [{"name": "a"}]},
            {"routes": [{"name": "a", "etag": "2"}]},
            ["routes[0].etag"],
        ),
        # azure-native does not quote a key that contains dots.
        (
            temporary_rules.REGISTRY,
            {"tags": {}},
            {"tags": {"swarm-admit-20.1.2.3-run": ""}},
            ["tags.swarm-admit-20.1.2.3-run"],
        ),
        (
            temporary_rules.GROUP,
            {"securityRules": [{"name": "a"}, {"name": "b"}]},
            {"securityRules": [{"name": "b"}, {"name": "a"}]},
            ["securityRules[0].name", "securityRules[1].name"],
        ),
    ],
)
def test_versions_temporary_rules_and_order_are_no_drift(token, old, new, paths):
    assert read_changes(token, old, new, paths) == []


@pytest.mark.parametrize(
    ("ignored", "old", "new", "path"),
    [
        ("credentials", {}, {"credentials": {"passwords": []}}, "credentials"),
        ("tags.owner", {}, {"tags": {"owner": "bob"}}, "tags"),
        ("tags.owner", {"tags": {"owner": "ada"}}, {}, "tags"),
        ('tags["a.b"]', {"tags": {}}, {"tags": {"a.b": "1"}}, "tags.a.b"),
        ("tags", {"tags": "[secret]"}, {"tags": "[secret]"}, "tags.token"),
        ("*", {"sku": "a"}, {"sku": "b"}, "sku"),
        (
            "routes[*].hop",
            {"routes": [{"name": "a"}]},
            {"routes": [{"name": "a", "hop": "1"}]},
            "routes[0].hop",
        ),
    ],
)
def test_a_change_is_drift_unless_its_path_is_ignored(ignored, old, new, path):
    assert read_changes(OWN_TYPE, old, new, [path]) != []
    assert read_changes(OWN_TYPE, old, new, [path], [ignored]) == []


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (
            {"tags": {}},
            {"tags": {"owner": "a", "owners": "b"}},
            {"tags.owners": "added"},
        ),
        ({}, {"tags": {"owner": "a", "team": "b"}}, {"tags": "added"}),
        ({"tags": {"owner": "a", "team": "b"}}, {}, {"tags.team": "removed"}),
    ],
)
def test_an_ignored_path_does_not_hide_the_changes_beside_it(old, new, expected):
    assert read_changes(OWN_TYPE, old, new, ["tags"], ["tags.owner"]) == [expected]


def test_a_tag_named_etag_is_drift():
    changes = read_changes(
        OWN_TYPE, {"tags": {}}, {"tags": {"etag": "1"}}, ["tags.etag"]
    )

    assert changes == [{"tags.etag": "added"}]


def test_a_temporary_rule_does_not_hide_the_deleted_rule_whose_position_it_takes():
    old = {"securityRules": [{"name": "ssh"}]}
    new = {"securityRules": [{"name": "azure-swarm-admit-20.1.2.3-run"}]}

    changes = read_changes(temporary_rules.GROUP, old, new, ["securityRules[0].name"])

    assert changes == [{"securityRules.ssh": "removed"}]


def test_a_resource_that_pulumi_skips_is_a_problem():
    report = drift.read_events([], [{"urn": URN}])

    assert [problem.urn for problem in report.problems] == [URN]
