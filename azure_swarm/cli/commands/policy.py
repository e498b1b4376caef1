"""Check the declared resources against the security policies.

A violation makes the command fail, unless the stack is dev or the rule is advisory.

Examples:
    azure-swarm policy -s prod
"""

from collections.abc import Sequence

from azure_swarm import policy
from azure_swarm.cli.commands import STACK, Command, Scope, Subject
from azure_swarm.operate import environments, projects, terminal

COMMAND = Command(
    Subject.PLAN,
    options=[STACK],
    scope=Scope.PROJECT,
    words="[SETTING=VALUE...]",
)


def run(project: projects.Project, stack: str, words: Sequence[str]) -> int:
    """Print the policy violations that the CrossGuard policy pack would report."""
    breaches = policy.find_breaches(environments.list_resources(project, stack, words))
    for breach in breaches:
        print(breach)
    count = len(policy.RULES) + len(policy.STACK_RULES)
    terminal.log(f"Rules: {count}; breaches in {stack}: {len(breaches)}.")

    broken = {breach.rule for breach in breaches}.difference(policy.ADVISORY_RULES)
    return 1 if broken and stack not in policy.ADVISORY_STACKS else 0
