"""Shows what an environment consists of without deploying it: `python -m tools.record list|template|cost|policy`.

The program runs against mocks, so this needs neither Pulumi nor Azure nor the sandbox.
Settings can be changed on the command line, as in `python -m tools.record cost --stack
prod workers=5`.
"""

import argparse
import dataclasses
import json
import os
import re
import sys
from collections.abc import Callable, Mapping, Sequence

import yaml

import tools
from azure_swarm import arm
from azure_swarm.arm import catalogue, costs, template
from azure_swarm.components import inputs
from tools import policy, settings_files
from tools.record import environments

__all__ = ["main"]

_COMMAND_LINE = "On the command line: "
_Resources = Sequence[arm.Resource]


def print_resources(options: argparse.Namespace, resources: _Resources) -> int:
    """Print the resources, with secrets masked and generations listed once, at the top."""
    text = arm.format_snapshot(
        arm.list_azure(resources) if options.azure else resources
    )
    print(
        json.dumps(yaml.safe_load(text), indent=2)
        if options.json
        else text.rstrip("\n")
    )
    return 0


def print_template(options: argparse.Namespace, resources: _Resources) -> int:
    """Print the Azure part as an ARM template; the commands that deploy it go to stderr."""
    print(template.format_template(resources), end="")
    for line in template.make_commands(resources, f"{options.stack}.json"):
        print(line, file=sys.stderr)
    return 0


def print_costs(options: argparse.Namespace, resources: _Resources) -> int:
    """Print what the environment costs a month, with the prices of docs/prices.yaml."""
    prices = settings_files.read_prices()
    month_costs = costs.list_costs(resources, prices)
    if options.json:
        source = {key: str(prices[key]) for key in ("currency", "date", "region")}
        month = costs.add_up(cost.month for cost in month_costs)
        rows = [dataclasses.asdict(cost) for cost in month_costs]
        print(
            json.dumps(
                {"stack": options.stack, **source, "month": month, "costs": rows},
                indent=2,
            )
        )
        return 0
    print(costs.format_table({options.stack: month_costs}, prices["currency"]), end="")
    for cost in month_costs:
        if cost.month is None:
            print(f"docs/prices.yaml has no price for {cost.item}.", file=sys.stderr)
    print(
        f"Prices of {prices['date']}, {prices['region']}, from docs/prices.yaml.",
        file=sys.stderr,
    )
    return 0


def print_breaches(options: argparse.Namespace, resources: _Resources) -> int:
    """Print the broken policy rules: those of `pulumi up --policy-pack tools/policy`, without Pulumi."""
    breaches = policy.find_breaches(resources)
    for breach in breaches:
        print(breach)
    count = len(policy.RULES) + len(policy.STACK_RULES)
    print(
        f"Rules: {count}; breaches in {options.stack}: {len(breaches)}.",
        file=sys.stderr,
    )
    return int(bool(breaches) and options.stack not in policy.ADVISORY_STACKS)


_COMMANDS: Mapping[str, Callable[[argparse.Namespace, _Resources], int]] = {
    "list": print_resources,
    "template": print_template,
    "cost": print_costs,
    "policy": print_breaches,
}


def main(arguments: Sequence[str]) -> int:
    """Run one command and return its exit code."""
    options = _make_parser().parse_args(arguments)
    os.chdir(environments.ROOT)
    try:
        return _COMMANDS[options.command](
            options, _dry_run(options.stack, _read_changes(options.settings))
        )
    except (
        tools.ToolError,
        inputs.ComponentError,
        catalogue.UncoveredTypeError,
    ) as error:
        if getattr(options, "json", False):
            print(json.dumps({"error": str(error)}))
        print(f"azure-swarm: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


def _make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m tools.record", description=__doc__)
    commands = parser.add_subparsers(
        dest="command", required=True, metavar="|".join(_COMMANDS)
    )
    for name, run in _COMMANDS.items():
        command = commands.add_parser(name, help=run.__doc__, description=run.__doc__)
        command.add_argument(
            "--stack", default="dev", help="an environment with a Pulumi.<stack>.yaml"
        )
        command.add_argument(
            "settings",
            nargs="*",
            metavar="KEY=VALUE",
            help="a setting to change, such as workers=5",
        )
        if name == "list":
            command.add_argument(
                "--azure",
                action="store_true",
                help="only the resources of azure-native",
            )
        if name in ("list", "cost"):
            command.add_argument("--json", action="store_true", help="print JSON")
    return parser


def _read_changes(words: Sequence[str]) -> dict[str, str]:
    """Read settings of the form key=value.

    As in Pulumi's config, a value that is not text is JSON.
    """
    for word in words:
        if "=" not in word:
            raise tools.ToolError(
                f"{_COMMAND_LINE}a setting must be KEY=VALUE, such as workers=5; got '{word}'."
            )
    changes = dict(word.partition("=")[::2] for word in words)
    settings_files.require_declared(_COMMAND_LINE, changes)
    return changes


def _dry_run(stack: str, changes: Mapping[str, str]) -> _Resources:
    try:
        return environments.dry_run(stack, changes).resources
    except inputs.ComponentError as error:
        # The program's message names the stack's file, even for a setting from the command line.
        for key in changes:
            in_file = f"Pulumi.{stack}.yaml: {environments.PROJECT}:{key}"
            if re.match(rf"{re.escape(in_file)}\b", str(error)):
                raise tools.ToolError(
                    f"{_COMMAND_LINE}{key}{str(error).removeprefix(in_file)}"
                ) from error
        raise


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
