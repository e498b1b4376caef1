"""Microsoft's own models find nothing wrong with the requests of any environment."""

import base64
import copy
import functools
import re
import urllib.parse
from typing import Any

import pytest

from azure_swarm import arm, custom_data
from azure_swarm.arm import catalogue
from azure_swarm.operate.alerts import action_group
from tests.unit.components import test_dns
from tests.unit.sandbox import azure as sandbox
from tests.unit.stacks import environments

_NETWORK = "azure-native:network:"
_GROUP = f"{_NETWORK}NetworkSecurityGroup"
_BALANCER = f"{_NETWORK}LoadBalancer"
_REGISTRY = "azure-native:containerregistry:Registry"
_ACTIONS = "azure-native:monitor:ActionGroup"
_METRIC_ALERT = "azure-native:monitor:MetricAlert"
_RULE = "azure-native:monitor:ScheduledQueryRule"
# Their models in the judge `monitor`.
_ALERTS = {
    _ACTIONS: "sdk:alerts:ActionGroupResource",
    _RULE: "sdk:alerts:ScheduledQueryRuleResource",
}
# Where the nearest models have another API version than azure-native sends.
_OTHER_VERSIONS = {
    "azure-native:keyvault:Vault": ("2026-02-01", "2024-11-01"),
    "azure-native:keyvault:Secret": ("2026-02-01", "2024-11-01"),
    "azure-native:resources:ResourceGroup": ("2024-03-01", "2024-07-01"),
    "azure-native:authorization:ManagementLockByScope": ("2020-05-01", "2016-09-01"),
    **dict.fromkeys(
        (
            "azure-native:containerregistry:ScopeMap",
            "azure-native:containerregistry:Token",
        ),
        ("2024-11-01-preview", "2023-01-01-preview"),
    ),
    "azure-native:consumption:Budget": ("2024-08-01", "2021-10-01"),
    "azure-native:operationalinsights:Workspace": ("2023-09-01", "2025-07-01"),
    # The judge `monitor` has the versions that are sent.
    _ACTIONS: ("2024-10-01-preview", "2023-01-01"),
    _RULE: ("2025-01-01-preview", "2022-08-01-preview"),
    # Only our own provider creates one, in the version of the models.
    "azure-native:dataprotection:BackupVault": ("2025-01-01", "2024-04-01"),
}


@functools.cache
def _list_resources(environment):
    return arm.list_azure(environments.deploy_judged(environment).resources)


@functools.cache
def _make_body(token):
    return arm.make_body(
        next(
            resource
            for resource in _list_resources("everything")
            if resource.token == token
        )
    )


def _mutate(token, path, value):
    """Return a valid body with one value changed, or removed if `value` is None."""
    body = copy.deepcopy(_make_body(token))
    *outer, last = map(urllib.parse.unquote, path.split("/"))
    parent: Any = body
    for word in outer:
        parent = parent[int(word)] if isinstance(parent, list) else parent[word]
    if value is None:
        del parent[last]
    else:
        parent[last] = value
    return token, body


def test_the_models_find_nothing_wrong_with_any_environment(validate):
    resources = [
        resource
        for environment in environments.JUDGED
        for resource in _list_resources(environment)
    ]
    findings = validate(
        [(resource.token, arm.make_body(resource)) for resource in resources]
    )["findings"]

    assert [
        (resource.name, found)
        for resource, found in zip(resources, findings, strict=True)
        if found
    ] == []


def test_the_models_find_nothing_wrong_with_udp_ports(validate, tmp_path):
    file = tmp_path / "compose.yaml"
    file.write_text(
        "services: {a: {image: a, ports: [53:53, 53:53/udp]}, "
        "b: {image: b, ports: [123:123/udp]}}"
    )
    deployed = environments.deploy_changed(
        "dev", applications=[f"app={file}"], publicPorts=[53, "53/udp", "123/udp"]
    )

    answer = validate(
        [(token, arm.make_body(deployed.one(token))) for token in (_BALANCER, _GROUP)]
    )

    assert answer["findings"] == [[], []]


def test_the_models_find_nothing_wrong_with_a_dns_record(validate):
    record = test_dns.deploy().one(catalogue.RECORD)

    assert validate([(record.token, arm.make_body(record))])["findings"] == [[]]


@functools.cache
def _list_webhook_requests():
    deployed = environments.deploy_changed(
        "prod", backups={"schedule": "0 * * * *"}, notify="https://example.org/hook"
    )
    return [(token, arm.make_body(deployed.all(token)[0])) for token in _ALERTS]


