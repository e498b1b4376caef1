"""Show each service's resource needs and the cheapest workers that fit."""

import json

from azure_swarm import operate
from azure_swarm.arm import catalogue
from azure_swarm.operate import settings_files
from azure_swarm.operate.fit import measurement, needs, report, workers
from azure_swarm.operate.health import inspection, verdicts
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack


def run(stack: Stack, as_json: bool = False) -> int:
    """Measure the services' resource usage and recommend the cheapest sufficient worker VMs.

    This changes nothing. Return 1 if no worker configuration is sufficient.
    """
    stack.load()
    observation = inspection.observe_hosts(stack)
    swarm = observation.swarm
    trouble = verdicts.describe_trouble(observation)
    if swarm is None:
        raise operate.ToolError(f"{trouble}.")

    nodes = stack.swarm.nodes
    uses, failures = stack.connect(
        lambda hosts: measurement.measure(hosts, swarm, nodes)
    )
    if trouble:
        failures.append(f"{trouble}.")
    all_needs = [
        needs.make_need(service, uses.get(service["Spec"]["Name"]))
        for service in sorted(swarm.services, key=lambda found: found["Spec"]["Name"])
    ]

    machines = {
        resource.name: resource
        for resource in state.list_resources(stack.export)
        if resource.token == catalogue.MACHINE
    }
    settings = stack.settings
    zones = settings["zones"] or []
    if not isinstance(zones, list):
        raise operate.ToolError(
            f"Pulumi.{stack.name}.yaml: {stack.project.name}:zones must be a list; "
            f"got {zones!r}."
        )
    zones = [str(zone) for zone in zones]
    prices = settings_files.read_prices(stack.project.folder)
    fleet = workers.Fleet(swarm.nodes, machines, zones, prices)
    result = report.make_report(workers.Search(fleet, all_needs), settings, failures)

    if as_json:
        print(json.dumps(result, indent=2))
    else:
        print(report.make_text(result, stack.hints))
    return 0 if result["cheapest"] else 1
