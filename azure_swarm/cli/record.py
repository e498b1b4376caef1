"""Shows what an environment consists of, without deploying it.

The program runs against mocks, so this needs neither Pulumi nor Azure nor the sandbox.
Settings can be changed on the command line, as in
`python -m tools.record cost --stack prod workers=5`.
"""

import argparse
import dataclasses
import json
import os
import pathlib
import re
import sys
from collections.abc import Callable, Sequence

import pulumi
import yaml

from azure_swarm import arm, operate, policy
from azure_swarm.arm import catalogue, costs, template
from azure_swarm.components import inputs
from azure_swarm.operate import environments, projects, settings_files

_COMMAND_LINE = "On the command line: "
_Resources = Sequence[arm.Resource]
_Show = Callable[[argparse.Namespace, _Resources], int]


def print_resources(options: argparse.Namespace, resources: _Resources) -> int:
    """Print the resources, with secrets masked and generations listed at the top."""
    if options.azure:
        resources = arm.list_azure(resources)
    text = arm.format_snapshot(resources)
    if options.json:
        print(json.dumps(yaml.safe_load(text), indent=2))
    else:
        print(text.rstrip("\n"))
    return 0


def print_template(options: argparse.Namespace, resources: _Resources) -> int:
    """Print the Azure part as an ARM template, and on stderr how to deploy it."""
    print(template.format_template(resources), end="")
    for line in template.make_commands(resources, f"{options.stack}.json"):
        print(line, file=sys.stderr)
    return 0


def print_costs(options: argparse.Namespace, resources: _Resources) -> int:
    """Print what the environment costs a month, at list prices."""
    prices = settings_files.read_prices(pathlib.Path())
    file = settings_files.find_prices(pathlib.Path())
    month_costs = costs.list_costs(resources, prices)
    if options.json:
        source = {key: str(prices[key]) for key in ("currency", "date", "region")}
        month = costs.add_up(cost.month for cost in month_costs)
        rows = [dataclasses.asdict(cost) for cost in month_costs]
        report = {
            "stack": options.stack,
            **source,
            "month": month,
            "costs": rows,
        }
        print(json.dumps(report, indent=2))
        return 0

    print(costs.format_table({options.stack: month_costs}, prices["currency"]), end="")
    for cost in month_costs:
        if cost.month is None:
            print(f"{file} has no price for {cost.item}.", file=sys.stderr)
    print(
        f"Prices of {prices['date']}, {prices['region']}, from {file}.",
        file=sys.stderr,
    )
    return 0


def print_breaches(options: argparse.Namespace, resources: _Resources) -> int:
    """Print the broken rules, as `pulumi up --policy-pack tools/policy` would."""
    breaches = policy.find_breaches(resources)
    for breach in breaches:
        print(breach)
    count = len(policy.RULES) + len(policy.STACK_RULES)
    print(
        f"Rules: {count}; breaches in {options.stack}: {len(breaches)}.",
        file=sys.stderr,
    )
    is_advisory = options.stack in policy.ADVISORY_STACKS
    broken = {breach.rule for breach in breaches}.difference(policy.ADVISORY_RULES)
    return 1 if broken and not is_advisory else 0


def main(arguments: Sequence[str]) -> int:
    """Run one command and return its exit code."""
    parser = argparse.ArgumentParser(
        prog="python -m tools.record",
        description=__doc__,
    )
    commands = parser.add_subparsers(dest="command", required=True)

    def add_command(name: str, show: _Show) -> argparse.ArgumentParser:
        command = commands.add_parser(
            name,
            help=show.__doc__,
            description=show.__doc__,
        )
        command.set_defaults(show=show)
        command.add_argument(
            "--stack",
            default="dev",
            help="an environment with a Pulumi.<stack>.yaml",
        )
        command.add_argument(
            "settings",
            nargs="*",
            metavar="KEY=VALUE",
            help="a setting to change, such as workers=5",
        )
        return command

    listing = add_command("list", print_resources)
    listing.add_argument(
        "--azure",
        action="store_true",
        help="only the resources of azure-native",
    )
    listing.add_argument("--json", action="store_true", help="print JSON")

    add_command("template", print_template)

    cost = add_command("cost", print_costs)
    cost.add_argument("--json", action="store_true", help="print JSON")

    add_command("policy", print_breaches)

    commands.metavar = "|".join(commands.choices)
    options = parser.parse_args(arguments)

    try:
        project = projects.find(pathlib.Path.cwd())
        os.chdir(project.folder)
        resources = _dry_run(project, options.stack, options.settings)
        code: int = options.show(options, resources)
        return code
    except (
        operate.ToolError,
        pulumi.RunError,
        catalogue.UncoveredTypeError,
    ) as error:
        if getattr(options, "json", False):
            print(json.dumps({"error": str(error)}))
        print(f"azure-swarm: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


def _dry_run(
    project: projects.Project, stack: str, settings: Sequence[str]
) -> _Resources:
    """Run the program with changed settings, each of the form key=value.

    As in Pulumi's config, a value that is not text is JSON.
    """
    changes = {}
    for setting in settings:
        key, equals, value = setting.partition("=")
        if not equals:
            raise operate.ToolError(
                f"{_COMMAND_LINE}a setting must be KEY=VALUE, such as workers=5; "
                f"got '{setting}'."
            )
        changes[key] = value
    settings_files.require_declared(_COMMAND_LINE, changes, project.folder)

    try:
        return environments.dry_run(project, stack, changes).resources
    except inputs.ComponentError as error:
        # The program blames the stack's file, even for a setting from the command line.
        for key in changes:
            in_file = f"Pulumi.{stack}.yaml: {project.name}:{key}"
            if re.match(rf"{re.escape(in_file)}\b", str(error)):
                complaint = str(error).removeprefix(in_file)
                raise operate.ToolError(f"{_COMMAND_LINE}{key}{complaint}") from error
        raise
