"""Runs a project against mocks, and reports its cost and the values that it is missing."""

import collections
import contextlib
import dataclasses
import glob
import logging
import logging.handlers
import os
import pathlib
import re
import sys
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm import compose, hints, stacks, testing
from azure_swarm.arm import costs, sizes
from azure_swarm.components.swarm import untracked_files
from azure_swarm.operate import settings_files
from azure_swarm.scaffold import trial

_EXAMPLE = re.compile(r".*[._-](example|sample|dist|template)")


def preview(
    folder: pathlib.Path,
    name: str,
    stack: str,
    settings: Mapping[str, Any],
) -> tuple[testing.Deployment, list[str]]:
    """Run our program against mocks; return what it declares, and its warnings."""
    config = testing.make_config(settings, trial.make_stand_ins(folder, settings))
    # Pulumi's mocks log there.
    logged = logging.handlers.BufferingHandler(sys.maxsize)
    logged.addFilter(lambda record: record.name == "root")
    logging.root.addHandler(logged)
    try:
        with contextlib.chdir(folder):
            deployed = testing.deploy(
                stacks.main, project=name, stack=stack, settings=config
            )
    finally:
        logging.root.removeHandler(logged)
    return deployed, [record.getMessage() for record in logged.buffer]


def replace_paths(text: str, names: Mapping[str, str]) -> str:
    """Replace each whole path in a message that is a key of `names`."""
    paths = "|".join(map(re.escape, names))
    return re.sub(
        rf"(?<![\w./-])({paths})(?![\w/-])", lambda match: names[match[1]], text
    )


def describe_costs(deployed: testing.Deployment) -> dict[str, Any]:
    """Return the VMs, their vCPUs by quota family, and the list price of a month."""
    machines = deployed.all("azure-native:compute:VirtualMachine")
    used = [machine.inputs["hardwareProfile"]["vmSize"] for machine in machines]
    vcpus = collections.Counter[str]()
    for size in used:
        if capacity := sizes.find_capacity(size):
            vcpus[sizes.get_family(size)] += int(capacity.cpus)

    prices = settings_files.read_prices()
    months = [cost.month for cost in costs.list_costs(deployed.resources, prices)]
    return {
        "machines": len(machines),
        "sizes": dict(collections.Counter(sorted(used))),
        "vcpus": dict(sorted(vcpus.items())),
        "month": round(costs.add_up(months)),
        "currency": prices["currency"],
    }


def list_missing(application: trial.Application, folder: pathlib.Path) -> Iterator[str]:
    """List the missing values and env files. Paths are relative to `folder`."""
    missing = {"variables": application.variables, "secrets": application.secrets}
    # What one sandbox has encrypted, neither a colleague's nor Azure can read.
    prod = dataclasses.replace(hints.current(), stack="prod", cloud="azure")
    for setting, names in missing.items():
        place = "its file" if setting == "secrets" else ".env"
        for name in names:
            hidden = setting == "secrets" or name in application.passwords
            flags = "--secret --path" if hidden else "--path"
            path = f"'{setting}[\"{name}\"]'" if "." in name else f"{setting}.{name}"
            command = prod.pulumi(f"config set {flags} {path}")
            yield f"{setting}.{name}: for the sandbox, write it into {place}; for Azure: {command}"
    uses = application.project.env_uses
    optional = {use.file for use in uses if use.service and not use.exists}
    for file in sorted({*map(pathlib.Path, application.absent), *optional}):
        example = find_example(file)
        model = f" from {example.name}" if example else ""
        condition = (
            "" if str(file) in application.absent else " if the application needs it"
        )
        yield (
            f"{os.path.relpath(file, folder)}: create this env_file{model}{condition}; "
            f"for Azure, then run: {prod.env('import')}"
        )


def find_example(file: pathlib.Path) -> pathlib.Path | None:
    """Return the template of an env file, such as .env.example for .env."""
    similar = sorted(file.parent.glob(f"{glob.escape(file.name)}*"))
    return next((other for other in similar if _EXAMPLE.fullmatch(other.name)), None)


def list_local_files(project: compose.Project, folder: pathlib.Path) -> Iterator[str]:
    """List the private files that only the sandbox reads, with the command for Azure."""
    prod = dataclasses.replace(hints.current(), stack="prod", cloud="azure")
    for file, command in untracked_files.list_private(project, prod, folder).items():
        if not untracked_files.is_tracked(file):
            yield (
                f"Only the sandbox reads {os.path.relpath(file, folder)}, since it is not "
                f"in git. Give each stack on Azure its own values: {command}"
            )
