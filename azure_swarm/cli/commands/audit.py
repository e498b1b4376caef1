"""Check the hosts against the rules of docker-bench-security."""

from azure_swarm.operate import audit
from azure_swarm.operate.stacks import Stack


def run(stack: Stack, as_json: bool = False) -> int:
    """Show which security rules fail and why.

    Return 1 if any failure is not an accepted exception.
    """
    swarm = stack.require_swarm()
    hosts = stack.connect(lambda reached: audit.collect(reached, swarm.nodes))
    accepted = audit.read_accepted(stack.cloud.name)
    rows = audit.examine(hosts, accepted)
    outdated = audit.list_outdated(rows, accepted)

    if as_json:
        print(audit.make_json(hosts, rows, outdated))
    else:
        print(audit.make_text(hosts, rows, outdated))
    return 1 if audit.list_findings(rows) else 0
