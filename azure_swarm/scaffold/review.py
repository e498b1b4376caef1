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
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from azure_swarm import compose, hints, lookups, stacks, testing
from azure_swarm.arm import costs, sizes
from azure_swarm.components.swarm import compose_stack
from azure_swarm.components.swarm.variables import untracked_files
from azure_swarm.compose import debug_settings, env_sources, local_folders
from azure_swarm.operate import process_variables, settings_files
from azure_swarm.scaffold import ignores, trial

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
    # The commands in the warnings must name this stack. Only dev is meant for the sandbox.
    own = hints.current()
    cloud = own.cloud if stack == "dev" else "azure"
    commands = dataclasses.replace(own, stack=stack, cloud=cloud)
    try:
        with (
            contextlib.chdir(folder),
            process_variables.set_temporarily(hints.VARIABLE, commands.to_json()),
        ):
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


class MissingValues:
    """Finds what prod needs and does not have, so that no advice overwrites its values."""

    def __init__(
        self, application: trial.Application, target: pathlib.Path, folder: pathlib.Path
    ) -> None:
        """Read prod's settings in the project `target`. Paths are shown relative to `folder`."""
        self._application = application
        self._project = application.project
        self._folder = folder
        self._settings = trial.read_settings(target, "prod")
        files = self._settings.get(env_sources.SETTING)
        self._stored = env_sources.StoredFiles(files, target)
        # What one sandbox has encrypted, neither a colleague's nor Azure can read.
        self._prod = dataclasses.replace(hints.current(), stack="prod", cloud="azure")

    def list_advice(self) -> Iterator[str]:
        """List the missing values and files, each with the command that stores it."""
        if self._project.directory / ".env" not in self._stored:
            yield from self._list_settings("variables", self._application.variables)
        yield from self._list_settings("secrets", self._application.secrets)
        yield from self._list_absent_files()
        for file, command in self._find_local_files().items():
            yield (
                f"Only the sandbox reads {os.path.relpath(file, self._folder)}, since it is not "
                f"in git. Give each stack on Azure its own values: {command}"
            )
        if ignored := self._list_ignored_configs():
            yield (
                f"git ignores {local_folders.join_names(ignored, self._folder)}, which a stack on "
                "Azure cannot mount. Commit each file, create it in the build of the image, or "
                "declare it under secrets."
            )

    def list_warnings(self) -> Iterator[str]:
        """Warn of the debug settings in the files that the advice would import."""
        files = self._find_local_files()
        for use in self._project.env_uses:
            names = sorted(debug_settings.choose_replacements(use.values))
            if names and use.file in files:
                path = os.path.relpath(use.file, self._folder)
                option = ["--file", path] if len(self._project.env_files) > 1 else []
                yield (
                    f"{path} has development settings, which can expose secrets: "
                    f"{', '.join(names)}. After you import it, change each "
                    f"with: {self._prod.env('set', 'NAME', *option)}"
                )

    def _list_settings(self, setting: str, names: Iterable[str]) -> Iterator[str]:
        dotenv = os.path.relpath(self._project.directory / ".env", self._folder)
        place = "its file" if setting == "secrets" else dotenv
        for name in names:
            hidden = setting == "secrets" or name in self._application.passwords
            flags = "--secret --path" if hidden else "--type string --path"
            key = f"{setting}.{name}"
            path = f"'{setting}[\"{name}\"]'" if "." in name else key
            command = self._prod.pulumi(f"config set {flags} {path}")
            if not self._is_set(setting, name):
                yield f"{key}: for the sandbox, write it into {place}; for Azure: {command}"

    def _list_absent_files(self) -> Iterator[str]:
        required = set(map(pathlib.Path, self._application.absent))
        uses = self._project.env_uses
        optional = {use.file for use in uses if use.service and not use.exists}
        for file in sorted(required | optional):
            if file in self._stored:
                continue
            path = os.path.relpath(file, self._folder)
            example = find_example(file)
            model = f" from {example.name}" if example else ""
            condition = "" if file in required else " if the application needs it"
            yield (
                f"{path}: create this env_file{model}{condition}; "
                f"for Azure, then run: {self._prod.env('import', path)}"
            )

    def _find_local_files(self) -> dict[pathlib.Path, str]:
        """Return the command for each private file that only the sandbox reads."""
        keys = [key for key in self._project.secrets if self._is_set("secrets", key)]
        replaced = [self._project.secrets[key].get("file") for key in keys]
        files = untracked_files.list_private(self._project, self._prod, self._folder)
        return {
            file: command
            for file, command in files.items()
            if file not in self._stored and str(file) not in replaced
            if not lookups.is_tracked(file)
        }

    def _list_ignored_configs(self) -> list[pathlib.Path]:
        """List the mounted files that no clone has, apart from env files."""
        configs = self._project.configs.values()
        files = {pathlib.Path(config["file"]) for config in configs if "file" in config}
        files -= {use.file for use in self._project.env_uses}
        return [file for file in sorted(files) if ignores.is_ignored(file)]

    def _is_set(self, setting: str, name: str) -> bool:
        values = self._settings.get(setting, {})
        return name in values or f"{self._project.stack}_{name}" in values


def find_example(file: pathlib.Path) -> pathlib.Path | None:
    """Return the template of an env file, such as .env.example for .env."""
    similar = sorted(file.parent.glob(f"{glob.escape(file.name)}*"))
    return next((other for other in similar if _EXAMPLE.fullmatch(other.name)), None)


def list_external(
    model: compose.StackSpec, deployed: testing.Deployment
) -> Iterator[str]:
    """List the external networks, secrets and configs that no part of a stack creates."""
    for reference in sorted(compose_stack.list_external(model) - {"net:host"}):
        prefix, _, name = reference.partition(":")
        kind = "network" if prefix == "net" else prefix
        created = deployed.all(f"swarm:index:{kind.title()}")
        if all(resource.inputs["name"] != name for resource in created):
            needs = "its other services" if prefix == "net" else "its 'file'"
            yield (
                f"The external {kind} {name} must exist on the swarm, or the deployment fails. "
                f"To deploy it, set 'external: false' in the override file, and add {needs}."
            )
