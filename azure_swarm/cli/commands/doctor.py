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
    verdicts,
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

    conditions: list[local_machine.Condition] = []
    if not stack.cloud.is_real:
        conditions = local_machine.examine(local_machine.read(stack))
    machine = {"machine": [dataclasses.asdict(condition) for condition in conditions]}
    faults = [condition for condition in conditions if condition.command]

    try:
        observation = inspection.observe(stack)
    except (operate.ToolError, kit.ResourceError) as error:
        # The local machine may be why nothing is deployed yet.
        if as_json:
            print(json.dumps({**machine, "error": str(error)}, indent=2))
        elif conditions:
            terminal.show(f"{local_machine.make_text(conditions)}\n")
        return terminal.report(error, as_json=False)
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

    verdict = verdicts.make(observation)
    if as_json:
        report = doctor.make_report(observation, findings)
        print(json.dumps(verdict.make_report() | machine | report, indent=2))
    else:
        # A listed finding has its own advice.
        unlisted = [one for one in verdict.advice if one not in findings]
        terminal.say(dataclasses.replace(verdict, advice=unlisted).make_text())
        terminal.say(f"\n{doctor.make_text(observation, findings)}")
        if faults:
            terminal.show(f"\n{local_machine.make_text(faults)}")
    return 1 if findings or faults or volume_checks.list_skipped(observation) else 0