def test_the_models_check_the_criteria_of_each_kind_of_metric_alert(validate):
    bodies = [
        arm.make_body(resource)
        for resource in _list_resources("everything")
        if resource.token == _METRIC_ALERT
    ]
    for body in bodies:
        body["properties"]["criteria"]["window"] = "PT5M"

    findings = validate([(_METRIC_ALERT, body) for body in bodies])["findings"]

    assert len({body["properties"]["criteria"]["odata.type"] for body in bodies}) == 2
    assert findings == [[".properties.criteria.window: is unknown"]] * len(bodies)


def test_the_models_find_nothing_wrong_with_a_test_notification(validate):
    model = "sdk:monitor:NotificationRequestBody"
    webhook = environments.deploy_changed("dev", notify="https://example.org/hook")
    groups = [
        webhook.one(_ACTIONS),
        *environments.deploy_judged("everything").all(_ACTIONS),
    ]

    answer = validate([(model, action_group.make_test(one.inputs)) for one in groups])

    assert answer["findings"] == [[], [], []]
    assert answer["versions"] == {model: action_group.API_VERSION}


def test_the_models_find_nothing_wrong_with_a_webhook(validate):
    assert validate(_list_webhook_requests())["findings"] == [[], []]


@pytest.mark.long
def test_the_models_of_the_versions_that_are_sent_judge_an_alert(validate):
    right = [(token, _make_body(token)) for token in _ALERTS]
    right += _list_webhook_requests()
    wrong = [
        _mutate(token, path, {"no": ["such"]})
        for token in _ALERTS
        for path in _list_leaves(_make_body(token), "")
    ]
    wrong += [
        _mutate(_ACTIONS, "properties/groupShortName", None),
        _mutate(_ACTIONS, "properties/emailReceivers/0/status", "Enabled"),
        _mutate(_RULE, "properties/criteria/allOf/0/operator", "Above"),
        _mutate(_RULE, "properties/window", "P2D"),
    ]

    requests = [(_ALERTS[token], body) for token, body in right + wrong]
    answer = validate(requests, "monitor")

    assert answer["findings"][: len(right)] == [[]] * len(right)
    assert all(answer["findings"][len(right) :])
    assert answer["versions"] == {
        model: catalogue.TYPES[token].api_version for token, model in _ALERTS.items()
    }


def test_the_models_have_the_api_version_that_is_sent(validate):
    versions = validate([(token, {}) for token in catalogue.TYPES])["versions"]

    pairs = {
        token: (type_.api_version, versions[token])
        for token, type_ in catalogue.TYPES.items()
    }
    assert {
        token: pair for token, pair in pairs.items() if pair[0] != pair[1]
    } == _OTHER_VERSIONS


_MUTATIONS: list[tuple[str, str, Any, str]] = [
    # Unknown properties.
    (
        catalogue.MACHINE,
        "properties/osprofile",
        {},
        ".properties.osprofile: is unknown",
    ),
    (catalogue.MACHINE, "vmSize", "Standard_B1s", ".vmSize: is unknown"),
    (
        catalogue.MACHINE,
        "properties/osProfile/adminUser",
        "a",
        ".properties.osProfile.adminUser: is unknown",
    ),
    (
        _GROUP,
        "properties/securityRules/0/priority",
        100,
        ".properties.securityRules[0].priority: is unknown",
    ),
    (
        _BALANCER,
        "properties/probes/0/properties/path",
        "/",
        ".properties.probes[0].properties.path: is unknown",
    ),
    (_REGISTRY, "adminUserEnabled", True, ".adminUserEnabled: is unknown"),
    # Wrong types.
    (catalogue.MACHINE, "zones", "1", ".zones: must be a list"),
    (
        catalogue.MACHINE,
        "properties/storageProfile/osDisk/diskSizeGB",
        "64",
        ".properties.storageProfile.osDisk.diskSizeGB: must be of type int",
    ),
    (
        catalogue.MACHINE,
        "properties/hardwareProfile",
        "big",
        ".properties.hardwareProfile: must be an object",
    ),
    (
        _REGISTRY,
        "properties/adminUserEnabled",
        "true",
        ".properties.adminUserEnabled: must be of type bool",
    ),
    (_GROUP, "tags", [], ".tags: must be an object"),
    (_GROUP, "tags/project", 1, ".tags.project: must be of type str"),
    # Missing required properties.
    (catalogue.MACHINE, "location", None, ".location: is required"),
    (_REGISTRY, "sku", None, ".sku: is required"),
    (
        catalogue.MACHINE,
        "properties/storageProfile/osDisk/createOption",
        None,
        ".properties.storageProfile.osDisk.createOption: is required",
    ),
    # Values outside an enum.
    (
        catalogue.MACHINE,
        "properties/storageProfile/osDisk/deleteOption",
        "delete",
        ".properties.storageProfile.osDisk.deleteOption: must be one of Delete, Detach",
    ),
    (
        _GROUP,
        "properties/securityRules/0/properties/access",
        "Permit",
        ".properties.securityRules[0].properties.access: must be one of Allow, Deny",
    ),
    (
        _BALANCER,
        "sku/name",
        "Free",
        ".sku.name: must be one of Basic, Gateway, Standard",
    ),
    # Read-only properties.
    (catalogue.MACHINE, "properties/vmId", "1", ".properties.vmId: is read-only"),
    (
        _REGISTRY,
        "properties/loginServer",
        "a.azurecr.io",
        ".properties.loginServer: is read-only",
    ),
    (
        f"{_NETWORK}VirtualNetwork",
        "properties/resourceGuid",
        "1",
        ".properties.resourceGuid: is read-only",
    ),
]


