"""Show what is wrong with this machine and the stack, why, and how to fix it (JSON=1: as JSON)."""

import dataclasses
import json

import tools
from azure_swarm.providers import kit
from tools.operate import messages, terminal
from tools.operate.access import connections
from tools.operate.cloud import Cloud
from tools.operate.commands import JSON, Command
from tools.operate.health import doctor, inspection, last_backup, local_machine
from tools.operate.stack import pulumi_cli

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

    make = messages.MakeCommands(pulumi.stack, cloud)
    try:
        observation = inspection.observe(pulumi, make, connect)
    except (tools.ToolError, kit.ResourceError) as error:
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
