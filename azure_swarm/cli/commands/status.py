"""Show nodes, services, tasks, quorum, drift and addresses (WATCH=1: refresh in place, JSON=1)."""

import contextlib
import dataclasses
import json
import shutil
import sys
import time

from azure_swarm import operate
from azure_swarm.cli.commands import JSON, Command, Switch
from azure_swarm.hints import Hints
from azure_swarm.operate import terminal
from azure_swarm.operate.access import connections
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.health import (
    deployed,
    endpoints,
    inspection,
    last_backup,
    site_probes,
    spreading,
    status,
)
from azure_swarm.operate.stack import pulumi_cli
from azure_swarm.providers import kit

COMMAND = Command(options=[JSON, Switch("--watch", "refresh in place, until Ctrl-C")])

_REFRESH_SECONDS = 2.0
_MOVE_TO_TOP = "\033[H"
_CLEAR_REST_OF_LINE = "\033[K"
_CLEAR_REST_OF_SCREEN = "\033[J"


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    as_json: bool = False,
    watch: bool = False,
    connect: connections.Connect = connections.connect,
) -> int:
    """Print the status once, or refresh it in place until Ctrl-C."""
    if not watch:
        text, code = _describe(pulumi, cloud, connect, as_json=as_json)
        print(text)
        return code

    if not sys.stdout.isatty():
        raise operate.ToolError("WATCH=1 needs a terminal.")
    with contextlib.suppress(KeyboardInterrupt):
        while True:
            try:
                text, _ = _describe(pulumi, cloud, connect, as_json=False)
            except (operate.ToolError, kit.ResourceError) as error:
                # An `up` may be deploying the stack at the moment.
                text = str(error)

            lines = [time.strftime("%X"), "", *text.splitlines()]
            columns, rows = shutil.get_terminal_size()
            shown = [line[:columns] + _CLEAR_REST_OF_LINE for line in lines[: rows - 1]]
            terminal.show(_MOVE_TO_TOP + "\n".join(shown) + _CLEAR_REST_OF_SCREEN)
            time.sleep(_REFRESH_SECONDS)
    return 0


def _describe(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    connect: connections.Connect,
    *,
    as_json: bool,
) -> tuple[str, int]:
    """Ask the swarm and the addresses. Return the text to print, and the exit code."""
    stack = deployed.read_status(pulumi)
    make = Hints(pulumi.stack, cloud)
    desired, swarm, error = inspection.inspect_swarm(pulumi, make, connect)
    if backup := last_backup.find(desired, cloud):
        stack = dataclasses.replace(stack, backup=str(backup))
    stack = dataclasses.replace(stack, hint=spreading.make_hint(swarm, make))
    answers = operate.run(endpoints.probe_all(stack.urls))
    survey = None
    if stack.sites:
        survey = operate.run(site_probes.take_survey(stack.sites, desired, cloud))

    if as_json:
        report = status.make_report(stack, answers, desired, swarm, error, survey)
        text = json.dumps(report, indent=2)
    else:
        text = status.make_text(stack, answers, desired, swarm, error, survey)
    code = 1 if error else deployed.get_exit_code(answers, survey)
    return text, code
