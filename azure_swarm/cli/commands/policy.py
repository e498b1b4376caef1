"""Check the declared resources against the security policies."""

from collections.abc import Sequence

from azure_swarm import policy
from azure_swarm.operate import environments, projects, terminal


def run(project: projects.Project, stack: str, words: Sequence[str]) -> int:
    """Print the policy violations that the CrossGuard policy pack would report."""
    breaches = policy.find_breaches(environments.list_resources(project, stack, words))
    for breach in breaches:
        print(breach)
    count = len(policy.RULES) + len(policy.STACK_RULES)
    terminal.log(f"Rules: {count}; violations in {stack}: {len(breaches)}.")

    broken = {breach.rule for breach in breaches}.difference(policy.ADVISORY_RULES)
    return 1 if broken and stack not in policy.ADVISORY_STACKS else 0
