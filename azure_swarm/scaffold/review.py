"""What a project costs, and what in it would lose requests or data."""

import contextlib
import dataclasses
import logging
import logging.handlers
import os
import pathlib
import sys
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import compose, hints, stacks, testing
from azure_swarm.arm import costs
from azure_swarm.components.swarm import untracked_files
from azure_swarm.engine_api import ApiObject, Service, homes, judgement
from azure_swarm.operate import settings_files
from azure_swarm.scaffold import trial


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


def describe_costs(deployed: testing.Deployment) -> dict[str, Any]:
    """Return the number of machines, and the list price of a month."""
    prices = settings_files.read_prices()
    months = [cost.month for cost in costs.list_costs(deployed.resources, prices)]
    return {
        "machines": len(deployed.all("azure-native:compute:VirtualMachine")),
        "month": round(costs.add_up(months)),
        "currency": prices["currency"],
    }


def list_missing(application: trial.Application) -> Iterator[str]:
    """List what `up` will refuse for lack of a value or a file."""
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
    for path in sorted(application.absent):
        command = prod.env("import")
        yield f"{path}: create this env_file; for Azure, then run: {command}"


def list_local_files(project: compose.Project, folder: pathlib.Path) -> Iterator[str]:
    """List the private files that only the sandbox reads, with the command for Azure."""
    prod = dataclasses.replace(hints.current(), stack="prod", cloud="azure")
    for file, command in untracked_files.list_private(project, prod, folder).items():
        if not untracked_files.is_tracked(file):
            yield (
                f"Only the sandbox reads {os.path.relpath(file, folder)}, since it is not "
                f"in git. Give each stack on Azure its own values: {command}"
            )


def list_outages(specs: Sequence[ApiObject]) -> Iterator[str]:
    """List the services that lose requests in an update. A preview does not name them."""
    risks: dict[str, list[str]] = {}
    for spec in specs:
        if Service(spec).is_job:
            continue
        for risk in _list_risks(spec):
            risks.setdefault(risk, []).append(spec["Name"])
    for risk, names in risks.items():
        yield f"{', '.join(names)}: {risk}."


def _list_risks(spec: ApiObject) -> Iterator[str]:
    if not judgement.has_health_check(spec):
        yield (
            "a new task gets requests before it is ready, unless its image has a "
            "health check; add a healthcheck"
        )
    if not Service(spec).is_single:
        return
    if homes.list_written(spec):
        yield "no answer during an update, since the only task writes data and so stops first"
    elif not Service(spec).starts_first:
        yield (
            "no answer during an update, since the only task stops first; "
            "set deploy.update_config.order to start-first"
        )
