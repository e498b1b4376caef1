"""The commands as targets of the Makefile: `python -m tools.make TARGET`.

Their options come from variables, so HOST=worker-0 is `--host worker-0`. The target
`help` needs the standard library only, since it may come before any set-up.
"""

import os
import re
import sys
from collections.abc import Iterator, Mapping

import tools
from azure_swarm import hints
from azure_swarm.cli import commands, parsing

_OFF = ("0", "no", "No", "NO", "false", "False", "FALSE")


def make_arguments(target: str, variables: Mapping[str, str]) -> list[str]:
    """Return the command line of a target. Variables of other commands are ignored."""
    words = [target]
    for option in commands.describe(target)[1].list_options():
        value = variables.get(option.variable, "")
        if isinstance(option, commands.Switch):
            if any(word not in _OFF for word in value.split()):
                words.append(option.flag)
        elif value:
            # As a word of its own, a value such as -5m would be taken for an option.
            words.append(f"{option.flag}={value}")
    return words


def list_help() -> Iterator[str]:
    """Yield the lines of `make help`: users' commands by subject, then developers'."""
    yield (
        "make TARGET [STACK=dev|test|prod] [CLOUD=sandbox|azure] [CLUSTER=…] [ADMIT=…] [YES=1]; "
        "the defaults are STACK=dev CLOUD=sandbox"
    )
    sections: dict[str, list[tuple[str, str]]] = {name: [] for name in commands.Subject}
    makefile = (tools.CHECKOUT / "Makefile").read_text(encoding="utf-8")
    lines = re.findall(r"^commands [:+]= (.*)", makefile, re.MULTILINE)
    targets = {name: name for line in lines for name in line.split()}
    for name, summary, command in parsing.summarize(targets):
        sections[command.subject].append(
            (name, summary + _name_variables(name, command))
        )

    # A line "##@ Heading" of the Makefile applies to the targets below it.
    for part in makefile.split("\n##@ ")[1:]:
        heading = part.partition("\n")[0]
        rows = sections.setdefault(heading, [])
        rows += re.findall(r"^([a-z-]+):.*## (.*)", part, re.MULTILINE)

    for heading, rows in sections.items():
        yield f"\n{heading}:"
        yield from (f"  {target:<15}{text}" for target, text in rows)


def _name_variables(name: str, command: commands.Command) -> str:
    variables = []
    for option in command.options:
        value = "1" if isinstance(option, commands.Switch) else "…"
        if option is not commands.STACK:
            variables.append(f"{option.variable}={value}")
    if name == "promote":
        variables.insert(1, "TO=…")
    return f" ({' '.join(variables)})" if variables else ""


if __name__ == "__main__":
    if sys.argv[1] == "help":
        print("\n".join(list_help()))
    else:
        from azure_swarm import operate
        from azure_swarm.cli import launcher, main
        from azure_swarm.operate import terminal

        arguments = make_arguments(sys.argv[1], os.environ)
        try:
            launcher.refuse_unsupported_sandbox(arguments)
        except operate.ToolError as error:
            sys.exit(terminal.report(error, as_json="--json" in arguments))
        caller = main.Caller(
            hints.MAKE,
            folder=tools.find_project(),
            confirmed_commands=tools.CONFIRMED_COMMANDS,
        )
        sys.exit(main.main(arguments, caller))
