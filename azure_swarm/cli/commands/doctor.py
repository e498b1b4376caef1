"""Show what is wrong with this machine and the stack, why, and how to fix it (JSON=1: as JSON)."""

import dataclasses
import json

from azure_swarm import operate
from azure_swarm.cli.commands import JSON, Command
from azure_swarm.hints import Hints
from azure_swarm.operate import terminal
from azure_swarm.operate.access import connections
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.health import doctor, inspection, last_backup, local_machine
from azure_swarm.operate.stack import pulumi_cli
from azure_swarm.providers import kit

COMMAND = Command(options=[JSON])


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    as_json: bool = False,
    connect: connections.Connect = connections.connect,
) -> int:
    """Examine this machine and the stack. Return 1 if anything needs fixing."""
    # In the sandbox, this machine comes first: it may be why nothing is deployed yet.
    conditions: list[local_machine.Condition] = []
    if cloud is Cloud.SANDBOX:
        conditions = local_machine.examine(local_machine.read(pulumi.stack))
    if conditions and not as_json:
        terminal.show(f"{local_machine.make_text(conditions)}\n")

    make = Hints(pulumi.stack, cloud)
    try:
        observation = inspection.observe(pulumi, make, connect)
    except (operate.ToolError, kit.ResourceError) as error:
        if not as_json:
            raise
        report = {
            "machine": [dataclasses.asdict(condition) for condition in conditions],
            "error": str(error),
        }
        print(json.dumps(report, indent=2))
        terminal.log(f"azure-swarm: {error}")
        return 1
    backup = last_backup.find(observation.desired, cloud)
    observation = dataclasses.replace(observation, last_backup=backup)

    findings = doctor.examine(observation)
    if as_json:
        print(doctor.make_json(observation, findings, conditions))
    else:
        print(doctor.make_text(observation, findings))
    machine_needs_fix = any(condition.command for condition in conditions)
    return 1 if findings or machine_needs_fix else 0
