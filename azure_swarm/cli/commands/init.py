"""Create a Pulumi project for a compose file in the deploy folder.

Existing files are not overwritten. The command warns about anything in the compose file
that would cause downtime or data loss.

Examples:
    azure-swarm init --location swedencentral
    azure-swarm init --file docker/compose.prod.yaml --name notes
    azure-swarm init --ci github
"""

import dataclasses
import json
import pathlib

from azure_swarm import hints
from azure_swarm.cli.commands import JSON, Command, Option, Scope, Subject
from azure_swarm.operate import terminal
from azure_swarm.scaffold import project

COMMAND = Command(
    Subject.START,
    options=[
        Option("--location", "the Azure region, such as swedencentral; default: ask"),
        Option("--file", "the compose file; default: the one that Compose finds"),
        Option("--name", "the project's name; default: that of the file or its folder"),
        Option("--pin", "where the project gets azure-swarm; default: this version"),
        Option("--ci", "github: also write a workflow that deploys test and prod"),
        JSON,
    ],
    scope=Scope.NOTHING,
)


def run(
    file: str,
    name: str,
    location: str,
    pin: str,
    ci: str,
    as_json: bool,
) -> int:
    """Create the missing project files, and print estimated costs, warnings and next steps."""
    report = project.create(pathlib.Path.cwd(), file, name, location, pin, ci)
    dev = hints.Hints(program=hints.current().program)
    prod = dataclasses.replace(dev, stack="prod", cloud="azure")
    commands = {
        dev.make("up"): "deploy dev to a sandbox on this machine, at no cost",
        dev.make("down"): "remove it",
        prod.make("up"): "deploy prod to Azure",
    }
    if as_json:
        print(json.dumps({**dataclasses.asdict(report), "next": [*commands]}, indent=2))
        return 0

    width = max(map(len, commands))
    sections = {
        "Created": report.created,
        "Kept as it is": report.kept,
        "Added lines": [
            f"{path}: {' '.join(lines)}" for path, lines in report.appended.items()
        ],
        "Open to the internet (publicPorts)": [
            f"port {port}" for port in report.public_ports
        ],
        "Closed to the internet": [f"port {port}" for port in report.closed_ports],
        "On a disk that outlives hosts, and in backups": report.backed_up,
        "Not checked yet": [
            "Pulled images and base images may declare more volumes. The preview reads them."
        ],
        "On Azure, at list prices": [
            f"{stack}: {cost['machines']} machines with the jump host, "
            f"about {cost['month']} {cost['currency']} a month"
            for stack, cost in report.stacks.items()
        ],
        "Warnings": report.warnings,
        "Missing": report.missing,
        "For the workflow, once, in bash with az and gh logged in": report.ci_commands,
        "Next": [f"{command:{width}}  # {what}" for command, what in commands.items()],
    }
    terminal.show(f"Project {report.name} in {report.location}")
    for title, lines in sections.items():
        if lines:
            terminal.show("\n  ".join([f"\n{title}:", *lines]))
    return 0