def test_the_models_find_every_kind_of_mistake(validate):
    findings = validate(
        [_mutate(token, path, value) for token, path, value, _ in _MUTATIONS]
    )["findings"]

    assert findings == [[sentence] for _, _, _, sentence in _MUTATIONS]


def test_the_models_check_every_property_that_is_sent(validate):
    tokens = sorted({resource.token for resource in _list_resources("everything")})
    paths = [
        (token, path)
        for token in tokens
        for path in _list_leaves(_make_body(token), "")
    ]
    findings = validate(
        [_mutate(token, path, {"no": ["such"]}) for token, path in paths]
    )["findings"]

    assert [
        path for path, found in zip(paths, findings, strict=True) if not found
    ] == []
    assert len(paths) > 100


_SAMPLES = {
    "string": "a",
    "integer": 1,
    "number": 1,
    "boolean": True,
    "array": [],
    "object": {},
}
# They say that Azure reads no such property, or one of another type.
_MISFITS = (
    "is unknown",
    "is read-only",
    "must be of type",
    "must be a list",
    "must be an object",
)


def _list_misfits(findings):
    pattern = "|".join(map(re.escape, _MISFITS))
    return [finding for finding in findings if re.search(pattern, finding)]


def test_the_models_have_every_property_that_the_sandbox_covers(validate, tmp_path):
    # No program has the others.
    types = [
        type_
        for type_ in sandbox.Azure(tmp_path).types.values()
        if type_.token in catalogue.TYPES
    ]
    rows = [(type_, key) for type_ in types for key in type_.inputs]
    names = {
        type_.token: dict.fromkeys(re.findall(r"{(\w+)}", type_.path), "a")
        for type_, _ in rows
    }
    resources = [
        arm.Resource(
            token=type_.token,
            name="it",
            inputs={**names[type_.token], key: _SAMPLES[type_.inputs[key].kind]},
        )
        for type_, key in rows
    ]
    findings = validate(
        [(resource.token, arm.make_body(resource)) for resource in resources]
    )["findings"]

    misfits = [_list_misfits(found) for found in findings]
    assert [
        (type_.token, key, found)
        for (type_, key), found in zip(rows, misfits, strict=True)
        if found
    ] == []


def _list_leaves(value, path):
    items = (
        enumerate(value)
        if isinstance(value, list)
        else value.items()
        if isinstance(value, dict)
        else None
    )
    has_objects = isinstance(value, list) and value and isinstance(value[0], dict)
    if items is None or (isinstance(value, list) and not has_objects):
        return [path.removeprefix("/")]
    leaves = []
    for key, item in items:
        # The name of a tag may contain slashes.
        word = urllib.parse.quote(str(key), safe="")
        leaves += _list_leaves(item, f"{path}/{word}")
    return leaves


def test_the_bodies_have_real_user_data():
    encoded = _make_body(catalogue.MACHINE)["properties"]["osProfile"]["customData"]

    user_data = custom_data.decompress(base64.b64decode(encoded))
    assert user_data.startswith(b"#cloud-config\n")
