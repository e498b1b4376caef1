"""All rules together, checked against the environments."""

import pytest

from azure_swarm import policy
from tests.unit.stacks import environments


@pytest.mark.parametrize("stack", ["test", "prod"])
def test_an_environment_keeps_all_rules(stack):
    assert policy.find_breaches(environments.deploy_environment(stack).resources) == []


def test_dev_breaks_only_the_rule_that_needs_a_feature_of_the_subscription():
    breaches = policy.find_breaches(environments.deploy_environment("dev").resources)

    assert {breach.rule for breach in breaches} == {"encryption-at-host"}
    hosts = [breach.resource.rpartition("-")[0] for breach in breaches]
    assert hosts == ["manager-0", "net-jump", "worker-0", "worker-1"]


@pytest.mark.parametrize(
    "changes",
    [
        {"access": "bastion"},
        {"access": "private"},
        {"hostImage": "flatcar"},
        {
            "hostImage": "flatcar=/CommunityGalleries/ours-1/Images/flatcar/Versions/1.0.0"
        },
        {"secretExpiry": "2099-11-30"},
        {
            "subnetId": "/subscriptions/aaaaaaaa-0000-0000-0000-000000000000/"
            "resourceGroups/shared/providers/Microsoft.Network/virtualNetworks/"
            "corp/subnets/swarm"
        },
    ],
)
def test_every_choice_keeps_all_rules(changes):
    deployment = environments.deploy_changed("test", applications=[], **changes)

    assert policy.find_breaches(deployment.resources) == []


def test_a_breach_names_the_rule_the_resource_and_the_remedy():
    assert (
        str(policy.Breach("odd-managers", "swarm", "Add one."))
        == "[odd-managers] swarm: Add one."
    )
    assert (
        str(policy.Breach("one-way-in", "", "Leave one.")) == "[one-way-in] Leave one."
    )


def test_every_rule_has_its_own_name_and_a_sentence():
    rules: list[policy.Rule | policy.StackRule] = [*policy.RULES, *policy.STACK_RULES]

    assert (
        len({rule.name for rule in rules})
        == len({rule.description for rule in rules})
        == len(rules)
        == 34
    )
    assert all(rule.description.endswith(".") for rule in rules)
