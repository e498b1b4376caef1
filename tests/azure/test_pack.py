"""The CrossGuard pack, as Pulumi starts and calls it, with the real pulumi-policy."""

import contextlib
import functools
import os
import subprocess

import grpc
import pytest
from google.protobuf import empty_pb2, struct_pb2
from pulumi.runtime.proto import analyzer_pb2, analyzer_pb2_grpc

from azure_swarm import arm, policy
from tests import judges
from tests.unit.stacks import environments

_UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9"


@pytest.fixture(scope="module")
def analyzer():
    """Return the client of a pack that runs for prod."""
    with _run_pack(judges.find_program("policy"), "prod") as client:
        yield client


@contextlib.contextmanager
def _run_pack(python, stack):
    """Run the pack, which prints its port as a plugin does.

    The engine passes the stack in the environment.
    """
    process = subprocess.Popen(
        [python, "-u", "tools/policy", "127.0.0.1:1", "."],
        cwd=environments.ROOT,
        env={**os.environ, "PULUMI_STACK": stack},
        stdout=subprocess.PIPE,
        text=True,
    )
    try:
        assert process.stdout is not None
        with grpc.insecure_channel(
            f"127.0.0.1:{int(process.stdout.readline())}"
        ) as channel:
            yield analyzer_pb2_grpc.AnalyzerStub(channel)
    finally:
        process.kill()
        process.wait()


@functools.cache
def _list_resources():
    return arm.sort(environments.deploy_environment("prod").resources)


def _find(token):
    return next(resource for resource in _list_resources() if resource.token == token)


def _make_request(message, resource, **changes):
    properties = struct_pb2.Struct()
    properties.update({**resource.inputs, **changes})
    urn = f"urn:pulumi:prod::azure-swarm::{resource.token}::{resource.name}"
    return message(
        type=resource.token, name=resource.name, urn=urn, properties=properties
    )


def _analyze(analyzer, resource, **changes):
    response = analyzer.Analyze(
        _make_request(analyzer_pb2.AnalyzeRequest, resource, **changes)
    )
    return [
        (diagnostic.policyName, diagnostic.message)
        for diagnostic in response.diagnostics
    ]


def _analyze_stack(analyzer, resources):
    requests = [
        _make_request(analyzer_pb2.AnalyzerResource, resource) for resource in resources
    ]
    response = analyzer.AnalyzeStack(
        analyzer_pb2.AnalyzeStackRequest(resources=requests)
    )
    return [diagnostic.policyName for diagnostic in response.diagnostics]


def test_the_pack_lists_every_rule_as_mandatory_but_that_about_databases(analyzer):
    policies = analyzer.GetAnalyzerInfo(empty_pb2.Empty()).policies

    names = {rule.name for rule in policy.RULES} | {
        rule.name for rule in policy.STACK_RULES
    }
    assert {listed.name for listed in policies} == names
    assert {
        listed.name: listed.enforcementLevel
        for listed in policies
        if listed.enforcementLevel != analyzer_pb2.MANDATORY
    } == {"no-databases-on-the-internet": analyzer_pb2.ADVISORY}


def test_every_rule_is_advisory_in_dev():
    with _run_pack(judges.find_program("policy"), "dev") as dev:
        policies = dev.GetAnalyzerInfo(empty_pb2.Empty()).policies

    assert {listed.enforcementLevel for listed in policies} == {analyzer_pb2.ADVISORY}


def test_the_pack_reports_nothing_in_prod(analyzer):
    assert [
        breach
        for resource in _list_resources()
        for breach in _analyze(analyzer, resource)
    ] == []
    assert _analyze_stack(analyzer, _list_resources()) == []


def test_the_pack_reports_what_the_rule_reports(analyzer):
    group = _find("azure-native:network:NetworkSecurityGroup")
    rules = [
        {**group.inputs["securityRules"][0], "sourceAddressPrefix": "*"},
        *group.inputs["securityRules"][1:],
    ]

    ((name, message),) = _analyze(analyzer, group, securityRules=rules)
    assert name == "ssh-from-named-networks"
    assert (
        "Allow SSH only from named networks: security rule 'operator-ssh' allows '*'."
        in message
    )


def test_a_value_that_a_preview_does_not_know_is_reported_as_such(analyzer):
    ((name, message),) = _analyze(
        analyzer, _find("azure-native:network:Subnet"), networkSecurityGroup=_UNKNOWN
    )

    assert name == "subnet-has-a-security-group"
    assert "during preview" in message


def test_the_pack_checks_the_stack_as_a_whole(analyzer):
    inputs = {
        "ipConfigurations": [{"name": "primary", "publicIPAddress": {"id": "/a"}}]
    }
    interfaces = [
        arm.Resource(
            token="azure-native:network:NetworkInterface", name=name, inputs=inputs
        )
        for name in "ab"
    ]

    assert _analyze_stack(analyzer, interfaces) == ["one-way-in"]
