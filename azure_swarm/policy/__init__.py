"""The rules that every stack keeps.

They also form the CrossGuard pack of `pulumi up --policy-pack tools/policy`.
"""

from collections.abc import Sequence

from azure_swarm import arm
from azure_swarm.policy import machines, network, services
from azure_swarm.policy.rule import Breach, Rule, StackRule

__all__ = ["Breach", "Rule", "StackRule"]

# In these stacks a breach is reported but does not fail.
ADVISORY_STACKS = ("dev",)
# So is a breach of these rules, in any stack: its owner may want the port open.
ADVISORY_RULES = (network.no_databases_on_the_internet.name,)
_MODULES = (network, machines, services)
_MEMBERS = [member for module in _MODULES for member in vars(module).values()]
RULES = [member for member in _MEMBERS if isinstance(member, Rule)]
STACK_RULES = [member for member in _MEMBERS if isinstance(member, StackRule)]


def find_breaches(resources: Sequence[arm.Resource]) -> list[Breach]:
    """List the breaches of all rules."""
    ordered = arm.sort(resources)
    breaches = []
    for rule in RULES:
        for resource in ordered:
            if resource.token in rule.tokens:
                for sentence in rule.find(resource.inputs):
                    breaches.append(Breach(rule.name, resource.name, sentence))

    for stack_rule in STACK_RULES:
        for sentence in stack_rule.find(ordered):
            breaches.append(Breach(stack_rule.name, "", sentence))
    return breaches
