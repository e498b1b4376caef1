"""Run the images that another stack runs: FROM=test TO=prod (JSON=1: only print the plan)."""

import json
import pathlib
import tempfile
from collections.abc import Mapping
from typing import Any

from azure_swarm import operate
from azure_swarm.cli.commands import JSON, Command, Option, up
from azure_swarm.operate import messages, settings_files, terminal
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.deployment import promotion, runs
from azure_swarm.operate.stack import pulumi_cli, state

# The Makefile passes TO as the stack.
COMMAND = Command(
    options=[
        Option(
            "--from",
            "the stack whose images to run",
            parameter="source",
            convert=pulumi_cli.Cli,
        ),
        JSON,
    ],
    announces_stack=True,
    needs_settings=True,
    deploys=True,
    needs_full_setup=True,
)


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    source: pulumi_cli.Pulumi,
    as_json: bool,
) -> int:
    """Plan to run the images of the source, and apply that plan."""
    configured = promotion.read_settings(pulumi.stack)[promotion.FROM]
    if configured not in ("", source.stack) or source.stack == pulumi.stack:
        expected = configured or f"another stack than {pulumi.stack}"
        raise operate.ToolError(
            f"Pulumi.{pulumi.stack}.yaml: images come from {expected}; "
            f"got FROM={source.stack}."
        )

    outputs = source.read("stack", "output", "--json")
    export = source.read("stack", "export")
    if not outputs:
        raise operate.ToolError(state.explain_absence(source.stack, outputs, export))

    digests = _list_running(outputs)
    built = promotion.list_built(pulumi.stack)
    missing = [service for service in built if service not in digests]
    if missing:
        raise operate.ToolError(
            f"Stack {source.stack} runs no image of {', '.join(missing)}: "
            f"'make up STACK={source.stack}' comes first."
        )

    remark = ""
    last_update = next(promotion.read_updates(source), None)
    if last_update and last_update["result"] == "failed":
        remark = (
            f"The last 'up' of stack {source.stack} failed, "
            "so these are the images of the one before"
        )

    modified = {}
    for resource in export["deployment"].get("resources") or []:
        name = resource["urn"].rpartition("::")[2]
        modified[name] = resource.get("modified", "")
    # An image came to the source's registry when it was pushed or copied there.
    times = {
        name.rpartition("-")[0]: time
        for name, time in modified.items()
        if name.endswith(("-push", "-copy"))
    }

    plan = promotion.Plan(
        digests={service: digests[service] for service in built},
        times=times,
        settings={promotion.FROM: source.stack},
        remark=remark,
    )
    return apply(pulumi, cloud, plan, as_json)


def apply(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    plan: promotion.Plan,
    as_json: bool,
) -> int:
    """Show a plan and deploy it. As JSON, only show it."""
    running = _list_running(pulumi.read("stack", "output", "--json") or {})
    recorded = promotion.read_recorded(pulumi.stack)
    if running == recorded == plan.digests and not as_json:
        print(f"Stack {pulumi.stack} runs these images already.")
        return 0
    if code := runs.select_stack(pulumi, cloud):
        return code

    # Preview with a copy of the settings: the stack's own file changes only once
    # somebody has agreed.
    with tempfile.TemporaryDirectory() as folder:
        file = promotion.find_settings_file(pulumi.stack, cloud)
        changes = {**plan.settings, promotion.DIGESTS: dict(plan.digests)}
        copy = pathlib.Path(folder, file.name)
        copy.write_text(settings_files.replace(file, changes), encoding="utf-8")

        if as_json:
            preview = pulumi.read("preview", "--json", "--config-file", str(copy))
            print(json.dumps(plan.make_report(running, preview["steps"]), indent=2))
            return 0
        terminal.show(plan.make_table(running))
        if code := pulumi.run("preview", "--config-file", str(copy)):
            return code

    if cloud is Cloud.AZURE and not messages.confirm(f"Change stack {pulumi.stack}?"):
        return 1
    if code := promotion.write_settings(pulumi, plan):
        return code
    return up.run(pulumi, cloud, ask=False)


def _list_running(outputs: Mapping[str, Any]) -> dict[str, str]:
    """Return the digests that a stack runs, by service."""
    images = outputs.get("images", {})
    return {service: image.partition("@")[2] for service, image in images.items()}
