"""Show nodes, services, tasks, quorum, drift and URLs."""

import contextlib
import dataclasses
import json
import shutil
import sys
import time

from azure_swarm import operate
from azure_swarm.cli import declarations
from azure_swarm.operate import terminal
from azure_swarm.operate.health import (
    deployed,
    endpoints,
    inspection,
    last_backup,
    site_probes,
    spreading,
    status,
)
from azure_swarm.operate.health.observations import Observation
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit

COMMAND = declarations.COMMANDS["status"]

_REFRESH_SECONDS = 2.0
_MOVE_TO_TOP = "\033[H"
_CLEAR_REST_OF_LINE = "\033[K"
_CLEAR_REST_OF_SCREEN = "\033[J"


def run(stack: Stack, as_json: bool = False, watch: bool = False) -> int:
    """Print the status once, or refresh it in place until Ctrl-C."""
    if not watch:
        text, code = _describe(stack, as_json=as_json)
        print(text)
        return code

    if not sys.stdout.isatty():
        option = stack.hints.option("WATCH", True)
        raise operate.ToolError(f"{option} needs a terminal.")
    with contextlib.suppress(KeyboardInterrupt):
        while True:
            try:
                text, _ = _describe(stack, as_json=False)
            except (operate.ToolError, kit.ResourceError) as error:
                # An `up` may be deploying the stack at the moment.
                text = str(error)

            lines = [time.strftime("%X"), "", *text.splitlines()]
            columns, rows = shutil.get_terminal_size()
            shown = [line[:columns] + _CLEAR_REST_OF_LINE for line in lines[: rows - 1]]
            terminal.show(_MOVE_TO_TOP + "\n".join(shown) + _CLEAR_REST_OF_SCREEN)
            time.sleep(_REFRESH_SECONDS)
    return 0


def _describe(stack: Stack, *, as_json: bool) -> tuple[str, int]:
    """Query the swarm and probe the URLs, then return the status text and the exit code."""
    stack.reload()
    outputs = deployed.read_status(stack)
    swarm, error = inspection.inspect_swarm(stack)
    seen = Observation(stack.hints, stack.swarm, swarm=swarm, swarm_error=error)
    if backup := last_backup.find(seen.desired, stack.cloud):
        newer = last_backup.list_newer_volumes(
            backup, state.read_volume_times(stack.export)
        )
        outputs = dataclasses.replace(outputs, backup=str(backup), newer_volumes=newer)
    outputs = dataclasses.replace(outputs, hint=spreading.make_hint(swarm, stack.hints))
    answers = operate.run(endpoints.probe_all(outputs.urls))
    survey = None
    if outputs.sites:
        survey = operate.run(site_probes.take_survey(stack, outputs.sites))
    seen = dataclasses.replace(seen, answers=answers, sites=survey)

    if as_json:
        text = json.dumps(status.make_report(outputs, seen), indent=2)
    else:
        text = status.make_text(outputs, seen)
    return text, deployed.get_exit_code(seen)
