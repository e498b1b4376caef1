"""The rules that every stack keeps.

They also form the CrossGuard pack of `pulumi up --policy-pack tools/policy`.
"""

from collections.abc import Sequence

from azure_swarm import arm
from tools.policy import machines, network, services
from tools.policy.rule import Breach, Rule, StackRule

__all__ = [
    "ADVISORY_STACKS",
    "RULES",
    "STACK_RULES",
    "Breach",
    "Rule",
    "StackRule",
    "find_breaches",
]

# In these stacks a breach is reported but does not fail.
ADVISORY_STACKS = ("dev",)
_MODULES = (network, machines, services)
RULES = [
    value
    for module in _MODULES
    for value in vars(module).values()
    if isinstance(value, Rule)
]
STACK_RULES = [
    value
    for module in _MODULES
    for value in vars(module).values()
    if isinstance(value, StackRule)
]


def find_breaches(resources: Sequence[arm.Resource]) -> list[Breach]:
    """List the breaches of all rules."""
    ordered = arm.sort(resources)
    breaches = [
        Breach(rule.name, resource.name, sentence)
        for rule in RULES
        for resource in ordered
        if resource.token in rule.tokens
        for sentence in rule.find(resource.inputs)
    ]
    return breaches + [
        Breach(rule.name, "", sentence)
        for rule in STACK_RULES
        for sentence in rule.find(ordered)
    ]
