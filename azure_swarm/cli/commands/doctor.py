"""Diagnose problems with this machine and the stack, and suggest fixes."""

import dataclasses
import json

from azure_swarm import operate, wording
from azure_swarm.operate import messages, terminal
from azure_swarm.operate.azure import admission, backups
from azure_swarm.operate.deployment import preflight
from azure_swarm.operate.health import (
    doctor,
    inspection,
    last_backup,
    local_machine,
    volume_checks,
)
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit


def run(stack: Stack, as_json: bool = False) -> int:
    """Examine this machine and the stack. Return 1 if anything needs fixing."""
    if preflight.is_due(stack):
        results = preflight.examine(stack)
        format_results = preflight.make_json if as_json else preflight.make_text
        print(format_results(stack, results))
        return 0 if preflight.is_ready(results) else 1

    # In the sandbox, check the local machine first: it may be why nothing is deployed yet.
    conditions: list[local_machine.Condition] = []
    if not stack.cloud.is_real:
        conditions = local_machine.examine(local_machine.read(stack))
    if conditions and not as_json:
        terminal.show(f"{local_machine.make_text(conditions)}\n")

    try:
        observation = inspection.observe(stack)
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
    backup = last_backup.find(observation.desired, stack.cloud)
    observation = dataclasses.replace(observation, last_backup=backup)
    last_backup.warn_of_newer_volumes(stack, backup)

    findings = doctor.examine(observation)
    try:
        backups.refuse_deleted_disk(stack)
    except kit.ResourceError as error:
        refresh = stack.hints.make("refresh", FORCE=True)
        findings.insert(
            0, messages.Finding("The volumes are lost.", str(error), refresh)
        )
    for rule in admission.sweep(stack):
        what = (
            f"A temporary firewall rule allows {rule.address}, in addition to "
            f"{wording.spell('operatorNetworks')}."
        )
        why = (
            "The command that added the rule is still running, or was killed. Unless "
            f"it renews the rule, the first command after {rule.until:%H:%M:%S %Z} "
            "removes it."
        )
        findings.append(messages.Finding(what, why, stack.hints.make("doctor")))
    if as_json:
        print(doctor.make_json(observation, findings, conditions))
    else:
        print(doctor.make_text(observation, findings))
    if volume_checks.list_skipped(observation) and stack.defaults.requires_backup_check:
        return 1
    machine_needs_fix = any(condition.command for condition in conditions)
    return 1 if findings or machine_needs_fix else 0
