"""Report resources that were changed or deleted outside Pulumi."""

import dataclasses
import json

from azure_swarm.operate import messages, terminal
from azure_swarm.operate.deployment import drift
from azure_swarm.operate.health import deployed
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack


def run(stack: Stack, as_json: bool = False) -> int:
    """Print the stack's drift, and return 1 if there is any or the check was incomplete."""
    if not as_json:
        deployed.show_verdict(stack, seconds=0)
    report = drift.check(stack)
    summary = _summarize(stack, report)
    if as_json:
        result = {**dataclasses.asdict(report), "summary": " ".join(summary)}
        terminal.show(json.dumps(result, indent=2))
    else:
        terminal.say("\n".join([*_list_findings(report), *summary]))
    return 1 if report.drift or report.problems else 0


def _list_findings(report: drift.Report) -> list[str]:
    lines = []
    for found in report.drift:
        verb = "deleted" if found.deleted else "changed"
        lines.append(f"{_describe(found.urn)} was {verb}.")
        lines += [f"  {path}: {change}" for path, change in found.properties.items()]
    for problem in report.problems:
        subject = f"{_describe(problem.urn)}: " if problem.urn else ""
        lines.append(subject + problem.message)
    return lines


def _describe(urn: str) -> str:
    """Return a resource's short type and its name, such as `Service notes_web`."""
    types, _, _ = urn.rpartition("::")
    return f"{types.rpartition(':')[2]} {state.get_name(urn)}"


def _summarize(stack: Stack, report: drift.Report) -> list[str]:
    """Return the sentences that state the result and say how to continue."""
    # Pulumi works on the whole stack, even if a cluster is selected.
    commands = dataclasses.replace(stack.hints, cluster="")
    checked = messages.count(report.checked, "resource")
    if not report.drift and not report.problems:
        return [f"No drift in {checked} of stack {stack.name}."]

    repair = f"'{commands.make('refresh')}' and then '{commands.make('up')}'"
    sentences = []
    if report.drift:
        sentences += [
            f"Drift in {len(report.drift)} of {checked} of stack {stack.name}.",
            f"To revert it, check out the deployed commit, and run {repair}.",
            "To keep a change, first add it to the settings, compose files or program.",
        ]
    if report.problems:
        sentences += [
            f"Some resources of stack {stack.name} are unhealthy or could not be checked.",
            f"Run '{stack.hints.make('doctor')}' to find the cause.",
        ]
    return sentences
