"""Check the hosts against the rules of docker-bench-security (JSON=1: as JSON)."""

from azure_swarm.cli.commands import JSON, Command
from azure_swarm.operate import audit
from azure_swarm.operate.access import connections
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.stack import pulumi_cli, recorded_swarm
from azure_swarm.providers.swarm.transport.hosts import Hosts

COMMAND = Command(options=[JSON])


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    as_json: bool = False,
    connect: connections.Connect = connections.connect,
) -> int:
    """Show which rules fail and why. Return 1 if one fails that is not accepted."""
    swarm = recorded_swarm.read(pulumi)

    async def collect(hosts: Hosts) -> list[audit.Host]:
        return await audit.collect(hosts, swarm.desired.nodes)

    hosts: list[audit.Host] = connect(swarm.access, collect)
    accepted = audit.read_accepted(cloud)
    rows = audit.examine(hosts, accepted)
    outdated = audit.list_outdated(rows, accepted)

    if as_json:
        print(audit.make_json(hosts, rows, outdated))
    else:
        print(audit.make_text(hosts, rows, outdated))
    return 1 if audit.list_findings(rows) else 0
