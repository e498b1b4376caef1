"""Create a Pulumi project for a compose file in the deploy folder."""

import dataclasses
import json
import pathlib
import shlex
from collections.abc import Iterator, Sequence

from azure_swarm import hints
from azure_swarm.operate import terminal
from azure_swarm.scaffold import override, project


def run(
    file: str | Sequence[str],
    name: str,
    location: str,
    pin: str,
    ci: str,
    as_json: bool,
    prod: str = "",
) -> int:
    """Create the missing project files, and print estimated costs, warnings and next steps."""
    report = project.create(pathlib.Path.cwd(), file, name, location, pin, ci, prod)
    dev = hints.Hints(program=hints.current().program)
    on_azure = dataclasses.replace(dev, stack="prod", cloud="azure")
    commands = {
        dev.make("up"): "deploy dev to a sandbox on this machine, at no cost",
        dev.make("down"): "remove it",
        on_azure.make("up"): "deploy prod to Azure",
    }
    if as_json:
        print(json.dumps({**dataclasses.asdict(report), "next": [*commands]}, indent=2))
        return 0

    width = max(map(len, commands))
    sections = {
        "Compose files, merged in this order": report.files,
        "Not used (to switch, delete the created files, and use --file)": report.other_files,
        "Created": report.created,
        "Kept as it is": report.kept,
        "Added lines": [
            f"{path}: {' '.join(lines)}" for path, lines in report.appended.items()
        ],
        "Adapted in the override file": report.adaptations,
        "Not written": report.proposal.splitlines(),
        "Open to the internet (publicPorts)": [
            f"port {port}" for port in report.entry_points
        ],
        "Closed to the internet": [f"port {port}" for port in report.closed_ports],
        "On the data disk, and included in backups": report.backed_up,
        "Not checked yet": [
            "Pulled images and base images may declare more volumes. The preview reads them."
        ],
        "On Azure, at list prices, with the jump host": list(_list_costs(report)),
        "Warnings": report.warnings,
        "Notes": list(_list_notes(report)),
        "Missing": report.missing,
        "For the workflow, with az and gh logged in as an owner": report.ci_commands,
        "Open choices": list(_list_open_choices(report)),
        "Next": [f"{command:{width}}  # {what}" for command, what in commands.items()],
    }
    terminal.show(f"Project {report.name} in {report.location}")
    for title, lines in sections.items():
        if lines:
            terminal.say("\n  ".join([f"\n{title}:", *lines]))
    return 0


def _list_costs(report: project.Report) -> Iterator[str]:
    for stack, cost in report.stacks.items():
        sizes = ", ".join(f"{count} x {size}" for size, count in cost["sizes"].items())
        vcpus = ", ".join(
            f"{count} {family}" for family, count in cost["vcpus"].items()
        )
        price = f"about {cost['month']} {cost['currency']} a month"
        yield f"{stack}: {price}; {sizes}; vCPUs by family: {vcpus}"
    if cost := report.small_prod:
        yield (
            f"A small prod costs about {cost['month']} {cost['currency']} a month. It has the "
            "burstable hosts of dev, so a host's outage causes downtime. It can grow later."
        )
        yield (
            "To choose it, delete the generated Pulumi.prod.yaml and test_stacks.py, and run "
            f"'{hints.current().program} init --prod small'."
        )


def _list_open_choices(report: project.Report) -> Iterator[str]:
    yield from report.open_choices
    if report.open_choices:
        yield (
            "Answer in the override file before you deploy: check the suggested lines, and "
            "uncomment them. Without a suggestion, follow the file's header. "
            "For a file that is only read, add :ro to its mount."
        )
    if report.open_choices and any(
        path.endswith(override.FILE) for path in report.created
    ):
        yield "To be asked instead, delete the override file, and run init on a terminal."


def _list_notes(report: project.Report) -> Iterator[str]:
    yield "To release without downtime, see docs/applications.md#lose-no-request."
    if report.harmless_notices:
        check = shlex.join(
            ["azure-swarm", "compose", "check", *report.files, "--as-deployed"]
        )
        count = report.harmless_notices
        yield f"Harmless differences from Docker Compose: {count}. To list them, run: {check}"
