"""Show what services need, and the cheapest workers that outlast a lost host or zone (JSON=1)."""

import json

from azure_swarm import operate
from azure_swarm.arm import catalogue
from azure_swarm.cli.commands import JSON, Command
from azure_swarm.hints import Hints
from azure_swarm.operate import settings_files
from azure_swarm.operate.access import connections
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.fit import measurement, needs, report, workers
from azure_swarm.operate.health import inspection
from azure_swarm.operate.stack import pulumi_cli, state

COMMAND = Command(options=[JSON], needs_settings=True)


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    as_json: bool = False,
    connect: connections.Connect = connections.connect,
) -> int:
    """Measure, search and print. Change nothing. Return 1 if no workers are enough."""
    commands = Hints(pulumi.stack, cloud)
    desired, swarm, trouble = inspection.inspect_swarm(pulumi, commands, connect)
    if swarm is None:
        raise operate.ToolError(f"{trouble}.")

    export = pulumi.read("stack", "export", "--show-secrets")
    access = state.make_access(pulumi_cli.read_outputs(pulumi), export)
    uses, failures = connect(
        access, lambda hosts: measurement.measure(hosts, swarm, desired.nodes)
    )
    if trouble:
        failures.append(f"{trouble}.")
    all_needs = [
        needs.make_need(service, uses.get(service["Spec"]["Name"]))
        for service in sorted(swarm.services, key=lambda found: found["Spec"]["Name"])
    ]

    machines = {
        resource.name: resource
        for resource in state.list_resources(export)
        if resource.token == catalogue.MACHINE
    }
    settings = settings_files.read_all(pulumi.stack)
    zones = settings["zones"] or []
    if not isinstance(zones, list):
        raise operate.ToolError(
            f"Pulumi.{pulumi.stack}.yaml: azure-swarm:zones must be a list; got {zones!r}."
        )
    zones = [str(zone) for zone in zones]
    fleet = workers.Fleet(swarm.nodes, machines, zones, settings_files.read_prices())
    result = report.make_report(workers.Search(fleet, all_needs), settings, failures)

    if as_json:
        print(json.dumps(result, indent=2))
    else:
        print(report.make_text(result, commands))
    return 0 if result["cheapest"] else 1
